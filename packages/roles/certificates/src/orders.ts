/**
 * Orders the certificates that are due, several at a time and in the background. Each step of an order is in the log
 * before the next one begins, so that another holder can continue it.
 */

import { CERTIFICATE } from '@hivemind/contracts'
import type { Client } from 'acme-client'
import { AuthorityError, newKey, openAccount, thumbprintOf, UNREACHABLE } from './acme/authority.ts'
import { completeOrder, type OpenOrder, placeOrder } from './acme/order.ts'
import {
  ACCOUNT_SECRET,
  type Certificate,
  EXTERNAL_ACCOUNT_SECRET,
  isGivenUp,
  keySecret,
  orderSecret,
  wasIssued,
  ZONES_UNKNOWN
} from './certificate.ts'
import { findRecordNames, type RecordNames, sharedZones } from './challenges/delegation.ts'
import { prepareAnswers } from './challenges/readiness.ts'
import { readCertificateFile } from './pem.ts'
import type { Renewals } from './renewals.ts'
import {
  type CertificatesContext,
  type Change,
  change,
  nextStep,
  readOptional,
  type Stored,
  timeText
} from './store.ts'
import { orderPauseMs, renewalTime } from './timing.ts'
import { afterFailure, authorityTag, isAnswer } from './transitions.ts'

/** The most orders that run at a time. */
const ORDERS_MAX = 4
/** If a holder fails before it has stored its order, the next holder orders again after this time. */
const LOST_MS = 60_000
/** How often DNS is asked whether the CNAME for a wildcard exists now. */
const DELEGATION_MS = 60_000

interface Account {
  readonly client: Client
  readonly thumbprint: string
}

export class Orders {
  readonly #renewals: Renewals
  readonly #running = new Set<string>()
  /** The certificates that this process has worked on. Any other open order is an earlier holder's, and resumes now. */
  readonly #known = new Set<string>()
  /** Wildcards that the CA could not check, by name: when to look again, unless our zones change. */
  readonly #postponed = new Map<string, { readonly until: number; readonly zones: string }>()
  #account: Promise<Account> | null = null

  constructor(renewals: Renewals) {
    this.#renewals = renewals
  }

  get isBusy(): boolean {
    return this.#running.size + this.#postponed.size > 0
  }

  startDue(context: CertificatesContext): void {
    const { certificates, nameServers } = context.view
    const now = Date.now()
    const zones = sharedZones(nameServers).join()
    for (const [name, one] of this.#postponed) if (one.until <= now || one.zones !== zones) this.#postponed.delete(name)
    // New ones first, then those that expire first: after a change of the CA, all are due.
    const due = certificates
      .filter(one => this.#isDue(one, now))
      .sort((one, other) => (Date.parse(one.expiresAt) || 0) - (Date.parse(other.expiresAt) || 0))
    const pauseMs = (): number =>
      orderPauseMs(
        certificates.map(one => (this.#running.has(one.name) ? { orderedAt: timeText(now) } : one)),
        now
      )
    for (const certificate of due) {
      if (this.#running.size >= ORDERS_MAX) break
      if (certificate.ordering || pauseMs() <= 0) this.#start(certificate, context)
    }
    const times = [
      ...certificates.filter(({ source }) => source === 'acme').map(({ nextAt }) => Date.parse(nextAt)),
      ...Array.from(this.#postponed.values(), ({ until }) => until),
      now + pauseMs()
    ]
    context.again(Math.min(now + 3_600_000, ...times.filter(at => at > now)))
  }

  #isDue(certificate: Certificate, now: number): boolean {
    const { name, source, ordering, nextAt, problem } = certificate
    if (source !== 'acme' || this.#running.has(name) || isGivenUp(certificate)) return false
    if (this.#postponed.has(name) && problem !== '') return false // `certificate renew` clears it.
    return !(Date.parse(nextAt) > now) || (ordering && !this.#known.has(name))
  }

  #start(certificate: Certificate, context: CertificatesContext): void {
    const { name } = certificate
    this.#running.add(name)
    this.#known.add(name)
    void this.#order(certificate, context)
      .catch(async error => await this.#fail(certificate, error, context))
      .catch((error: unknown) => {
        if (!context.signal.aborted) context.log('warn', `certificate ${name}: ${(error as Error).message}`)
      })
      .finally(() => {
        this.#running.delete(name)
        context.again(Date.now()) // Other certificates may have waited for this slot.
      })
  }

  async #order(certificate: Certificate, context: CertificatesContext): Promise<void> {
    const recordNames = await this.#findRecordNames(certificate, context)
    if (recordNames === null) return
    const open = (await this.#continue(certificate, context)) ?? (await this.#begin(certificate, context))
    if (open === null) return
    const { client } = await this.#openAccount(context)
    const chain = await completeOrder(open, {
      client,
      signal: context.signal,
      confirm: async () => await context.confirm(1_000),
      prepare: async answers => await prepareAnswers(certificate, answers, recordNames, context)
    })
    if (chain === null) throw new AuthorityError(UNREACHABLE, 'the CA needs more time; the order stays open')
    if (await isStillOrdered(certificate, context)) await store(certificate, open.key + chain, context)
  }

  /**
   * Find where the TXT records for the wildcards of a certificate belong.
   *
   * @returns null if the CA could not check a wildcard. The order is postponed then, and the log gets the reason
   */
  async #findRecordNames(certificate: Certificate, context: CertificatesContext): Promise<RecordNames | null> {
    const { nameServers } = context.view
    const zones = sharedZones(nameServers)
    const found = await findRecordNames(certificate.names, zones, context.config)
    if (typeof found !== 'string') return found
    this.#postponed.set(certificate.name, { until: Date.now() + DELEGATION_MS, zones: zones.join() })
    // With the manifest of 0.1.1, this role does not get what name servers publish.
    const isUnknown = nameServers.length > 0 && nameServers.every(one => one.zones === null)
    const problem = isUnknown ? ZONES_UNKNOWN : found.slice(0, 512)
    // A problem with no failures is shown as the state "needs DNS".
    if (await isStillOrdered(certificate, context))
      await change(certificate, context, { problem, failures: 0, challenges: undefined }, { reason: problem })
    return null
  }

  /** @returns the open order of a certificate; null if there is none for its present names */
  async #continue({ name, names, ordering }: Certificate, context: CertificatesContext): Promise<OpenOrder | null> {
    if (!ordering) return null
    const text = await readOptional(orderSecret(name), context)
    const open = text === null ? null : (JSON.parse(text) as OpenOrder)
    return open?.directory === context.config.directory && open.names.join() === names.join() ? open : null
  }

  /** @returns null when an earlier holder may have ordered a moment ago */
  async #begin(certificate: Certificate, context: CertificatesContext): Promise<OpenOrder | null> {
    const { name, names, ordering, nextAt } = certificate
    const now = Date.now()
    if (ordering && Date.parse(nextAt) > now) return null
    const { client, thumbprint } = await this.#openAccount(context)
    const replaces = await this.#renewals.predecessorOf(certificate, context).catch(() => null) // Only a courtesy.
    const isRenewal = wasIssued(certificate) && nextAt !== '' && certificate.failures === 0
    const grounds = isRenewal
      ? { reason: `it is ordered again, because it expires at ${certificate.expiresAt}` }
      : nextStep(certificate, context, 'it is ordered')
    await change(
      certificate,
      context,
      ({ failures }) => ({
        account: thumbprint,
        ordering: true,
        orderedAt: timeText(now),
        nextAt: timeText(now + LOST_MS),
        challenges: undefined,
        ...(failures === 0 ? { problem: '' } : {})
      }),
      grounds
    )
    const url = await placeOrder(names, replaces, { client, confirm: async () => await context.confirm(1_000) })
    const open = { url, directory: context.config.directory, names, key: newKey() }
    await context.writeSecret(orderSecret(name), JSON.stringify(open))
    return open
  }

  async #openAccount(context: CertificatesContext): Promise<Account> {
    this.#account ??= (async () => {
      const stored = await readOptional(ACCOUNT_SECRET, context)
      const key = stored ?? newKey()
      if (stored === null) await context.writeSecret(ACCOUNT_SECRET, key)
      const hmacKey = await readOptional(EXTERNAL_ACCOUNT_SECRET, context)
      return { client: await openAccount(context.config, key, hmacKey, context.signal), thumbprint: thumbprintOf(key) }
    })()
    return await this.#account
  }

  /** Record why an order has failed, and when to try again. */
  async #fail(certificate: Certificate, error: Error, context: CertificatesContext): Promise<void> {
    this.#account = null // The CA may have forgotten the account.
    if (context.signal.aborted) return
    if (!(await isStillOrdered(certificate, context))) return
    context.log('warn', `certificate ${certificate.name}: ${error.message.slice(0, 512)}`)
    const failed = (present: Stored): Change => afterFailure(present, error, context.config.directory, Date.now())
    await change(certificate, context, failed, { reason: `its order has failed (${failed(certificate).problem})` })
    if (isAnswer(error)) await context.removeSecret(orderSecret(certificate.name))
  }
}

/** @param text - the key and the chain */
async function store(certificate: Certificate, text: string, context: CertificatesContext): Promise<void> {
  const { name } = certificate
  const { readers, directory } = context.config
  const { pem, issuer, issuedAt, expiresAt, fingerprint } = readCertificateFile(text, Date.now())
  const secret = keySecret(name)
  await context.writeSecret(secret, pem, readers) // The key must exist before its certificate.
  await change(
    certificate,
    context,
    {
      issuer,
      issuedAt,
      expiresAt,
      fingerprint,
      secret,
      nextAt: timeText(renewalTime({ name, issuedAt, expiresAt })),
      ordering: false,
      failures: 0,
      problem: '',
      challenges: undefined,
      tags: {
        ca: authorityTag(directory),
        'next-ca': undefined,
        refusals: undefined,
        refused: undefined,
        'refused-at': undefined,
        dns: undefined,
        'dns-moves': undefined
      }
    },
    nextStep(certificate, context, `${issuer} has issued it, and it is valid until ${expiresAt}`)
  )
  await context.removeSecret(orderSecret(name))
  context.log('info', `certificate ${name} is valid until ${expiresAt}`)
}

/** An order takes a while, in which somebody may import another certificate in its place, or remove it. */
async function isStillOrdered(
  { id, name }: Certificate,
  { resources, removeSecret }: CertificatesContext
): Promise<boolean> {
  const present = await resources.find(CERTIFICATE.name, name)
  if (present?.id === id && present.definition['source'] !== 'imported') return true
  await removeSecret(orderSecret(name))
  return false
}
