/**
 * The limits of the system, each with its reason.
 *
 * Pure.
 */
import { ticks } from './ids.ts'

export const LIMITS = {
  /** With more than seven voters every write waits for more disks, and no fleet needs to survive more failures. */
  votersMax: 7,
  /** Nodes that a member asks to sign a relayed log: the voters, outgoing ones, and their successors. */
  signersMax: 32,
  /** The supported size of a cluster, which `npm run sim -- size` and a bench of that size show. More is a warning. */
  membersSupported: 500,
  /** Members that the log accepts: it bounds the lists in entries and snapshots, and is the same in all releases. */
  membersMax: 10_000,
  /** Of a voter: one for frames, one for the member's pull of the log, and one while both ends dial at once. */
  connectionsPerMember: 3,
  /** Connections of one node: more than twice what a voter needs at the supported size. Each takes about 0.2 MB. */
  connectionsMax: 4_096,
  /** A member's name: it becomes a DNS label, RFC 1035 2.3.4. */
  nameBytesMax: 63,
  /** Addresses one member may claim: dual stack on a few networks. */
  addressesMax: 8,
  addressBytesMax: 256,
  /** Type and JSON payload of an event. Keep larger data in a store, and its name in the log. */
  eventTypeBytesMax: 128,
  eventBytesMax: 1024 * 1024,
  /**
   * The structure of a new event, which decides how long every agent needs to parse it (`bench -- large-appends`). A
   * new sequence of keys takes V8 about 1.5 µs for each key, and it hashes keys of 16,384 characters by their length.
   */
  eventKeysMax: 10_000,
  eventKeyLengthMax: 8_192,
  eventContainersMax: 150_000,
  /** The reason that an operator gives. */
  reasonBytesMax: 1_024,
  /** The stored payload of an entry: an event plus its envelope. */
  entryBytesMax: 1024 * 1024 + 8 * 1024,
  /** Entries and bytes in one append to a follower: about 10 ms of a slow link. */
  appendEntriesMax: 1_024,
  appendBytesMax: 1024 * 1024,
  /** Appends in flight to one follower: hides the round trip and limits memory. */
  appendsInFlightMax: 32,
  /** Uncommitted proposals of a leader; more are refused with HIVE_BUSY. */
  proposalsPendingMax: 20_000,
  proposalBytesPendingMax: 64 * 1024 * 1024,
  /**
   * Further events wait while so much is on its way from one agent, or is uncommitted at the leader. A busy voter
   * applies it well within an election timeout, and it is enough for a round trip of some milliseconds.
   */
  eventWindowEntries: 384,
  eventWindowBytes: 2 * 1024 * 1024,
  /** Waiting requests of local clients at one agent. */
  requestsPendingMax: 20_000,
  /** Entries kept in memory after a snapshot, so that a follower that is slightly behind needs no snapshot. */
  logTrailingEntries: 2_000,
  logTrailingBytes: 16 * 1024 * 1024,
  /** Applied entries between two snapshots, and their size; more for a large state. They stay in memory until then. */
  snapshotEveryEntries: 10_000,
  snapshotEveryBytes: 32 * 1024 * 1024,
  /** Ticks between two snapshots at least, unless four times as many entries have come. */
  snapshotPauseTicks: 150,
  /** Client sessions, and answers in each: how far back exactly-once semantics reach. */
  sessionsMax: 10_000,
  sessionAnswersMax: 4_096,
  /** The share of the sessions that one producer's token gets. */
  producerSessionsMax: 1_000,
  /** Answers expire after so many entries: 15 s at full speed, while a client retries for 10 s by default. */
  answersReach: 500_000,
  sessionBytesMax: 64,
  /** Join tokens and open or recent join requests kept in the applied state. */
  tokensMax: 10_000,
  joinRequestsMax: 10_000,
  /** Resources and unique keys: every member has all of them in memory. */
  resourcesMax: 200_000,
  keysMax: 500_000,
  /** The definition of one resource, and of all together: with them a state stays below `stateBytesMax`. */
  definitionBytesMax: 16 * 1024,
  definitionBytesSumMax: 256 * 1024 * 1024,
  resourceKeysMax: 32,
  resourceTagsMax: 32,
  /** Kinds of resources that have a schema. */
  kindsMax: 256,
  /** Kinds that one role defines. */
  roleKindsMax: 16,
  /** Declared types of events in a cluster. */
  eventTypesMax: 1_024,
  /** Secrets, the value of one, and the encrypted values of all: every member has them in memory. */
  secretsMax: 1_000,
  secretBytesMax: 64 * 1024,
  secretBytesSumMax: 16 * 1024 * 1024,
  /** Levels of resources below each other: a host, a VM, a process and a few more. */
  resourceLevelsMax: 16,
  /** Roles of a cluster, members that a role is limited to, and items in each list of a manifest. */
  rolesMax: 256,
  roleMembersMax: 1_000,
  roleWordsMax: 64,
  /** Consumers of one role, and the text of a position in the log. */
  roleConsumersMax: 16,
  positionBytesMax: 128,
  /** The code of a role: its archive, what it contains, and the archives that a node stores. */
  codeArchiveBytesMax: 64 * 1024 * 1024,
  codeBytesMax: 512 * 1024 * 1024,
  codeFilesMax: 20_000,
  codeStoredBytesMax: 1024 * 1024 * 1024,
  /** Process templates of a role, endpoints of a template, and the range of ports for each. */
  templatesMax: 16,
  endpointsMax: 8,
  portsTriedMax: 1_000,
  /** Processes of one member, each of which is a fact in its feed, and roles that one command can enable there. */
  processesMax: 64,
  rolesAtOnceMax: 16,
  /** Tasks, targets of one task, and targets of all tasks: every member has all of them in memory. */
  tasksMax: 5_000,
  taskTargetsMax: 1_000,
  taskRowsMax: 100_000,
  /** Finished tasks that are kept. */
  tasksEndedMax: 1_000,
  /** The result of an action, or its error. Keep larger results elsewhere, and return their name. */
  taskResultBytesMax: 1_024,
  taskProblemBytesMax: 512,
  taskTriesMax: 100,
  /** Interrupted attempts after which a target has failed: the action probably kills the agent that runs it. */
  taskInterruptionsMax: 10,
  /** Cron jobs, and the ticks in the history of each. */
  jobsMax: 1_000,
  jobHistoryMax: 20,
  /** One frame on any stream: the largest append with its envelope. */
  frameBytesMax: 4 * 1024 * 1024,
  /** One frame of the join protocol, the only one that is open to nodes outside the cluster. */
  joinFrameBytesMax: 16 * 1024,
  /** Bytes waiting to be sent to one peer on one protocol; then frames are dropped. */
  sendQueueBytesMax: 16 * 1024 * 1024,
  /** A chunk of a snapshot that is sent to a new member. */
  stateChunkBytes: 256 * 1024,
  stateBytesMax: 1024 * 1024 * 1024,
  /**
   * The JSON of one broadcast, and how many one node may send. Each costs every node some milliseconds, mostly to check
   * its signature.
   */
  broadcastBytesMax: 16 * 1024,
  broadcastsPerSecond: 10,
  broadcastsAtOnce: 50,
  /** Facts that one node publishes on one topic, and their size: a replica of 500 such nodes stores 16 MB. */
  feedFactsMax: 256,
  /** Of these, the observed states of resources that the roles of a node report: their number, and their size. */
  observationsMax: 128,
  observationsBytesMax: 12 * 1024,
  feedBytesMax: 32 * 1024,
  /** The size that a role may declare for a topic, in KiB for each node, with a fact for each 128 bytes. */
  feedKiBMax: 1_024,
  feedFactBytes: 128,
  /** A fact's name may hold a domain name, RFC 1035 2.3.4; its value is a record or a few. */
  feedKeyBytesMax: 320,
  feedValueBytesMax: 8 * 1024
} as const

/** Timeouts in ticks. A tick is `tickMs` of the agent, 20 ms by default, so these are 40 ms, 220 ms and so on. */
export const TIMES = {
  /** Interval of heartbeats. */
  heartbeatTicks: ticks(2),
  /**
   * After half a second without requests a leader sends heartbeats less often, and its followers wait longer. They are
   * still frequent enough for check-quorum, and to make SWIM probes between voters unnecessary.
   */
  idleHeartbeatTicks: ticks(10),
  idleAfterTicks: ticks(25),
  /**
   * The shortest election timeout; the longest is 1.5 times as long. Raft 5.2. Long enough for a leader that is busy
   * for 150 ms, short enough for writes to continue 300 ms after a leader failed.
   */
  electionTicksMin: ticks(11),
  /**
   * After a failed election a candidate waits so long for votes, and then twice as long each time. On slow disks every
   * attempt takes two flushes, however soon the candidate gives up, so smaller steps would only waste attempts.
   */
  backoffTicks: ticks(75),
  backoffTicksMax: ticks(400),
  /** A leader without a quorum steps down, after twice the election timeout. */
  quorumTimeoutTicks: ticks(22),
  /**
   * Timeouts are up to a second longer on a machine that is so busy that ticks or replies arrive late. A leader that
   * falls silent there is replaced after 1.3 s at the latest.
   */
  slackTicksMax: ticks(50),
  /** A leader whose disk hangs steps down. A busy disk may take half a second for a sync. */
  diskTimeoutTicks: ticks(75),
  /** A leader whose disk is slow waits longer for it, but at most so long. */
  diskTimeoutTicksMax: ticks(250),
  /**
   * Minimum interval of messages that only carry a new commit index. With sparse writes followers learn it at once;
   * in a stream of writes it travels with the next append.
   */
  commitTicks: ticks(1),
  /** The cluster is degraded after this time without a leader; longer than most elections. */
  degradedTicks: ticks(60),
  /** Requests wait for a leader until there has been none for so long, since a busy cluster may need several rounds. */
  electionWaitTicks: ticks(250),
  /** A node is behind when it may lack entries that are older than this. A follower that stores none is stalled. */
  behindTicks: ticks(250),
  /** Default deadline of a client request that waits for a leader. */
  requestTicks: ticks(500)
} as const
