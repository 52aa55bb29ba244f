/** What a call needs to know about the links between other nodes. */
import { setTimeout as delay } from 'node:timers/promises'
import type { ControlPlanePeer } from '@hivemind/api'
import type { NodeId } from '@hivemind/base'
import { type BrokenLink, cutOffFrom, isReached } from '@hivemind/kernel'
import type { AnyCall } from './call.ts'

/** The answer only adds detail, so a call does not wait long for it. */
const ANSWER_MS = 500
/** A node that has just joined may still be dialling. */
const DIAL_MS = 1_000

/** The control plane as a node sees it; null if that node is this one, or gives no answer. */
async function peersSeenBy(call: AnyCall, id: NodeId): Promise<readonly ControlPlanePeer[] | null> {
  const deadlineMs = Math.min(ANSWER_MS, Math.ceil(call.deadlineMs / 8))
  const read = { caller: call.caller, params: {}, query: {}, deadlineMs }
  return await call.reads.fromNode(id, 'control-plane-list', read).then(
    reply => reply?.items ?? null,
    () => null
  )
}

/** The broken links of the cluster. A node that does not vote knows only its own, and asks the source of its log. */
export async function clusterLinks(call: AnyCall): Promise<readonly BrokenLink[]> {
  const { node } = call
  const source = node.monitor.knowsAll ? null : node.view().source.from
  const peers = source !== null && node.control().voters.includes(source) ? await peersSeenBy(call, source) : null
  if (peers === null) return node.brokenLinks()
  return peers
    .filter(({ raft }) => raft === 'voter')
    .flatMap(({ id, cutOff = [] }) => cutOff.map(other => ({ voter: id as NodeId, member: other.id as NodeId })))
}

/** The members that run, but have no connection to the leader. */
export const cutOffFromLeader = async (call: AnyCall): Promise<readonly NodeId[]> =>
  cutOffFrom(await clusterLinks(call), call.node.workingLeader())

/**
 * The names of the working voters to which a member has no connection. The member is asked, because its published
 * report is some seconds late.
 */
export async function votersMissedBy(call: AnyCall, member: NodeId): Promise<readonly string[]> {
  const { self, members } = call.node.view()
  const voters = members.filter(one => one.raft === 'voter' && one.id !== member && isReached(one))
  const look = async (): Promise<readonly string[]> => {
    const peers = member === self ? call.node.agentStatus().peers : await peersSeenBy(call, member)
    const missed =
      peers?.filter(({ connected }) => connected === false).map(({ id }) => id) ??
      cutOffFrom(await clusterLinks(call), member)
    return voters.filter(({ id }) => missed.includes(id)).map(({ name }) => name)
  }
  if ((await look()).length === 0) return []
  await delay(Math.min(DIAL_MS, call.deadlineMs / 8))
  return await look()
}
