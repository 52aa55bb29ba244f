/** The leader that this node knows, and whether the cluster is degraded because there is none. Pure. */

import { type NodeId, TIMES } from '@hivemind/base'
import { hasQuorum, leaderOf, status as raftStatus } from '@hivemind/raft'
import type { Kernel } from '../state.ts'
import { appliedConfiguration, appliedVoters } from './applied-configuration.ts'
import { lowVoters, shortageText } from './disk-space.ts'
import { dissentingMember } from './split-cluster.ts'

/** The leader to send requests to; null when none is known. */
export function currentLeader(kernel: Kernel): NodeId | null {
  return kernel.mode === 'follow' && kernel.upstream.degraded ? null : knownLeader(kernel)
}

/** The name of a leader that this node only hears of through others: it cannot send it requests. */
export function unreachedLeader(kernel: Kernel): string | null {
  const leader = currentLeader(kernel)
  if (kernel.mode !== 'follow' || leader === null || kernel.open.has(leader) || isDegraded(kernel)) return null
  return kernel.control.members.get(leader)?.name ?? leader
}

/** A voter without a leader asks the others twice a second. Their answer counts for 2 s. */
const REPORT_TICKS = 100

/** The leader that other voters follow, while this voter has none and no connection to it. */
export function leaderOfOthers(kernel: Kernel): NodeId | null {
  const {
    contacts: { reportedLeader: reported },
    tick,
    leaderSeenAt,
    open,
    self
  } = kernel
  // Right after a leader has failed, some voters still name it.
  if (reported === null || reported.at - leaderSeenAt <= TIMES.electionWaitTicks) return null
  return tick - reported.at > REPORT_TICKS || reported.id === self || open.has(reported.id) ? null : reported.id
}

/** The leader of the cluster, even if this node does not reach it. */
export const workingLeader = (kernel: Kernel): NodeId | null => currentLeader(kernel) ?? leaderOfOthers(kernel)

/** Whether there was no proof of a leader with a quorum for too long. */
export const isDegraded = (kernel: Kernel): boolean =>
  kernel.phase === 'member' && kernel.tick - kernel.leaderSeenAt > TIMES.degradedTicks

/** Whether the cluster has been degraded for longer than any election takes, so that it is useless to wait. */
export const hasLostQuorum = (kernel: Kernel): boolean =>
  isDegraded(kernel) && kernel.tick - kernel.leaderSeenAt > TIMES.electionWaitTicks

/** Whether this node has caught up with a leader that its own log names as a voter. */
export function isCaughtUp(kernel: Kernel): boolean {
  const { control, mode, raft, upstream } = kernel
  const leader = currentLeader(kernel)
  if (leader === null || kernel.phase !== 'member' || isDegraded(kernel)) return false
  const hasLog =
    mode === 'raft' ? control.appliedTerm === raftStatus(raft).term : control.appliedIndex >= upstream.commit
  return hasLog && appliedVoters(control).includes(leader)
}

/**
 * A leader was heard. Once this node has caught up, it forgets what single members claimed, and for whom an operator
 * vouched: none of that says anything about the next time without a leader.
 *
 * @returns whether it forgot something
 */
export function endDoubts(kernel: Kernel): boolean {
  const { evictionNotice, doubtedPeers, vouchedPeers } = kernel
  if ((evictionNotice === null && doubtedPeers.size + vouchedPeers.size === 0) || !isCaughtUp(kernel)) return false
  if (dissentingMember(kernel) === null) kernel.evictionNotice = null
  doubtedPeers.clear()
  vouchedPeers.clear()
  return true
}

/** The name of the member that says that this node is shut out; null if none has since a leader was last heard. */
export function shutOutReporter({ shutOutNotice: notice, leaderSeenAt, control }: Kernel): string | null {
  if (notice === null || notice.at < leaderSeenAt) return null
  return control.members.get(notice.from)?.name ?? notice.from
}

/**
 * The names of the voters that answer this degraded node, if they are a majority and know no leader either. An
 * answer needs no disk, whereas a vote does.
 */
export function answeringMajority(kernel: Kernel): readonly string[] | undefined {
  const { control, contacts, conditions, tick, mode, open, self } = kernel
  const isRecent = (at = Number.NEGATIVE_INFINITY): boolean => tick - at <= TIMES.degradedTicks
  const hasOtherCause = shutOutReporter(kernel) !== null || kernel.quarantine !== null || kernel.raft.repair !== null
  if (!isDegraded(kernel) || hasOtherCause || isRecent(contacts.reportedLeader?.at)) return undefined
  // The connection to a frozen node stays open for a while. Only voters keep asking the others.
  const isAlive = (id: NodeId): boolean =>
    mode === 'raft' ? isRecent(contacts.heardAt.get(id)) : (conditions.get(id)?.condition ?? 'alive') === 'alive'
  const answers = (id: NodeId): boolean => id === self || (open.has(id) && isAlive(id))
  if (!hasQuorum(appliedConfiguration(control), answers)) return undefined
  const answering = appliedVoters(control).filter(answers)
  return answering.map(id => control.members.get(id)?.name ?? id).sort()
}

function diskText(kernel: Kernel): string {
  const short = lowVoters(kernel)
  if (short.length > 0) return `; ${shortageText(short)}`
  const names = answeringMajority(kernel)
  if (names === undefined) return ''
  const disks = `the ${names.length === 1 ? 'disk' : 'disks'} of ${names.join(', ')}`
  // A node that does not vote cannot tell whether they answer each other too.
  const links = kernel.mode === 'follow' && names.length > 1 ? ', unless they are cut off from each other' : ''
  return `; a majority answers, so ${disks} may be slow or hang${links}`
}

/** Why nothing can be changed now, with the voters that this node does not reach. */
export function degradedReason(kernel: Kernel): string {
  const reporter = shutOutReporter(kernel)
  if (reporter !== null)
    return (
      `${kernel.name} is shut out, says ${reporter}: it was absent when a new epoch began, and waits until an ` +
      `admin runs on a voter: hivemind join-request approve ${kernel.name}`
    )
  const { members, voters, outgoing } = kernel.control
  const leader = leaderOfOthers(kernel)
  if (leader !== null)
    return `${kernel.name} does not reach the leader ${members.get(leader)?.name ?? leader}, which other voters follow`
  const missing = appliedVoters(kernel.control)
    .filter(id => id !== kernel.self && !kernel.open.has(id))
    .map(id => members.get(id)?.name ?? id)
  const needed = (of: readonly NodeId[]): string => `${Math.floor(of.length / 2) + 1} of ${of.length}`
  const joint = outgoing.length > 0 ? ` and ${needed(outgoing)} outgoing ones` : ''
  const unreached = missing.length > 0 ? `; ${kernel.name} does not reach ${missing.join(', ')}` : ''
  return `no leader has a quorum (it needs ${needed(voters)} voters${joint})${unreached}${diskText(kernel)}`
}

/** The latest known leader, even if its cluster is degraded; null when none is known. */
export function knownLeader(kernel: Kernel): NodeId | null {
  return kernel.mode === 'raft' ? leaderOf(kernel.raft) : kernel.upstream.leader
}
