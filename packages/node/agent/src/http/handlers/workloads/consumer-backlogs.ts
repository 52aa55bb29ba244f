/** What handlers need for the handovers of consumers: above all, it asks the holders what is still unread. */
import type { ConsumerBacklog } from '@hivemind/api'
import { type EventSpan, HivemindError, type NodeId } from '@hivemind/base'
import {
  consumerAt,
  everyoneRuns,
  fenceOf,
  HANDOVERS_SINCE,
  isUnreachable,
  positionsOf,
  recordsHandovers
} from '@hivemind/control'
import { oneLine } from '@hivemind/role/protocol'
import { BACKLOGS_MAX, type Input, type Output } from '../../../calls/table.ts'
import type { NextRole } from '../../../roles/code/consumer-changes.ts'
import {
  backlogWarnings,
  consumersAtStake,
  type Predecessor,
  predecessorsOf,
  predecessorWarning
} from '../../../roles/code/handover-warnings.ts'
import { VERSION } from '../../../version.ts'
import type { AnyCall } from '../../call/call.ts'
import { draft, proposeOne, waitForApplied } from '../../call/write-commands.ts'

type Question = Input<'role-backlogs'>

const ANSWER_MS = 3_000
const HOLDERS_MAX = 256

/** The log has the checkpoints of a role with one holder, so this node can answer for a holder that is silent. */
export async function backlogsOf(call: AnyCall, question: Question): Promise<ConsumerBacklog[]> {
  if (question.consumers.length === 0) return []
  const control = call.node.control()
  const role = control.roles.get(question.role)
  const holders =
    role === undefined ? [] : [...control.members.keys()].filter(id => fenceOf(control, role.id, id) !== null)
  const asked = holders.slice(0, HOLDERS_MAX).map(async id => await backlogsOn(call, id, question))
  const answers = (await Promise.all(asked)).flat()
  return answers.length > 0 ? answers : await backlogsOn(call, call.node.view().self, question)
}

export async function backlogsOn(call: AnyCall, id: NodeId, question: Question): Promise<ConsumerBacklog[]> {
  const consumers = question.consumers.slice(0, BACKLOGS_MAX)
  const found = await askNode(call, id, { ...question, consumers })
  const control = call.node.control()
  return consumers.flatMap(({ name }) => {
    const record = consumerAt(control, { id: question.role, holders: question.holders }, name, id)
    const { index = null, successors = [], takenOverAfter = 0 } = record?.retirement ?? {}
    const backlog = found?.find(one => one.name === name)
    const isLastResort = question.holders === 0 || id === call.node.view().self
    const isUnknown = found === null && isLastResort && successors.length > 0
    if (backlog === undefined && !isUnknown) return []
    const { unread = null, skipped = null, wait = null } = backlog ?? {}
    return {
      consumer: name,
      node: question.holders === 0 ? (control.members.get(id)?.name ?? id) : null,
      unread: copySpan(unread),
      skipped: copySpan(skipped),
      isUnknown,
      successors: [...successors],
      changedIndex: index === null ? null : Math.max(1, index, takenOverAfter),
      wait: wait && { reason: oneLine(wait.error), offer: wait.offer ?? null, unreadFrom: wait.unreadFrom ?? null }
    }
  })
}

/** @returns null if the node does not answer */
async function askNode(
  { node, stopping }: AnyCall,
  id: NodeId,
  question: Question
): Promise<Output<'role-backlogs'> | null> {
  if (id !== node.view().self && isUnreachable(node.control(), id)) return null
  const reach = await node.roleReach()
  let found: Output<'role-backlogs'> | null = null
  try {
    for await (const { part = [] } of reach.askNode(id, 'role-backlogs', question, ANSWER_MS, stopping)) found = part
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
  }
  return found
}

const copySpan = (span: EventSpan | null): EventSpan | null =>
  span && { count: span.count, first: span.first, last: span.last }

/** What a change means for the consumers that it adds, removes or brings back. Each warning completes "this ...". */
export async function warnOfBacklogs(call: AnyCall, next: NextRole): Promise<string[]> {
  const consumers = consumersAtStake(call.node.control(), next)
  const largest = new Map<string, EventSpan>()
  for (const { consumer, unread } of await backlogsOf(call, { role: next.role, holders: next.holders, consumers }))
    if (unread !== null && unread.count >= (largest.get(consumer)?.count ?? 0)) largest.set(consumer, unread)
  const ofOtherRoles = predecessorsOf(call.node.control(), next).map(async former =>
    predecessorWarning(call.node.control(), next, former, await leftBy(call, former))
  )
  return [...backlogWarnings(call.node.control(), next, largest), ...(await Promise.all(ofOtherRoles)).flat()]
}

/** A disabled role has no holders. If it ran on every node, those nodes still have its checkpoints. */
async function leftBy(call: AnyCall, { role, holders, name, events }: Predecessor): Promise<ConsumerBacklog[]> {
  const question = { role, holders, consumers: [{ name, events }] }
  const records = positionsOf(call.node.control(), role).filter(record => record.name === name)
  const nodes = records.slice(0, HOLDERS_MAX).map(({ member }) => member || call.node.view().self)
  return (await Promise.all(nodes.map(async id => await backlogsOn(call, id, question)))).flat()
}

/**
 * Handovers begin with `upgrade finish`, which nobody runs in a new cluster. So its first consumer writes that entry.
 * If this fails, the role is enabled all the same, and `upgrade-unfinished` asks for the command.
 */
export async function beginHandovers(call: AnyCall): Promise<void> {
  const control = call.node.control()
  if (recordsHandovers(control) || !everyoneRuns(control, VERSION)) return
  const entry = draft(
    call,
    'upgrade-finished',
    { release: HANDOVERS_SINCE },
    { reason: 'the cluster has its first consumer' }
  )
  try {
    await waitForApplied(call, (await proposeOne(call, entry)).index)
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
  }
}
