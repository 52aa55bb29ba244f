/** What a seek means for a consumer that has replaced another one, or that waits after its own replacement. */
import { HivemindError, type Index, type NodeId } from '@hivemind/base'
import { type Consumer, type ConsumerSpec, consumerAt, errorOf, lastOwnEntry, type Role } from '@hivemind/control'
import type { ConsumerStatus } from '../../../roles/process/local-status.ts'
import type { AnyCall } from '../../call/call.ts'
import { backlogsOf, backlogsOn } from './consumer-backlogs.ts'

export interface SeekTerms {
  readonly call: AnyCall
  readonly role: Role
  readonly spec: ConsumerSpec
  readonly holders: ReadonlyArray<{ readonly id: NodeId; readonly name: string }>
  readonly statusOn: (holder: NodeId) => Promise<ConsumerStatus | undefined>
}

const recordOn = ({ call, role, spec }: SeekTerms, holder: NodeId): Consumer | undefined =>
  consumerAt(call.node.control(), role, spec.name, holder)

/** Since 0.1.9, the row of a successor also covers the work of its predecessors. */
const hasInherited = (terms: SeekTerms): boolean =>
  terms.holders.every(({ id }) => recordOn(terms, id)?.succeededIndex !== undefined)

/** Whether it is applying the events from before its replacement on some holder. */
export const isFinishing = (terms: SeekTerms): boolean =>
  terms.holders.some(({ id }) => recordOn(terms, id)?.retirement?.isFinishing)

/**
 * Whether a waiting consumer is sent to events from before its replacement, after which it must wait again.
 *
 * @throws {HivemindError} HIVE_CONSUMER_POSITION if it is sent into the work of its replacement, or away from events
 * that it is just applying, or if its node does not answer
 */
export async function staysWaiting(terms: SeekTerms, after: Index): Promise<boolean> {
  const { call, role, spec } = terms
  const question = { role: role.id, holders: role.holders, consumers: [{ name: spec.name, events: [] }] }
  // The log has the checkpoints of a role with one holder, so this node can judge also while nobody holds it.
  const nodes =
    role.holders === 0 || terms.holders.length > 0 ? terms.holders : [{ id: call.node.view().self, name: '' }]
  const found = nodes.map(async ({ id, name: node }) => {
    const { retirement } = recordOn(terms, id) ?? {}
    if (retirement?.isWaiting !== true) return false
    const isOwn = after < lastOwnEntry(retirement)
    if (retirement.isFinishing && isOwn) return true
    if (retirement.isFinishing && (await terms.statusOn(id))?.state !== 'replaced') throw stillFinishing(terms)
    const [backlog] = await (role.holders === 0 ? backlogsOn(call, id, question) : backlogsOf(call, question))
    if (backlog?.wait == null) throw unanswered(terms, node)
    const { offer, reason } = backlog.wait
    if (offer === null || after + 1 >= offer) return false
    if (isOwn) return true
    const message = `consumer ${spec.name} would apply entries ${after + 1} to ${offer - 1} a second time: ${reason}`
    const place = role.holders === 0 ? ` --node ${node}` : ''
    const hint = `Continue after them: hivemind role seek ${role.id} ${spec.name} --to ${offer}${place}`
    throw new HivemindError(errorOf('HIVE_CONSUMER_POSITION', message, { hint }))
  })
  return (await Promise.all(found)).includes(true)
}

function unanswered({ spec }: SeekTerms, node: string): HivemindError {
  const message =
    `consumer ${spec.name} is waiting for an admin, and ${node || 'this node'} has not reported how far its ` +
    'replacement got'
  const hint = 'Try again when that node responds, or choose another node with --node.'
  return new HivemindError(errorOf('HIVE_CONSUMER_POSITION', message, { hint }))
}

function stillFinishing({ role, spec }: SeekTerms): HivemindError {
  const message = `consumer ${spec.name} is still applying the events from before its replacement`
  const hint = `Repeat this command when its state is "replaced" again: hivemind role show ${role.id}`
  return new HivemindError(errorOf('HIVE_CONSUMER_POSITION', message, { hint }))
}

/** Whether a replay reaches back to events that a predecessor had left, or had applied. */
export const reachesPredecessor = ({ call, role, spec }: SeekTerms, after: Index): boolean =>
  [...call.node.control().consumers.values()].some(
    ({ role: owner, retirement }) =>
      owner === role.id && retirement?.successors.includes(spec.name) && after < (retirement.takenOverAfter ?? 0)
  )

/**
 * Whether a replay would repeat what another consumer has applied in this one's place. The position in the store does
 * not show that work, so the store would not refuse.
 */
export async function repeatsPredecessor(terms: SeekTerms, after: Index): Promise<boolean> {
  const { call, role, spec, holders, statusOn } = terms
  if (spec.startsEmpty === undefined) return false
  const predecessors = [...call.node.control().consumers.values()].filter(
    ({ role: owner, retirement }) =>
      owner === role.id &&
      retirement?.successors.includes(spec.name) &&
      after < retirement.index &&
      !hasInherited(terms)
  )
  const found = holders.map(async ({ id }) => {
    if (!predecessors.some(({ member }) => member === '' || member === id)) return false
    const { state, index = null } = (await statusOn(id)) ?? {}
    // The remedies of these states are such moves, for a store that lacks that work.
    return index !== null && index > after && !['replaced', 'misplaced', 'missing', 'lost'].includes(state ?? '')
  })
  return (await Promise.all(found)).includes(true)
}
