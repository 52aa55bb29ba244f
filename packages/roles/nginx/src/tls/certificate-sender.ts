/**
 * Sends certificates to nginx, which needs no reload for them. It also writes them to a file that only its own account
 * can read, so that nginx starts with them when no voter can be reached.
 */
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { replaceFileSync } from '@hivemind/system'
import { askNginx } from '../nginx/control-client.ts'
import { FILES } from '../nginx/files.ts'
import type { ProxyContext } from '../view.ts'
import { byName, type Certificate, fingerprintFor, type KeyPair } from './certificates.ts'

/** Secrets that are read at a time. */
const READS_MAX = 8

interface Saved { readonly keys?: ReadonlyArray<readonly [secret: string, pair: KeyPair]> }

export class CertificateSender {
  readonly #keys = new Map<string, KeyPair>(readSaved())
  #sent = ''
  /** Why nginx has not got all certificates; empty when it has. */
  problem = ''

  /** After a restart of nginx, which has read the file. */
  forget (): void { this.#sent = '' }

  /**
   * A failure is only a `problem`: routes work without certificates.
   *
   * @returns whether nginx has what was sent, or reads it when it starts
   */
  async send (
    { view: { certificates }, config: { defaultCertificate }, secret }: Pick<ProxyContext, 'view' | 'config' | 'secret'>
  ): Promise<boolean> {
    await this.#readKeys(certificates, secret)
    const named = byName(certificates, this.#keys, Date.now())
    const fallback = defaultCertificate === undefined ? undefined : fingerprintFor(defaultCertificate, named)
    if (defaultCertificate !== undefined && fallback === undefined)
      this.problem ||= `there is no certificate for ${defaultCertificate}, which the setting "defaultCertificate" names`
    const text = JSON.stringify({ ...named, default: fallback, keys: [...this.#keys] })
    if (text === this.#sent) return true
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

  /** A key that cannot be read now stays as it was. */
  async #readKeys (certificates: readonly Certificate[], secret: ProxyContext['secret']): Promise<void> {
    const used = certificates.filter(one => one.secret !== '')
    for (const name of this.#keys.keys()) if (!used.some(one => one.secret === name)) this.#keys.delete(name)
    const changed = used.filter(one => this.#keys.get(one.secret)?.fingerprint !== one.fingerprint)
    this.problem = ''
    for (let at = 0; at < changed.length; at += READS_MAX) {
      await Promise.all(changed.slice(at, at + READS_MAX).map(async ({ name, secret: key }) => {
        try {
          const pem = await secret(key)
          this.#keys.set(key, { fingerprint: fingerprintOf(pem), pem })
        } catch (error) { this.problem = `the key of certificate ${name} cannot be read: ${(error as Error).message}` }
      }))
    }
  }
}

/** Of the first certificate, as its resource has it. */
function fingerprintOf (pem: string): string {
  const certificate = new X509Certificate(pem.slice(pem.indexOf('-----BEGIN CERTIFICATE-----')))
  return certificate.fingerprint256.replaceAll(':', '').toLowerCase()
}

function readSaved (): NonNullable<Saved['keys']> {
  try {
    return (JSON.parse(readFileSync(FILES.certificates, 'utf8')) as Saved).keys ?? []
  } catch { return [] }
}
