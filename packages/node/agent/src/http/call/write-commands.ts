/**
 * How handlers write to the log: `draft` makes an entry, and `propose` sends it to the leader and returns its position.
 * `catchUp` and `waitForApplied` wait until this node's state is recent enough to be read.
 */
import { hash, randomBytes } from 'node:crypto'
import type { Written } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { type ErrorCode, type ErrorDetails, HivemindError, type Index, invariant } from '@hivemind/base'
import { checkUnderstood, type Draft, type EntryBodies, type EntryType, withUsualKeys } from '@hivemind/control'
import type { Answer, ProposeResult, Request } from '@hivemind/kernel'
import { checkDiskReserve } from '../../admission/reserves.ts'
import { entrySize } from '../../calls/drafts.ts'
import { explainError } from '../../roles/code/manifest-changes.ts'
import { checkDraft } from '../auth/authorisation.ts'
import type { AnyCall } from './call.ts'

/** What a request to the node needs of a call. */
type NodeRequest = Pick<AnyCall, 'node' | 'deadlineMs' | 'stopping'>
/** Version of the payloads that this release writes. */
const ENTRY_VERSION = 1
/** How long a response waits until this node has applied the caller's write. */
const APPLIED_MS_MAX = 1_000

/** Metadata of an entry. */
export interface DraftOptions {
  readonly actor?: string
  readonly reason?: string | undefined
  readonly cause?: string
  readonly session?: string
  readonly sequence?: number
}

/**
 * A draft for the leader, with unique keys in their usual spelling. The trace id is the caller's, if it sent one (W3C
 * Trace Context 3.2).
 */
export function draft<Type extends EntryType>(
  call: Pick<AnyCall, 'node' | 'request'> & Partial<Pick<AnyCall, 'caller'>>,
  type: Type,
  body: EntryBodies[Type],
  options: DraftOptions = {}
): Draft & { readonly body: EntryBodies[Type] } {
  const { actor = call.caller?.actor ?? '', reason = '', cause = '', session = '', sequence = 0 } = options
  return {
    type,
    version: ENTRY_VERSION,
    txid: txidOf(session, sequence),
    actor,
    cause,
    reason,
    trace: traceOf(call),
    session,
    sequence,
    body: withUsualKeys(call.node.control(), type, body)
  }
}

export const newResourceId = (): string => `R${randomBytes(8).toString('hex')}`

/** Digits of a transaction id: a prefix of the session's hash, then the sequence number. */
const SESSION_DIGITS = 18
const SEQUENCE_DIGITS = 14
let lastSession = { session: '', digits: '' }

/** A retry has the id of the first try, so its answer names the entry that the first try made. */
function txidOf(session: string, sequence: number): string {
  if (session === '') return randomBytes(16).toString('hex')
  if (lastSession.session !== session)
    lastSession = { session, digits: hash('sha256', session, 'hex').slice(0, SESSION_DIGITS) }
  return lastSession.digits + sequence.toString(16).padStart(SEQUENCE_DIGITS, '0')
}

function traceOf({ request }: Pick<AnyCall, 'request'>): string {
  const given = request.headers['traceparent']
  if (given === undefined) return ''
  return /^[0-9a-f]{2}-([0-9a-f]{32})-[0-9a-f]{16}-[0-9a-f]{2}/.exec(String(given))?.[1] ?? ''
}

/**
 * Send drafts to the leader.
 *
 * @param submit - sends the drafts once they are checked; by default in a request of their own
 * @returns one result for each draft, in order
 * @throws {HivemindError} when the request fails as a whole
 */
export async function propose(
  call: AnyCall,
  drafts: readonly Draft[],
  submit = (): Promise<Answer> => call.node.request({ type: 'propose', drafts }, call.deadlineMs)
): Promise<readonly ProposeResult[]> {
  for (const one of drafts) checkWrite(call, one)
  if (upgradeError(call, drafts) !== null) await requireUnderstood(call, drafts)
  const { results } = await awaitAnswer(call, submit(), 'proposed')
  invariant(results.length === drafts.length, 'every draft has one result')
  return results
}

/** What the leader cannot check: the rights of the caller, and a draft that no frame could carry to it. */
function checkWrite({ caller, node }: AnyCall, one: Draft): void {
  checkDraft(caller, node.control(), one)
  if (one.type === 'event-appended') return // Its handler has checked the size, and the leader checks the space.
  if (caller.permission !== 'admin') checkDiskReserve(node, one)
  const size = entrySize(one)
  if (typeof size !== 'number') throw new HivemindError(size)
}

function upgradeError({ node }: AnyCall, drafts: readonly Draft[]): ErrorDetails | null {
  for (const one of drafts) {
    const error = checkUnderstood(node.control(), one)
    if (error !== null) return error
  }
  return null
}

/**
 * The leader checks this too, but one of an earlier release would accept a field that it does not know. This node
 * catches up first, because the last member may just have been upgraded.
 */
async function requireUnderstood(call: AnyCall, drafts: readonly Draft[]): Promise<void> {
  await catchUp(call)
  const error = upgradeError(call, drafts)
  if (error !== null) throw new HivemindError(error)
}

/** Send one draft to the leader. @throws {HivemindError} when it is refused */
export async function proposeOne(call: AnyCall, one: Draft): Promise<Written> {
  const [result] = await propose(call, [one])
  invariant(result !== undefined, 'one draft has one result')
  if (result.type === 'refused') throw new HivemindError(explainError(call.node.control(), one, result.error))
  const { index, term, epoch, txid } = result
  return { index, term, epoch, txid }
}

/** Check a draft as the leader would, without sending it. @throws {HivemindError} when it would be refused */
export async function checkOne(call: AnyCall, one: Draft): Promise<Written> {
  const index = await catchUp(call)
  checkWrite(call, one)
  const error = call.node.precheck(one)
  if (error !== null) throw new HivemindError(explainError(call.node.control(), one, error))
  return { index, term: 0, epoch: 0, txid: '', dryRun: true }
}

/**
 * Send one draft. When it is refused because an earlier entry had the same effect, answer with that entry, so that a
 * command can be repeated.
 *
 * @param code - the code of the error with which the leader refuses a repetition
 * @param earlier - the index of that entry, read after this node has caught up; null when what exists differs
 * @throws {HivemindError} when it is refused
 */
export async function proposeRepeatable(
  call: AnyCall,
  one: Draft,
  code: ErrorCode,
  earlier: () => Index | null
): Promise<Written> {
  try {
    return await proposeOne(call, one)
  } catch (error) {
    if (!(error instanceof HivemindError) || error.code !== code) throw error
    await catchUp(call)
    const index = earlier()
    if (index === null) throw error
    return await earlierPosition(call, index)
  }
}

/** The answer to a command whose effect the entry at that index has had already. */
export async function earlierPosition({ node }: AnyCall, index: Index): Promise<Written> {
  const [row] = index < node.firstIndex() ? [] : await node.readLog(index, 1)
  const { term = 0, epoch = 0, envelope = null } = row ?? {}
  return { index, term, epoch, txid: envelope?.txid ?? '', unchanged: true }
}

/** Send a request to the node. @throws {HivemindError} when it is refused */
export async function requestAnswer<Type extends Answer['type']>(
  call: NodeRequest,
  request: Request,
  type: Type
): Promise<Answer & { readonly type: Type }> {
  return await awaitAnswer(call, call.node.request(request, call.deadlineMs), type)
}

async function awaitAnswer<Type extends Answer['type']>(
  call: NodeRequest,
  answered: Promise<Answer>,
  type: Type
): Promise<Answer & { readonly type: Type }> {
  const answer = await new Promise<Answer>((resolve, reject) => {
    const end = rejectIfFenced(call, reject)
    void answered.then(resolve, reject).then(end)
  })
  if (answer.type === 'refused') throw new HivemindError(answer.error)
  invariant(answer.type === type, `the request is answered with ${type}, not ${answer.type}`)
  return answer as Answer & { readonly type: Type }
}

interface Waiting {
  readonly rejects: Set<(error: Error) => void>
  readonly onStop: () => void
}

/**
 * The calls of each server that wait for the node. They share one abort listener, because `addEventListener` scans all
 * existing listeners, which is slow with thousands of calls.
 */
const WAITING = new WeakMap<AbortSignal, Waiting>()

/**
 * Reject a waiting call when the server stops because the node was fenced, since a fenced node never answers. In any
 * other shutdown the node still answers.
 *
 * @returns a function to call when the answer has arrived
 */
function rejectIfFenced({ node, stopping }: NodeRequest, reject: (error: Error) => void): () => void {
  if (!WAITING.has(stopping)) WAITING.set(stopping, noneWaiting(node))
  const { rejects, onStop } = WAITING.get(stopping) as Waiting
  if (rejects.add(reject).size === 1) stopping.addEventListener('abort', onStop)
  return () => {
    if (rejects.delete(reject) && rejects.size === 0) stopping.removeEventListener('abort', onStop)
  }
}

function noneWaiting(node: NodeRequest['node']): Waiting {
  const rejects: Waiting['rejects'] = new Set()
  const onStop = (): void => {
    const { phase, name } = node.view()
    for (const reject of phase === 'fenced' ? rejects : [])
      reject(new HivemindError(errorOf('HIVE_UNKNOWN_OUTCOME', `${name} was fenced before the answer came`)))
  }
  return { rejects, onStop }
}

/** Wait until this node has applied everything that was committed before the call (Raft thesis 6.4). */
export const catchUp = ({ readIndex, deadlineMs }: AnyCall): Promise<Index> => readIndex.read(deadlineMs)

/** Get one read index, and wait until it is applied here. @throws {HivemindError} when the request is refused */
export async function readIndexOnce(round: NodeRequest): Promise<Index> {
  const { index } = await requestAnswer(round, { type: 'read-index' }, 'read-index')
  await round.node.waitForApplied(index, round.deadlineMs)
  return index
}

/** Wait until this agent has applied an entry, so that a caller can read its own writes. Gives up after a second. */
export async function waitForApplied({ node }: Pick<AnyCall, 'node'>, index: number): Promise<void> {
  await node.waitForApplied(index as Parameters<typeof node.waitForApplied>[0], APPLIED_MS_MAX).catch(() => {})
}
