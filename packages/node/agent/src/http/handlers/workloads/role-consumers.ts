/** The handlers for consumers. A move is an entry of the log, so a holder that is away follows it later. */
import { setTimeout as delay } from 'node:timers/promises'
import { followUpSeries, HivemindError, type Index, type NodeId, index as toIndex } from '@hivemind/base'
import {
  type ConsumerSpec,
  declaredConsumers,
  errorOf,
  fenceOf,
  highWaterMark,
  isUnreachable,
  type Role,
  recordsSuccessions
} from '@hivemind/control'
import { storeTable } from '@hivemind/role/protocol'
import { readPosition } from '../../../history/position.ts'
import { obstacleFinding } from '../../../roles/consumer-findings.ts'
import { rewindSql } from '../../../roles/consumers/replay-sql.ts'
import type { ConsumerStatus } from '../../../roles/process/local-status.ts'
import { type Call, type HandlersOf, list, one } from '../../call/call.ts'
import { catchUp, draft, proposeOne, waitForApplied } from '../../call/write-commands.ts'
import { backlogsOf, consumersOn } from './consumer-backlogs.ts'
import { chooseHolder } from './role-holders.ts'
import { requireRole } from './roles.ts'
import { isFinishing, reachesPredecessor, repeatsPredecessor, staysWaiting } from './seek-checks.ts'

type Seek = Call<'role-seek'>
interface Followed {
  readonly from: number | null
  readonly problem: string
  readonly remedy: string
  /** Present if it has gone on. */
  readonly status?: ConsumerStatus
}
interface Move {
  readonly target: Index | null
  readonly skips?: true
  /** It passes events that hold the consumer up, and does not end a wait. */
  readonly isSkip?: boolean
}
interface Holder {
  readonly id: NodeId
  readonly name: string
}

const POLL_MS = 100
/** The part of the call's time for which it waits for the holders. The rest is for the answer. */
const WAITING_SHARE = 0.7

export const handlers: HandlersOf<'role-consumers'> = {
  async 'role-backlogs'(call) {
    if (!call.node.control().roles.has(call.params.name)) await catchUp(call)
    const role = requireRole(call, call.params.name)
    const working = call.query.unread === 'true' ? (role.consumes ?? []) : []
    const retired = [...call.node.control().consumers.values()]
      .filter(
        ({ role: owner, name, retirement }) =>
          owner === role.id && retirement && !working.some(one => one.name === name)
      )
      .sort((one, other) => (other.retirement?.index ?? 0) - (one.retirement?.index ?? 0))
    const consumers = [
      ...working.map(({ name, events }) => ({ name, events })),
      ...[...new Set(retired.map(({ name }) => name))].map(name => ({ name, events: [] }))
    ]
    return list(
      call,
      'ConsumerBacklogList',
      await backlogsOf(call, { role: role.id, holders: role.holders, consumers })
    )
  },

  async 'role-seek'(call) {
    const {
      node,
      params: { name },
      body: { consumer, to, node: named, reason }
    } = call
    const untilMs = performance.now() + call.deadlineMs * WAITING_SHARE
    const role = requireRole(call, name)
    const spec = requireConsumer(role, consumer)
    const chosen = named === undefined ? null : await chooseHolder(call, role, named, '--node')
    const { isSkip = false, ...move }: Move =
      to === 'next' ? await pastObstacle(call, role, spec) : { target: await targetOf(call, role, spec, to) }
    const { target } = move
    const member: NodeId | '' = role.holders === 0 ? (chosen?.id ?? '') : ''
    const holders = (): Holder[] =>
      [...node.control().members.values()].filter(({ id }) =>
        member === '' ? fenceOf(node.control(), name, id) !== null : id === member
      )
    const terms = { call, role, spec, holders: holders(), statusOn: async (id: NodeId) => await statusOn(call, id) }
    const namedTarget = to === 'oldest' || typeof to === 'number' ? target : null
    const finishes = namedTarget === null ? isSkip && isFinishing(terms) : await staysWaiting(terms, namedTarget)
    const replayAfter = finishes ? null : namedTarget
    const isInherited = replayAfter !== null && (await repeatsPredecessor(terms, replayAfter))
    const body = {
      role: name,
      consumer,
      member,
      ...(isInherited ? { target: null } : move),
      ...(finishes && { finishes }),
      ...(replayAfter !== null && reachesPredecessor(terms, replayAfter) && { replaysAfter: replayAfter })
    }
    const written = await proposeOne(call, draft(call, 'consumer-moved', body, { reason }))
    await waitForApplied(call, written.index)
    const nodes = await Promise.all(
      holders().map(async holder => {
        // The mark is read first, because the consumer raises it as soon as it goes on.
        const mark = highWaterMark(node.control(), name, holder.id, followUpSeries(consumer))?.ordinal[0] ?? 0
        const { status, ...followed } = await whenFollowed(call, holder, written.index, untilMs)
        const isReplay = (followed.from ?? (target ?? mark) + 1) <= mark
        const isRefused = replayAfter !== null && status !== undefined && (status.move.after ?? 0) > replayAfter
        const advice = isRefused && { replay: await replayOf(call, role, holder, status, replayAfter, isInherited) }
        return { node: holder.name, ...followed, ...(isReplay && { followedUpThrough: mark }), ...advice }
      })
    )
    return one(
      call,
      'ConsumerMoved',
      { ...written, from: target === null || finishes ? null : target + 1, nodes },
      'linearizable'
    )
  }
}

/** What the team must do to replay the events after an entry, since the store has refused to go back. */
async function replayOf(
  { node, body }: Seek,
  role: Role,
  holder: Holder,
  { table, position: stored, move }: ConsumerStatus,
  after: Index,
  mayBeInherited: boolean
) {
  const position = await node.events.positionAt(after)
  const storedIndex = readPosition(stored ?? '')?.index ?? 0
  const isInherited = mayBeInherited && storedIndex <= after
  const found = { storedThrough: isInherited ? (move.after ?? 0) : storedIndex, position }
  const checked = storeTable.safeParse(table).data
  if (checked === undefined) return found
  const consumer = [role.id, body.consumer, ...(role.holders === 0 ? [holder.id] : [])].join('/')
  const place = { index: after, position }
  const sql = rewindSql({ table: checked, consumer, cluster: node.view().cluster?.id ?? '', place, isInherited })
  return { ...found, dialect: checked.dialect, sql }
}

function requireConsumer(role: Role, name: string): ConsumerSpec {
  const spec = declaredConsumers(role).findLast(one => one.name === name)
  if (spec !== undefined) return spec
  const hint = `List them: hivemind role show ${role.id}.`
  throw new HivemindError(errorOf('HIVE_CONSUMER_UNKNOWN', `role ${role.id} has no consumer "${name}"`, { hint }))
}

function impossible({ id }: Role, message: string): HivemindError {
  const hint = `See its position: hivemind role show ${id}. See the valid positions: hivemind role seek --help.`
  return new HivemindError(errorOf('HIVE_CONSUMER_POSITION', message, { hint }))
}

/** The entry after which the consumer is to go on; null for the position in its store. */
async function targetOf(
  { node }: Seek,
  role: Role,
  { name, resumes }: ConsumerSpec,
  to: Exclude<Seek['body']['to'], 'next'>
): Promise<Index | null> {
  const end = node.readableIndex()
  switch (to) {
    case 'end':
      return end
    case 'oldest':
      return (await node.events.oldest()).index
    case 'stored':
      if (resumes) return null
      throw impossible(role, `consumer ${name} has no resume function, so it has no stored position`)
    default:
      if (to > end + 1) throw impossible(role, `entry ${to} is beyond the end of the log, which is ${end}`)
      await node.events.positionAt(toIndex(to - 1)) // This refuses an entry that is compacted.
      return toIndex(to - 1)
  }
}

async function pastObstacle(call: Seek, role: Role, { rechecks }: ConsumerSpec): Promise<Move> {
  const { consumer, node: named } = call.body
  const holder = await chooseHolder(call, role, named, '--node')
  const { state = 'starting', skipTo = null } = (await statusOn(call, holder.id)) ?? {}
  if (state === 'compacted') return { target: (await call.node.events.oldest()).index, isSkip: true }
  const isSkip = state !== 'lost' && state !== 'replaced' && state !== 'missing'
  const isRemembered = isSkip && (rechecks || recordsSuccessions(call.node.control()))
  if (skipTo !== null && Number.isSafeInteger(skipTo) && skipTo >= 0)
    return { target: toIndex(skipTo), isSkip, ...(isRemembered && { skips: true }) }
  throw impossible(role, `consumer ${consumer} is ${state} on ${holder.name}, and is not blocked by a specific entry`)
}

/** @throws {HivemindError} if the holder does not answer */
const statusOn = async (call: Seek, holder: NodeId): Promise<ConsumerStatus | undefined> =>
  (await consumersOn(call, call.params.name, holder)).find(({ name }) => name === call.body.consumer)

async function whenFollowed(call: Seek, { id, name }: Holder, movedIndex: number, untilMs: number): Promise<Followed> {
  while (performance.now() < untilMs && !call.stopping.aborted && !isUnreachable(call.node.control(), id)) {
    const status = await statusOn(call, id).catch(() => undefined)
    if (status !== undefined && status.move.index >= movedIndex) {
      if (status.move.after !== null) return { from: status.move.after + 1, problem: '', remedy: '', status }
      const obstacle = obstacleFinding(call.params.name, name, status)
      if (obstacle !== null && status.error !== '')
        return { from: null, problem: status.error, remedy: obstacle.remedy }
    }
    await delay(POLL_MS)
  }
  return {
    from: null,
    problem: 'the new position takes effect as soon as the role can process events on that node',
    remedy: ''
  }
}
