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
import { put } from '../state-hash.ts'
import { endWait, letFinish, noteReplay } from './handovers.ts'
import { runsOn } from './placement.ts'
import { fenceOf } from './roles.ts'

type Table = Pick<Control, 'consumers'>
type Checkpointed = EntryBodies['consumer-checkpointed']
type Moved = EntryBodies['consumer-moved']

const keyOf = (role: string, name: string, member: NodeId | '' = ''): string => `${role}/${name}/${member}`

/** The record that a holder of the role follows. */
export const consumerAt = (
  { consumers }: Table,
  role: Pick<Role, 'id' | 'holders'>,
  name: string,
  holder: NodeId
): Consumer | undefined => consumers.get(keyOf(role.id, name, role.holders === 0 ? holder : ''))

/** Whether a node got a consumer later than the first nodes of its role did. */
export function isLatecomer({ consumers }: Table, { role, name, checkpoint }: Consumer): boolean {
  // The log has no checkpoints of single nodes, so these still name the entries that have started the two records.
  return checkpoint.movedIndex > (consumers.get(keyOf(role, name))?.checkpoint.movedIndex ?? Infinity)
}

/** The consumers of a role, followed by those of the version to which it is being updated. */
export const declaredConsumers = ({ consumes = [], update }: Role): readonly ConsumerSpec[] => [
  ...consumes,
  ...(update?.to.consumes ?? [])
]

export const mayStartConsumers = ({ type }: Change): boolean => type === 'roles-changed' || type === 'member-joined'

/** Store the start of each consumer that is new, or new on a node. */
export function startConsumers(control: Control, index: Index): void {
  for (const role of control.roles.values()) {
    for (const spec of declaredConsumers(role)) {
      const members = role.holders === 0 ? [...control.members.keys()].filter(id => runsOn(control, role, id)) : []
      for (const member of ['' as const, ...members]) startConsumer(control, role.id, spec, member, index)
      if (spec.startsEmpty !== undefined) recordSdkStore(control, keyOf(role.id, spec.name))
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
  const id = keyOf(role, name, member)
  if (control.consumers.has(id)) return
  // A node that joins a restored cluster could reach the store of the original one, so it waits like the others.
  const { recoveries = [], isUnconfirmed = false } = control.consumers.get(keyOf(role, name)) ?? {}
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

/** It only moves the consumer forward, over entries that the former holder could have passed under its grant. */
function isLastOfFormerHolder(record: Consumer | undefined, { member, fence, scanned }: Checkpointed): boolean {
  if (record?.formerHolder?.member !== member || record.formerHolder.fence !== fence || scanned === null) return false
  return scanned > (record.checkpoint.scanned ?? 0) && scanned < record.formerHolder.endedIndex
}

/** A checkpoint names its fence and the last move, so that a late one undoes neither a successor's work nor a move. */
export function checkConsumerCheckpointed(control: Control, body: Checkpointed): ErrorDetails | null {
  const { role, consumer, member, fence, movedIndex, scanned } = body
  const record = control.consumers.get(keyOf(role, consumer))
  const holds = control.roles.get(role)?.holders === 1 && fenceOf(control, role, member) === fence
  if (!holds && !isLastOfFormerHolder(record, body))
    return errorOf('HIVE_ROLE_FENCED', `${member} is not the only holder of role ${role} with fence ${fence}`)
  if (record === undefined) return unknown(role, consumer)
  if (record.movedIndex === movedIndex) return checkReached(control, scanned)
  const found = `consumer ${consumer} was moved by entry ${record.movedIndex}, and the checkpoint follows ${movedIndex}`
  return errorOf('HIVE_CONSUMER_POSITION', found)
}

export function applyConsumerCheckpointed(control: Control, body: Checkpointed): readonly Change[] {
  const { role, consumer, applied, scanned, movedIndex } = body
  const record = control.consumers.get(keyOf(role, consumer))
  if (record === undefined) return []
  put(control, 'consumers', record.id, { ...record, checkpoint: { applied, scanned, movedIndex } })
  return []
}

export const checkConsumerMoved = (control: Control, { role, consumer, member, target }: Moved): ErrorDetails | null =>
  control.consumers.has(keyOf(role, consumer, member)) ? checkReached(control, target) : unknown(role, consumer)

export function applyConsumerMoved(
  control: Control,
  { role, consumer, member, target, skips, finishes, replaysAfter }: Moved,
  index: Index
): readonly Change[] {
  const move = { movedIndex: index, target, isUnconfirmed: false, ...(skips && { skips }) }
  for (const { skips: _earlier, ...record } of [...control.consumers.values()]) {
    const isMeant = record.role === role && record.name === consumer && (member === '' || record.member === member)
    if (!isMeant) continue
    put(control, 'consumers', record.id, { ...record, ...move })
    if (replaysAfter !== undefined) noteReplay(control, record, replaysAfter)
    if (finishes) letFinish(control, { ...record, ...move })
    // To confirm a restore says nothing about the work of its successors.
    else if (target !== null || !record.isUnconfirmed) endWait(control, { ...record, ...move }, target)
  }
  return []
}
