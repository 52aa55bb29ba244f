/**
 * The applied state: the result of all committed entries. Mutated by `step.ts`; data only.
 *
 * Pure. Nodes that have applied the same entries have equal states, which `hash` compares. All records below are stored
 * in snapshots and hashed, so their fields must not be renamed.
 */
import type { ClusterId, Epoch, EventAuthor, Fingerprint, Index, NodeId, Tags, Term, WallMs } from '@hivemind/base'
import type { Checkpoint } from './entries/consumers.ts'
import type { CatchUp, JobTask } from './entries/cron.ts'
import type { Accuser, Claim, RoleSource, RoleSpec, TokenProof } from './entries/envelope.ts'
import type { HighWaterMark } from './entries/events.ts'
import type { Target } from './entries/tasks.ts'
import type { ChangeJournal } from './indexes/change-journal.ts'
import type { Answers } from './session-answers.ts'

export interface Member extends Claim {
  /** Whether it should vote; `Control.voters` says whether it does. */
  readonly wanted: 'voter' | 'member'
  readonly role: string
  readonly joinedIndex: Index
  readonly joinedEpoch: Epoch
  readonly joinedAt: WallMs
  /** The boot count that its addresses are from; absent for those that it joined with (members/attributes.ts). */
  readonly boot?: number
  /** Absent while it has none. */
  readonly tags?: Tags
  /** The entry that drained it (members/drain.ts); absent when it is not draining. */
  readonly drainedIndex?: Index
  /** The epoch since which it needs an admin's approval (members/shut-out.ts); absent when it needs none. */
  readonly shutOutEpoch?: Epoch
  /** The epoch in which it last got that approval. */
  readonly readmittedEpoch?: Epoch
  /** Since 0.1.9: present while it is preparing (members/setup.ts). */
  readonly setup?: Setup
  /** Since 0.1.9: present while it is leaving (members/teardown.ts). */
  readonly departure?: Departure
}

export interface Setup {
  /** The entry that began it. */
  readonly index: Index
  /** The roles that have been ready on the member since. */
  readonly ready: readonly string[]
  /** Roles that the leader has yet to move to the member from the one that it replaces. */
  readonly inherited: readonly string[]
}

export interface Departure {
  /** When the first attempt at the teardown began, and the entry that began the latest one. */
  readonly at: WallMs
  readonly index: Index
  /** What the member has reported last, and about which attempt. */
  readonly report?: { readonly since: Index; readonly failed: readonly string[] }
}

/** A former member, whose identity does not come back. Kept for its own epoch and the next one. */
export interface Tombstone {
  readonly id: NodeId
  readonly name: string
  readonly how: 'left' | 'removed'
  readonly index: Index
  readonly epoch: Epoch
  readonly reason: string
}

/** The last failure of a member, and its return. */
export interface Failure {
  readonly id: NodeId
  readonly index: Index
  readonly at: WallMs
  /** The member's incarnation at that time. */
  readonly incarnation: number
  /** Observers that the leader could hear, and those of them that accused the member. */
  readonly observers: number
  readonly accusers: readonly Accuser[]
  /** It had announced its stop. */
  readonly stopped?: true
  /** Null while it is unreachable. */
  readonly returned: { readonly index: Index; readonly at: WallMs; readonly incarnation: number } | null
}

/** A setting that is not at its default; its id is its key (settings.ts). */
export interface Setting {
  readonly id: string
  readonly value: string
  readonly index: Index
  readonly at: WallMs
}

/** A release that every member needs, since the log has an entry that older ones do not understand. */
export interface NeededRelease {
  /** Its version. */
  readonly id: string
  /** What was used (stored.ts), and the first entry that did. */
  readonly addition: string
  readonly index: Index
}

export interface Token {
  readonly id: string
  readonly secretHash: string
  readonly role: string
  readonly usesLeft: number
  readonly uses: number
  readonly expiresAt: WallMs
  readonly voter: boolean
  readonly revoked: boolean
  readonly createdIndex: Index
  /** Absent for none, as in `token-created`. */
  readonly tags?: Tags
  readonly replaces?: string
}

export interface JoinRequest {
  readonly id: string
  readonly claim: Claim
  readonly voter: boolean
  readonly token: TokenProof | null
  readonly via: NodeId
  /** It replaces the unreachable member of its name (members/replacement.ts). */
  readonly replaces?: true
  readonly status: 'waiting' | 'approved' | 'denied'
  /** Why it was denied; empty otherwise. */
  readonly code: string
  readonly message: string
  readonly requestedIndex: Index
  readonly requestedAt: WallMs
  readonly decidedIndex: Index
  readonly decidedBy: string
}

/** Anything that the cluster should know: a VM, a process, a site. */
export interface Resource {
  /** Never changes and is never reused. */
  readonly id: string
  readonly kind: string
  /** Unique within its kind. */
  readonly name: string
  /** Its desired state. */
  readonly definition: Readonly<Record<string, unknown>>
  readonly tags: Tags
  /** Id of the resource or member that it belongs to, or empty. */
  readonly parent: string
  /** Its explicit unique keys; the one of its name is implied. */
  readonly keys: readonly string[]
  /** Unique keys that its definition claims by the schema of its kind; absent for none. */
  readonly claims?: readonly string[]
  /** Rises by one with every change, for compare-and-set. */
  readonly version: number
  readonly createdIndex: Index
  readonly createdAt: WallMs
  readonly changedIndex: Index
  readonly changedAt: WallMs
}

/** A kind of resources with a schema. */
export interface Kind {
  /** Its name. */
  readonly id: string
  readonly schema: Schema
  /** The role that defined it; absent when an operator did. */
  readonly role?: string
  /** Rises by one with every change. */
  readonly revision: number
  readonly changedIndex: Index
  readonly changedAt: WallMs
}

/** A declared type of events (events/declarations.ts). */
export interface EventType {
  /** Its name. */
  readonly id: string
  readonly role: string
  readonly schema: Schema
  /** Fingerprints of the latest schemas that the role has declared, to which it may roll back. */
  readonly versions: readonly string[]
  /** The author of every event after `sinceIndex` was checked. Absent if every node may append it. */
  readonly restriction?: {
    readonly needs: EventAuthor
    readonly sinceIndex: Index
    /** For a type that went from operators to admins: the earlier `sinceIndex`, which a rollback brings back. */
    readonly operatorsIndex?: Index
  }
  readonly declaredIndex: Index
}

/** A unique key and its holder: a resource, or any text. */
export interface KeyClaim {
  /** The key itself. */
  readonly id: string
  /** Id of a resource, or empty. */
  readonly resource: string
  /** Empty when a resource holds it. */
  readonly holder: string
  readonly index: Index
  readonly at: WallMs
}

/** A rolling update (roles/rolling-update.ts). */
export interface RoleUpdate {
  /** Since 0.1.9: the `drops` of the entry that began it. */
  readonly drops?: readonly string[]
  readonly to: RoleSpec & Pick<Role, 'source'>
  /** The revision of the new version. */
  readonly revision: number
  /** Holders that have the new version. */
  readonly done: readonly NodeId[]
  /** The holder whose turn it is, or empty. */
  readonly turn: NodeId | ''
  /** The problem that paused the update; null while it continues. */
  readonly failed: { readonly member: NodeId; readonly problem: string } | null
}

/** An enabled role. */
export interface Role extends RoleSpec {
  /** Its name. */
  readonly id: string
  readonly source: RoleSource
  /** The members that it may run on; empty for all. */
  readonly members: readonly NodeId[]
  /** Tags of further members, which may join later (roles/placement.ts); absent for none. */
  readonly selector?: string
  /** The user account that its processes run as; absent for the agent's own. */
  readonly user?: string
  /** Rises by one with every change. */
  readonly revision: number
  readonly changedIndex: Index
  readonly changedAt: WallMs
  /** Index of its last grant, or of the entry that enabled it first. */
  readonly grantedIndex: Index
  /** Only there during a rolling update. */
  readonly update?: RoleUpdate
  /** Only there when it was distributed as an archive. */
  readonly previous?: PreviousVersion
}

/** What is kept of a disabled role, so that enabling it again restores its settings, account and members. */
export type DisabledRole = Pick<Role, 'id' | 'source' | 'config' | 'members' | 'selector' | 'user'>

/** The assignment of a role to one of its holders. */
export interface Grant {
  /** `role/member`. */
  readonly id: string
  readonly role: string
  readonly member: NodeId
  /** The fencing token: index of the entry that granted it. */
  readonly fence: Index
  readonly at: WallMs
}

/** A durable consumer of a role (roles/consumers.ts). */
export interface Consumer {
  /** `role/name/member`. */
  readonly id: string
  readonly role: string
  readonly name: string
  /** One node of a role for every node, or empty. */
  readonly member: NodeId | ''
  /** The entry after which it started; null for the oldest kept event. */
  readonly start: Index | null
  readonly checkpoint: Checkpoint
  /** The entry that moved it last, or else started it, and the target of that move. */
  readonly movedIndex: Index
  readonly target: Index | null
  /** That move skips the target alone. */
  readonly skips?: true
  /** The entries of the restores and recoveries since it first appeared. */
  readonly recoveries: readonly Index[]
  /** Whether no admin has moved it since the last of them. If it has a store, it waits for that. */
  readonly isUnconfirmed: boolean
  /** A version of it has had a store of the SDK, in which a later one can continue. */
  readonly hadSdkStore?: true
  /** Since 0.1.8: present from the change that removes it until it works again (roles/handovers.ts). */
  readonly retirement?: Retirement
  /** Since 0.1.8: the last change that added or removed another consumer of its types. Its old code ends there. */
  readonly switchedIndex?: Index
  /** Since 0.1.8: the last grant that has ended (roles/grants.ts). */
  readonly formerHolder?: Pick<Grant, 'member' | 'fence'> & { readonly endedIndex: Index }
  /** Since 0.1.9: present until it has taken over from its predecessors (roles/successions.ts). */
  readonly succession?: Succession
  /** The entry with which it last took over. Older checkpoints of a node no longer count. */
  readonly succeededIndex?: Index
  /** The IDs of predecessors under whose keys its store may still have its row, the latest first. */
  readonly former?: readonly string[]
  /** Types that it must not pass, even if its code does not read them, because nobody else is their reader. */
  readonly owed?: readonly string[]
  /** The entries that admins have skipped, in order. */
  readonly skipped?: readonly Index[]
  /** A replay from before this entry may be wrong, because of a split, a merge or a skip that is forgotten. */
  readonly barrier?: Index
}

export interface Succession {
  /** The last change of its role or of a predecessor's. */
  readonly index: Index
  /** A consumer that keeps work of its own, as in a merge, is one of them. */
  readonly from: readonly Predecessor[]
}

export interface Predecessor {
  /** The ID of its record. */
  readonly id: string
  /** The types whose events the successor takes over from it. */
  readonly events: readonly string[]
  /** It was away until that entry, while a sibling read the same events and may have done its work. */
  readonly doubt?: { readonly sibling: string; readonly through: Index }
}

export interface Retirement {
  /** The last entry that the consumer may read. */
  readonly index: Index
  /** The types that it has consumed. */
  readonly events: readonly string[]
  /** The consumers that have since worked for any of those types. One of another role is `role/name`. */
  readonly successors: readonly string[]
  /** The entry after which another consumer has read its types; absent if that is unknown, or if none has. */
  readonly takenOverAfter?: Index
  /** It is back, and waits until an admin moves it. */
  readonly isWaiting?: true
  /** An admin has told it to apply the events that it had left, before it waits again. */
  readonly isFinishing?: true
  /** Since 0.1.9: the role whose new consumers succeed it without naming it; empty if its work was given up. */
  readonly openTo?: string
  /** Since 0.1.9: it had no store of the SDK at the end, although an earlier version may have left a row. */
  readonly isDetached?: true
}

export interface EpochChange {
  readonly epoch: Epoch
  readonly index: Index
  readonly at: WallMs
  readonly reason: string
  readonly actor: string
}

/** A client session, with the answers for repeated commands. Thesis 6.3. */
export interface Session {
  readonly name: string
  /** Log index of the last command, for dropping the least recently used session. */
  lastIndex: Index
  /** Answers up to this sequence number have expired. */
  floor: number
  readonly answers: Answers
  /** Derived from the name, for the hash of the state. */
  readonly rowStarts: Readonly<Record<'answer' | 'floor', Readonly<Fingerprint>>>
}

export interface Control {
  cluster: { readonly id: ClusterId; readonly name: string; readonly createdAt: WallMs } | null
  epoch: Epoch
  /** Count of forced recoveries and restores; fences Raft messages. */
  lineage: number
  /** The last applied entry. */
  appliedIndex: Index
  appliedTerm: Term
  voters: readonly NodeId[]
  learners: readonly NodeId[]
  /** The old voters during joint consensus; otherwise empty. */
  outgoing: readonly NodeId[]
  readonly members: Map<NodeId, Member>
  /** Members by name. */
  readonly names: Map<string, NodeId>
  readonly tombstones: Map<NodeId, Tombstone>
  readonly failures: Map<NodeId, Failure>
  readonly tokens: Map<string, Token>
  readonly requests: Map<string, JoinRequest>
  readonly kinds: Map<string, Kind>
  readonly resources: Map<string, Resource>
  readonly keys: Map<string, KeyClaim>
  readonly settings: Map<string, Setting>
  readonly roles: Map<string, Role>
  readonly disabledRoles: Map<string, DisabledRole>
  readonly grants: Map<string, Grant>
  readonly consumers: Map<string, Consumer>
  readonly eventTypes: Map<string, EventType>
  readonly marks: Map<string, HighWaterMark>
  readonly tasks: Map<string, Task>
  readonly ledger: Map<string, LedgerRow>
  readonly jobs: Map<string, CronJob>
  readonly releases: Map<string, NeededRelease>
  readonly secretKeys: Map<string, SecretKey>
  readonly secrets: Map<string, Secret>
  /** Derived: open tasks and those that block their queue, in order, with their open targets. */
  readonly pending: Map<string, Set<Target>>
  /** Derived: the ids of the resources below each parent (indexes/child-index.ts). */
  readonly children: Map<string, Set<string>>
  /** Derived: the ids of the resources of each kind (indexes/kind-index.ts). */
  readonly idsByKind: Map<string, Set<string>>
  /** Derived: which resources changed last (indexes/change-journal.ts). */
  readonly changedResources: ChangeJournal
  /** Derived: rises with each change of the tables that decide who runs a task (tasks/queue-order.ts). */
  taskTablesVersion: number
  /** Derived: claimed keys in another than the usual spelling, by the usual one (indexes/key-spelling.ts). */
  readonly spellings: Map<string, Set<string>>
  /** Derived: the size of all definitions together. */
  definitionBytes: number
  readonly epochs: EpochChange[]
  readonly sessions: Map<string, Session>
  /** Derived: the number of answers in all sessions. */
  answerCount: number
  eventCount: number
  unknownCount: number
  /** The sum of the fingerprints of all records; equal on all replicas at the same `appliedIndex`. */
  readonly hash: Fingerprint
}

export interface CronJob {
  readonly id: string
  readonly schedule: string
  readonly zone: string
  readonly task: JobTask
  readonly catchUp: CatchUp
  readonly overlaps: boolean
  readonly jitterMs: number
  readonly paused: boolean
  readonly actor: string
  readonly addedIndex: Index
  readonly addedAt: WallMs
  /** Time of the last tick, or when the job was added or resumed. */
  readonly tickedAt: WallMs
  /** Ticks that added a task. */
  readonly runs: number
  /** The last ticks, the newest last. */
  readonly history: readonly CronTick[]
}

export interface Secret {
  /** Its name. */
  readonly id: string
  /** Rises by one with every change. */
  readonly version: number
  /** Roles that may read it. */
  readonly roles: readonly string[]
  /** The ID of the key that it is encrypted with. */
  readonly key: string
  readonly sealed: string
  readonly changedIndex: Index
  readonly changedAt: WallMs
}

/** A key that the voters keep. */
export interface SecretKey {
  readonly id: string
  readonly index: Index
  readonly at: WallMs
}

/** A valid schema, as checked by `schemaProblem`. */
export interface Schema {
  readonly type: 'string' | 'integer' | 'number' | 'boolean' | 'object' | 'array'
  readonly title?: string
  readonly description?: string
  readonly default?: unknown
  readonly enum?: readonly unknown[]
  readonly minLength?: number
  readonly maxLength?: number
  /** The string has no NUL and no lone surrogate. Since 0.1.8. */
  readonly format?: 'storable-text'
  readonly minimum?: number
  readonly maximum?: number
  readonly minItems?: number
  readonly maxItems?: number
  readonly items?: Schema
  readonly properties?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
  /** False to allow only the fields in `properties`. */
  readonly additionalProperties?: boolean
  /** The family of the unique key that a value claims. */
  readonly key?: string
}

/** The version of a role that was replaced last. Its code is kept. */
export type PreviousVersion = Pick<RoleSpec, 'version' | 'config'> & { readonly source: RoleSource }

/** Whether a member is unreachable by the log. */
export const isUnreachable = (control: Pick<Control, 'failures'>, id: NodeId): boolean => {
  const failure = control.failures.get(id)
  return failure !== undefined && failure.returned === null
}

export interface Task {
  readonly id: string
  readonly role: string
  readonly action: string
  readonly input: Readonly<Record<string, unknown>>
  readonly queue: string
  readonly holds: boolean
  readonly triesMax: number
  /** Each once. */
  readonly targets: readonly Target[]
  readonly state: 'open' | 'done' | 'failed' | 'cancelled'
  /** Its position in the queue: the lower index first. */
  readonly order: Index
  readonly actor: string
  /** What added it, such as `cron NAME`, or empty. */
  readonly cause: string
  readonly addedIndex: Index
  readonly addedAt: WallMs
  /** 0 while it is open. */
  readonly endedIndex: Index
  readonly endedAt: WallMs
}

/** The state of a task at one target. A target without a row has not started. */
export interface LedgerRow {
  /** `task/target`. */
  readonly id: string
  readonly task: string
  readonly target: Target
  /** `gone`: the target no longer holds the role. */
  readonly state: 'waiting' | 'begun' | 'done' | 'failed' | 'gone' | 'cancelled'
  /** Number of the last attempt. */
  readonly attempt: number
  /** Attempts that reported a failure. */
  readonly tries: number
  /** The member of the last attempt; empty before the first. */
  readonly member: NodeId | ''
  readonly fence: Index
  /** Since 0.1.6: the last attempt is not repeated if it is interrupted. */
  readonly once?: true
  readonly result: unknown
  readonly problem: string
  readonly beganAt: WallMs
  /** The last change. */
  readonly index: Index
  readonly at: WallMs
}

export interface CronTick {
  readonly scheduled: WallMs
  readonly at: WallMs
  readonly index: Index
  /** The task that it added, or empty. */
  readonly task: string
  /** Missed ticks before it that were skipped. */
  readonly missed: number
  /** Why it added none; otherwise empty. Part of the state: the texts must be the same in all releases. */
  readonly note: string
}
