/** The context that a role's functions get. Everything in it ends with its signal. */
import type { Cluster, Self } from '../state/state.ts'
import type { Appends } from './appends.ts'
import type { Membership } from './membership.ts'
import type { ProcessControl } from './programs.ts'
import type { Broadcast, InstanceInput } from './publishing.ts'
import type { ClusterBackup, ClusterProblems, EventHistory, Refresh, Silence } from './queries.ts'
import type { SecretReader, SecretWriter } from './secrets.ts'
import type { Resources } from './typed-resources.ts'
import type { Propose, ProposeAll } from './writes.ts'

/** What a role works with in `reconcile`. */
export interface Context<Config, View = unknown> extends Appends, SecretReader, SecretWriter {
  readonly self: Self
  readonly cluster: Cluster
  readonly config: Config
  /** Fencing token: the log index that made this member a holder. Pass it to every system that the role changes. */
  readonly fence: number
  /** Log index of the state that the view was selected from. */
  readonly index: number
  /** The newest view. It contains what the role has written. */
  readonly view: View
  /**
   * The view that `reconcile` succeeded with last, to find what has changed since; null when the node has just got
   * the role, and everything must be compared with the outside world.
   */
  readonly before: View | null
  /** Whether there is a newer view than the one that this call began with. `reconcile` will be called with it. */
  readonly stale: boolean
  /** Whether there is no quorum, so that nothing can be written. Always false for a role with `degraded: 'stop'`. */
  readonly degraded: boolean
  /**
   * Whether the state may lack changes that are more than five seconds old: the node has not applied them, has no
   * quorum, or its agent is silent. It has the present value whenever it is read, and a change does not call
   * `reconcile`.
   */
  readonly behind: boolean
  /** How long ago the state was last known to be current. Like `behind`, it has the present value. */
  readonly ageMs: number
  /** Aborted when this member loses the role, or the agent stops. Then release everything and return. */
  readonly signal: AbortSignal
  /** Write to the agent's log, and to what `hivemind role logs` shows to operators. */
  readonly log: (
    level: 'debug' | 'info' | 'warn' | 'error',
    message: string,
    fields?: Readonly<Record<string, unknown>>
  ) => void
  /** Set the status line in `hivemind role show`. */
  readonly report: (text: string) => void
  /**
   * Tell the agent that a long `reconcile` or `apply` has got further. It is cheap enough for each item or chunk.
   * `report` counts as well, and in `reconcile` so does the first write of each resource.
   */
  readonly progress: () => void
  /**
   * Confirm that this member still holds the role. It needs no network. Call it right before each call to an outside
   * system that cannot check the fence.
   *
   * @param ms - how long the call takes at most: waits until the lease lasts so long. At most 1,500
   * @throws {HivemindError} HIVE_ROLE_REVOKED when the member does not hold the role any more
   */
  readonly confirm: (ms?: number) => Promise<void>
  /**
   * Reconcile again at that time, also if the view has not changed. Each `reconcile` replaces the times of earlier
   * ones; of several, the first counts.
   *
   * @param at - a Date, or milliseconds since 1970
   */
  readonly again: (at: Date | number) => void
  /**
   * Write to the log, under the fence. The manifest must declare it in `proposes`. It resolves when `view` contains the
   * write.
   *
   * @throws {HivemindError} HIVE_ROLE_FENCED or HIVE_ROLE_REVOKED when another member holds the role;
   *   HIVE_ROLE_UNDECLARED; HIVE_DEGRADED, HIVE_TIMEOUT; HIVE_ROLE_BEHIND when it was written, and the view does not
   *   contain it within ten seconds; what the fact itself is refused with
   */
  readonly propose: Propose
  /**
   * Write many facts, each in an entry of its own, as `propose` does, but in one request for up to 500. One that is
   * refused does not affect the others.
   *
   * @returns the position or the error of each
   */
  readonly proposeAll: ProposeAll
  /**
   * Resolves when `view` contains everything that was committed before the call. A node that was off starts with the
   * state that it had: call this first if acting on an old one does harm.
   *
   * @throws {HivemindError} HIVE_TIMEOUT, HIVE_ROLE_BEHIND when there is no quorum to ask
   */
  readonly refresh: Refresh
  /**
   * A lower bound on the milliseconds since a node last called `refresh`, as the leader knows it. Use it to tell that
   * what the node has read is out of date. Null if the leader does not answer or does not know.
   */
  readonly silentMs: Silence
  /** Read and write resources. */
  readonly resources: Resources
  /** Read the latest events that the role has written, from the log. */
  readonly history: EventHistory
  /** The IP addresses at which other nodes reach this one. */
  readonly addresses: () => Promise<readonly string[]>
  /** The problems of the whole cluster, as `hivemind problems` lists them. */
  readonly problems: () => Promise<ClusterProblems>
  /** Save a backup of the cluster. */
  readonly backup: ClusterBackup
  /** Let nodes join, and remove those that are gone. */
  readonly membership: Membership
  /**
   * Publish facts of this node on a topic, as JSON values by key. They replace all earlier ones. They reach every role
   * that watches the topic, even without a quorum.
   *
   * @throws {HivemindError} HIVE_ROLE_FACTS when they exceed the limits, or the topic is not in `publishes`
   */
  readonly publish: (topic: string, facts: Readonly<Record<string, unknown>>) => void
  /**
   * Publish the observed state of resources, as JSON by resource id. It replaces all earlier observations, and is shown
   * beside the desired state of each resource. It has no history, and needs no quorum. Under the id of this node,
   * `{ data: ['vm/db'] }` names data that no resource describes, which keeps the node from being removed.
   *
   * @throws {HivemindError} HIVE_ROLE_FACTS when it exceeds the limits, or `observes` is empty
   */
  readonly observe: (seen: Readonly<Record<string, unknown>>) => void
  /**
   * Send a JSON value of at most 16 KiB to the roles of all nodes, this one included, that receive the topic. It needs
   * no quorum, and may be lost: use it for hints, such as to purge a cache.
   *
   * @throws {HivemindError} HIVE_ROLE_MANIFEST when the topic is not in `broadcasts`; HIVE_API_TOO_LARGE; HIVE_BUSY
   *   after too many. Then it was not sent
   */
  readonly broadcast: Broadcast
  /**
   * Control a program that the role declares in `processes` with `lifetime: 'role'`.
   *
   * @throws {HivemindError} HIVE_ROLE_PROCESS when there is none of that name
   */
  readonly process: (name: string) => ProcessControl
  /**
   * Offer a service on this node: its instance is in DNS, and others find it with `instancesOf`. Each call replaces the
   * instance; null withdraws it. The manifest must declare `publishes: ['services']`.
   *
   * @throws {HivemindError} HIVE_ROLE_FACTS when it is invalid, or another role of this node offers that service
   */
  readonly serve: (service: string, instance: InstanceInput | null) => Promise<void>
}

/** What an action works with. */
export interface ActionContext<Config, View = unknown> extends Context<Config, View> {
  /** Id of the task. Label what the action creates with it, to find it again in a later attempt. */
  readonly task: string
  /** Number of the attempt, from 1. */
  readonly attempt: number
}
