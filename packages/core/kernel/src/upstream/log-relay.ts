/**
 * Log relays: a node that reaches no voter gets the log through other members, which may run a changed program. A relay
 * can compute a hash chain itself, so it only passes the request on to a voter, who signs the answer
 * (docs/internals/membership.md).
 *
 * Pure. This file decides whose log counts, and where a request goes; agent/replication/signed-frames.ts signs and
 * verifies. All follows from this node's own state: nothing that a relay says about itself has an effect.
 *
 * Limits: two modified members can name a false voter, and a former voter is believed until its demotion is applied.
 * A node that joins without a token believes its peer about who votes. One that joins again by itself asks the voters
 * first, and believes a single other member if none of them answers.
 */
import { type ErrorDetails, LIMITS, type NodeId, ticks } from '@hivemind/base'
import { limitsMembers } from '@hivemind/control'
import { leaderOf } from '@hivemind/raft'
import { type Effects, note } from '../effect.ts'
import { countRefusedFrame, isBeforeApproval } from '../membership/peer-authorization.ts'
import { isRaftPeer, queryPeer, queryVoters, raftPeers } from '../membership/raft-peers.ts'
import type { RelayedPull } from '../message.ts'
import type { ActivePull, Kernel } from '../state.ts'
import { upstreamOf } from './upstream-selection.ts'

/** Ends requests that go round in a circle. */
const HOPS_MAX = 8
/** Without a quorum no relay has anything to offer, and all members try all of theirs: each once in 5 s. */
const RELAY_BACKOFF_TICKS = 250
/** Do not use a relay for this long after a frame that no voter signed: a minute. */
const FORGER_BACKOFF_TICKS = 3_000
/** Such a relay is reported for ten minutes. */
const FORGER_REPORT_TICKS = 30_000

/** A joining node before its approval: the voters and settings of its state are those of long ago. */
const isReplaying = (kernel: Kernel): boolean => kernel.phase === 'joining' && isBeforeApproval(kernel)

/** Whether the log of a relay needs a signature, which it does unless members may write everything anyway. */
export const needsSignatures = ({ control }: Kernel): boolean => limitsMembers(control)

/** An approval says so by naming its signer twice. Its form is signed, so it cannot change in a mixed cluster. */
const approvalNeedsSignatures = ({ joining }: Kernel): boolean =>
  (joining?.digest?.peers.filter(({ id }) => id === joining.signer).length ?? 0) > 1

const approvingVoters = ({ phase, joining }: Kernel): readonly NodeId[] =>
  phase === 'joining' ? (joining?.digest?.voters ?? []) : []

/** Whether a node's own log counts. Where no signatures are needed, that of every member does. */
const isLogBelieved = (kernel: Kernel, id: NodeId): boolean =>
  approvingVoters(kernel).includes(id) ||
  (isReplaying(kernel) ? !approvalNeedsSignatures(kernel) : isRaftPeer(kernel, id) || !needsSignatures(kernel))

/** The nodes of which one must sign what a member sends; null if the member is believed itself. */
export function signersFor(kernel: Kernel, from: NodeId): readonly NodeId[] | null {
  if (isLogBelieved(kernel, from)) return null
  const avoid = kernel.phase === 'joining' ? (kernel.joining?.plan.avoid ?? []) : []
  const believed = new Set([...approvingVoters(kernel), ...(isReplaying(kernel) ? [] : raftPeers(kernel))])
  return [...believed].filter(id => id !== kernel.self && !avoid.includes(id)).slice(0, LIMITS.signersMax)
}

/** Whether a pull depends on a node that has lost its vote since it began. */
export const isOutdatedPull = (kernel: Kernel, { purpose, from, signers }: ActivePull): boolean =>
  purpose === 'follow' && !(signers ?? [from]).every(id => isLogBelieved(kernel, id))

/**
 * Who gets a relayed request next: a signer that is connected, otherwise the member through which this node follows.
 *
 * @returns this node if it is to answer; null if it knows no way
 */
export function nextHop(
  kernel: Kernel,
  asker: NodeId,
  { signers, hops }: Pick<RelayedPull, 'signers' | 'hops'>
): NodeId | null {
  const { self, open, mode, raft, pull } = kernel
  if (signers.includes(self)) return self
  if (hops >= HOPS_MAX) return null
  const isUsable = (id: NodeId): boolean => id !== asker && open.has(id)
  const source = mode === 'raft' ? leaderOf(raft) : pull?.answered === true ? pull.from : null
  const own = source !== null && isUsable(source) ? source : null
  // This node's own source is known to work; another signer may be cut off from the leader.
  return own !== null && signers.includes(own) ? own : (upstreamOf(asker, signers.filter(isUsable)) ?? own)
}

/** A pull through a relay ended. The voters that this node asked for may have been replaced, so ask who votes. */
export function leaveRelay(kernel: Kernel, from: NodeId, error: ErrorDetails | null, effects: Effects): void {
  const { tick, suspended, backoffUntil } = kernel
  if (suspended === null) queryPeer(from, effects)
  else queryVoters(kernel, kernel.open, effects) // It pulls from one member only, whose report is not enough.
  if (error?.code !== 'HIVE_PULL_FORGED') {
    if (suspended === null) backoffUntil.set(from, ticks(tick + RELAY_BACKOFF_TICKS))
    return
  }
  backoffUntil.set(from, ticks(tick + FORGER_BACKOFF_TICKS))
  // A joining node may not know the relay yet.
  if (!kernel.control.members.has(from)) return
  kernel.forgedAt.set(from, tick)
  countRefusedFrame(kernel, 'forged-log')
  const name = kernel.control.members.get(from)?.name
  effects.push(note('error', 'a relay sent a log that no voter signed; nothing of it is used', { from, name }))
}

/** Names of the members through which a forged log came lately. */
export const forgingRelays = ({ forgedAt, tick, control }: Kernel): readonly string[] =>
  [...forgedAt].flatMap(([id, at]) => (tick - at < FORGER_REPORT_TICKS ? (control.members.get(id)?.name ?? []) : []))
