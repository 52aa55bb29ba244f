/**
 * Durable consumers: where each one starts, the checkpoints of a role with one holder, and the moves of admins.
 *
 * Pure. Each consumer has one record. In a role for every node it has another for each node, whose checkpoints stay on
 * that node. Records outlive their role and its versions, so that a rollback or a new `role enable` misses no event.
 *
 * The records have plain indexes, without hashes, because an entry survives a restore only with all entries before it.
 */
import type { ErrorDetails, Index, NodeId } from '@hivemind/base'
import type { Change } from '../effect.ts'
import type { ConsumerSpec } from '../entries/consumers.ts'
import type { EntryBodies } from '../entries/envelope.ts'
import { errorOf } from '../errors.ts'
import type { Consumer, Control, Role } from '../state.ts'
import { drop, put } from '../state-hash.ts'
import { endWait, handOver, letFinish, noteReplay } from './handovers.ts'
import { fenceOf, runsOn } from './placement.ts'
import { consumerId, recordsSuccessions } from './predecessors.ts'
import { type ChangeTerms, canHandOver, completeSuccession, recordMove, recordSuccessions } from './successions.ts'

type Table = Pick<Control, 'consumers'>
type Checkpointed = EntryBodies['consumer-checkpointed']
type Succeeded = EntryBodies['consumer-succeeded']
type Moved = EntryBodies['consumer-moved']

/** The record that a holder of the role follows. */
export const consumerAt = (
  { consumers }: Table,
  role: Pick<Role, 'id' | 'holders'>,
  name: string,
  holder: NodeId
): Consumer | undefined => consumers.get(consumerId(role.id, name, role.holders === 0 ? holder : ''))

/** Whether a node got a consumer later than the first nodes of its role did. */
export function isLatecomer({ consumers }: Table, { role, name, checkpoint }: Consumer): boolean {
  // The log has no checkpoints of single nodes, so these still name the entries that have started the two records.
  return checkpoint.movedIndex > (consumers.get(consumerId(role, name))?.checkpoint.movedIndex ?? Infinity)
}

/** The consumers of a role, followed by those of the version to which it is being updated. */
export const declaredConsumers = ({ consumes = [], update }: Role): readonly ConsumerSpec[] => [
  ...consumes,
  ...(update?.to.consumes ?? [])
]

/** Store or remove a role, and record which consumers retire or begin to work with that change. */
export function putRole(control: Control, id: string, role: Role | undefined, terms: ChangeTerms = {}): void {
  const before = control.roles.get(id)
  if (role === undefined) drop(control, 'roles', id)
  else put(control, 'roles', id, role)
  if (recordsSuccessions(control))
    recordSuccessions(control, id, [before, role], terms, () => startConsumers(control, control.appliedIndex))
  else handOver(control, id, before, role)
}

export const mayStartConsumers = ({ type }: Change): boolean => type === 'roles-changed' || type === 'member-joined'

/** Store the start of each consumer that is new, or new on a node. */
export function startConsumers(control: Control, index: Index): void {
  for (const role of control.roles.values()) {
    for (const spec of declaredConsumers(role)) {
      const members = role.holders === 0 ? [...control.members.keys()].filter(id => runsOn(control, role, id)) : []
      for (const member of ['' as const, ...members]) startConsumer(control, role.id, spec, member, index)
      if (spec.startsEmpty !== undefined) recordSdkStore(control, consumerId(role.id, spec.name))
    }
  }
}

function recordSdkStore(control: Control, id: string): void {
  const record = control.consumers.get(id)
  if (record !== undefined && !record.hadSdkStore) put(control, 'consumers', id, { ...record, hadSdkStore: true })
}

function startConsumer(
  control: Control,
  role: string,
  { name, from }: ConsumerSpec,
  member: NodeId | '',
  index: Index
): void {
  const id = consumerId(role, name, member)
  if (control.consumers.has(id)) return
  // A node that joins a restored cluster could reach the store of the original one, so it waits like the others.
  const { recoveries = [], isUnconfirmed = false } = control.consumers.get(consumerId(role, name)) ?? {}
  const start = from === 'oldest' ? null : index
  put(control, 'consumers', id, {
    id,
    role,
    name,
    member,
    start,
    movedIndex: index,
    target: null,
    recoveries,
    isUnconfirmed,
    checkpoint: { applied: null, scanned: start, movedIndex: index }
  })
}

/** A restore or a recovery has begun a new history at that entry. */
export function suspendConsumers(control: Control, index: Index): void {
  for (const record of [...control.consumers.values()])
    put(control, 'consumers', record.id, { ...record, recoveries: [...record.recoveries, index], isUnconfirmed: true })
}

const unknown = (role: string, consumer: string): ErrorDetails =>
  errorOf('HIVE_CONSUMER_UNKNOWN', `role ${role} has no consumer "${consumer}" there`)

/** A place in the future would skip events that nobody has seen. */
function checkReached({ appliedIndex }: Control, index: Index | null): ErrorDetails | null {
  if (index === null || index <= appliedIndex) return null
  return errorOf('HIVE_CONSUMER_POSITION', `entry ${index} is beyond the end of the log, which is ${appliedIndex}`)
}

/** Any holder can write a checkpoint, so one with a stop must neither finish an upgrade nor count before that. */
const stopIn = (control: Control, { stoppedAt }: Checkpointed): Index | undefined =>
  recordsSuccessions(control) ? stoppedAt : undefined

/** It only moves the consumer forward, over entries that the former holder could have passed under its grant. */
function isLastOfFormerHolder(record: Consumer | undefined, body: Checkpointed): boolean {
  const { member, fence, scanned, stoppedAt } = body
  if (record?.formerHolder?.member !== member || record.formerHolder.fence !== fence || scanned === null) return false
  const reached = record.checkpoint.scanned ?? 0
  return (stoppedAt === undefined ? scanned > reached : scanned >= reached) && scanned < record.formerHolder.endedIndex
}

/** A checkpoint names its fence and the last move, so that a late one undoes neither a successor's work nor a move. */
export function checkConsumerCheckpointed(control: Control, body: Checkpointed): ErrorDetails | null {
  const { role, consumer, member, fence, movedIndex, scanned } = body
  const record = control.consumers.get(consumerId(role, consumer))
  const holds = control.roles.get(role)?.holders === 1 && fenceOf(control, role, member) === fence
  if (!holds && !isLastOfFormerHolder(record, { ...body, stoppedAt: stopIn(control, body) }))
    return errorOf('HIVE_ROLE_FENCED', `${member} is not the only holder of role ${role} with fence ${fence}`)
  if (record === undefined) return unknown(role, consumer)
  if (record.movedIndex === movedIndex) return checkReached(control, scanned)
  const found = `consumer ${consumer} was moved by entry ${record.movedIndex}, and the checkpoint follows ${movedIndex}`
  return errorOf('HIVE_CONSUMER_POSITION', found)
}

export function applyConsumerCheckpointed(control: Control, body: Checkpointed): readonly Change[] {
  const { role, consumer, applied, scanned, movedIndex, isUnsure } = body
  const stoppedAt = stopIn(control, body)
  const record = control.consumers.get(consumerId(role, consumer))
  if (record === undefined) return []
  const stop = stoppedAt !== undefined && { stoppedAt, ...(isUnsure && { isUnsure }) }
  put(control, 'consumers', record.id, { ...record, checkpoint: { applied, scanned, movedIndex, ...stop } })
  return []
}

function heirIn(control: Control, { role, consumer, member }: Succeeded): Consumer | undefined {
  const enabled = control.roles.get(role)
  return enabled && consumerAt(control, enabled, consumer, member)
}

/** The holder names the succession that it has seen, because a later change may have brought a predecessor back. */
export function checkConsumerSucceeded(control: Control, body: Succeeded): ErrorDetails | null {
  const { role, consumer, member, fence, changedIndex, scanned } = body
  if (fenceOf(control, role, member) !== fence)
    return errorOf('HIVE_ROLE_FENCED', `${member} does not hold role ${role} with fence ${fence}`)
  const heir = heirIn(control, body)
  if (heir === undefined) return unknown(role, consumer)
  const { succession, retirement } = heir
  const predecessors = (succession?.from ?? []).flatMap(({ id }) => control.consumers.get(id) ?? [])
  if (
    succession?.index === changedIndex &&
    retirement === undefined &&
    predecessors.every(one => canHandOver(one, heir))
  )
    return checkReached(control, scanned)
  return errorOf('HIVE_CONSUMER_POSITION', `consumer ${consumer} cannot take over as of entry ${changedIndex}`)
}

export function applyConsumerSucceeded(control: Control, body: Succeeded): readonly Change[] {
  const heir = heirIn(control, body)
  if (heir === undefined) return []
  const { applied, scanned, takesRow } = body
  completeSuccession(control, heir, scanned, takesRow)
  const { skips: _skips, ...record } = heirIn(control, body) ?? heir
  const movedIndex = control.appliedIndex
  const place = { movedIndex, succeededIndex: movedIndex, target: null, checkpoint: { applied, scanned, movedIndex } }
  put(control, 'consumers', record.id, { ...record, ...place })
  return []
}

export const checkConsumerMoved = (control: Control, { role, consumer, member, target }: Moved): ErrorDetails | null =>
  control.consumers.has(consumerId(role, consumer, member)) ? checkReached(control, target) : unknown(role, consumer)

export function applyConsumerMoved(
  control: Control,
  { role, consumer, member, target, skips, finishes, replaysAfter }: Moved,
  index: Index
): readonly Change[] {
  const move = { movedIndex: index, target, isUnconfirmed: false, ...(skips && { skips }) }
  for (const before of [...control.consumers.values()]) {
    const { skips: _earlier, ...record } = before
    const isMeant = record.role === role && record.name === consumer && (member === '' || record.member === member)
    if (!isMeant) continue
    put(control, 'consumers', record.id, { ...record, ...move })
    if (replaysAfter !== undefined) noteReplay(control, record, replaysAfter)
    if (finishes) letFinish(control, { ...record, ...move })
    // To confirm a restore says nothing about the work of its successors.
    else if (target !== null || !record.isUnconfirmed) endWait(control, { ...record, ...move }, target)
    if (recordsSuccessions(control)) recordMove(control, before)
  }
  return []
}
