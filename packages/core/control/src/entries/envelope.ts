/**
 * Log entries: the envelope, and the body of each entry type.
 *
 * Pure. Types are past participles, because the log records what happened. An entry of an unknown type stays in the log
 * and is counted, and changes nothing else.
 */
import type { ClusterId, Epoch, Index, NodeId, Numbering, Tags, WallMs } from '@hivemind/base'
import type { ConsumerBodies, ConsumerSpec, Drops } from './consumers.ts'
import type { CronBodies } from './cron.ts'
import type { RoleEvents, WithNodeEvents } from './events.ts'
import type { ProcessBodies, ProcessTemplate } from './processes.ts'
import type { Protections } from './protections.ts'
import type { SecretBodies } from './secrets.ts'
import type { ActionSpec, TaskBodies } from './tasks.ts'

/** What a node claims about itself when it joins. Only the id is proved, by the connection. */
export interface Claim {
  readonly id: NodeId
  /** Lower-case DNS label, unique in the cluster. RFC 1035 2.3.1. */
  readonly name: string
  /** `host:port` or multiaddr texts that others can dial. */
  readonly addresses: readonly string[]
  /** Version of the software. */
  readonly version: string
}

/** Proof of holding a join token: its public id and the SHA-256 of its secret, hexadecimal. */
export interface TokenProof {
  readonly id: string
  readonly secretHash: string
}

/** One observer's evidence against a member, when it was found to have failed. */
export interface Accuser {
  readonly id: NodeId
  /** Probes missed since it was last heard. */
  readonly missed: number
  /** Indirect probers that did not reach it either. */
  readonly denied: number
  readonly silentTicks: number
  /** Whether the observer's connection to it was open. */
  readonly connected: boolean
}

/** The desired state of a resource. */
export interface ResourceSpec {
  readonly name: string
  readonly definition: Readonly<Record<string, unknown>>
  readonly tags: Tags
  /** Id of a resource or a member, or empty. */
  readonly parent: string
  readonly keys: readonly string[]
}

/** A kind that a role defines. */
export interface KindSpec {
  readonly kind: string
  readonly schema: Readonly<Record<string, unknown>>
}

/** The part of a role's manifest that other members need. */
export interface RoleSpec {
  readonly version: string
  /** How many members hold it at once; 0 for all members that it may run on. */
  readonly holders: number
  /** Capabilities, such as `dns.records/1`: provided, required to run, and required to start. */
  readonly performs: readonly string[]
  readonly requires: readonly string[]
  readonly bootstrapRequires: readonly string[]
  /** What its holders do while the cluster has no quorum. */
  readonly degraded: 'continue' | 'stop'
  /** Changes that it is notified about; `*` stands for all kinds. */
  readonly watches: {
    readonly members: boolean
    readonly resources: readonly string[]
    /** Topics of feeds that its holders replicate. Absent for none. */
    readonly feeds?: readonly string[]
  }
  /** Topics of feeds that its members publish facts on. Absent for none. */
  readonly publishes?: readonly string[]
  /** Size of these topics for each node in KiB, where it is not the default. Absent for none. */
  readonly feedKiB?: Readonly<Record<string, number>>
  /** Kinds of resources whose observed state its members report; `*` stands for all. Absent for none. */
  readonly observes?: readonly string[]
  /** What it may write: names of events, kinds of resources, families of unique keys; `*` stands for all. */
  readonly proposes: {
    readonly events: readonly string[]
    readonly resources: readonly string[]
    readonly keys: readonly string[]
  }
  readonly config: Readonly<Record<string, unknown>>
  /** Actions for tasks; absent for none. */
  readonly actions?: readonly ActionSpec[]
  /** Templates of its processes; absent for none. */
  readonly processes?: readonly ProcessTemplate[]
  /** Kinds of resources that it defines; absent for none. */
  readonly kinds?: readonly KindSpec[]
  /** Since 0.1.2; absent for none beyond those of the catalogue. */
  readonly protects?: Protections
  /** Since 0.1.6; absent for none. */
  readonly consumes?: readonly ConsumerSpec[]
  /** Since 0.1.7; absent for none. */
  readonly events?: RoleEvents
  /** Present if its code uses a part of the SDK that this release has added. */
  readonly sdk?: '0.1.7' | '0.1.8'
  /** Since 0.1.9: a new member serves only after this role has been ready there (members/setup.ts). */
  readonly prepares?: true
}

/**
 * A role is enabled, or its settings change. Empty `members` means all; `from` is the revision that it was changed
 * from.
 */
export interface RoleEnabled extends RoleSpec {
  readonly role: string
  readonly source: RoleSource
  readonly members: readonly NodeId[]
  /** Tags of further members, since 0.1.1 (roles/placement.ts). */
  readonly selector?: string
  /** The user account that its processes run as; absent for the agent's own. */
  readonly user?: string
  readonly from: number
}

/** The body of every entry type of this release. */
export interface EntryBodies extends TaskBodies, CronBodies, ProcessBodies, SecretBodies, ConsumerBodies {
  /** The first entry of every log. The founder is the only voter. */
  'cluster-created': { readonly cluster: ClusterId; readonly name: string; readonly founder: Claim }
  /**
   * A Raft configuration change; the envelope of entries of kind `configuration`. `outgoing` is there during joint
   * consensus.
   */
  'voters-changed': {
    readonly voters: readonly NodeId[]
    readonly learners: readonly NodeId[]
    readonly outgoing?: readonly NodeId[]
  }
  /** An operator wants this member to vote, or not to. The leader then changes the Raft configuration. */
  'voter-wanted': { readonly member: NodeId }
  'voter-unwanted': { readonly member: NodeId }
  /** Both at once: `by` starts to vote when `member` stops. */
  'voter-replaced': { readonly member: NodeId; readonly by: NodeId }
  'token-created': {
    readonly id: string
    readonly secretHash: string
    readonly role: string
    readonly uses: number
    readonly expiresAt: WallMs
    readonly voter: boolean
    /** Tags that its nodes get; absent for none. */
    readonly tags?: Tags
    /** The name of a member whose successor also gets the roles that manage machines or users; absent for none. */
    readonly replaces?: string
  }
  'token-revoked': { readonly id: string }
  'join-requested': {
    readonly request: string
    readonly claim: Claim
    readonly voter: boolean
    readonly token: TokenProof | null
    readonly via: NodeId
    /** The new node replaces the unreachable member of its name, which is removed with the approval. */
    readonly replaces?: true
  }
  'join-approved': WithNodeEvents & {
    readonly request: string
    readonly by: 'token' | 'operator'
    /** The member that it replaces was never ready, so the token that admitted that one gets its use back. */
    readonly neverReady?: true
  }
  'join-denied': { readonly request: string; readonly code: string; readonly message: string }
  'member-left': WithNodeEvents & { readonly member: NodeId }
  'member-removed': WithNodeEvents & {
    readonly member: NodeId
    /** Only if the member is still unreachable since that entry (automatic removal by the leader). */
    readonly failed?: Index
    /** The member was never ready after its approval, so the token that admitted it gets its use back. */
    readonly neverReady?: true
  }
  /** A failure quorum: more than half of the observers that the leader can hear cannot reach the member. */
  'member-failed': WithNodeEvents & {
    readonly member: NodeId
    readonly incarnation: number
    /** Observers that the leader could hear. */
    readonly observers: number
    readonly accusers: readonly Accuser[]
    /** It had announced its stop, and did not come back in time. */
    readonly stopped?: true
  }
  /** The member is heard again, at a higher incarnation. */
  'member-returned': WithNodeEvents & { readonly member: NodeId; readonly incarnation: number }
  /** A member has new addresses, signed by itself (members/attributes.ts). */
  'member-moved': {
    readonly member: NodeId
    readonly boot: number
    readonly addresses: readonly string[]
    readonly version: string
    /** Ed25519 of the member over its advertised addresses, hexadecimal. */
    readonly signature: string
  }
  'member-renamed': { readonly member: NodeId; readonly name: string }
  /** Set some tags of a member and drop others. */
  'member-tagged': { readonly member: NodeId; readonly put: Tags; readonly drop: readonly string[] }
  /** Since 0.1.9: a role is ready on a member whose setup began with the entry `since`. */
  'member-prepared': { readonly member: NodeId; readonly role: string; readonly since: Index }
  /** Since 0.1.9: a member stops serving, and makes an attempt at its teardown. */
  'member-leaving': { readonly member: NodeId }
  /** Since 0.1.9: the result of the attempt that began with the entry `since`. */
  'member-torn-down': { readonly member: NodeId; readonly since: Index; readonly failed: readonly string[] }
  /** A setting of the cluster (settings.ts); null resets it to its default. */
  'setting-changed': { readonly key: string; readonly value: string | null }
  /** `from` keeps a repeated command from bumping the epoch twice. The members in `absent` are shut out. */
  'epoch-bumped': { readonly from: Epoch; readonly absent?: readonly NodeId[] }
  /** Since 0.1.8: an admin gives up the way back to the releases before that one. */
  'upgrade-finished': { readonly release: string }
  /** An admin approves a member that is shut out. `since` keeps a delayed approval from undoing a later bump. */
  'member-readmitted': { readonly member: NodeId; readonly since: Epoch }
  /**
   * A forced configuration by an operator, after the quorum was lost for ever. It is written to one disk and never
   * proposed. The entry before it makes `survivor` the only voter. `plan` is the SHA-256 of the recovery plan.
   */
  'cluster-recovered': WithNodeEvents & {
    readonly how: 'recovery' | 'restore'
    readonly plan: string
    /** The epoch that ends, and the lineage that starts. */
    readonly from: Epoch
    readonly lineage: number
    readonly survivor: Claim
    /** Members that will vote, and lost ones, whose identities do not come back. */
    readonly voters: readonly NodeId[]
    readonly lost: readonly NodeId[]
  }
  /** A resource is created together with all of its unique keys, or not at all. */
  'resource-created': ResourceSpec & { readonly id: string; readonly kind: string }
  /** The complete new spec. `from` is the version that it was changed from. */
  'resource-changed': ResourceSpec & { readonly id: string; readonly from: number }
  'resource-removed': { readonly id: string; readonly from: number }
  /** From now on, resources of a kind must match the schema. `from` is the revision that it was changed from. */
  'kind-defined': {
    readonly kind: string
    readonly schema: Readonly<Record<string, unknown>>
    readonly from: number
  }
  'kind-removed': { readonly kind: string; readonly from: number }
  'key-claimed': { readonly key: string; readonly holder: string }
  'key-released': { readonly key: string; readonly holder: string }
  'role-enabled': RoleEnabled & Drops
  /** With `keeps`, since 0.1.9, the state keeps the role's settings, account and members until it is enabled again. */
  'role-disabled': { readonly role: string; readonly from: number; readonly keeps?: true }
  /** The leader or an admin assigns a role to a member, perhaps in place of another. `after` is the last grant. */
  'role-granted': {
    readonly role: string
    readonly member: NodeId
    readonly replaces: NodeId | ''
    readonly after: Index
  }
  /** A rolling update of a role starts. `from` is the revision that it was changed from. */
  'role-update-begun': RoleSpec &
    Drops & {
      readonly role: string
      readonly source: RoleSource
      readonly from: number
    }
  /** The member whose turn it is reports that the new version works there, or the problem. */
  'role-update-reported': {
    readonly role: string
    readonly member: NodeId
    readonly revision: number
    readonly problem: string
  }
  /** An operator continues an update, or aborts it, which rolls back to the version before. */
  'role-update-decided': { readonly role: string; readonly revision: number; readonly go: boolean }
  /** A holder of a role writes something that its manifest declares, with its fencing token. */
  'role-wrote': {
    readonly role: string
    readonly member: NodeId
    readonly fence: Index
    readonly fact: RoleWrite
    /** Since 0.1.7: the event takes effect only once under this number. */
    readonly once?: Numbering
  }
  /** An event of a client: a name and any JSON. */
  'event-appended': {
    readonly event: string
    readonly payload: unknown
    /** Since 0.1.7, for a restricted type: the permission of the caller, as the serving node has verified it. */
    readonly permission?: string
    /** Since 0.1.8, in place of `permission`: the name of the caller's token, if that is a producer's. */
    readonly producer?: string
  }
  /** An admin removes the declaration of a type of events, which no enabled role has any more. */
  'event-type-removed': { readonly type: string }
}
export type EntryType = keyof EntryBodies

/** An entry written by a role: one of the types below. */
export type RoleWrite = {
  [Type in RoleWritableType]: { readonly type: Type; readonly body: EntryBodies[Type] }
}[RoleWritableType]

/** Entry types that a role can write. */
export type RoleWritableType =
  'event-appended' | 'resource-created' | 'resource-changed' | 'resource-removed' | 'key-claimed' | 'key-released'

/** Who, why and when, around the body of one entry. Fields are only ever added. */
export interface Envelope<Type extends string = string, Body = unknown> {
  readonly type: Type
  /** Version of the body's format, 1 for all of the above. */
  readonly version: number
  /** Random hexadecimal id of the change, returned to the caller. */
  readonly txid: string
  /** Who made the change: `person:ann@a`, `node:a`, `leader`, or `person:ann@b via role:accounts@a`. */
  readonly actor: string
  /** Index or txid of the entry that caused this one; empty for none. */
  readonly cause: string
  /** Free text, or empty. */
  readonly reason: string
  /** W3C trace id, or empty. */
  readonly trace: string
  /** Set by the leader when it appends the entry. Applying an entry uses no other time. */
  readonly at: WallMs
  /** Client session and its sequence number (thesis 6.3), or empty and 0. */
  readonly session: string
  readonly sequence: number
  readonly body: Body
}

/** The envelope of an entry of one type. */
export type EnvelopeOf<Type extends EntryType> = Envelope<Type, EntryBodies[Type]>

export type KnownEnvelope = { [Type in EntryType]: EnvelopeOf<Type> }[EntryType]

export type AboutMember = Extract<KnownEnvelope, { readonly type: `member-${string}` }>

export const isAboutMember = (entry: KnownEnvelope): entry is AboutMember => entry.type.startsWith('member-')

/** A proposal on its way to the leader, which sets `at`. */
export type Draft = Omit<Envelope, 'at'>

export interface RoleSource {
  /** `archive` since 0.1.1. */
  readonly type: 'path' | 'package' | 'archive'
  /** A path that is the same on every node, the name of a package, or the SHA-256 of an archive. */
  readonly at: string
  /** The directory that an archive was packed from; absent for the other types. */
  readonly packedFrom?: string | undefined
}
