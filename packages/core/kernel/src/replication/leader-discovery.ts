/**
 * Leader discovery: greets peers after a start and without a leader, and asks connected peers who leads.
 *
 * Pure. A node that was removed or returns from an earlier epoch learns it from the answers and stops
 * (docs/internals/architecture.md).
 */
import { draw, type NodeId, TIMES, ticks } from '@hivemind/base'
import { leaderOf, status as raftStatus } from '@hivemind/raft'
import { appliedVoters, isNamedAfter } from '../consensus/applied-configuration.ts'
import { knownLeader, shutOutReporter } from '../consensus/known-leader.ts'
import { dissentingMember, isOutOfTouch } from '../consensus/split-cluster.ts'
import { type Effects, note, type Peer } from '../effect.ts'
import type { Input } from '../input.ts'
import { reportForeignNode } from '../join/join-admission.ts'
import { stopIfCloned } from '../membership/advertised-addresses.ts'
import { fence, isEvictionTrusted, isRecovered, mayHaveOldEpoch } from '../membership/eviction.ts'
import { isAdmitted, stamp } from '../membership/peer-authorization.ts'
import { admittedPeers, updatePeers } from '../membership/peers.ts'
import { isRaftPeer, isReportBelieved, noteDoubt, queryVoters, recordVoterReport } from '../membership/raft-peers.ts'
import type { AskMessage } from '../message.ts'
import type { Kernel, VoterReport } from '../state.ts'
import { fetchSnapshot } from './log-follower.ts'
import { switchToFollow } from './replication-mode.ts'

type HelloAnswer = Input & { type: 'join-answered' }

/** Between two greetings until a member has confirmed our membership. */
const HELLO_TICKS = 10
/** Between two greetings of disconnected voters, and of any member while no leader is known. */
const RECONNECT_TICKS = 250
/** Between two greetings of a node that is shut out, which may wait for days. */
const SHUT_OUT_TICKS = 100
/** A voter greets so many other members at a time. */
const GREETED_MEMBERS_MAX = 8
/** While all voters are connected, only the leader does so, in every twelfth round: once a minute. */
const LEADER_ROUNDS = 12

/**
 * A node without a leader for this long may have been removed: the members keep its connections open for a while but
 * send nothing. Messages from other peers prove nothing, because they may have been removed as well.
 */
const LEADERLESS_TICKS = 150

/** Greet a member: until one has answered, whenever none is connected, and now and then while no leader is known. */
export function helloTick(kernel: Kernel, effects: Effects): void {
  forgetStrangers(kernel, effects)
  helloMissingPeers(kernel, effects)
  if (kernel.phase !== 'member' || kernel.tick < kernel.nextHelloAt) return
  const leaderAddress = addressOfUnaskedLeader(kernel)
  if (leaderAddress !== undefined) {
    kernel.nextHelloAt = ticks(kernel.tick + HELLO_TICKS)
    return sendHello(kernel, leaderAddress, effects)
  }
  if (hasNobodyToGreet(kernel)) return
  const alone = isAlone(kernel)
  if (!alone && kernel.tick - kernel.leaderSeenAt < LEADERLESS_TICKS) return
  const { voters } = kernel.control
  // Voters first: they are connected to every member and know the latest start of each.
  const peers = [...admittedPeers(kernel)].sort((one, other) => rank(voters, one) - rank(voters, other))
  const addresses = peers.flatMap(peer => peer.addresses)
  // Without a leader, all members do this at the same time, so each picks a random address.
  const at = alone ? kernel.helloCount++ : draw(kernel, Math.max(1, addresses.length))
  const address = addresses[at % Math.max(1, addresses.length)]
  if (address === undefined) {
    kernel.welcomed = true
    return
  }
  kernel.nextHelloAt = ticks(kernel.tick + (alone ? HELLO_TICKS : RECONNECT_TICKS))
  sendHello(kernel, address, effects)
}

const isAlone = ({ welcomed, open, tick, greetsUntil }: Kernel): boolean =>
  !welcomed || open.size === 0 || tick < greetsUntil

/**
 * A node that has lost its last connection may have been removed. It can be connected again before its next greeting,
 * but that proves nothing, because members accept the connections of strangers too.
 */
export function noteLostPeer(kernel: Kernel): void {
  if (kernel.open.size === 0) kernel.greetsUntil = ticks(kernel.tick + LEADERLESS_TICKS)
}

/** The only node of a cluster is never connected to a member, and must not look for one in every tick. */
const hasNobodyToGreet = (kernel: Kernel): boolean =>
  kernel.welcomed && kernel.open.size === 0 && admittedPeers(kernel).length === 0

/** The leader's address, while it has to confirm our epoch. */
function addressOfUnaskedLeader(kernel: Kernel): string | undefined {
  if (!kernel.welcomed || !mayHaveOldEpoch(kernel)) return undefined
  const leader = knownLeader(kernel)
  return leader === null ? undefined : admittedPeers(kernel).find(({ id }) => id === leader)?.addresses[0]
}

/** Ticks until the next possible greeting. */
export function ticksToHello(kernel: Kernel): number {
  if (addressOfUnaskedLeader(kernel) !== undefined) return kernel.nextHelloAt - kernel.tick
  const { tick, mode, nextHelloAt, leaderSeenAt } = kernel
  const again = hasNobodyToGreet(kernel)
    ? Number.POSITIVE_INFINITY
    : Math.max(nextHelloAt, isAlone(kernel) ? 0 : leaderSeenAt + LEADERLESS_TICKS) - tick
  return mode === 'raft' ? Math.min(again, RECONNECT_TICKS - ((tick + RECONNECT_TICKS - 1) % RECONNECT_TICKS)) : again
}

const rank = (voters: readonly NodeId[], { id }: Peer): number => (voters.includes(id) ? 0 : 1)

/**
 * A voter greets the peers that it misses, at its start and now and then: all voters, and some other members. If
 * they were recovered without this node, they ignore all its frames, and only the answer to a greeting tells it that it
 * must stop. That holds with a leader too (consensus/split-cluster.ts).
 */
function helloMissingPeers(kernel: Kernel, effects: Effects): void {
  const {
    phase,
    mode,
    tick,
    open,
    control: { voters }
  } = kernel
  if (phase !== 'member' || mode !== 'raft' || tick % RECONNECT_TICKS !== 1) return
  const peers = admittedPeers(kernel)
  const dissenter = dissentingMember(kernel)
  const missed = peers.filter(({ id }) => (voters.includes(id) ? !open.has(id) : id === dissenter))
  const round = Math.floor(tick / RECONNECT_TICKS)
  const isDue = missed.length > 0 || round === 0 || (kernel.leadsFrom > 0 && round % LEADER_ROUNDS === 0)
  const members = isDue ? peers.filter(({ id }) => !voters.includes(id) && isOutOfTouch(kernel, id)) : []
  const first = members.length > GREETED_MEMBERS_MAX ? draw(kernel, members.length) : 0
  const some = [...members.slice(first), ...members.slice(0, first)].slice(0, GREETED_MEMBERS_MAX)
  for (const {
    addresses: [address]
  } of new Set([...missed, ...some]))
    if (address !== undefined) sendHello(kernel, address, effects)
}

/**
 * An operator vouches for a member. After a recovery it may not know this node, and then sends it nothing: only the
 * answer to a greeting tells.
 */
export function handleVouched(kernel: Kernel, peer: NodeId, effects: Effects): void {
  kernel.vouchedPeers.add(peer)
  const address = admittedPeers(kernel).find(({ id }) => id === peer)?.addresses[0]
  if (kernel.phase === 'member' && address !== undefined && !isRecovered(kernel, peer))
    sendHello(kernel, address, effects)
}

/** An operator vouches for an address. All that this node knew may have been replaced by members that joined later. */
export function greetStranger(kernel: Kernel, address: string, effects: Effects): void {
  if (kernel.phase !== 'member') return
  kernel.strangerGreetings.set(address, kernel.nextJoinId)
  sendHello(kernel, address, effects)
}

/** Admit the node that answers such a greeting, unless it was removed, or a mistyped address led to another cluster. */
function admitStranger(kernel: Kernel, { id, from, reply }: HelloAnswer, effects: Effects): void {
  const [address] = [...kernel.strangerGreetings].find(([, greeting]) => greeting === id) ?? []
  if (address === undefined) return
  kernel.strangerGreetings.delete(address)
  const isOfCluster =
    reply.type === 'refused'
      ? FENCING_CODES.has(reply.error.code) || reply.error.code === 'HIVE_MEMBER_SHUT_OUT'
      : reply.type === 'welcome' && reply.cluster === stamp(kernel).cluster
  if (!isOfCluster || kernel.control.members.has(from) || kernel.control.tombstones.has(from)) return
  kernel.vouchedPeers.add(from)
  kernel.vouchedStrangers.set(from, address)
  updatePeers(kernel, effects)
}

/** Once this node has caught up, only its log says who is admitted. */
function forgetStrangers(kernel: Kernel, effects: Effects): void {
  if (kernel.vouchedStrangers.size === 0 || kernel.vouchedPeers.size > 0) return
  kernel.vouchedStrangers.clear()
  updatePeers(kernel, effects)
}

function sendHello(kernel: Kernel, address: string, effects: Effects): void {
  const isUnconfirmed = mayHaveOldEpoch(kernel)
  // The epoch of the start: the log may have brought a later one from a member that was cut off as well.
  const epoch = isUnconfirmed ? kernel.startEpoch : kernel.control.epoch
  const booting = !kernel.welcomed || isUnconfirmed
  const message = { type: 'hello', ...stamp(kernel), epoch, booting, version: kernel.version } as const
  effects.push({ type: 'join-request', lane: 'early', id: kernel.nextJoinId++, address, message })
}

export function handleHelloReply(kernel: Kernel, answer: HelloAnswer, effects: Effects): void {
  const { from, reply } = answer
  admitStranger(kernel, answer, effects)
  if (reply.type === 'welcome') {
    if (reply.known !== undefined) stopIfCloned(kernel, reply.known, effects)
    if (reply.cluster !== stamp(kernel).cluster || reply.standing !== 'member') return
    kernel.welcomed = true
    kernel.greetsUntil = ticks(0)
    if (reply.leader === from) kernel.epochConfirmed = true
    return
  }
  if (reply.type === 'refused') reportForeignNode(kernel, from, reply.error, effects)
  if (reply.type === 'refused' && reply.error.code === 'HIVE_MEMBER_SHUT_OUT') return noteShutOut(kernel, from, effects)
  // Only errors that follow from the log stop an agent, not those of a peer that is busy or has no leader itself.
  if (reply.type !== 'refused' || !FENCING_CODES.has(reply.error.code) || !isAdmitted(kernel, from)) return
  if (isEvictionTrusted(kernel, from, reply.error.code, effects)) fence(kernel, reply.error, effects)
}

/** The node keeps its state and goes on asking. It only reports what it was told, so one member's word is enough. */
function noteShutOut(kernel: Kernel, from: NodeId, effects: Effects): void {
  if (!isAdmitted(kernel, from)) return
  if (shutOutReporter(kernel) === null)
    effects.push(note('warn', 'a member says that this node is shut out until an admin approves it', { from }))
  kernel.shutOutNotice = { from, at: kernel.tick }
  kernel.nextHelloAt = ticks(Math.max(kernel.nextHelloAt, kernel.tick + SHUT_OUT_TICKS))
}

const FENCING_CODES: ReadonlySet<string> = new Set(['HIVE_EPOCH_STALE', 'HIVE_MEMBER_CUT', 'HIVE_MEMBER_LEFT'])

/** A node in the Raft configuration without a leader asks all connected peers. */
export function leaderQueryTick(kernel: Kernel, effects: Effects): void {
  if (kernel.mode !== 'raft') return
  if (leaderOf(kernel.raft) !== null) {
    kernel.leaderSeenAt = kernel.tick
    return
  }
  if (kernel.tick - kernel.leaderSeenAt >= TIMES.electionTicksMin * 2) queryVoters(kernel, kernel.open, effects)
}

export function answerLeaderQuery(kernel: Kernel, from: NodeId, effects: Effects): void {
  const { appliedIndex, learners } = kernel.control
  const message: AskMessage = {
    type: 'here',
    leader: knownLeader(kernel),
    term: raftStatus(kernel.raft).term,
    appliedIndex,
    voters: appliedVoters(kernel.control),
    learners
  }
  effects.push({ type: 'send', lane: 'early', to: from, framed: { protocol: 'ask', message } })
}

/**
 * A peer that has applied more than we have knows who leads, and whether the configuration still includes this node.
 */
export function handleLeaderReply(
  kernel: Kernel,
  from: NodeId,
  here: AskMessage & { type: 'here' },
  effects: Effects
): void {
  recordVoterReport(kernel, from, here)
  if (here.voters.length === 0 || here.appliedIndex <= kernel.control.appliedIndex) return
  if (kernel.mode === 'follow' && !here.voters.some(id => isRaftPeer(kernel, id))) noteDoubt(kernel, from, effects)
  if (kernel.mode !== 'raft' || leaderOf(kernel.raft) !== null) return
  const counts = ({ voters, learners }: VoterReport): boolean => [...voters, ...learners].includes(kernel.self)
  if (counts(here) || isNamedAfter(kernel, here.appliedIndex)) {
    // A leader that joined after our last applied entry is not admitted yet. This peer has the entry that admits it.
    const isUnknown =
      here.leader !== null &&
      !isAdmitted(kernel, here.leader) &&
      isReportBelieved(kernel, from, ({ leader }) => leader === here.leader, effects)
    return isUnknown ? fetchSnapshot(kernel, from, here.appliedIndex, effects) : undefined
  }
  if (!isReportBelieved(kernel, from, other => !counts(other), effects)) return
  effects.push(
    note('info', 'a peer reports that this node is not in the Raft configuration any more', {
      from,
      appliedIndex: here.appliedIndex
    })
  )
  switchToFollow(kernel, effects)
}
