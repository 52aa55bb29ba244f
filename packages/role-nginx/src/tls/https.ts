/** HTTPS of this node: its listener, and the certificates of nginx. */

import type { ProxyContext } from '../view.ts'
import { CertificateSender } from './certificate-sender.ts'
import type { TlsSettings } from './config-lines.ts'
import { httpsPortOf, prepareTls } from './listener.ts'

/** A voter may be reachable again, or a port free. */
const RETRY_MS = 10_000

export class Https {
  readonly #sender = new CertificateSender()
  #settings: TlsSettings | null = null
  #listenerProblem = ''
  #hasAll = false
  #index = 0

  /** What does not work, for `hivemind role show`; empty for nothing. */
  get problem (): string { return this.#listenerProblem || this.#sender.problem }

  /** What nginx has: the log index of the certificates that it knows. */
  get facts (): { readonly index: number } { return { index: this.#index } }

  /** After a restart of nginx, which has read the certificates from its file. */
  forget (): void { this.#sender.forget() }

  /**
   * Send certificates to nginx.
   *
   * @param listen - the addresses for HTTP, with the port
   * @returns what the configuration needs for HTTPS; null without certificates
   */
  async prepare (context: ProxyContext, listen: readonly string[]): Promise<TlsSettings | null> {
    this.#hasAll = await this.#sender.send(context)
    if (context.view.certificates.length === 0) return null
    if (this.#settings === null) {
      const prepared = await prepareTls(context.config, context.self.name, listen)
      this.#listenerProblem = typeof prepared === 'string' ? prepared : ''
      if (typeof prepared !== 'string') this.#settings = prepared
    }
    if (this.problem !== '') context.again(Date.now() + RETRY_MS)
    return this.#settings ?? { listen: [], port: httpsPortOf(context.config) }
  }

  /** nginx has loaded a configuration, and the certificates of a view. */
  loaded ({ certificatesIndex }: ProxyContext['view']): void { if (this.#hasAll) this.#index = certificatesIndex }
}
