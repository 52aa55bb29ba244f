/**
 * Prepares HTTPS on this node: reads the keys of the certificates from their secrets, and sends them to nginx, which
 * needs no reload for them. They are also written to a file that only the role's account can read, so that nginx can
 * start with them while no voter can be reached.
 */

import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { replaceFileSync, runSync } from '@hivemind/system'
import { type Config, httpsPortOf } from '../config.ts'
import { askNginx } from '../control/client.ts'
import { FILES } from '../files.ts'
import type { TlsSettings } from '../nginx/config-text.ts'
import { type Expected, expectedOf } from '../program/handshakes.ts'
import {
  type Certificate,
  chooseCertificates,
  fingerprintFor,
  isCurrent,
  type KeyPair,
  nextChoiceTime
} from '../selection/certificates.ts'
import type { ProxyContext } from '../view.ts'

/** After a failure, HTTPS is tried again after this time. A voter may be reachable by then, or the port free. */
const RETRY_MS = 10_000

export class Https {
  readonly #sender = new CertificateSender()
  #listenerProblem = ''
  #hasAll = false
  #index = 0

  /** What does not work, for `hivemind role show`; empty for nothing. */
  get problem(): string {
    return this.#listenerProblem || this.#sender.problem
  }

  /** Why no client gets HTTPS from this node; empty if nginx listens, or needs no HTTPS. */
  get outage(): string {
    return this.#listenerProblem
  }

  /** The log index up to which nginx has the certificates. It is published for the role `certificates`. */
  get facts(): { readonly index: number } {
    return { index: this.#index }
  }

  get expected(): readonly Expected[] {
    return this.#sender.expected
  }

  /** Send the certificates again next time. That is needed after a restart of nginx. */
  forget(): void {
    this.#sender.forget()
  }

  /**
   * Send certificates to nginx.
   *
   * @param listen - the addresses with the port, or why there are none; null without certificates
   * @returns what the configuration needs for HTTPS; null without certificates
   */
  async prepare(context: ProxyContext, listen: readonly string[] | string | null): Promise<TlsSettings | null> {
    this.#hasAll = await this.#sender.send(context)
    const prepared = listen === null ? null : prepareTls(context.config, listen)
    this.#listenerProblem = typeof prepared === 'string' ? prepared : ''
    if (prepared === null) return null
    if (this.problem !== '') context.again(Date.now() + RETRY_MS)
    return typeof prepared === 'string' ? { listen: [], port: httpsPortOf(context.config) } : prepared
  }

  /** Call it when nginx has loaded the configuration for this view. */
  loaded({ certificatesIndex }: ProxyContext['view']): void {
    if (this.#hasAll) this.#index = certificatesIndex
  }
}

const DEFAULT_NAME = 'no certificate for this name'

/**
 * @param listen - the addresses with the port, or why there are none
 * @returns the settings, or why HTTPS cannot be used on this node
 */
function prepareTls(config: Config, listen: readonly string[] | string): TlsSettings | string {
  if (typeof listen === 'string') return `no HTTPS: ${listen}`
  try {
    createDefaultCertificate()
  } catch (error) {
    return `no HTTPS: openssl fails: ${(error as Error).message}`
  }
  return { listen, port: httpsPortOf(config) }
}

/** Create the self-signed certificate for clients that ask for no name, or for a name without a certificate. */
export function createDefaultCertificate(): void {
  if (hasDefaultCertificate()) return
  runSync('openssl', [
    'req',
    '-x509',
    '-newkey',
    'ec',
    '-pkeyopt',
    'ec_paramgen_curve:prime256v1',
    '-nodes',
    '-days',
    '7300',
    '-subj',
    `/CN=${DEFAULT_NAME}`,
    '-keyout',
    FILES.defaultKey,
    '-out',
    FILES.defaultCertificate
  ])
}

/** openssl does not sync its files, so a power cut can leave either of them empty. */
function hasDefaultCertificate(): boolean {
  try {
    const key = createPrivateKey(readFileSync(FILES.defaultKey))
    return new X509Certificate(readFileSync(FILES.defaultCertificate)).checkPrivateKey(key)
  } catch {
    return false
  }
}

/** Secrets that are read at a time. */
const READS_MAX = 8

interface Saved {
  readonly keys?: ReadonlyArray<readonly [secret: string, pair: KeyPair]>
}

export class CertificateSender {
  readonly #keys = new Map<string, KeyPair>(readSavedKeys())
  #sent = ''
  /** Why nginx has not got all certificates; empty when it has. */
  problem = ''
  /** What clients should get. */
  expected: readonly Expected[] = []

  /** Make the next `send` repeat everything. */
  forget(): void {
    this.#sent = ''
  }

  /**
   * Send the certificates if they have changed. A failure only sets `problem`, because routes also work without HTTPS.
   *
   * @returns whether nginx has what was sent, or reads it when it starts
   */
  async send(context: Pick<ProxyContext, 'view' | 'config' | 'secret' | 'again'>): Promise<boolean> {
    const {
      view: { certificates },
      config: { defaultCertificate },
      secret,
      again
    } = context
    await this.#readKeys(certificates, secret)
    const now = Date.now()
    const named = chooseCertificates(certificates, this.#keys, now)
    again(nextChoiceTime(certificates, now))
    const fallback = defaultCertificate === undefined ? undefined : fingerprintFor(defaultCertificate, named)
    if (defaultCertificate !== undefined && fallback === undefined)
      this.problem ||= `there is no certificate for ${defaultCertificate}, which is set as "defaultCertificate"`
    const text = JSON.stringify({ ...named, default: fallback, keys: [...this.#keys] })
    const isStored = text === this.#sent || (await this.#store(text))
    this.expected = isStored ? expectedOf(certificates, named, now) : []
    return isStored
  }

  async #store(text: string): Promise<boolean> {
    replaceFileSync(FILES.certificates, text)
    try {
      const { status, text: answer } = await askNginx('PUT', '/certificates', text)
      if (status !== 200) throw new Error(answer.slice(0, 200))
      this.#sent = text
      return true
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException
      if (code === 'ENOENT' || code === 'ECONNREFUSED') return true // It does not run.
      this.problem = `nginx did not store the certificates: ${message}`
      return false
    }
  }

  /** Read the keys of new and renewed certificates. If a secret cannot be read, its previous key stays in use. */
  async #readKeys(certificates: readonly Certificate[], secret: ProxyContext['secret']): Promise<void> {
    const used = certificates.filter(one => one.secret !== '')
    for (const name of this.#keys.keys()) if (!used.some(one => one.secret === name)) this.#keys.delete(name)
    const changed = used.filter(one => !isCurrent(this.#keys.get(one.secret), one))
    this.problem = ''
    for (let index = 0; index < changed.length; index += READS_MAX) {
      await Promise.all(
        changed.slice(index, index + READS_MAX).map(async ({ name, version, secret: key }) => {
          try {
            const pem = await secret(key)
            this.#keys.set(key, { fingerprint: fingerprintOf(pem), pem, version })
          } catch (error) {
            this.problem = `the key of certificate ${name} cannot be read: ${(error as Error).message}`
          }
        })
      )
    }
  }
}

/** The fingerprint of the first certificate in a chain, in the format of the resource `certificate`. */
function fingerprintOf(pem: string): string {
  const certificate = new X509Certificate(pem.slice(pem.indexOf('-----BEGIN CERTIFICATE-----')))
  return certificate.fingerprint256.replaceAll(':', '').toLowerCase()
}

function readSavedKeys(): NonNullable<Saved['keys']> {
  try {
    return (JSON.parse(readFileSync(FILES.certificates, 'utf8')) as Saved).keys ?? []
  } catch {
    return []
  }
}
