/** Asks the holders of a role how far its consumers are, and what they have not read. */
import type { ConsumerBacklog } from '@hivemind/api'
import { type EventSpan, HivemindError, type NodeId } from '@hivemind/base'
import { consumerAt, fenceOf, isUnreachable } from '@hivemind/control'
import { oneLine } from '@hivemind/role/protocol'
import { BACKLOGS_MAX, type Input, type Output } from '../../../calls/table.ts'
import type { ConsumerStatus, LocalRoleStatus } from '../../../roles/process/local-status.ts'
import type { AnyCall } from '../../call/call.ts'

type Question = Input<'role-backlogs'>

const ANSWER_MS = 3_000
const STATUS_MS = 2_000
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
    const isUnknown = found === null && isLastResort && takenOverAfter > 0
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

/** @throws {HivemindError} if the holder does not answer */
export async function consumersOn(
  { node, stopping }: AnyCall,
  role: string,
  holder: NodeId
): Promise<readonly ConsumerStatus[]> {
  const reach = await node.roleReach()
  const input = { role, withPrograms: true } // The caller is an admin, who may read the errors.
  let consumers: unknown
  for await (const { part } of reach.askNode(holder, 'role-status', input, STATUS_MS, stopping))
    consumers = (part as LocalRoleStatus | null)?.consumers
  // A holder that sends nonsense must not be able to block the update that replaces its code.
  return Array.isArray(consumers) ? consumers.filter(one => typeof one?.name === 'string') : []
}
