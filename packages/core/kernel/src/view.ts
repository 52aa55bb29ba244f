/**
 * What a node shows of itself: plain data for the API, the terminal and tests, made from its state on demand.
 *
 * Pure.
 */
import {
  type ClusterId,
  type Epoch,
  type ErrorDetails,
  fingerprintText,
  type Index,
  type NodeId,
  type Tags,
  type Term,
  TIMES,
  type Ticks,
  ticks
} from '@hivemind/base'
import {
  type EpochChange,
  type Failure,
  type HeldBack,
  heldBack,
  isShutOut,
  isUnreachable,
  type JoinRequest,
  type Member,
  type MissingCapability,
  type NeededRelease,
  readmissionRequests,
  type Setting,
  type Token,
  type Tombstone
} from '@hivemind/control'
import { type RaftRole, type RaftView, type Repair, status as raftStatus } from '@hivemind/raft'
import { type Condition, isStopped } from '@hivemind/swim'
import { appliedVoters } from './consensus/applied-configuration.ts'
import {
  answeringMajority,
  degradedReason,
  isDegraded,
  knownLeader,
  shutOutReporter
} from './consensus/known-leader.ts'
import { stalledVoters } from './consensus/stalled-voters.ts'
import type { Received } from './input.ts'
import { type AccusationView, accusationViews } from './membership/failure-reports.ts'
import { lagTicks } from './replication/lag.ts'
import type { Kernel } from './state.ts'

export interface MemberView {
  readonly id: NodeId
  readonly name: string
  readonly addresses: readonly string[]
  readonly version: string
  readonly wanted: 'voter' | 'member'
  readonly raft: 'voter' | 'learner' | 'none'
  readonly role: string
  /** Absent when it has none. */
  readonly tags?: Tags
  /** The entry that began to drain it; absent when it is not draining. */
  readonly drainedIndex?: Index
  /**
   * `unreachable` if the log has it as failed or shut out, otherwise the result of this node's own probes. It is
   * `unknown` when this node should have heard it and has not yet, such as after the start of both. A member that only
   * others probe is `alive` as long as nothing else is in the log, and `unknown` while the cluster is degraded.
   */
  readonly condition: Condition | 'self' | 'unknown'
  /** It is unreachable because it was stopped on purpose. */
  readonly stopped: boolean
  /** It waits for an approval, so the other members do not know whether it runs. */
  readonly shutOut?: true
  /** Ticks since the condition began; 0 for itself. */
  readonly conditionTicks: number
  readonly joinedIndex: Index
  readonly joinedEpoch: Epoch
  readonly joinedAt: number
  /** On the leader: the last index at which its log is known to match; null elsewhere. */
  readonly match: Index | null
}

/** Whether there is reason to believe that a member works. */
export const isReached = ({ condition }: Pick<MemberView, 'condition'>): boolean =>
  condition !== 'unreachable' && condition !== 'unknown'

export interface JoiningView {
  readonly step: 'reach' | 'cluster' | 'approval' | 'catch-up' | 'requires' | 'ready' | 'refused'
  /** The address or member that it talks to now. */
  readonly peer: string
  readonly clusterName: string
  readonly request: string
  /** Catch-up: applied so far, and the index of the approval. */
  readonly appliedIndex: Index
  readonly targetIndex: Index
  /** How much of a snapshot and of the log before it has arrived, if one is being sent. */
  readonly received?: Received
  /** In the step `requires`: capabilities that roles on this node need to start. */
  readonly lacks: readonly MissingCapability[]
  readonly error: ErrorDetails | null
}

/** The part of the view that this node sends all the time to the members that follow it. */
export interface ClusterStatus {
  readonly cluster: { readonly id: ClusterId; readonly name: string } | null
  readonly epoch: Epoch
  readonly degraded: boolean
  readonly leader: { readonly id: NodeId; readonly name: string } | null
  /** Ticks since this node last had proof of a working leader. */
  readonly ageTicks: Ticks
  /** The age of its applied state (replication/lag.ts). */
  readonly lagTicks: Ticks
  /** The voters and learners that run, but store no entries. */
  readonly stalled: readonly NodeId[]
}

export interface NodeView extends ClusterStatus {
  readonly self: NodeId
  readonly name: string
  readonly phase: 'joining' | 'member' | 'fenced'
  readonly lineage: number
  /** Why it is degraded; empty when it is not. */
  readonly degradedReason: string
  /** The names of the voters that answer, if it is degraded although they are a majority. */
  readonly answering?: readonly string[]
  readonly term: Term
  readonly commitIndex: Index
  /** The highest commit index that it has heard of, which a node that is behind has not reached. */
  readonly leaderCommitIndex: Index
  readonly appliedIndex: Index
  readonly appliedTerm: Term
  readonly stateHash: string
  readonly lastIndex: Index
  readonly snapshotIndex: Index
  /** `raft` when this node is in the Raft configuration, `follow` when it copies the log from another member. */
  readonly source: {
    readonly mode: 'raft' | 'follow'
    readonly standing: RaftRole | 'none'
    readonly from: NodeId | null
  }
  readonly voters: readonly NodeId[]
  readonly learners: readonly NodeId[]
  /** During a joint configuration: the previous voters, whose votes count as well; empty otherwise. */
  readonly outgoing: readonly NodeId[]
  readonly repair: Repair | null
  readonly members: readonly MemberView[]
  /** The latest failure of each member that is or was unreachable. */
  readonly failures: readonly Failure[]
  /** On the leader, the reports of all observers; elsewhere, this node's own. */
  readonly accusations: readonly AccusationView[]
  readonly tombstones: readonly Tombstone[]
  readonly tokens: readonly Token[]
  readonly requests: readonly JoinRequest[]
  readonly epochs: readonly EpochChange[]
  /** Cluster settings that were set explicitly. */
  readonly settings: readonly Setting[]
  readonly eventCount: number
  readonly unknownCount: number
  /** What the leader does not write before every member understands it. */
  readonly heldBack: readonly HeldBack[]
  /** Releases that every member needs, because something new was used. */
  readonly neededReleases: readonly NeededRelease[]
  readonly sessionCount: number
  /** Leaders that this node has seen, newest last, at most 64: for external checkers. */
  readonly leaders: ReadonlyArray<{ readonly term: Term; readonly leader: NodeId }>
  readonly joining: JoiningView | null
  /** Rejected frames since the start, by reason. */
  readonly refusedFrames: Readonly<Record<string, number>>
}

export function clusterStatus(kernel: Kernel): ClusterStatus {
  const {
    control: { cluster, epoch, members }
  } = kernel
  const leader = knownLeader(kernel)
  const degraded = isDegraded(kernel)
  return {
    cluster: cluster === null ? null : { id: cluster.id, name: cluster.name },
    epoch,
    degraded,
    leader: leader === null || degraded ? null : { id: leader, name: members.get(leader)?.name ?? leader },
    ageTicks: ticks(kernel.tick - kernel.leaderSeenAt),
    lagTicks: lagTicks(kernel),
    stalled: stalledVoters(kernel)
  }
}

/** Whether answers from the applied state may be out of date. */
export const isStale = (status: ClusterStatus & Pick<NodeView, 'phase'>): boolean =>
  status.degraded || status.leader === null || status.phase !== 'member' || status.lagTicks > TIMES.behindTicks

/** Whether the node is behind although it knows a leader, so that the cluster goes on without it. */
export const isBehindLeader = ({ leader, lagTicks }: Pick<ClusterStatus, 'leader' | 'lagTicks'>): boolean =>
  leader !== null && lagTicks > TIMES.behindTicks

/** The whole view. Later changes of the node's state do not change it. */
export function view(kernel: Kernel): NodeView {
  const { control } = kernel
  const raft = raftStatus(kernel.raft)
  const leader = knownLeader(kernel)
  const status = clusterStatus(kernel)
  const raftMode = kernel.mode === 'raft'
  const answering = answeringMajority(kernel)
  return {
    ...status,
    self: kernel.self,
    name: kernel.name,
    phase: kernel.phase,
    lineage: control.lineage,
    degradedReason: status.degraded ? (kernel.quarantine?.error.message ?? degradedReason(kernel)) : '',
    ...(answering !== undefined && { answering }),
    term: raftMode ? raft.term : control.appliedTerm,
    commitIndex: raftMode ? raft.commit : control.appliedIndex,
    leaderCommitIndex: kernel.lag.awaited.at(-1)?.commit ?? control.appliedIndex,
    appliedIndex: control.appliedIndex,
    appliedTerm: control.appliedTerm,
    stateHash: fingerprintText(control.hash),
    lastIndex: raftMode ? raft.lastIndex : control.appliedIndex,
    snapshotIndex: kernel.snapshotIndex,
    source: {
      mode: kernel.mode,
      standing: raftMode ? raft.role : 'none',
      from: raftMode ? leader : (kernel.pull?.from ?? null)
    },
    voters: control.voters,
    learners: control.learners,
    outgoing: control.outgoing,
    repair: raft.repair,
    members: memberViews(kernel, raft),
    failures: [...control.failures.values()],
    accusations: accusationViews(kernel),
    tombstones: [...control.tombstones.values()],
    tokens: [...control.tokens.values()],
    requests: [...control.requests.values(), ...readmissionRequests(control)],
    epochs: [...control.epochs],
    settings: [...control.settings.values()],
    eventCount: control.eventCount,
    unknownCount: control.unknownCount,
    heldBack: heldBack(control),
    neededReleases: [...control.releases.values()],
    sessionCount: control.sessions.size,
    leaders: [...kernel.leaders],
    joining: joiningView(kernel),
    refusedFrames: { ...kernel.refusedFrames }
  }
}

function memberViews(kernel: Kernel, { progress, lastIndex }: RaftView): readonly MemberView[] {
  const matches = new Map<NodeId, Index>(progress.map(({ id, match }) => [id, match]))
  if (kernel.leadsFrom > 0) matches.set(kernel.self, lastIndex)
  return [...kernel.control.members.values()].map(member => memberView(kernel, member, matches))
}

function memberView(kernel: Kernel, member: Member, matches: ReadonlyMap<NodeId, Index>): MemberView {
  const { id, name, addresses, version, wanted, role, joinedIndex, joinedEpoch, joinedAt, tags, drainedIndex } = member
  const seen = kernel.conditions.get(id)
  const condition = id === kernel.self ? 'self' : conditionOf(kernel, id)
  const shutOut = id === kernel.self ? shutOutReporter(kernel) !== null : isShutOut(kernel.control, id)
  return {
    id,
    name,
    addresses,
    version,
    wanted,
    role,
    joinedIndex,
    joinedEpoch,
    joinedAt,
    ...(tags === undefined ? {} : { tags }),
    ...(drainedIndex === undefined ? {} : { drainedIndex }),
    raft: partOf(kernel, id),
    condition,
    stopped: wasStopped(kernel, id),
    ...(shutOut && { shutOut }),
    conditionTicks: id === kernel.self ? 0 : kernel.tick - (seen?.since ?? ticks(0)),
    match: kernel.leadsFrom > 0 ? (matches.get(id) ?? null) : null
  }
}

function partOf({ control }: Kernel, id: NodeId): MemberView['raft'] {
  if (appliedVoters(control).includes(id)) return 'voter'
  return control.learners.includes(id) ? 'learner' : 'none'
}

/** From the log if that has it as failed, otherwise from what it told this node. */
function wasStopped({ control, swim }: Kernel, id: NodeId): boolean {
  if (isUnreachable(control, id)) return control.failures.get(id)?.stopped === true
  const watched = swim.peers.get(id)
  return watched !== undefined && isStopped(swim, watched)
}

function conditionOf(kernel: Kernel, id: NodeId): MemberView['condition'] {
  if (isUnreachable(kernel.control, id) || isShutOut(kernel.control, id)) return 'unreachable'
  if (shutOutReporter(kernel) !== null) return 'unknown' // Members accept its connections, but tell it nothing.
  const seen = kernel.conditions.get(id)?.condition
  if (seen === 'suspect' || seen === 'unreachable') return seen
  if (kernel.open.has(id)) return 'alive'
  const probed = kernel.swim.peers.get(id)
  // Others may have heard it for this node, over an indirect probe.
  if (probed !== undefined) return probed.heardAt > probed.since ? 'alive' : 'unknown'
  return isDegraded(kernel) || keepsConnection(kernel, id) ? 'unknown' : 'alive'
}

/** Every node keeps a connection to the voters, and voters to all members. */
function keepsConnection({ control, self }: Kernel, id: NodeId): boolean {
  const voters = appliedVoters(control)
  return voters.includes(id) || voters.includes(self)
}

function joiningView(kernel: Kernel): JoiningView | null {
  const { joining } = kernel
  if (joining === null) return null
  const { step, addresses, at, clusterName, request, digest, lacks, error } = joining
  const source = digest === null ? null : (kernel.pull?.from ?? knownLeader(kernel)) // Voters do not pull.
  const peer = source ?? addresses[at] ?? ''
  return {
    step,
    peer,
    clusterName,
    request,
    appliedIndex: kernel.control.appliedIndex,
    targetIndex: digest?.index ?? (0 as Index),
    ...(kernel.pull?.received && { received: kernel.pull.received }),
    lacks,
    error
  }
}
