/**
 * Starts a node from its durable state: a new cluster, a node that joins, or a restart.
 *
 * Pure.
 */
import {
  type ClusterId,
  draw,
  drawHex,
  type ErrorDetails,
  type Index,
  type NodeId,
  type Prng,
  prng,
  ticks,
  epoch as toEpoch,
  index as toIndex,
  term as toTerm,
  type WallMs,
  wallMs
} from '@hivemind/base'
import { type Claim, type Control, type ControlSnapshot, importState, start as startControl } from '@hivemind/control'
import { start as startFeed } from '@hivemind/feed'
import { type Entry, type HardState, type Raft, type Repair, start as startRaft } from '@hivemind/raft'
import { emptyRings, start as startSwim } from '@hivemind/swim'
import { startGrantHistory } from './assignments/ended-grants.ts'
import { appliedPoint, isInRaftLog } from './consensus/applied-configuration.ts'
import { traceStart } from './consensus/consensus.ts'
import { raftTimes } from './consensus/raft-times.ts'
import type { Effect, Effects } from './effect.ts'
import type { JoinPlan } from './input.ts'
import { joinTick } from './join/join-client.ts'
import { learnAddresses } from './membership/advertised-addresses.ts'
import { fenceIfRemoved } from './membership/eviction.ts'
import { type FailureAge, restoreFailureAges } from './membership/failure-age.ts'
import { HOST_FACTS, noTopics } from './membership/feeds.ts'
import { updatePeers } from './membership/peers.ts'
import { enterQuarantine, type QuarantineReason } from './membership/quarantine.ts'
import { startPositionOf } from './membership/restored-disk.ts'
import type { KnownPeers } from './message.ts'
import { agentSession } from './proposals/agent-sessions.ts'
import { emptyEventQueue } from './proposals/event-queue.ts'
import { CATCH_UP_TICKS } from './proposals/never-ready.ts'
import { applyEntries } from './replication/applied-entries.ts'
import { startLag } from './replication/lag.ts'
import { carryOut } from './replication/raft-decisions.ts'
import type { Kernel } from './state.ts'
import type { Tools } from './tools.ts'

export interface KernelOptions {
  readonly self: NodeId
  readonly name: string
  readonly version: string
  /** Addresses (`host:port`) at which peers reach this node. */
  readonly listen: readonly string[]
  /** Seed of all random numbers in the node. The runtime takes it from a real random source. */
  readonly seed: Prng
  readonly now: WallMs
  /** Number of this process start, kept on disk: higher than that of every earlier one. */
  readonly boot: number
  readonly tools: Tools
  /** Durable term and vote; term 0 for a new disk. */
  readonly hard: HardState
  /** The latest durable snapshot, or null. */
  readonly snapshot: ControlSnapshot | null
  /** All of the log after the snapshot, without a gap. */
  readonly entries: readonly Entry[]
  /** Highest index that is known on disk to be committed; at least the snapshot's. */
  readonly commit: Index
  /** Set when the disk lost entries that may have been acknowledged. */
  readonly repair: Repair | null
  /** The peers known before the log was damaged, from a file beside the log. Only used during repair. */
  readonly knownPeers?: KnownPeers | null
  /** For how long members were unreachable when the last process saved it. */
  readonly failureAges?: readonly FailureAge[]
  /** Why this node may neither vote nor serve; null or absent for any other. */
  readonly quarantined?: QuarantineReason | null
  /** How to join a cluster, if this node is not a member yet. */
  readonly plan: JoinPlan | null
  /** Serve reads on a leader lease (thesis 6.4.1) instead of a round of heartbeats; off by default. */
  readonly leaseReads?: boolean
  /** Emit a `trace` effect for each transition of Raft; off by default. */
  readonly tracing?: boolean
}

export interface StartedKernel {
  readonly kernel: Kernel
  readonly effects: readonly Effect[]
}

/** The first entries of a new cluster's log. The founder writes them to its disk before it starts. */
export function bootstrapEntries(
  tools: Tools,
  random: { prng: Prng },
  cluster: ClusterId,
  clusterName: string,
  founder: Claim,
  now: WallMs,
  actor: string,
  reason = ''
): readonly Entry[] {
  const payload = tools.encodeEnvelope({
    type: 'cluster-created',
    version: 1,
    txid: drawHex(random, 16),
    actor,
    cause: '',
    reason,
    trace: '',
    at: now,
    session: '',
    sequence: 0,
    body: { cluster, name: clusterName, founder }
  })
  return [
    {
      index: toIndex(1),
      term: toTerm(1),
      kind: 'configuration',
      payload,
      configuration: { voters: [founder.id], learners: [] }
    }
  ]
}

/** @returns the node and its first effects, or an error when the durable state cannot be used */
export function startKernel(options: KernelOptions): StartedKernel | ErrorDetails {
  const control = options.snapshot === null ? startControl() : importState(options.snapshot)
  if ('code' in control) return control
  const kernel = newKernel(options, control)
  const effects: Effects = []
  const { appliedIndex } = control
  applyEntries(
    kernel,
    options.entries.filter(entry => entry.index > appliedIndex && entry.index <= options.commit),
    effects
  )
  learnAddresses(
    kernel,
    options.entries.filter(entry => entry.index > kernel.control.appliedIndex)
  )
  kernel.startEpoch = kernel.control.epoch
  kernel.inConfiguration = isInRaftLog(kernel)
  kernel.mode = kernel.inConfiguration ? 'raft' : 'follow'
  if (mustJoin(options, control)) kernel.phase = 'joining'
  else kernel.joining = null
  traceStart(kernel, effects)
  updatePeers(kernel, effects)
  fenceIfRemoved(kernel, effects)
  joinTick(kernel, effects) // Ask to join now, not with the first tick.
  if (options.quarantined != null) enterQuarantine(kernel, options.quarantined)
  else kernel.startPosition = startPositionOf(kernel)
  return { kernel, effects: carryOut(kernel, effects) }
}

/**
 * Whether the node has to join first. A member with a damaged log does not: it gets the lost entries from the peers
 * that it knew. If it knew none, it had not finished joining, and asks again.
 */
const mustJoin = ({ plan, repair, knownPeers, self }: KernelOptions, { members }: Control): boolean =>
  plan !== null && (repair === null || knownPeers == null) && !members.has(self)

function newKernel(options: KernelOptions, control: Control): Kernel {
  const { self, name, version, listen, boot, seed, tools, plan, now, tracing = false } = options
  const random = { prng: seed }
  const session = agentSession(self, drawHex(random, 24))
  // Each start uses other request numbers, so that a late answer to an earlier process is not taken for one to this.
  const nextRequestId = draw({ prng: seed }, 2 ** 30) * 2 ** 20 + 1
  return {
    self,
    name,
    boot,
    listen,
    version,
    tools,
    leaseReads: options.leaseReads ?? false,
    tracing,
    prng: random.prng,
    tick: ticks(0),
    now: wallMs(now),
    phase: 'member',
    mode: 'raft',
    raft: newRaft(options, control, random.prng),
    control,
    swim: startSwim({ self, seed: random.prng, boot }),
    observing: { ...emptyObservation(), knownFailures: restoreFailureAges(options.failureAges ?? []) },
    joining: plan === null ? null : newJoinState(plan),
    knownPeers: options.repair === null ? null : (options.knownPeers ?? null),
    snapshotIndex: control.appliedIndex,
    session,
    // Its own random numbers, so that it does not change those of the others.
    feed: startFeed({ self, topic: HOST_FACTS, boot, seed: prng(seed ^ 0x66656564), tools: tools.feed }),
    ...noTopics(),
    refusedFrames: {},
    forgedAt: new Map(),
    returnedAt: new Map(),
    highestLineage: 0,
    suspended: null,
    lineageTrustedAt: ticks(0),
    nextRequestId,
    grantHistory: startGrantHistory(control),
    ...emptyRequests(),
    ...emptyPeers(options.commit)
  }
}

function newRaft(options: KernelOptions, control: Control, seed: Prng): Raft {
  const { self, hard, entries, commit, repair, leaseReads } = options
  const snapshot = control.appliedIndex === 0 ? null : appliedPoint(control)
  const times = raftTimes(leaseReads ?? false)
  return startRaft({ self, seed, times, hard, snapshot, entries: [...entries], commit, repair })
}

const emptyObservation = (): Omit<Kernel['observing'], 'knownFailures'> => ({
  rings: emptyRings(),
  probeSet: [],
  changed: false,
  reportedTo: null,
  reportedAt: ticks(0),
  reports: new Map(),
  unconfirmed: new Set(),
  followedAt: ticks(0),
  incarnations: new Map(),
  returns: new Map(),
  proposedAt: new Map(),
  decidableAt: null
})

/** No requests, and nothing in progress as leader. */
const emptyRequests = () => ({
  pendingRequests: new Map(),
  awaitedEntries: new Map(),
  inFlight: new Map(),
  heldRequests: [],
  eventQueue: emptyEventQueue(),
  declarationIndex: 0,
  pendingReads: new Map(),
  readsSeen: new Map(),
  pendingProposals: new Map(),
  nextRaftId: 1,
  transfers: [],
  snapshotting: false,
  bytesSinceSnapshot: 0,
  lastAppliedAt: ticks(0),
  snapshotPauseUntil: ticks(0),
  sequence: 0,
  stopping: null,
  joinRetryAt: new Map(),
  heldJoins: [],
  reconcileSoon: false,
  removalIndex: null,
  grantRetryAt: new Map(),
  resignedVoters: new Set<NodeId>(),
  successions: [],
  successionRetryAt: ticks(0),
  leavingPeers: new Map()
})

/** No connected peers, no known leader, no upstream. */
const emptyPeers = (startIndex: Index) => ({
  startIndex,
  advertised: new Map(),
  uncommittedAddresses: new Map(),
  acknowledged: new Map(),
  startPosition: null,
  proven: null,
  quarantine: null,
  movedMembers: new Set<NodeId>(),
  watchedJoins: new Set<NodeId>(),
  watchesJoinsFrom: CATCH_UP_TICKS,
  open: new Set<NodeId>(),
  contacts: { heardAt: new Map(), missedSince: new Map(), reportedLeader: null, behindNat: [] },
  conditions: new Map(),
  leadsFrom: toIndex(0),
  leaders: [],
  leaderlessTerm: null,
  leaderSeenAt: ticks(0),
  lag: startLag(),
  stalled: [],
  inConfiguration: false,
  upstream: { leader: null, commit: toIndex(0), degraded: false },
  pull: null,
  nextPullId: 1,
  nextPullAt: ticks(0),
  backoffUntil: new Map(),
  rejectedBy: new Set<NodeId>(),
  lastSilence: null,
  nextJoinId: 1,
  welcomed: false,
  epochConfirmed: false,
  startEpoch: toEpoch(1),
  evictionNotice: null,
  shutOutNotice: null,
  voterReports: new Map(),
  lineageClaimedBy: null,
  otherLineages: new Map<NodeId, number>(),
  vouchedPeers: new Set<NodeId>(),
  vouchedStrangers: new Map<NodeId, string>(),
  strangerGreetings: new Map<string, number>(),
  doubtedPeers: new Set<NodeId>(),
  foreignNodes: new Set<NodeId>(),
  nextHelloAt: ticks(0),
  greetsUntil: ticks(0),
  helloCount: 0,
  nextLeaderQueryAt: ticks(0)
})

const newJoinState = (plan: JoinPlan): Kernel['joining'] => ({
  plan,
  addresses: plan.addresses,
  step: 'reach',
  at: 0,
  rounds: 0,
  requested: false,
  nextAt: ticks(0),
  request: '',
  clusterName: '',
  digest: null,
  signer: null,
  relay: null,
  stateVerified: false,
  sources: new Set(),
  stateHashes: new Map(),
  lacks: [],
  error: null
})
