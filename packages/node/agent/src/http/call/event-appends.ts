/**
 * Appends the events of a call. The leader checks each against its declared type, and refuses only that event, because
 * a client may have packed the appends of many callers into one request.
 */
import { type AppendResult, checkEvent } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { type Draft, errorOf } from '@hivemind/control'
import type { ProposeResult } from '@hivemind/kernel'
import { problemOf } from '../../status/problem-details.ts'
import type { Call } from './call.ts'
import { proposeEvents } from './repeated-events.ts'
import { draft, waitForApplied } from './write-commands.ts'

type Append = Call<'log-append'>

const BROKEN_CONTRACT: ReadonlySet<string> = new Set(['HIVE_EVENT_INVALID', 'HIVE_EVENT_FORBIDDEN'])

/** @throws {HivemindError} if the request fails as a whole, or its only event breaks the contract of its type */
export async function appendEvents (call: Append): Promise<AppendResult[]> {
  const { events } = call.body
  // All sizes are checked before the first event is proposed, so a refused request has changed nothing.
  const bytes = events.reduce((sum, { type, payload }) => sum + checkEvent(type, payload), 0)
  leaveTokensToVoters(call)
  const results = await call.appends.run({ events: events.length, bytes }, call.deadlineMs, (deadlineMs, release) =>
    proposeInWindow(deadlineMs === call.deadlineMs ? call : { ...call, deadlineMs }, release))
  const [only] = results.length === 1 ? results : []
  // A script that sends one event may look at nothing but the status.
  if (only?.type === 'refused' && BROKEN_CONTRACT.has(only.error.code)) throw new HivemindError(only.error)
  return results.map(result => resultOf(result, call.request.id))
}

function needsPermission ({ node }: Append, type: string): boolean {
  const needs = node.control().eventTypes.get(type)?.restriction?.needs
  return needs === 'operator' || needs === 'admin'
}

/**
 * The leader believes only voters about a caller. @throws {HivemindError} HIVE_WRITE_DENIED, which delegates the call
 */
function leaveTokensToVoters (call: Append): void {
  const { node, caller, body } = call
  const restricted = caller.token === '' ? undefined : body.events.find(({ type }) => needsPermission(call, type))
  if (restricted === undefined || node.control().voters.includes(node.view().self)) return
  throw new HivemindError(errorOf('HIVE_WRITE_DENIED', `only a voter can check the permission for ${restricted.type}`))
}

function draftsOf (call: Append): Draft[] {
  const { events, session = '', sequence = 0, reason } = call.body
  return events.map(({ type: event, payload }, at) => {
    const body = needsPermission(call, event)
      ? { event, payload, permission: call.caller.permission ?? 'viewer' }
      : { event, payload }
    return draft(call, 'event-appended', body, { reason, session, sequence: session === '' ? 0 : sequence + at })
  })
}

/**
 * @param release - called once this node has applied the events, so that a node that falls behind slows its producers
 */
async function proposeInWindow (call: Append, release: () => void): Promise<readonly ProposeResult[]> {
  let last = 0
  try {
    const results = await proposeEvents(call, draftsOf(call))
    last = results.findLast(result => result.type === 'applied')?.index ?? 0
    return results
  } finally {
    if (last <= call.node.readableIndex()) release()
    else void waitForApplied(call, last).then(release)
  }
}

function resultOf (result: ProposeResult, requestId: string): AppendResult {
  if (result.type === 'refused') return { type: 'refused', problem: problemOf(result.error, requestId) }
  const { index, term, epoch, txid } = result
  return { type: 'appended', index, term, epoch, txid }
}
