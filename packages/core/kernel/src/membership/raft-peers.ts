/**
 * Raft peers: whose Raft messages this node believes. Any other member may run a changed program, and must neither be
 * elected nor write to the log of a voter.
 *
 * Pure. These are the nodes of the applied configuration and of later ones in the log, and members that an operator
 * wants to vote. A voter that was away does not know those that came since. It asks the members that it reaches who
 * votes, and believes a Raft peer, or two other members that agree, as in eviction.ts. Where only one is left, an
 * operator vouches for it (`hivemind agent start --peer`).
 */
import { type NodeId, ticks } from '@hivemind/base'
import { limitsMembers } from '@hivemind/control'
import { configurationsAfter } from '@hivemind/raft'
import { appliedConfiguration, includesNode } from '../consensus/applied-configuration.ts'
import { type Effects, note } from '../effect.ts'
import type { Here, KnownPeers } from '../message.ts'
import type { Kernel, VoterReport } from '../state.ts'

/** Reports that are kept. In a larger cluster most of them say the same. */
const REPORTS_MAX = 64
/** Between two queries. */
const QUERY_TICKS = 25
/** Without a leader for this long, operators should know of a member that is not believed: 5 s by default. */
const DOUBT_TICKS = 250

/** Whether Raft messages of a node count. Where members may write everything, they need not be elected to do harm. */
export const isRaftPeer = (kernel: Kernel, id: NodeId): boolean =>
  !limitsMembers(kernel.control) ||
  isConfigured(kernel, id) ||
  (kernel.voterReports.size > 0 && reportedVoters(kernel).has(id))

/** The Raft peers by name, the applied voters first. */
export function raftPeers(kernel: Kernel): readonly NodeId[] {
  const { control, knownPeers, vouchedPeers } = kernel
  const saved = knownPeers?.peers.map(({ id }) => id) ?? []
  const configured = [...control.members.keys(), ...saved].filter(id => isConfigured(kernel, id))
  return [...new Set([...control.voters, ...vouchedPeers, ...reportedVoters(kernel), ...configured])]
}

/** Whether the own log or an operator says so or, while the log is damaged, the peers that were saved before. */
function isConfigured({ control, raft, knownPeers, vouchedPeers }: Kernel, id: NodeId): boolean {
  if (vouchedPeers.has(id)) return true
  if (control.members.get(id)?.wanted === 'voter' || includesNode(appliedConfiguration(control), id)) return true
  if (knownPeers !== null && wasSavedAsVoter(knownPeers, id)) return true
  return configurationsAfter(raft, control.appliedIndex).some(configuration => includesNode(configuration, id))
}

const wasSavedAsVoter = ({ peers }: KnownPeers, id: NodeId): boolean =>
  peers.some(peer => peer.id === id && (peer.votes === true || peers.every(({ votes }) => votes === undefined)))

/** A member told who votes. */
export function recordVoterReport(kernel: Kernel, from: NodeId, here: Here): void {
  const { voterReports: reports, control } = kernel
  for (const [id, { appliedIndex }] of reports) if (appliedIndex <= control.appliedIndex) reports.delete(id)
  if (here.appliedIndex <= control.appliedIndex) return
  if (reports.size < REPORTS_MAX || reports.has(from) || isConfigured(kernel, from)) reports.set(from, here)
}

/** Whether to act on a member's report: it is a Raft peer, or another member says the same. */
export function isReportBelieved(
  kernel: Kernel,
  from: NodeId,
  says: (report: VoterReport) => boolean,
  effects: Effects
): boolean {
  if (isRaftPeer(kernel, from) || laterReports(kernel).some(([id, report]) => id !== from && says(report))) return true
  noteDoubt(kernel, from, effects)
  return false
}

/** Tell operators once of a member that is not believed. It may be the only one left that knows the present voters. */
export function noteDoubt(kernel: Kernel, from: NodeId, effects: Effects): void {
  const member = kernel.control.members.get(from)
  if (kernel.tick - kernel.leaderSeenAt < DOUBT_TICKS || kernel.doubtedPeers.has(from) || member === undefined) return
  kernel.doubtedPeers.add(from)
  const message =
    'no leader is known, and a member that does not vote in the log of this node is not believed alone; ' +
    'to vouch for it: hivemind agent start --peer ADDRESS'
  effects.push(note('warn', message, { from, name: member.name, address: member.addresses[0] }))
}

const laterReports = ({ voterReports, control }: Kernel): ReadonlyArray<readonly [NodeId, VoterReport]> =>
  [...voterReports].filter(([, { appliedIndex }]) => appliedIndex > control.appliedIndex)

/** A voter that is believed may name others. */
function reportedVoters(kernel: Kernel): ReadonlySet<NodeId> {
  const reports = laterReports(kernel)
  const believed = new Set<NodeId>()
  const isBelieved = (voter: NodeId): boolean => {
    const witnesses = reports.filter(([, { voters }]) => voters.includes(voter))
    return witnesses.length > 1 || witnesses.some(([id]) => believed.has(id) || isConfigured(kernel, id))
  }
  const named = new Set(reports.flatMap(([, { voters }]) => voters))
  for (let before = -1; before < believed.size;) {
    before = believed.size
    for (const voter of named) if (isBelieved(voter)) believed.add(voter)
  }
  return believed
}

/** Ask connected peers who leads and who votes, unless they were asked a moment ago. */
export function queryVoters(kernel: Kernel, peers: Iterable<NodeId>, effects: Effects): void {
  if (kernel.tick < kernel.nextLeaderQueryAt) return
  kernel.nextLeaderQueryAt = ticks(kernel.tick + QUERY_TICKS)
  for (const to of peers) queryPeer(to, effects)
}

export function queryPeer(to: NodeId, effects: Effects): void {
  effects.push({ type: 'send', lane: 'early', to, framed: { protocol: 'ask', message: { type: 'where' } } })
}

/**
 * A member that is no Raft peer sent a Raft message. It may have become a voter in an entry that this node does not
 * have yet: ask those that would know.
 */
export function checkUnknownSender(kernel: Kernel, from: NodeId, effects: Effects): void {
  if (kernel.mode !== 'raft') return // It pulls the entry.
  noteDoubt(kernel, from, effects)
  queryVoters(
    kernel,
    [...kernel.open].filter(id => id === from || isConfigured(kernel, id)),
    effects
  )
}

/** Whether a member says what only a voter may: it is a Raft peer, or a second one has said so before. */
export function isLineageBelieved(kernel: Kernel, from: NodeId, effects: Effects): boolean {
  if (isRaftPeer(kernel, from)) return true
  kernel.lineageClaimedBy ??= from
  if (kernel.lineageClaimedBy !== from) return true
  noteDoubt(kernel, from, effects)
  return false
}
