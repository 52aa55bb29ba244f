/**
 * Moves renewals into the window that the CA suggests (RFC 9773), which is how a revoked certificate gets replaced.
 * When to ask again is kept in memory: the log only gets a new time of renewal.
 */
import { X509Certificate } from 'node:crypto'
import { AuthorityError } from './acme/authority.ts'
import { askRenewalInfo, certificateId, renewalInfoUrl, type Suggestion } from './acme/renewal-info.ts'
import type { Certificate } from './certificate.ts'
import { type CertificatesContext, change, readOptional, timeText } from './store.ts'
import { failedPollDelayMs, POLL_MS, pollDelayMs, suggestedTime } from './timing.ts'
import { isFrom } from './transitions.ts'

interface Poll {
  readonly at: number
  readonly failures: number
}
/** The next poll by fingerprint. */
export type Polls = ReadonlyArray<readonly [string, Poll]>

export class Renewals {
  #polls: Map<string, Poll>
  #url: { readonly text: string | null; readonly until: number } = { text: null, until: 0 }

  /** @param polls - `polls` of an earlier process */
  constructor(polls: Polls = []) {
    this.#polls = new Map(polls)
  }

  get polls(): Polls {
    return [...this.#polls]
  }

  /** When the CA is to be asked next; `Infinity` for never. */
  nextPoll(context: CertificatesContext): number {
    return Math.min(...waitingIn(context, Date.now()).map(({ fingerprint }) => this.#polls.get(fingerprint)?.at ?? 0))
  }

  /** Ask about each certificate whose time has come. */
  async poll(context: CertificatesContext): Promise<void> {
    const now = Date.now()
    const waiting = waitingIn(context, now)
    this.#polls = new Map(
      waiting.map(({ fingerprint }) => [fingerprint, this.#polls.get(fingerprint) ?? { at: now, failures: 0 }])
    )
    for (const certificate of waiting) {
      const { at = now, failures = 0 } = this.#polls.get(certificate.fingerprint) ?? {}
      if (at > now) continue
      try {
        const waitMs = pollDelayMs(await this.#follow(certificate, context))
        this.#polls.set(certificate.fingerprint, { at: Date.now() + waitMs, failures: 0 })
      } catch (error) {
        if (context.signal.aborted) return
        const { status = 200, waitMs = 0 } = error instanceof AuthorityError ? error : {}
        const isTemporary = status === 0 || status >= 500
        const at = Date.now() + failedPollDelayMs(failures + 1, isTemporary, waitMs)
        this.#polls.set(certificate.fingerprint, { at, failures: failures + 1 })
        const { message } = error as Error
        if (failures === 0) context.log('warn', `the CA gave no renewal time for ${certificate.name}: ${message}`)
        if (isTemporary) return // The others would fare no better now.
      }
    }
  }

  /** @returns the field `replaces` of its next order; null if the CA would not know it */
  async predecessorOf(certificate: Certificate, context: CertificatesContext): Promise<string | null> {
    if (!isFrom(certificate, context.config.directory) || (await this.#findUrl(context)) === null) return null
    const pem = await readOptional(certificate.secret, context)
    return pem === null ? null : certificateId(new X509Certificate(pem).raw)
  }

  /** @returns when the CA wants to be asked again; 0 if it does not say */
  async #follow(certificate: Certificate, context: CertificatesContext): Promise<number> {
    const id = await this.predecessorOf(certificate, context)
    if (id === null) return 0
    const suggestion = await askRenewalInfo(`${this.#url.text}/${id}`, context.signal)
    await moveRenewal(certificate, suggestion, context)
    return suggestion.waitMs
  }

  async #findUrl({ config, signal }: CertificatesContext): Promise<string | null> {
    if (Date.now() >= this.#url.until)
      this.#url = { text: await renewalInfoUrl(config, signal), until: Date.now() + POLL_MS }
    return this.#url.text
  }
}

const waitingIn = ({ config, view }: CertificatesContext, now: number): readonly Certificate[] =>
  view.certificates.filter(one => config.agreed && isFrom(one, config.directory) && isWaiting(one, now))

/** A renewal that is due, has begun or waits after a failure stays as it is. */
const isWaiting = (
  { ordering, failures, nextAt }: Pick<Certificate, 'ordering' | 'failures' | 'nextAt'>,
  now: number
): boolean => !ordering && failures === 0 && Date.parse(nextAt) > now

async function moveRenewal(
  certificate: Certificate,
  { window, explanation }: Suggestion,
  context: CertificatesContext
): Promise<void> {
  const { name, fingerprint } = certificate
  const nextAt = timeText(suggestedTime(certificate, window))
  if (nextAt === certificate.nextAt) return
  await change(
    certificate,
    context,
    present => (present.fingerprint === fingerprint && isWaiting(present, Date.now()) ? { nextAt } : {}),
    { reason: `the CA suggests renewing it at ${nextAt}` }
  )
  context.log('info', `certificate ${name} will be renewed at ${nextAt}, as the CA suggests`, { explanation })
}
