/** Orders, renews and stores certificates, as the log says; several at a time, beside `reconcile`. */

import { setTimeout as delay } from 'node:timers/promises'
import { CERTIFICATE, type CertificateDefinition } from '@hivemind/contracts'
import type { Context, ResourceRow } from '@hivemind/role'
import type { Client } from 'acme-client'
import { AuthorityError, newKey, openAccount, thumbprintOf, UNREACHABLE } from './authority.ts'
import {
  ACCOUNT_SECRET,
  type Certificate,
  certificateNameFor,
  EXTERNAL_ACCOUNT_SECRET,
  keySecret,
  NEW,
  orderSecret,
  replacementNameFor
} from './certificate.ts'
import type { Config } from './config.ts'
import { completeOrder, type OpenOrder } from './order.ts'
import { readCertificateFile } from './pem.ts'
import { orderPauseMs, renewalTime, retryDelayMs } from './timing.ts'
import { uncovered, unneeded, type View } from './view.ts'

export type CertificatesContext = Context<Config, View>

/** Orders at a time. */
const ORDERS_MAX = 4
/** Resources that are created or removed at a time: each one changes the view, so the rest follows. */
const CHANGES_MAX = 10
/** If a holder fails before it knows its order, the next one orders again after this time. */
const LOST_MS = 60_000
/** Time for all balancers to be ready for the CA. One that does not answer must not stop all others for ever. */
const BALANCERS_MS = 10_000
const POLL_MS = 50

interface Account { readonly client: Client, readonly thumbprint: string }

/** A node that gets the role again begins anew: another one may have ordered meanwhile. */
export class Holder {
  #fence = 0
  #orders = new Orders()

  async reconcile (view: View, context: CertificatesContext): Promise<void> {
    if (this.#fence !== context.fence) this.#orders = new Orders()
    this.#fence = context.fence
    await this.#orders.reconcile(view, context)
  }
}

class Orders {
  readonly #running = new Set<string>()
  /** Certificates that this process has worked on. It goes on with orders of an earlier holder at once. */
  readonly #known = new Set<string>()
  #account: Promise<Account> | null = null

  async reconcile (view: View, context: CertificatesContext): Promise<void> {
    const { config, again, report } = context
    report(
      config.agreed ? `${view.certificates.length} certificates` : 'only imported certificates: "agreed" is not set'
    )
    if (!config.agreed) return
    if (config.automatic) await matchRoutes(view, context)
    const now = Date.now()
    const isDue = ({ name, source, ordering, nextAt }: Certificate): boolean => source === 'acme' &&
      !this.#running.has(name) && (!(Date.parse(nextAt) > now) || (ordering && !this.#known.has(name)))
    const pauseMs = orderPauseMs(view.certificates, now)
    const due = view.certificates.filter(isDue).filter(({ ordering }) => ordering || pauseMs <= 0)
    for (const certificate of due.slice(0, ORDERS_MAX - this.#running.size)) this.#start(certificate, context)
    const times = view.certificates.filter(({ source }) => source === 'acme').map(({ nextAt }) => Date.parse(nextAt))
    again(Math.min(now + 3_600_000, ...times.filter(at => at > now), ...pauseMs > 0 ? [now + pauseMs] : []))
  }

  #start (certificate: Certificate, context: CertificatesContext): void {
    const { name } = certificate
    this.#running.add(name)
    this.#known.add(name)
    void this.#order(certificate, context).catch(async error => await this.#fail(certificate, error, context))
      .catch((error: unknown) => {
        if (!context.signal.aborted) context.log('warn', `certificate ${name}: ${(error as Error).message}`)
      }).finally(() => {
        this.#running.delete(name)
        context.again(Date.now()) // For those that had to wait.
      })
  }

  async #order (certificate: Certificate, context: CertificatesContext): Promise<void> {
    const { signal, confirm, writeSecret, config } = context
    const wildcard = certificate.names.find(name => name.startsWith('*.'))
    if (wildcard !== undefined) throw new AuthorityError('unsupported', `${wildcard}: ${WILDCARD}`)
    const open = await this.#continue(certificate, context) ?? await this.#begin(certificate, context)
    if (open === null) return
    const { client } = await this.#openAccount(context)
    const prepare = async (): Promise<void> => await balancersReady(certificate, context)
    const chain = await completeOrder(open, { client, signal, confirm: async () => await confirm(1_000), prepare })
    if (chain === null) throw new AuthorityError(UNREACHABLE, 'the CA needs more time; the order stays open')
    const { pem, issuer, issuedAt, expiresAt, fingerprint } = readCertificateFile(open.key + chain, Date.now())
    if (!await isStillOrdered(certificate, context)) return
    const secret = keySecret(certificate.name)
    await writeSecret(secret, pem, config.readers) // First: nobody sees a certificate without its key.
    const nextAt = timeText(renewalTime({ name: certificate.name, issuedAt, expiresAt }))
    await change(certificate, context, {
      issuer, issuedAt, expiresAt, fingerprint, secret, ordering: false, nextAt, failures: 0, problem: ''
    })
    await context.removeSecret(orderSecret(certificate.name))
    context.log('info', `certificate ${certificate.name} is valid until ${expiresAt}`)
  }

  /** @returns the open order of a certificate; null if there is none for its present names */
  async #continue ({ name, names, ordering }: Certificate, context: CertificatesContext): Promise<OpenOrder | null> {
    if (!ordering) return null
    const text = await readOptional(orderSecret(name), context)
    const open = text === null ? null : JSON.parse(text) as OpenOrder
    return open?.directory === context.config.directory && open.names.join() === names.join() ? open : null
  }

  /** @returns null when an earlier holder may have ordered a moment ago */
  async #begin (certificate: Certificate, context: CertificatesContext): Promise<OpenOrder | null> {
    const { name, names, ordering, nextAt } = certificate
    const now = Date.now()
    if (ordering && Date.parse(nextAt) > now) return null
    const { client, thumbprint } = await this.#openAccount(context)
    await change(certificate, context, {
      account: thumbprint, ordering: true, orderedAt: timeText(now), nextAt: timeText(now + LOST_MS)
    })
    await context.confirm(1_000)
    const { url } = await client.createOrder({ identifiers: names.map(value => ({ type: 'dns', value })) })
    const open = { url, directory: context.config.directory, names, key: newKey() }
    await context.writeSecret(orderSecret(name), JSON.stringify(open))
    return open
  }

  async #openAccount (context: CertificatesContext): Promise<Account> {
    this.#account ??= (async () => {
      const stored = await readOptional(ACCOUNT_SECRET, context)
      const key = stored ?? newKey()
      if (stored === null) await context.writeSecret(ACCOUNT_SECRET, key)
      const hmacKey = await readOptional(EXTERNAL_ACCOUNT_SECRET, context)
      return { client: await openAccount(context.config, key, hmacKey), thumbprint: thumbprintOf(key) }
    })()
    return await this.#account
  }

  /** Write why, and when to try again. */
  async #fail (certificate: Certificate, error: unknown, context: CertificatesContext): Promise<void> {
    this.#account = null // The CA may have forgotten it.
    if (context.signal.aborted) return
    if (!await isStillOrdered(certificate, context)) return
    const isReached = error instanceof AuthorityError && error.type !== UNREACHABLE
    const problem = (error as Error).message.slice(0, 512)
    context.log('warn', `certificate ${certificate.name}: ${problem}`)
    const now = Date.now()
    const waitMs = error instanceof AuthorityError ? error.waitMs : 0
    await change(certificate, context, ({ failures }) => ({
      problem, failures: failures + 1, nextAt: timeText(now + Math.max(waitMs, retryDelayMs(failures + 1, isReached))),
      ...isReached ? { ordering: false } : {} // What the CA has refused is not continued.
    }))
    if (isReached) await context.removeSecret(orderSecret(certificate.name))
  }
}

/** An order takes a while, in which somebody may import another certificate in its place, or remove it. */
async function isStillOrdered (
  { id, name }: Certificate,
  { resources, removeSecret }: CertificatesContext
): Promise<boolean> {
  const present = await resources.find(CERTIFICATE.name, name)
  if (present?.id === id && present.definition['source'] !== 'imported') return true
  await removeSecret(orderSecret(name))
  return false
}

const WILDCARD = 'a CA only gives a certificate for a wildcard by DNS-01; order it elsewhere and import it'

export const timeText = (at: number): string => new Date(at).toISOString()

type Change = Partial<CertificateDefinition>

export async function change (
  { id }: Pick<Certificate, 'id'>, { resources }: Pick<CertificatesContext, 'resources'>,
  revise: Change | ((present: CertificateDefinition) => Change)
): Promise<ResourceRow> {
  return await resources.change({ id }, ({ definition }) => {
    const present = { ...NEW, ...definition }
    return { definition: { ...definition, ...typeof revise === 'function' ? revise(present) : revise } }
  })
}

/** Routes bring certificates for their hosts, and take them away again. */
async function matchRoutes (view: View, context: CertificatesContext): Promise<void> {
  const now = Date.now()
  const names = new Set([...view.certificates, ...view.invalid].map(({ name }) => name))
  const changes = await Promise.allSettled([
    ...uncovered(view, now).slice(0, CHANGES_MAX).map(async host => {
      const name = certificateNameFor(host)
      await create([host], { automatic: true }, context, names.has(name) ? replacementNameFor(host) : name)
    }),
    ...unneeded(view, now).slice(0, CHANGES_MAX).map(async certificate => await remove(certificate, context))
  ])
  for (const one of changes) if (one.status === 'rejected') context.log('warn', (one.reason as Error).message)
}

export async function create (
  names: readonly string[],
  more: Change,
  { resources }: CertificatesContext,
  name = certificateNameFor(names[0] ?? '')
): Promise<ResourceRow> {
  return await resources.create(CERTIFICATE.name, name, { definition: { ...NEW, names, ...more } })
}

export async function remove (
  certificate: Certificate,
  { resources, removeSecret }: CertificatesContext
): Promise<void> {
  await resources.remove(certificate)
  await removeSecret(keySecret(certificate.name))
  await removeSecret(orderSecret(certificate.name))
}

/** @returns null when there is no such secret */
async function readOptional (name: string, { secret }: Pick<CertificatesContext, 'secret'>): Promise<string | null> {
  try {
    return await secret(name)
  } catch (error) {
    if ((error as { readonly code?: string }).code === 'HIVE_SECRET_UNKNOWN') return null
    throw error
  }
}

/** The CA may ask any balancer, so all must know the account that answers. */
async function balancersReady ({ id }: Certificate, context: CertificatesContext): Promise<void> {
  const { signal, log } = context
  const endMs = performance.now() + BALANCERS_MS
  for (;;) {
    const { balancers, certificates } = context.view
    const index = certificates.find(one => one.id === id)?.index ?? 0
    if (balancers.length === 0)
      throw new AuthorityError(UNREACHABLE, 'no node answers the CA; enable the role nginx on one that has port 80')
    const waiting = balancers.filter(one => one.index === null || one.index < index).map(({ name }) => name)
    if (waiting.length === 0) return
    if (performance.now() > endMs) return log('warn', `the CA is not known to nginx on ${waiting.join(', ')}`)
    await delay(POLL_MS, undefined, { signal })
  }
}
