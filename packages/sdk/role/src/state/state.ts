/**
 * The state as a role sees it: the parts that its manifest watches. The order of rows differs between nodes and after a
 * restart.
 */

export interface MemberRow {
  readonly id: string
  readonly name: string
  /** What it advertises. A host name without an IPv4 address beside it is followed by what it resolves to here. */
  readonly addresses: readonly string[]
  /** Whether the log lists the member as reachable. A single missed probe does not change it. */
  readonly reachable: boolean
  /** Topics in `watches.feeds` on which a role of the member publishes; `missing` uses it. */
  readonly publishes?: readonly string[]
  /** Whether it is a voter of the control plane, or becomes one. */
  readonly isVoter?: boolean | undefined
  /** Log index of the entry that admitted it. */
  readonly joinedIndex?: number | undefined
  /** Whether `hivemind node drain` has drained it. */
  readonly isDraining?: boolean | undefined
  /** Whether it waits for its setup, or is being torn down. It serves nothing then. Absent if not. */
  readonly isPreparing?: boolean | undefined
  readonly isLeaving?: boolean | undefined
  /** While it is drained, or unreachable: the entry that says so, as the `cause` of what follows from that. */
  readonly drainedIndex?: number | undefined
  readonly failedIndex?: number | undefined
  /** While it is unreachable: since when, in milliseconds since 1970 by the clock of the leader. */
  readonly failedAt?: number | undefined
  /** Whether it is unreachable because its agent stopped in order, so that its programs may well be running. */
  readonly isStopped?: boolean | undefined
  /** Whether it waits for an admin's approval since `epoch bump --require-approval`. Give such a node nothing. */
  readonly isShutOut?: boolean | undefined
  /** Whether it is behind NAT, so that only nodes behind the same router can dial it. Absent if it is not. */
  readonly isBehindNat?: boolean | undefined
  /** Behind NAT: the IP address of its router, as the leader sees it. */
  readonly observedAddress?: string | undefined
  /** Whether it is the parent of resources that a role protects as `data`, such as guests. Absent if it is not. */
  readonly hasData?: boolean | undefined
  readonly tags?: Readonly<Record<string, string>> | undefined
}

export interface ResourceRow {
  readonly id: string
  readonly kind: string
  readonly name: string
  readonly definition: Readonly<Record<string, unknown>>
  readonly tags: Readonly<Record<string, string>>
  readonly parent: string
  readonly keys: readonly string[]
  readonly version: number
  /** Log index of its creation. */
  readonly createdIndex?: number | undefined
  /** Log index of its last change, as the `cause` of what follows from it. */
  readonly changedIndex?: number | undefined
}

/** The present facts of one member on a topic. */
export interface FeedRow {
  readonly topic: string
  /** Id of the member that published them. */
  readonly origin: string
  /** Number of the agent's start, and of the publication since then. Newer facts have a larger pair. */
  readonly boot: number
  readonly seq: number
  /** Time of publication in milliseconds, by the clock of that member. */
  readonly at: number
  readonly facts: Readonly<Record<string, unknown>>
}

/** The member that the role runs on. */
export interface Self {
  readonly id: string
  readonly name: string
}
/** The cluster that the role works for. Its id never changes: label with it what the role creates outside. */
export interface Cluster {
  readonly id: string
  readonly name: string
}

export interface RoleState<Resource = ResourceRow> {
  readonly self: Self
  readonly members: readonly MemberRow[]
  readonly resources: readonly Resource[]
  /** The latest known facts of each member on the topics that the role watches. */
  readonly feeds: readonly FeedRow[]
  /** Whether there is no quorum. Then members and resources are as they were when it was lost. */
  readonly degraded: boolean
  /**
   * What the enabled roles perform, by their manifests in the log. A capability that new code declares appears when the
   * update of its role is complete, so it tells when a new format may be used.
   */
  readonly capabilities?: readonly string[] | undefined
  /** For a role that watches resources: names the history of the log. Each recovery and restore changes it. */
  readonly lineage?: string | undefined
}

/** Rows that are new or changed, and the ids of those that are gone. */
export interface RowChanges<Row, Id = string> {
  readonly put: readonly Row[]
  readonly drop: readonly Id[]
}

/** Changes of the state. At first all rows are new. */
export interface StateChanges {
  /**
   * Names the history of the log that the resources are from; absent if it is the same as before. It changes with each
   * recovery and restore, after which resources may be older than what the role has done outside.
   */
  readonly lineage?: string | undefined
  /** All of `RoleState.capabilities`; absent if they are the same as before. */
  readonly capabilities?: readonly string[] | undefined
  readonly members: RowChanges<MemberRow>
  readonly resources: RowChanges<ResourceRow>
  readonly feeds: RowChanges<FeedRow, Pick<FeedRow, 'topic' | 'origin'>>
}

/** Where a write is in the log. */
export interface LogPosition {
  readonly index: number
  readonly term: number
  readonly epoch: number
  /** Id of the transaction; absent in the test harness. */
  readonly txid?: string | undefined
}
/** The earlier name of `LogPosition`. */
export type Place = LogPosition

/** What a role can write, by entry type. */
export interface RoleFacts {
  'event-appended': { readonly event: string; readonly payload: unknown }
  'resource-created': ResourceFields & { readonly id: string; readonly kind: string }
  'resource-changed': ResourceFields & { readonly id: string; readonly from: number }
  'resource-removed': { readonly id: string; readonly from: number }
  'key-claimed': { readonly key: string; readonly holder: string }
  'key-released': { readonly key: string; readonly holder: string }
}
export type ResourceFields = Omit<ResourceRow, 'id' | 'kind' | 'version' | 'createdIndex' | 'changedIndex'>
/** The earlier name of `ResourceFields`. */
export type WantedRow = ResourceFields
export type RoleFact = {
  [Type in keyof RoleFacts]: { readonly type: Type; readonly body: RoleFacts[Type] }
}[keyof RoleFacts]
