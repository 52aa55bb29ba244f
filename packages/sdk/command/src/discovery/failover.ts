/**
 * Chooses the voter through which a command reaches the cluster of a context, and keeps the context's voters current.
 *
 * The choice is made with a read, before the command sends anything, so no write is ever sent twice. The attempts are
 * staggered as in Happy Eyeballs (RFC 8305). Each connection verifies its certificate before it sends the token, and
 * certificates are learned only from a voter that was verified in that way.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { type Client, connect, type VoterPort } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import type { Gateway, NamedContext } from './contexts.ts'
import type { Environment } from './discovery.ts'
import { proxyOption } from './http-proxy.ts'
import { type KnownVoter, type KnownVoters, keepVoters, knownVoters } from './known-voters.ts'

/** The next voter is tried when the one before has not answered by then. */
const STAGGER_MS = 500
/** How long an agent without a quorum waits for a better one. */
const FALLBACK_MS = 1_500
const LEARN_EVERY_MS = 60_000
const LEARN_MS = 3_000

interface Search {
  readonly env: Environment
  readonly token: string
  readonly deadlineMs: number
  readonly signal?: AbortSignal | undefined
}

interface Candidate {
  readonly gateway: Gateway
  readonly client: Client
}
interface Answer extends Candidate {
  /** Whether it accepts the token, votes, has a leader, and is not behind it. */
  readonly isWorking: boolean
  /** The name of its node, if it accepts the token. */
  readonly node?: string
}

/** @throws {HivemindError} the error of the first address, if no agent answers */
export async function chooseGateway(context: NamedContext, search: Search): Promise<Gateway> {
  const { env, token, deadlineMs, signal } = search
  const known = knownVoters(env, context)
  const gateways = gatewaysOf(context, known)
  const isDue = token !== '' && Math.abs(Date.now() - (known.learnedAt ?? 0)) >= LEARN_EVERY_MS
  const [first] = gateways
  if (first === undefined) throw excludedError(context)
  if (gateways.length === 1 && !isDue) return first
  const candidates = gateways.map(gateway => ({
    gateway,
    client: connect({ ...gateway, ...proxyOption(gateway.addr, context, env), token, deadlineMs })
  }))
  try {
    const answer = await bestAnswer(candidates, signal)
    const { gateway, isWorking } = answer
    if (isWorking && (isDue || gateway.addr !== first.addr))
      remember(env, context, { lastAddr: gateway.addr, ...(await learnVoters(answer, context, known)) })
    return gateway
  } finally {
    for (const { client } of candidates) client.close()
  }
}

export const excludedError = ({ name, addr }: NamedContext): HivemindError =>
  new HivemindError(
    errorOf(
      'HIVE_API_UNTRUSTED',
      `the node at ${addr} was shut out or removed, so it is not sent the token of ${name}`,
      {
        hint: `Run this on that node, or get a link from a trusted voter: hivemind context add ${name} LINK --replace`
      }
    )
  )

const gatewayOf = ({ addr, certificate }: Gateway): Gateway => ({ addr, ...(certificate && { certificate }) })

/** The one that has answered last comes first, so only one command waits for a dead voter. */
function gatewaysOf(context: NamedContext, { voters, lastAddr, own }: KnownVoters): readonly Gateway[] {
  const { addr, certificate } = context
  const others = voters.filter(one => one.addr !== addr || one.certificate !== certificate)
  return (own?.isExcluded === true ? others : [context, ...others])
    .map(gatewayOf)
    .sort((one, other) => Number(other.addr === lastAddr) - Number(one.addr === lastAddr))
}

/** The first working voter; without one, the first agent that has answered at all. */
async function bestAnswer(candidates: readonly Candidate[], signal: AbortSignal | undefined): Promise<Answer> {
  const answers: Array<Promise<Answer>> = []
  const working = Promise.withResolvers<Answer>()
  const after = (ms: number): Promise<void> => delay(ms, undefined, { ref: false })
  for (const candidate of candidates) {
    const answer = probe(candidate, signal)
    answers.push(answer)
    const ended = answer.then(
      one => {
        if (one.isWorking) working.resolve(one)
      },
      () => {}
    )
    const found = await Promise.race([working.promise, ended, after(STAGGER_MS)])
    if (found) return found
  }
  const fallback = await Promise.any(answers).catch(({ errors }: AggregateError) => {
    throw errors[0]
  })
  const givenUp = Promise.race([Promise.allSettled(answers), after(FALLBACK_MS)])
  return await Promise.race([working.promise, givenUp.then(() => fallback)])
}

async function probe(candidate: Candidate, signal: AbortSignal | undefined): Promise<Answer> {
  try {
    const { item, meta } = await candidate.client.call('access-show', {}, { ...(signal && { signal }) })
    return {
      ...candidate,
      node: item.node,
      isWorking: item.votes && meta.leader !== null && !meta.degraded && !meta.stale
    }
  } catch (error) {
    // Only the errors of a connection have a cause. An agent that refuses this call may still accept a login.
    if (error instanceof HivemindError && error.cause === undefined) return { ...candidate, isWorking: false }
    throw error
  }
}

async function learnVoters(answer: Answer, context: Gateway, known: KnownVoters): Promise<Partial<KnownVoters>> {
  const { client, gateway, node } = answer
  try {
    const { items } = await client.call('https-list', {}, { deadlineMs: LEARN_MS })
    const voters = updatedVoters(known.voters, items)
    // Voters report addresses and their own certificates, so only an answer tells which one has a name of a CA.
    const answering = gateway.addr === context.addr ? items.find(({ name }) => name === node) : undefined
    const { id } = answering ?? [...voters, ...known.voters].find(one => leadsTo(context, one)) ?? known.own ?? {}
    if (id === undefined) return { voters, learnedAt: Date.now() }
    const isExcluded = !voters.some(one => one.id === id) && !(await isAdmitted(client, id))
    return { voters, learnedAt: Date.now(), own: { id, isExcluded } }
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    return {}
  }
}

const leadsTo = ({ addr, certificate }: Gateway, voter: KnownVoter): boolean =>
  certificate === undefined ? [voter.addr, voter.url].includes(addr) : certificate === voter.certificate

/** A node that has only stopped voting, or closed its port, is still trusted. */
async function isAdmitted(client: Client, id: string): Promise<boolean> {
  const { items } = await client.call('member-list', {}, { deadlineMs: LEARN_MS })
  return items.some(member => member.id === id && member.shutOut !== true)
}

/** A voter that is down stays as it was known, and one that reports the same URL keeps its address. Pure. */
export const updatedVoters = (known: readonly KnownVoter[], listed: readonly VoterPort[]): readonly KnownVoter[] =>
  listed.flatMap(({ id, state, url, certificate, ownCertificate }) => {
    const before = known.find(one => one.id === id)
    if (state === 'unknown') return before ?? []
    if (state === 'closed' || certificate === '' || !url.startsWith('https://')) return []
    return { id, url, addr: before?.url === url ? before.addr : url, certificate: ownCertificate ?? certificate }
  })

function remember(env: Environment, context: NamedContext, learned: Partial<KnownVoters>): void {
  try {
    keepVoters(env, context, learned)
  } catch {
    /* The command also works in a home that is read-only or full. */
  }
}
