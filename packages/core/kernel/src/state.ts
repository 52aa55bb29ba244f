/**
 * Everything that one node remembers between two inputs: the state of Raft, SWIM, the feeds and the control plane, and
 * what connects them.
 *
 * Pure data, except `tools`, which are pure functions. Only `step.ts` and the files that it calls change it.
 */
import type { Epoch, ErrorDetails, Index, NodeId, Prng, Term, Ticks, WallMs } from '@hivemind/base'
import type { Control, Draft, Envelope, Grant, MissingCapability } from '@hivemind/control'
import type { Feed } from '@hivemind/feed'
import type { Raft } from '@hivemind/raft'
import type { FailureReports, Swim } from '@hivemind/swim'
import type { JoinPlan, Received } from './input.ts'
import type {
  Acknowledged,
  AdvertisedAddresses,
  Digest,
  Here,
  JoinRequestMessage,
  KnownPeers,
  ProposeResult,
  Request,
  SignedAddresses
} from './message.ts'
import type { Tools } from './tools.ts'

/** Where an answer goes: to a local client, to another agent, or nowhere (the leader's own proposals). */
export type Requester =
  | { readonly type: 'local'; readonly id: number }
  | { readonly type: 'peer'; readonly peer: NodeId; readonly id: number }
  | { readonly type: 'own' }

/** A request that the leader serves. */
export interface LeaderRequest {
  readonly requester: Requester
  readonly request: Request
  readonly deadlineAt: Ticks
  /** Each draft depends on the one before it, so only the first can be checked before it is applied. */
  readonly chained?: true
}

/** Leader: requests with events that wait for their turn (proposals/event-queue.ts), and the sum of their sizes. */
export interface EventQueue {
  readonly requests: Map<
    string,
    { readonly work: LeaderRequest; readonly drafts: readonly Draft[]; readonly bytes: number }
  >
  events: number
  bytes: number
}

/** A join request whose answer waits until the pending decision is applied. */
export interface HeldJoin {
  readonly work: LeaderRequest
  readonly from: NodeId
  readonly message: JoinRequestMessage
  readonly until: Ticks
}

/** A request of a local client or of a joining node, until it is answered. */
export interface PendingRequest {
  /** Our number for it, which the leader's answer repeats. */
  readonly id: number
  /** Who asked, and its own number for the request. */
  readonly owner: { readonly type: 'client' | 'newcomer'; readonly id: number }
  readonly request: Request
  readonly deadlineAt: Ticks
  /** The leader that it was sent to last; null while no leader is known. */
  sentTo: NodeId | null
  sentAt: Ticks
  /** Whether a leader may have received it, so that its outcome can be unknown. */
  sent: boolean
  /** Whether it was sent again, so that the refusal of one copy says nothing about the other. */
  resent: boolean
}

/** A propose request whose entries are in the leader's log, but not all applied. */
export interface PendingProposal {
  readonly work: LeaderRequest
  readonly results: Array<ProposeResult | null>
  missing: number
  /** An entry of another leader took the place of one of them. */
  lost: boolean
}

/** The draft number `at` of a proposal waits for an entry. */
export interface EntryWaiter {
  readonly pending: PendingProposal
  readonly at: number
  readonly txid: string
  /** Whether the entry was made from this draft. Other waiters only share its session and sequence number. */
  readonly isFirst: boolean
}

/** An entry that is not applied yet. */
export interface AwaitedEntry {
  /** Of its command; empty without a session. */
  readonly key: string
  readonly waiters: EntryWaiter[]
  /** Its content, where that need not be decoded again; otherwise null. */
  readonly envelope: Envelope | null
}

/** The progress of a node that joins (join/join-client.ts). */
export interface JoinState {
  plan: JoinPlan
  /** Those of the plan, after those of members that the token names and that were found since. */
  addresses: readonly string[]
  step: 'reach' | 'cluster' | 'approval' | 'catch-up' | 'requires' | 'ready' | 'refused'
  /** Position in the addresses, and how often all of them were tried. */
  at: number
  rounds: number
  /** A join request is on its way. */
  requested: boolean
  nextAt: Ticks
  request: string
  clusterName: string
  digest: Digest | null
  signer: NodeId | null
  relay: { readonly peer: Digest['peers'][number]; readonly usedFrom: Ticks } | null
  /** Whether our state has the hash that the signer's has. Until then: our sources, and our latest hashes by index. */
  stateVerified: boolean
  readonly sources: Set<NodeId>
  readonly stateHashes: Map<Index, string>
  /** In the step `requires`: capabilities that roles on this node need and that no reachable member provides. */
  lacks: readonly MissingCapability[]
  error: ErrorDetails | null
}

/** A running transfer of committed entries to this node. */
export interface ActivePull {
  readonly id: number
  readonly from: NodeId
  readonly purpose: 'follow' | 'snapshot'
  readonly through: Index
  /** As in the `pull` effect. */
  readonly signers: readonly NodeId[] | null
  /** When any part of it arrived last; before that, when it began. */
  heardAt: Ticks
  /** Whether any part of it arrived. */
  answered: boolean
  /** Once a snapshot has been announced. */
  received?: Received
}

/** Failure detection: what this node reported to the leader and, on the leader, what all observers reported. */
interface FailureObservation extends FailureReports {
  /** The members that this node observes. */
  probeSet: readonly NodeId[]
  /** This node's view of them has changed since its last report. */
  changed: boolean
  reportedTo: NodeId | null
  reportedAt: Ticks
  /** Last tick at which this node did not lead. */
  followedAt: Ticks
  /** Leader: the incarnations that unreachable members use now. */
  readonly incarnations: Map<NodeId, number>
  /** Members that have returned lately, with the number of their agent's start (membership/returns.ts). */
  readonly returns: Map<NodeId, { readonly boot: number; readonly until: Ticks }>
  /** Unreachable members, and since when this node has known it (membership/failure-age.ts). */
  readonly knownFailures: Map<NodeId, KnownFailure>
}

/** Whom this node reaches directly (links/contacts.ts). */
interface Contacts {
  /** When each member last sent a frame, or was connected anew. */
  readonly heardAt: Map<NodeId, Ticks>
  /** Since when a connection is missing, if one of its ends votes. */
  readonly missedSince: Map<NodeId, Ticks>
  /** The leader that another voter named last. */
  reportedLeader: { readonly id: NodeId; readonly at: Ticks } | null
  behindNat: readonly NodeId[]
}

export interface Kernel {
  readonly self: NodeId
  /** From the log; before that, from the start options. */
  name: string
  /** Number of this process start, or of the last address change since. It rises with both. */
  boot: number
  /** Addresses at which peers reach this node. */
  listen: readonly string[]
  readonly version: string
  readonly tools: Tools
  /** Serve reads on a leader lease. All voters should have the same setting. */
  readonly leaseReads: boolean
  /** Emit a `trace` effect for each transition of Raft. */
  tracing: boolean
  prng: Prng
  tick: Ticks
  now: WallMs
  phase: 'joining' | 'member' | 'fenced'
  /** `raft`: entries come by Raft. `follow`: this node pulls committed entries from an upstream member. */
  mode: 'raft' | 'follow'
  raft: Raft
  control: Control
  readonly swim: Swim
  readonly observing: FailureObservation
  /** Host facts of the members (membership/feeds.ts). */
  readonly feed: Feed
  /** Facts that roles publish, for the topics that this node publishes or replicates. */
  readonly topics: Map<string, Feed>
  /** Replicas of these topics to which this node keeps a connection. */
  topicPeers: ReadonlySet<NodeId>
  /** Rises whenever a fact of a topic is added, changed or removed. */
  topicsRevision: number
  joining: JoinState | null
  /** The latest addresses that each member, this node included, has signed (membership/advertised-addresses.ts). */
  readonly advertised: Map<NodeId, SignedAddresses>
  /** Addresses in entries that were not known to be committed at the start. Only for dialling. */
  readonly uncommittedAddresses: Map<NodeId, Omit<AdvertisedAddresses, 'cluster'>>
  /** Members whose latest addresses are not in the log yet. */
  readonly movedMembers: Set<NodeId>
  /**
   * Members whose approval this node applied when it was new; it has known a leader since (proposals/never-ready.ts).
   */
  readonly watchedJoins: Set<NodeId>
  watchesJoinsFrom: Ticks
  /** During log repair: the peers known before the damage. Only they can return the entries that name the members. */
  knownPeers: KnownPeers | null
  /** Peers with an open connection. */
  readonly open: Set<NodeId>
  readonly contacts: Contacts
  readonly conditions: Map<NodeId, { readonly condition: 'alive' | 'suspect' | 'unreachable'; readonly since: Ticks }>
  /** Requests of local clients and of joining nodes, by our number. */
  readonly pendingRequests: Map<number, PendingRequest>
  nextRequestId: number
  /** Leader: entries that are not applied, by index; and the index of each command's entry, by the command's key. */
  readonly awaitedEntries: Map<Index, AwaitedEntry & { readonly term: Term }>
  readonly inFlight: Map<string, Index>
  /** Leader: requests that can only be checked after the term's first entry is applied. */
  heldRequests: LeaderRequest[]
  eventQueue: EventQueue
  /** Leader: the last entry that may change a declared type of events. Events wait until it is applied. */
  declarationIndex: number
  /** Leader: ReadIndex rounds, and proposals that Raft has not accepted yet, by Raft's number for them. */
  readonly pendingReads: Map<number, LeaderRequest & { readonly lastReadTicks: number | null }>
  /** Leader: when each member's last read arrived. */
  readonly readsSeen: Map<NodeId, Ticks>
  readonly pendingProposals: Map<number, readonly AwaitedEntry[]>
  nextRaftId: number
  transfers: Array<{ readonly id: number; readonly work: LeaderRequest; readonly until: Ticks }>
  /** Leader: when to propose a join decision again if it is not applied, by request or joining node. */
  readonly joinRetryAt: Map<string, Ticks>
  /** Leader: join requests whose answer waits for the decision. */
  heldJoins: HeldJoin[]
  /** Leader: reconcile at the next tick, because a join was requested, a learner made progress or a role changed. */
  reconcileSoon: boolean
  /** Leader: the applied index at which it first saw that a voter is to be removed; null while none is. */
  removalIndex: Index | null
  /** Leader: when to propose a role's assignment again if it is not applied. */
  readonly grantRetryAt: Map<string, Ticks>
  /** Voters that may return (proposals/resigned-voters.ts). */
  readonly resignedVoters: Set<NodeId>
  readonly grantHistory: GrantHistory
  /** Roles that go over to the successor of a replaced node. */
  successions: readonly Succession[]
  /** Leader: when to propose the next of them. */
  successionRetryAt: Ticks
  /** Peers that have just left: their frames are ignored, but the answer to their request may still be on its way. */
  readonly leavingPeers: Map<NodeId, { readonly name: string; readonly until: Ticks }>
  /** Index of the first entry of the term that this node leads; 0 when it does not lead. */
  leadsFrom: Index
  leaders: Array<{ readonly term: Term; readonly leader: NodeId }>
  /** The term in which this node last reported that it knows no leader; null once it knows one. */
  leaderlessTerm: Term | null
  /** When this node last had proof of a leader with a quorum. */
  leaderSeenAt: Ticks
  readonly lag: Lag
  /** The members that store no entries, as another node that leads has said last. */
  stalled: readonly NodeId[]
  /** Whether the applied Raft configuration includes this node, as voter or learner. */
  inConfiguration: boolean
  /** In `follow` mode: the latest status from the upstream member. */
  upstream: { leader: NodeId | null; commit: Index; degraded: boolean }
  pull: ActivePull | null
  nextPullId: number
  nextPullAt: Ticks
  /** Upstream members that failed recently: not used before this tick. */
  readonly backoffUntil: Map<NodeId, Ticks>
  /** When a relay last sent what no voter signed (upstream/log-relay.ts). */
  readonly forgedAt: Map<NodeId, Ticks>
  /** Members that refused to send entries because their history differs, since the last one that sent some. */
  readonly rejectedBy: Set<NodeId>
  /** The last upstream that fell silent: when, and after which timeout. */
  lastSilence: { readonly from: NodeId; readonly at: Ticks; readonly timeoutTicks: Ticks } | null
  snapshotIndex: Index
  snapshotting: boolean
  /** The size of the entries that were applied since the last snapshot began. */
  bytesSinceSnapshot: number
  lastAppliedAt: Ticks
  snapshotPauseUntil: Ticks
  nextJoinId: number
  /** The last entry that was known to be committed when this process started. */
  readonly startIndex: Index
  /** A member has confirmed since the start that this node belongs to the cluster. */
  welcomed: boolean
  /** The leader has confirmed since the start that this node has the current epoch. */
  epochConfirmed: boolean
  /** The epoch of the state with which the process started. */
  startEpoch: Epoch
  /** The first non-voter that reported our removal; a second member must confirm it (membership/eviction.ts). */
  evictionNotice: { readonly from: NodeId; readonly code: string; readonly at: Ticks } | null
  /** The member that last said that this node is shut out. */
  shutOutNotice: { readonly from: NodeId; readonly at: Ticks } | null
  /** When a node that a recovery removed last greeted this one. */
  readonly returnedAt: Map<NodeId, Ticks>
  /** Nodes of other clusters that contacted us, so that each is logged once. */
  readonly foreignNodes: Set<NodeId>
  nextHelloAt: Ticks
  /** After the loss of its last connection, this node greets until it is welcomed, or until this tick. */
  greetsUntil: Ticks
  helloCount: number
  nextLeaderQueryAt: Ticks
  /** What other members said about the voters after entries that this node lacks (membership/raft-peers.ts). */
  readonly voterReports: Map<NodeId, VoterReport>
  /** Members that an operator named when this node knew no leader: it believes them like voters until it has one. */
  readonly vouchedPeers: Set<NodeId>
  /** The addresses of those among them that the log did not name. They are admitted for just as long. */
  readonly vouchedStrangers: Map<NodeId, string>
  /** By a vouched address with an unknown node: the id of the last greeting, whose answer tells who that is. */
  readonly strangerGreetings: Map<string, number>
  /** Members that this node did not believe, as the log of the agent says. */
  readonly doubtedPeers: Set<NodeId>
  /** This node's own session, for requests without one. */
  readonly session: string
  sequence: number
  /** `closeAt`: when the last messages have had time to leave. */
  stopping: { readonly until: Ticks; closeAt: Ticks | null; done: boolean } | null
  readonly refusedFrames: Record<string, number>
  /** Highest lineage (recovery generation) that an admitted peer has mentioned. */
  highestLineage: number
  /** Members whose last frame had another lineage than this node had then. */
  readonly otherLineages: Map<NodeId, number>
  /** The first member that is no Raft peer and mentioned a later lineage; a second one must confirm it. */
  lineageClaimedBy: NodeId | null
  /** What each peer had on disk, as far as its messages prove it. */
  readonly acknowledged: Map<NodeId, Acknowledged>
  /** Where the log of this voter ended when the process started; null when that says nothing about its disk. */
  startPosition: StartPosition | null
  /** The last entry that this process has proven to a peer to be on its disk. */
  proven: ProvenEntry | null
  /** Set while this node may neither vote nor serve. */
  quarantine: Quarantine | null
  /** Set while this node looks for a later recovery generation; Raft is paused meanwhile. */
  suspended: LineageProbe | null
  lineageTrustedAt: Ticks
}

/** How old the applied state may be (replication/lag.ts). Its times count the missed ticks too. */
export interface Lag {
  /** When this node heard the newest commit index of a leader that it has since applied. */
  currentAt: number
  /** Later commit indexes that it has heard and not yet applied, the oldest first. */
  readonly awaited: AwaitedCommit[]
  /** The last entry that a voter has fetched and is still writing; 0 for none. Raft already counts it as stored. */
  unwritten: number
  missedTicks: number
  /** The length of the last pause of the process, and the tick until which messages may be from before it. */
  pause: { readonly ticks: number; readonly until: number }
}

export interface AwaitedCommit {
  readonly commit: Index
  /** A voter shows its entries only when the writes through this one are durable. */
  readonly stored: number
  readonly heardAt: number
}

export interface GrantHistory {
  /** Grants after the last applied entry. */
  readonly present: Map<string, Grant>
  /** Whether each role had a limited number of holders. */
  readonly limited: Map<string, boolean>
  ended: readonly EndedGrant[]
}

export interface Succession {
  readonly role: string
  readonly from: NodeId
  readonly to: NodeId
}

/** `failed` is the index of the failure's entry. `since` is negative for one that an earlier process saw. */
export interface KnownFailure {
  readonly failed: Index
  readonly since: Ticks
}

export interface Quarantine {
  /** Why the node is here. */
  readonly error: ErrorDetails
  /** Without a majority until then, the agent ends. */
  readonly until: Ticks
  /** `resign`: give up the vote. `wait`: until the configuration excludes this node. `return`: become a learner. */
  step: 'resign' | 'wait' | 'return'
  leader: NodeId | null
  /** Index of the entry that took the vote away. */
  resignedAt: Index
  request: number
  nextAt: Ticks
}

/** What a member has applied: until which entry, and who votes after it. */
export type VoterReport = Pick<Here, 'appliedIndex' | 'leader' | 'voters' | 'learners'>

/** The end of the log and the term with which a voter started, and the number of that start. */
export type StartPosition = Acknowledged

/** A term and an entry that were certainly on disk. */
export interface ProvenEntry {
  readonly term: Term
  readonly index: Index
}

/** The search for a later generation than `lineage`. */
export interface LineageProbe {
  readonly from: NodeId
  readonly lineage: number
  readonly until: Ticks
}

export interface EndedGrant {
  readonly role: string
  /** Null: any member may have held the role. */
  readonly member: NodeId | null
  readonly fence: Index
  /** The entry that ended it, or the one that a snapshot reaches to. */
  readonly endedIndex: Index
}
