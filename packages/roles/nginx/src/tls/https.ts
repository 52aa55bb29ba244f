/** HTTPS of this node: its listener, and the certificates of nginx. */

import type { ProxyContext } from '../view.ts'
import { CertificateSender } from './certificate-sender.ts'
import type { TlsSettings } from './config-lines.ts'
import { httpsPortOf, prepareTls } from './listener.ts'

/** A voter may be reachable again, or a port free. */
const RETRY_MS = 10_000

export class Https {
  readonly #sender = new CertificateSender()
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
   * @param listen - the addresses with the port, or why there are none; null without certificates
   * @returns what the configuration needs for HTTPS; null without certificates
   */
  async prepare (context: ProxyContext, listen: readonly string[] | string | null): Promise<TlsSettings | null> {
    this.#hasAll = await this.#sender.send(context)
    const prepared = listen === null ? null : prepareTls(context.config, listen)
    this.#listenerProblem = typeof prepared === 'string' ? prepared : ''
    if (prepared === null) return null
    if (this.problem !== '') context.again(Date.now() + RETRY_MS)
    return typeof prepared === 'string' ? { listen: [], port: httpsPortOf(context.config) } : prepared
  }

  /** nginx has loaded a configuration, and the certificates of a view. */
  loaded ({ certificatesIndex }: ProxyContext['view']): void { if (this.#hasAll) this.#index = certificatesIndex }
}
