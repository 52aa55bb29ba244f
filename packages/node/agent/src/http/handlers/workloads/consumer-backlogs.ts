/** What handlers need for the handovers of consumers: above all, it asks the holders what is still unread. */
import type { ConsumerBacklog } from '@hivemind/api'
import { type EventSpan, HivemindError, type NodeId } from '@hivemind/base'
import { consumerAt, everyoneRuns, holdersOf, recordsHandovers } from '@hivemind/control'
import { oneLine } from '@hivemind/role/protocol'
import { BACKLOGS_MAX, type Input, type Output } from '../../../calls/table.ts'
import type { NextRole } from '../../../roles/code/consumer-changes.ts'
import { backlogWarnings, consumersAtStake } from '../../../roles/code/handover-warnings.ts'
import { VERSION } from '../../../version.ts'
import type { AnyCall } from '../../call/call.ts'
import { draft, proposeOne, waitForApplied } from '../../call/write-commands.ts'

type Question = Input<'role-backlogs'>

const ANSWER_MS = 3_000
const HOLDERS_MAX = 256

/** Silent holders are left out. If none answers, this node goes by the checkpoints that it has. */
export async function backlogsOf(call: AnyCall, question: Question): Promise<ConsumerBacklog[]> {
  if (question.consumers.length === 0) return []
  const { node } = call
  const role = node.control().roles.get(question.role)
  const holders = role === undefined ? [] : holdersOf(node.control(), role).slice(0, HOLDERS_MAX)
  const answers = (await Promise.all(holders.map(async id => await backlogsOn(call, id, question)))).flat()
  return answers.length > 0 ? answers : await backlogsOn(call, node.view().self, question)
}

export async function backlogsOn(
  { node, stopping }: AnyCall,
  id: NodeId,
  question: Question
): Promise<ConsumerBacklog[]> {
  const reach = await node.roleReach()
  const consumers = question.consumers.slice(-BACKLOGS_MAX)
  let found: Output<'role-backlogs'> = []
  try {
    for await (const { part = [] } of reach.askNode(
      id,
      'role-backlogs',
      { ...question, consumers },
      ANSWER_MS,
      stopping
    ))
      found = part
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
  }
  return consumers.flatMap(({ name }) => {
    const backlog = found.find(one => one.name === name)
    if (backlog === undefined) return []
    const { unread, skipped, wait } = backlog
    const record = consumerAt(node.control(), { id: question.role, holders: question.holders }, name, id)
    const { index = null, successors = [], takenOverAfter = 0 } = record?.retirement ?? {}
    return {
      consumer: name,
      node: question.holders === 0 ? (node.control().members.get(id)?.name ?? id) : null,
      unread: copySpan(unread),
      skipped: copySpan(skipped),
      successors: [...successors],
      changedIndex: index && Math.max(index, takenOverAfter),
      wait: wait && { reason: oneLine(wait.error), offer: wait.offer ?? null, unreadFrom: wait.unreadFrom ?? null }
    }
  })
}

const copySpan = (span: EventSpan | null): EventSpan | null =>
  span && { count: span.count, first: span.first, last: span.last }

/** What a change means for the consumers that it removes or brings back. Each warning completes "this ...". */
export async function warnOfBacklogs(call: AnyCall, next: NextRole): Promise<string[]> {
  const consumers = consumersAtStake(call.node.control(), next)
  const largest = new Map<string, EventSpan>()
  for (const { consumer, unread } of await backlogsOf(call, { role: next.role, holders: next.holders, consumers }))
    if (unread !== null && unread.count >= (largest.get(consumer)?.count ?? 0)) largest.set(consumer, unread)
  return backlogWarnings(call.node.control(), next, largest)
}

/**
 * Handovers begin with `upgrade finish`, which nobody runs in a new cluster. So its first consumer writes that entry.
 * If this fails, the role is enabled all the same, and `upgrade-unfinished` asks for the command.
 */
export async function beginHandovers(call: AnyCall): Promise<void> {
  const control = call.node.control()
  if (recordsHandovers(control) || !everyoneRuns(control, VERSION)) return
  const entry = draft(call, 'upgrade-finished', { release: VERSION }, { reason: 'the cluster has its first consumer' })
  try {
    await waitForApplied(call, (await proposeOne(call, entry)).index)
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
  }
}
