/**
 * Proposals of the leader, for clients and for itself: drafts become entries, and applied entries become results.
 *
 * Pure. Each command gets one entry only (thesis 6.3, sessions): the applied sessions and the commands in flight
 * (in-flight-commands.ts) together cover the whole log.
 */
import { drawHex, type ErrorDetails, HivemindError, LIMITS } from '@hivemind/base'
import {
  type Draft,
  type Envelope,
  errorFromCode,
  type Outcome,
  precheck,
  previousAnswer,
  withNodeEvents,
  withUsualSpelling
} from '@hivemind/control'
import { type Configuration, type Entry, type Proposal, status as raftStatus } from '@hivemind/raft'
import { isEstablishedLeader, stepRaft } from '../consensus/consensus.ts'
import { commandKey, mayDeclareEvents, waitersOf } from '../consensus/in-flight-commands.ts'
import type { Effects } from '../effect.ts'
import { errorOf } from '../errors.ts'
import type { ProposeResult } from '../message.ts'
import type { AwaitedEntry, EntryWaiter, Kernel, LeaderRequest, PendingProposal } from '../state.ts'
import { sessionError } from './agent-sessions.ts'
import { answerRequester } from './answers.ts'
import { withReturnedUse } from './never-ready.ts'
import { writerError } from './writer-check.ts'

/** Entries that only the leader itself may propose. */
const LEADER_ONLY_TYPES: ReadonlySet<string> = new Set([
  'cluster-created',
  'voters-changed',
  'join-requested',
  'cluster-recovered',
  'member-moved',
  'member-failed',
  'member-returned',
  'tasks-forgotten'
])

export function holdRequest(kernel: Kernel, work: LeaderRequest, effects: Effects): void {
  if (kernel.heldRequests.length >= LIMITS.requestsPendingMax) {
    return answerRequester(
      kernel,
      work.requester,
      { type: 'refused', error: errorOf('HIVE_NOT_LEADER', 'the new leader is not ready and its queue is full') },
      effects
    )
  }
  kernel.heldRequests.push(work)
}

export function propose(kernel: Kernel, work: LeaderRequest, drafts: readonly Draft[], effects: Effects): void {
  const pending: PendingProposal = { work, results: drafts.map(() => null), missing: 0, lost: false }
  const proposals: Proposal[] = []
  const entries: AwaitedEntry[] = []
  const waitersByKey = new Map<string, EntryWaiter[]>() // Two drafts of one request may be the same command.
  let declaresEvents = false
  for (const [at, draft] of drafts.entries()) {
    const known = work.chained === true && at > 0 ? null : resultWithoutEntry(kernel, work, draft)
    if (known !== null) {
      pending.results[at] = known
      continue
    }
    const key = commandKey(draft)
    const shared = waitersByKey.get(key) ?? waitersOf(kernel, key)
    const waiter: EntryWaiter = { pending, at, txid: draft.txid, isFirst: shared === undefined }
    if (shared !== undefined) {
      pending.missing++
      shared.push(waiter)
      continue
    }
    const complete = work.requester.type === 'own' ? draft : withReturnedUse(kernel, draft)
    const named = withNodeEvents(kernel.control, complete, work.chained === true ? drafts[0] : undefined)
    const envelope = { ...withUsualSpelling(kernel.control, named), at: kernel.now }
    const payload = encodeOrRefuse(kernel, envelope)
    if ('code' in payload) {
      pending.results[at] = { type: 'refused', error: payload }
      continue
    }
    pending.missing++
    const waiters = [waiter]
    if (key !== '') waitersByKey.set(key, waiters)
    entries.push({ key, waiters, envelope: isAppliedAsProposed(envelope) ? envelope : null })
    proposals.push({ kind: 'command', payload })
    declaresEvents ||= mayDeclareEvents(draft)
  }
  if (pending.missing === 0) return completeProposal(kernel, pending, effects)
  if (proposals.length === 0) return
  const id = kernel.nextRaftId++
  kernel.pendingProposals.set(id, entries)
  stepRaft(kernel, { type: 'propose', id, proposals }, effects)
  if (declaresEvents) kernel.declarationIndex = raftStatus(kernel.raft).lastIndex
}

/** Only the encoder knows whether an entry is too large or too deeply nested, and a member may propose anything. */
function encodeOrRefuse({ tools }: Kernel, envelope: Envelope): Uint8Array | ErrorDetails {
  try {
    return tools.encodeEnvelope(envelope)
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    return errorFromCode('HIVE_FACT_MALFORMED', `${envelope.type} does not fit into an entry: ${error.message}`)
  }
}

/**
 * Whether the leader may apply the envelope as proposed instead of decoding the entry again. The state keeps nothing of
 * an event's payload, so the result is the same. Most entries are events, and decoding would double the leader's work
 * for each.
 */
const isAppliedAsProposed = ({ type }: Draft): boolean => type === 'event-appended'

/** The result of a draft that needs no entry, because it is rejected or was answered before; null for any other. */
export function resultWithoutEntry(kernel: Kernel, work: LeaderRequest, draft: Draft): ProposeResult | null {
  const foreign = sessionError(kernel, work.requester, draft)
  if (foreign !== null) return { type: 'refused', error: foreign }
  const before = draft.session === '' ? null : previousAnswer(kernel.control, draft.session, draft.sequence)
  if (before !== null) {
    if (before.code !== '') return { type: 'refused', error: repeatedError(kernel, draft, before.code) }
    return repeatedResult(before, draft.txid)
  }
  const error =
    work.requester.type !== 'own' && LEADER_ONLY_TYPES.has(draft.type)
      ? errorFromCode('HIVE_FACT_RESERVED', `only the leader writes entries of type ${draft.type}`)
      : (precheck(kernel.control, draft) ?? writerError(kernel, work.requester, draft))
  return error === null ? null : { type: 'refused', error }
}

/** Sessions keep only the error code. If the command fails again in the same way, use the full message. */
function repeatedError({ control }: Kernel, draft: Draft, code: string): ErrorDetails {
  const again = precheck(control, draft)
  return again?.code === code ? again : errorFromCode(code, 'the command was rejected when it was first applied')
}

/** An entry was applied. Its waiters get the result, unless another leader's entry took its place. */
export function completeEntry(kernel: Kernel, entry: Entry, outcome: Outcome, effects: Effects): void {
  const awaited = kernel.awaitedEntries.get(entry.index)
  if (awaited === undefined) return
  kernel.awaitedEntries.delete(entry.index)
  // If another leader's entry replaced ours, the command may already have a new one in this term.
  if (kernel.inFlight.get(awaited.key) === entry.index) kernel.inFlight.delete(awaited.key)
  for (const { pending, at, txid, isFirst } of awaited.waiters) {
    if (awaited.term !== entry.term) pending.lost = true
    else pending.results[at] = resultOf(outcome, txid, isFirst)
    pending.missing--
    if (pending.missing === 0) completeProposal(kernel, pending, effects)
  }
}

function resultOf(outcome: Outcome, txid: string, isFirst: boolean): ProposeResult {
  const { error, repeats, index, term, epoch } = outcome
  if (error !== null) return { type: 'refused', error }
  if (repeats === null && isFirst) return { type: 'applied', index, term, epoch, txid }
  return repeatedResult(repeats ?? outcome, txid)
}

function repeatedResult(first: Pick<Outcome, 'index' | 'term' | 'epoch'>, txid: string): ProposeResult {
  return { type: 'applied', index: first.index, term: first.term, epoch: first.epoch, txid, repeated: true }
}

function completeProposal(kernel: Kernel, { work, results, lost }: PendingProposal, effects: Effects): void {
  const complete = results.filter(result => result !== null)
  if (!lost && complete.length === results.length)
    return answerRequester(kernel, work.requester, { type: 'proposed', results: complete }, effects)
  // The requester repeats the whole request. Drafts that were applied are found by their session and not written again.
  answerRequester(
    kernel,
    work.requester,
    { type: 'refused', error: errorOf('HIVE_NOT_LEADER', 'another leader took the place of the entry') },
    effects
  )
}

interface LeaderFact {
  readonly type: string
  readonly body: unknown
  readonly actor?: string
}

/** Propose an entry of the leader's own. Nothing waits for it: the reconcile loop checks the state again later. */
export function proposeAsLeader(
  kernel: Kernel,
  type: string,
  body: unknown,
  cause: string,
  reason: string,
  effects: Effects
): void {
  proposeOrHold(kernel, [{ ...leaderDraft(kernel, type, body), cause, reason }], effects)
}

/**
 * Propose an entry and one that follows from it in one append, so that members receive them together and every disk
 * writes once. The second is checked when it is applied.
 */
export function proposeChained(kernel: Kernel, first: LeaderFact, second: LeaderFact, effects: Effects): void {
  const cause = String(raftStatus(kernel.raft).lastIndex + 1)
  const next = { ...leaderDraft(kernel, second.type, second.body), cause }
  const drafts = [leaderDraft(kernel, first.type, first.body), next]
  proposeOrHold(kernel, drafts, effects, { chained: true })
}

/** Propose several entries of the leader's own in one append. */
export function proposeBatch(kernel: Kernel, facts: readonly LeaderFact[], effects: Effects): void {
  proposeOrHold(
    kernel,
    facts.map(({ type, body, actor }) => leaderDraft(kernel, type, body, actor)),
    effects
  )
}

const leaderDraft = (kernel: Kernel, type: string, body: unknown, actor = 'leader'): Draft => ({
  type,
  version: 1,
  txid: drawHex(kernel, 16),
  actor,
  cause: '',
  reason: '',
  trace: '',
  session: '',
  sequence: 0,
  body
})

function proposeOrHold(
  kernel: Kernel,
  drafts: readonly Draft[],
  effects: Effects,
  options: Pick<LeaderRequest, 'chained'> = {}
): void {
  const request: LeaderRequest = {
    requester: { type: 'own' },
    request: { type: 'propose', drafts },
    deadlineAt: kernel.tick,
    ...options
  }
  if (isEstablishedLeader(kernel)) propose(kernel, request, drafts, effects)
  else holdRequest(kernel, request, effects)
}

/** Propose a configuration change. Raft rejects it while another one is in progress. */
export function proposeConfiguration(
  kernel: Kernel,
  configuration: Configuration,
  reason: string,
  effects: Effects
): void {
  const payload = kernel.tools.encodeEnvelope({
    type: 'voters-changed',
    version: 1,
    txid: drawHex(kernel, 16),
    actor: 'leader',
    cause: '',
    reason,
    trace: '',
    at: kernel.now,
    session: '',
    sequence: 0,
    body: configuration
  })
  stepRaft(
    kernel,
    { type: 'propose', id: kernel.nextRaftId++, proposals: [{ kind: 'configuration', payload, configuration }] },
    effects
  )
}
