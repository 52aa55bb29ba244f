/**
 * Drives one order at the CA (RFC 8555 7.4). It starts from whatever state the order is in, so a new holder of the role
 * can continue an order that the previous holder has begun.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { backoffMs } from '@hivemind/system'
import type { Client, Order } from 'acme-client'
import { wildcardBases } from '../certificate.ts'
import { AuthorityError, loaded, ValidationError } from './authority.ts'

/** What is stored in a secret before the CA is told to check anything. */
export interface OpenOrder {
  readonly url: string
  readonly directory: string
  readonly names: readonly string[]
  /** Key of the certificate in PEM. */
  readonly key: string
}

/** What the CA is going to look for. */
export interface Answers {
  readonly needsHttp: boolean
  /** Values of TXT records; a wildcard has the host of its base name. */
  readonly texts: ReadonlyArray<{ readonly host: string; readonly value: string }>
}

export interface OrderContext {
  readonly client: Client
  readonly signal: AbortSignal
  /** Makes sure that this node still holds the role. */
  readonly confirm: () => Promise<void>
  /** Resolves when the CA will find the answers to its challenges. */
  readonly prepare: (answers: Answers) => Promise<void>
}

const POLL_MS = 100
const POLL_MS_MAX = 5_000
/** A CA needs seconds. After this time the order is left open, and continued later. */
const ORDER_TIMEOUT_MS = 90_000
/** The replicas of a CA learn of new orders and certificates a little later. What is missing for longer is lost. */
const REPLICATION_MS = 20_000
const MISSING_STATUSES: ReadonlySet<number> = new Set([404, 410])

/**
 * @param replaces - the certificate that it renews (RFC 9773 5), for which a CA may waive its limits
 * @returns the URL of the order
 */
export async function placeOrder(
  names: readonly string[],
  replaces: string | null,
  context: Pick<OrderContext, 'client' | 'confirm'>
): Promise<string> {
  const identifiers = names.map(value => ({ type: 'dns', value }))
  await context.confirm()
  try {
    return (await context.client.createOrder({ identifiers, ...(replaces === null ? {} : { replaces }) })).url
  } catch (error) {
    // Try again without `replaces`, which a CA refuses after a lost order, for another account, or by a fault.
    const isRefused =
      error instanceof AuthorityError && error.status !== 0 && error.waitMs === 0 && error.type !== 'rateLimited'
    if (replaces === null || !isRefused) throw error
    return await placeOrder(names, null, context)
  }
}

/** @returns the certificate chain in PEM, or null when the CA needs more time */
export async function completeOrder(open: OpenOrder, context: OrderContext): Promise<string | null> {
  let waitedMs = 0
  for (let misses = 1; ; misses++) {
    try {
      return await advanceOrder(open, context)
    } catch (error) {
      if (!(error instanceof AuthorityError && MISSING_STATUSES.has(error.status))) throw error
      if (waitedMs >= REPLICATION_MS)
        throw new AuthorityError('forgotten', `the CA no longer recognizes the order: ${error.message}`)
    }
    const waitMs = backoffMs(misses, POLL_MS, POLL_MS_MAX)
    await delay(waitMs, undefined, { signal: context.signal })
    waitedMs += waitMs
  }
}

async function advanceOrder({ url, names, key }: OpenOrder, context: OrderContext): Promise<string | null> {
  const { client, signal, confirm } = context
  let endMs = performance.now() + ORDER_TIMEOUT_MS
  let isChallenged = false
  for (let pollMs = POLL_MS; performance.now() < endMs; pollMs = Math.min(POLL_MS_MAX, pollMs * 1.5)) {
    signal.throwIfAborted()
    const order = await client.getOrder({ url } as Order)
    if (order.status === 'valid') return await client.getCertificate(order)
    if (order.status === 'invalid') throw await failureOf(order, client)
    if (order.status === 'pending' && !isChallenged) {
      await answerChallenges(order, wildcardBases(names), context)
      endMs = performance.now() + ORDER_TIMEOUT_MS
      isChallenged = true
    }
    if (order.status === 'ready') {
      const { default: acme } = await loaded
      const [, request] = await acme.crypto.createCsr({ altNames: [...names] }, key)
      await confirm()
      await client.finalizeOrder(order, request)
    } else await delay(pollMs, undefined, { signal })
  }
  return null
}

/**
 * Tell the CA to check all names. One that it has checked for an earlier order is valid already.
 *
 * @param byDns - base names of wildcards. They are checked by DNS too, so that they need not lead to a balancer
 */
async function answerChallenges(
  order: Order,
  byDns: readonly string[],
  { client, prepare, confirm }: OrderContext
): Promise<void> {
  const open = (await client.getAuthorizations(order)).filter(({ status }) => status === 'pending')
  if (open.length === 0) return
  const chosen = open.map(({ identifier: { value: host }, challenges }) => {
    const type = byDns.includes(host) ? 'dns-01' : 'http-01'
    const challenge = challenges.find(one => one.type === type)
    if (challenge === undefined)
      throw new AuthorityError('unsupported', `the CA offers no ${type} challenge for ${host}`)
    return { host, challenge }
  })
  const texts = await Promise.all(
    chosen
      .filter(({ host }) => byDns.includes(host))
      .map(async ({ host, challenge }) => ({ host, value: await client.getChallengeKeyAuthorization(challenge) }))
  )
  await prepare({ needsHttp: texts.length < chosen.length, texts })
  await confirm()
  await Promise.all(
    chosen
      .filter(({ challenge }) => challenge.status === 'pending')
      .map(async ({ challenge }) => await client.completeChallenge(challenge))
  )
}

/** Why an order is invalid, with the CA's finding for each name. */
async function failureOf(order: Order, client: Client): Promise<AuthorityError> {
  const problems = (await client.getAuthorizations(order)).flatMap(({ identifier, challenges }) =>
    challenges.flatMap(({ error }) => {
      const { type = '', detail = '' } = Object(error) as { readonly type?: string; readonly detail?: string }
      return detail === '' ? [] : [{ type: type.split(':').at(-1) ?? '', host: identifier.value, detail }]
    })
  )
  const { detail = 'the CA has ended the order' } = Object(order.error) as { readonly detail?: string }
  const [first] = problems
  if (first === undefined) return new AuthorityError('invalid', detail)
  const findings = problems.map(one => `${one.host}: ${one.detail}`).join('; ')
  return new ValidationError(
    first.type,
    findings,
    problems.map(({ host }) => host)
  )
}
