/**
 * Appends the events of a call. The leader checks each against its declared type, and refuses only that event, because
 * a client may have packed the appends of many callers into one request.
 */
import type { AppendResult, Reply } from '@hivemind/api'
import { errorOf as apiErrorOf, breaksDeclaration, problemOf } from '@hivemind/api/internal'
import { type ErrorDetails, HivemindError } from '@hivemind/base'
import { type Draft, errorOf } from '@hivemind/control'
import { isAgentSession, lowSpaceError } from '@hivemind/kernel'
import { checkPayload } from '../../../admission/events.ts'
import { mapInSlices } from '../../../os/slices.ts'
import { type Caller, localTokenHolder } from '../../auth/authentication.ts'
import { checkDraft } from '../../auth/authorisation.ts'
import { forbidden, foreignType, ownSession, producerError, producerName } from '../../auth/producers.ts'
import type { Call } from '../call.ts'
import { catchUp, draft, waitForApplied } from '../write-commands.ts'
import { type Part, partsOf, resultsOf } from './append-parts.ts'
import { type EventResult, proposeEvents } from './repeated-events.ts'

type Append = Call<'log-append'>

/** @throws {HivemindError} if the request fails as a whole, or its only event is refused for its payload or author */
export async function appendEvents(given: Append): Promise<AppendResult[]> {
  const call = withProducer(given)
  const { events, session = '', dryRun } = call.body
  checkSession(session)
  // All sizes are checked before the first event is proposed, so a refused request has changed nothing.
  const payloads = events.map(({ type, payload }) => checkPayload(type, payload))
  const parts = partsOf(call, payloads)
  const index = dryRun === true ? await catchUp(call) : null
  const denied = denialOf(call)
  const append = async (part: Part): Promise<AppendResult[]> => {
    if (part.error !== null) return [errorResult(call, part.error)]
    if (denied !== null) return await delegatePart(call, part)
    if (index !== null) return await checkPart(call, part, index)
    return (await appendPart(part)).map(result => resultOf(call, result))
  }
  const [only] = parts
  if (only !== undefined && parts.length === 1) {
    if (denied !== null && only.error === null) throw denied
    return await append(only)
  }
  if (denied === null) return await resultsOf(parts.map(append))
  // The queue of appends keeps the order of parts here, but delegated ones could overtake each other.
  const inTurn: Array<Promise<AppendResult[]>> = []
  for (const part of parts) inTurn.push(inTurn.at(-1)?.then(() => append(part)) ?? append(part))
  return await resultsOf(inTurn)
}

async function delegatePart(call: Append, { call: { body } }: Part): Promise<AppendResult[]> {
  const { caller, deadlineMs } = call
  // After HIVE_WRITE_DENIED, the router would delegate the whole request.
  const unreached = new HivemindError(apiErrorOf('HIVE_TIMEOUT', 'no voter could be reached', { changed: 'no' }))
  try {
    const answer = await call.delegate(
      caller,
      { route: 'log-append', body, token: caller.token, deadlineMs },
      unreached
    )
    return (answer as Reply<'log-append'>).items
  } catch (error) {
    // The voter cannot know that the request has other events.
    if (error instanceof HivemindError && breaksDeclaration(error)) return [errorResult(call, error.details)]
    throw error
  }
}

function appendPart({ call, bytes, weight }: Part): Promise<readonly EventResult[]> {
  return call.appends.run({ events: call.body.events.length, bytes: weight }, call.deadlineMs, (deadlineMs, release) =>
    proposeInWindow(deadlineMs === call.deadlineMs ? call : { ...call, deadlineMs }, bytes, release)
  )
}

/**
 * A producer's request is refused as a whole if it has a foreign type. On the socket, where a token reduces no rights,
 * the producer becomes the caller only if it may append all events.
 *
 * @throws {HivemindError} HIVE_API_FORBIDDEN
 */
function withProducer(call: Append): Append {
  const { node, caller, body } = call
  // Looking up a holder builds the view of the node, which costs as much as a third of an append.
  if (caller.isLocal === true && caller.token === '') return call
  const holder = caller.isLocal === true ? localTokenHolder(node, caller.token) : caller
  if (holder.permission !== 'producer') return call
  const foreign = foreignType(holder, body.events)
  if (foreign === undefined) return { ...call, caller: holder }
  if (caller.isLocal === true) return call
  throw forbidden(caller, `may not append ${foreign}`)
}

/** A client that took the next numbers of an agent would make the later writes of that agent pass for repetitions. */
function checkSession(session: string): void {
  if (!isAgentSession(session)) return
  const message = `body.session: ${session} uses a format that is reserved for agents`
  throw new HivemindError(apiErrorOf('HIVE_API_BAD_REQUEST', message, { hint: 'Choose a random session.' }))
}

/** Give the leader's verdicts, without appending anything. */
async function checkPart(call: Append, part: Part, index: number): Promise<AppendResult[]> {
  const { node, caller } = call
  const shortOfSpace = node.votersShortOfSpace()
  if (shortOfSpace.length > 0) throw new HivemindError(lowSpaceError(shortOfSpace))
  return await mapInSlices(draftsOf(part.call), (one): AppendResult => {
    checkDraft(caller, node.control(), one)
    const error = node.precheck(one)
    if (error !== null) return errorResult(call, error)
    return {
      type: 'appended',
      index: caller.permission === 'producer' ? 0 : index,
      term: 0,
      epoch: 0,
      txid: '',
      dryRun: true
    }
  })
}

function needsPermission({ node }: Append, type: string): boolean {
  const needs = node.control().eventTypes.get(type)?.restriction?.needs
  return needs === 'operator' || needs === 'admin'
}

/** The leader believes only voters about a caller. @returns HIVE_WRITE_DENIED if a voter must carry out the call */
function denialOf(call: Append): HivemindError | null {
  const { node, caller, body } = call
  const restricted = caller.token === '' ? undefined : body.events.find(({ type }) => needsPermission(call, type))
  if (restricted === undefined || node.control().voters.includes(node.view().self)) return null
  return new HivemindError(errorOf('HIVE_WRITE_DENIED', `only a voter can check the permission for ${restricted.type}`))
}

function draftsOf(call: Append): Draft[] {
  const { caller } = call
  const { events, session: named = '', sequence = 0, reason } = call.body
  const producer = caller.permission === 'producer' ? producerName(caller) : undefined
  const session = producer === undefined ? named : ownSession(caller, named)
  const authorOf = (type: string): { producer?: string; permission?: string } => {
    if (producer !== undefined) return { producer }
    return needsPermission(call, type) ? { permission: caller.permission ?? 'viewer' } : {}
  }
  return events.map(({ type: event, payload }, at) => {
    const body = { event, payload, ...authorOf(event) }
    return draft(call, 'event-appended', body, { reason, session, sequence: session === '' ? 0 : sequence + at })
  })
}

/**
 * @param release - called once this node has applied the events, so that a node that falls behind slows its producers
 */
async function proposeInWindow(call: Append, bytes: number, release: () => void): Promise<readonly EventResult[]> {
  let last = 0
  try {
    const results = await proposeEvents(call, draftsOf(call), bytes)
    last = results.findLast(result => result.type === 'applied')?.index ?? 0
    return results
  } finally {
    if (last <= call.node.readableIndex()) release()
    else void waitForApplied(call, last).then(release)
  }
}

function resultOf(call: Append, result: EventResult): AppendResult {
  if (result.type === 'refused') return errorResult(call, result.error)
  const { index, term, epoch, txid, unverified } = result
  const appended = { type: 'appended', index, term, epoch, txid } as const
  return unverified === undefined ? appended : { ...appended, unverified }
}

function errorResult({ body, caller, request }: Append, error: ErrorDetails): AppendResult {
  // A script that sends one event may look at nothing but the status.
  if (body.events.length === 1 && breaksDeclaration(error)) throw new HivemindError(error)
  return {
    type: 'refused',
    problem: problemOf(appendError(caller, body.session, error), request.id)
  }
}

/** An error of an append as its caller gets it. Without a session, a retry could append the events twice. */
export function appendError({ permission }: Caller, session: unknown, error: ErrorDetails): ErrorDetails {
  const shown = permission === 'producer' ? producerError(error) : error
  if (session !== undefined || shown.changed === 'no') return shown
  const hint =
    'The events may still be appended, so do not send them again. With a session and a sequence, a retry is safe.'
  return { ...shown, retry: 'no', hint }
}

/**
 * A script may look at nothing but the status. If some events were appended, it must not be one after which HTTP
 * clients send the request again.
 */
export function appendStatus(results: readonly AppendResult[]): number {
  const refused = results.find(result => result.type === 'refused')
  if (refused === undefined) return 200
  return results.some(({ type }) => type === 'appended') ? 422 : refused.problem.status
}
