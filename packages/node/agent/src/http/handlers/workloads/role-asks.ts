/** The handlers for asks, which are requests that a running role answers on this node or on another one. */
import type { RoleAnswer, RoleAnswerRow } from '@hivemind/api'
import { errorOf, problemOf } from '@hivemind/api/internal'
import { HivemindError, isNestedTooDeeply, type NodeId, parseJson } from '@hivemind/base'
import { checkAsker, checkRemoteAsker, fenceOf } from '@hivemind/control'
import { errors as kernelErrors } from '@hivemind/kernel'
import type { AnswerPart } from '../../../calls/table.ts'
import type { RoleAsk } from '../../../roles/reach/handlers.ts'
import type { FromNode } from '../../../roles/reach/role-reach.ts'
import { askerOf } from '../../auth/authorisation.ts'
import { accepts, type Call, type HandlersOf, one } from '../../call/call.ts'
import { memberNamed } from '../../call/lookups.ts'
import { catchUp } from '../../call/write-commands.ts'
import { Streamed } from '../../streams/streamed.ts'
import { isFromLog } from './role-nodes.ts'

const NDJSON = 'application/x-ndjson'
/** The limits of a streamed answer that is collected into one response. */
const VALUES_MAX = 10_000
const CHARACTERS_MAX = 8 * 1024 * 1024

type AskCall = Call<'role-ask'> | Call<'role-look'>
type AskRequest = Pick<RoleAsk, 'input' | 'readsOnly' | 'reason' | 'dryRun' | 'accept'> & {
  readonly on: string | undefined
}
type NodePart = FromNode<AnswerPart>
type Parts = AsyncGenerator<NodePart, void, void>

export const handlers: HandlersOf<'role-asks'> = {
  async 'role-look'(call) {
    const {
      query: { input, on }
    } = call
    return await forwardAsk(call, { input: parseInput(input), readsOnly: true, on })
  },

  async 'role-ask'(call) {
    const {
      body: { input, on, reason, dryRun, accept },
      caller: { token },
      node,
      params: { name: role }
    } = call
    const control = node.control()
    const { self } = node.view()
    // A holder on another node refuses writes from a node that does not vote. This error delegates the call at once.
    const denied = token === '' || fenceOf(control, role, self) !== null ? null : checkAsker(control, self, role)
    if (denied !== null) throw new HivemindError(denied)
    return await forwardAsk(call, { input, readsOnly: false, on, reason, dryRun, accept })
  }
}

function parseInput(text: string): unknown {
  try {
    const input = parseJson(text)
    if (isNestedTooDeeply(input)) throw new SyntaxError('it is nested too deeply')
    return input
  } catch (cause) {
    throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', `query.input: ${(cause as Error).message}`))
  }
}

/** Send an ask to the role. A streamed answer is passed on as NDJSON if the client accepts that, and else collected. */
async function forwardAsk(call: AskCall, request: AskRequest) {
  const {
    params: { name: role, ask }
  } = call
  const ended = new AbortController()
  const parts = await partsOf(call, request, ended.signal)
  const isAll = request.on === 'all'
  try {
    const { value: first } = await parts.next()
    if (first === undefined) throw new TypeError(`role ${role} did not respond to ${ask}`)
    delegateIfDenied(call, request, first.error)
    const isStream = isAll || (first.part !== undefined && 'values' in first.part && first.part.isList !== true)
    if (isStream && accepts(call, NDJSON))
      return new Streamed(NDJSON, gone => {
        // The reader may leave before `rows` has started.
        if (gone.aborted) ended.abort()
        gone.addEventListener('abort', () => ended.abort())
        return rows(call, first, parts, gone, ended)
      })
    const { answers, last } = await collect(call, first, parts, ended)
    for (const [, answer] of answers) delegateIfDenied(call, request, answer)
    if (isAll) return one(call, 'RoleAnswer', { role, ask, answer: null, answers: answers.map(rowOf(call)) })
    return one(call, 'RoleAnswer', {
      role,
      ask,
      answer: answers[0]?.[1] as RoleAnswer['answer'],
      node: nameOf(call, first.node),
      ...writtenOf(last),
      ...(first.part?.fromLog === true && { fromLog: true }),
      ...(Array.isArray(last?.losses) && { losses: last.losses.map(String) })
    })
  } catch (error) {
    ended.abort()
    throw withLostQuorum(error, call.node)
  }
}

/**
 * Other holders take the callers of a node that does not vote for viewers. If the token of the caller permits more,
 * this throws the refusal of one of them, so that a voter repeats the query.
 */
function delegateIfDenied(call: AskCall, { readsOnly }: AskRequest, answer: unknown): void {
  const isDenied = answer instanceof HivemindError && answer.code === 'HIVE_WRITE_DENIED'
  if (isDenied && readsOnly && askerOf(call).permission !== 'viewer') throw answer
}

/** Add the lost quorum to the error of a role whose lease has expired, since the role does not know that cause. */
function withLostQuorum(error: unknown, node: AskCall['node']): unknown {
  if (!(error instanceof HivemindError) || error.code !== 'HIVE_ROLE_ELSEWHERE') return error
  const { degraded, degradedReason } = node.view()
  if (!degraded) return error
  const hint =
    node.clusterStatus().shutOut === true
      ? 'Until this node is approved, run the command on another node.'
      : kernelErrors.HIVE_DEGRADED.hint
  return new HivemindError({ ...error.details, message: `${error.message}, and ${degradedReason}`, hint })
}

/** Choose the nodes to ask, and return the parts of their answers as they arrive. */
async function partsOf(call: AskCall, { on, ...request }: AskRequest, signal: AbortSignal): Promise<Parts> {
  const {
    node,
    deadlineMs,
    params: { name: role, ask }
  } = call
  const { actor: author, isLocal, token, readsOnly, scope } = call.caller
  // Only a delegated call is neither local nor read-only and has no token. The role must know about the delegation,
  // because an ask about the caller's own node must not act on this voter.
  const passedOn = on === undefined && isLocal !== true && readsOnly !== true && token === ''
  const input = { role, ask, ...request, asker: askerOf(call), author, passedOn }
  const hasTerms = request.reason !== undefined || request.dryRun === true
  const name = scope !== undefined ? 'role-ask-with-scope' : hasTerms ? 'role-ask-with-terms' : 'role-ask'
  if (!node.control().roles.has(role)) await catchUp(call).catch(() => {}) // It may have been enabled a moment ago.
  const reach = await node.roleReach()
  // If no holder answers, a stand-in process answers from the log. It shows every application, so not to deployers.
  if (on === undefined && scope === undefined && request.readsOnly && isFromLog(node.control().roles.get(role), ask))
    return reach.query(input, deadlineMs, signal)
  if (on === undefined) return reach.askSoon(role, name, input, deadlineMs, signal)
  if (on === 'all') return reach.askAll(role, name, input, deadlineMs, signal)
  const { id } = await memberNamed(call, on)
  // Delegate at once what the other node would refuse. It would audit each refusal, even for a terminal's keystrokes.
  const isRemoteWrite = token !== '' && !request.readsOnly && id !== node.view().self
  const denied = isRemoteWrite ? checkRemoteAsker(node.control(), node.view().self, role) : null
  if (denied !== null) throw new HivemindError(denied)
  return reach.askNode(id, name, input, deadlineMs, signal)
}

const writtenOf = ({ written }: Pick<AnswerPart, 'written'> = {}): Pick<RoleAnswer, 'written'> =>
  written === undefined ? {} : { written: { ...written, txid: written.txid ?? '' } }

/** An answer as lines of JSON. An error after the first line is a line as well. */
async function* rows(
  call: AskCall,
  first: NodePart,
  parts: Parts,
  gone: AbortSignal,
  ended: AbortController
): AsyncGenerator<string, void, void> {
  let node = nameOf(call, first.node)
  try {
    yield linesOf(call, first)
    for await (const from of parts) {
      node = nameOf(call, from.node)
      yield linesOf(call, from)
    }
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    if (!gone.aborted) yield `${JSON.stringify({ node, problem: problemOf(error.details, call.request.id) })}\n`
  } finally {
    ended.abort()
  }
  // When the agent stops, the client must not take the lines so far for the whole answer.
  if (gone.aborted) throw new Error('the answer was interrupted')
}

function linesOf(call: AskCall, { node, part, error }: NodePart): string {
  const values = part === undefined ? [error] : 'answer' in part ? [part.answer] : part.values
  return values.map(value => `${JSON.stringify({ ...rowOf(call)([node, value]), ...writtenOf(part) })}\n`).join('')
}

const rowOf =
  (call: AskCall) =>
  ([id, value]: readonly [NodeId, unknown]): RoleAnswerRow => {
    const node = nameOf(call, id)
    return value instanceof HivemindError
      ? { node, problem: problemOf(value.details, call.request.id) }
      : { node, value: value as RoleAnswer['answer'] }
  }

/**
 * Read everything into memory.
 *
 * @returns the answer or the error of each node, a list for a streamed answer; and the last part
 * @throws {HivemindError} HIVE_API_BAD_REQUEST when a stream is too long
 */
async function collect(
  { deadlineMs }: AskCall,
  first: NodePart,
  parts: Parts,
  ended: AbortController
): Promise<{ readonly answers: ReadonlyArray<readonly [NodeId, unknown]>; readonly last: AnswerPart | undefined }> {
  const answers = new Map<NodeId, unknown>()
  const streams = new Map<NodeId, unknown[]>()
  let count = 0
  let characters = 0
  let last: AnswerPart | undefined
  const take = ({ node, part, error }: NodePart): void => {
    last = part
    if (part === undefined || 'answer' in part) return void answers.set(node, part === undefined ? error : part.answer)
    const values = streams.getOrInsert(node, [])
    answers.set(node, values)
    values.push(...part.values)
    count += part.values.length
    characters += JSON.stringify(part.values).length
    if (count > VALUES_MAX && first.part?.isList !== true) throw tooLong(`has more than ${VALUES_MAX} values`)
    if (characters > CHARACTERS_MAX) throw tooLong(`has more than ${CHARACTERS_MAX} characters`)
  }
  const expire = (): void => {
    if (streams.size > 0) ended.abort(tooLong(`did not end in ${deadlineMs} ms`))
  }
  const timer = setTimeout(expire, deadlineMs)
  try {
    take(first)
    for await (const from of parts) take(from)
    ended.signal.throwIfAborted()
    return { answers: [...answers], last }
  } finally {
    clearTimeout(timer)
  }
}

const tooLong = (how: string): HivemindError =>
  new HivemindError(
    errorOf('HIVE_API_BAD_REQUEST', `the answer is a stream that ${how}`, {
      hint: 'Read it as a stream: send the header accept: application/x-ndjson.',
      changed: 'unknown'
    })
  )

const nameOf = ({ node }: AskCall, id: NodeId): string => node.control().members.get(id)?.name ?? id
