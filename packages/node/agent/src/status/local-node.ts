/** `LocalNode`: the interface through which the API and the reports use the node that they serve. */

import type { ErrorDetails, Index, NodeId } from '@hivemind/base'
import type { Control, ControlSnapshot, CronJob, Draft, Role } from '@hivemind/control'
import type { FactsView } from '@hivemind/feed'
import type { Answer, BrokenLink, ClockStep, ClusterStatus, NodeView, Request, Shortage } from '@hivemind/kernel'
import type { ResourceRow } from '@hivemind/role/protocol'
import type { Broadcasts } from '../calls/broadcasts.ts'
import type { debugClient } from '../debug/debug-calls.ts'
import type { Events } from '../events/event-reader.ts'
import type { LogRow } from '../history/log-rows.ts'
import type { ObjectEntries } from '../history/object-index.ts'
import type { ReadOptions } from '../history/row-reader.ts'
import type { Matches, Search } from '../history/search-index.ts'
import type { Monitor } from '../monitoring/monitor.ts'
import type { Convergence } from '../roles/convergence/convergence.ts'
import type { ProposedRole, RoleExamination } from '../roles/inspection/role-inspection.ts'
import type { CheckTerms } from '../roles/inspection/shipped-kinds.ts'
import type { CodeAccess } from '../roles/loader.ts'
import type { LocalRoleStatus } from '../roles/process/local-status.ts'
import type { RoleReach } from '../roles/reach/role-reach.ts'
import type { AskVoter } from '../secrets/service.ts'
import type { FlushHistogram } from '../storage/flush-times.ts'

export type { LogRow }

/** State of the agent process, for status and health checks. */
export interface AgentStatus {
  readonly version: string
  readonly nodeVersion: string
  readonly pid: number
  readonly startedAt: number
  readonly dataDirectory: string
  readonly listen: readonly string[]
  /** Addresses at which other nodes reach this one. */
  readonly advertise: readonly string[]
  /** Why other nodes do not reach this one there. */
  readonly addressError?: string
  readonly tickMs: number
  readonly rssBytes: number
  readonly logBytes: number
  /** 99th percentile of the event loop delay since the start, in milliseconds. */
  readonly eventLoopDelayMs: number
  /** Problems that were found and handled when the data directory was opened, one sentence each. */
  readonly diskNotes: readonly string[]
  /** Set while the log waits for free space on the disk. */
  readonly diskFull: string | null
  /** What the recent flushes of the log have typically taken; null before the first one. */
  readonly flushMs: number | null
  readonly flushes: FlushHistogram
  /** The latest step of the system clock by ten seconds or more; null for none since the start. */
  readonly clockStep: ClockStep | null
  /** Number of nodes whose host facts are stored here, including this one. */
  readonly factsHeld: number
  /** Number of members that currently follow the log through this node. */
  readonly followers: number
  readonly peers: ReadonlyArray<{
    readonly id: NodeId
    readonly connected: boolean
    readonly remoteAddress: string
    readonly rttMs: number | null
    /** Why its advertised addresses cannot be reached from here. */
    readonly addressError?: string
  }>
}

/** Parts of the applied state that the server reads without a copy. */
export type Applied = Readonly<
  Pick<
    Control,
    | 'epochs'
    | 'kinds'
    | 'eventTypes'
    | 'consumers'
    | 'marks'
    | 'resources'
    | 'definitionBytes'
    | 'children'
    | 'keys'
    | 'spellings'
    | 'roles'
    | 'disabledRoles'
    | 'idsByKind'
    | 'grants'
    | 'members'
    | 'failures'
    | 'tasks'
    | 'voters'
    | 'ledger'
    | 'pending'
    | 'changedResources'
    | 'jobs'
    | 'secrets'
    | 'secretKeys'
    | 'settings'
    | 'releases'
  >
>

export interface LocalNode {
  /** The present time by the wall clock, without its short errors. */
  now(): number
  view(): NodeView
  /** The part of the view that every response contains; cheaper than `view`. */
  clusterStatus(): ClusterStatus &
    Pick<NodeView, 'appliedIndex' | 'phase'> & {
      readonly shutOut?: boolean
      /** Such a node hears from the leader, but applies no more entries. So its state ages as if it were cut off. */
      readonly isLogFull?: boolean
      /** The age of the applied state, also from before this agent started. */
      readonly stateAgeMs?: number
    }
  /** The voters that are so short of disk space that the cluster keeps the rest for admins. Only a voter knows them. */
  votersShortOfSpace(level?: Shortage): readonly string[]
  /** All broken links on a voter; on another node its own. */
  brokenLinks(): readonly BrokenLink[]
  /** The leader, even if only other voters reach it. */
  workingLeader(): NodeId | null
  /** The applied state itself, which callers must not modify. */
  control(): Applied
  /** Why the leader would refuse a draft in this state; null when it would not. */
  precheck(draft: Draft): ErrorDetails | null
  /** Call every member, and find those that do not answer within seven seconds. */
  absentMembers(): Promise<readonly NodeId[]>
  /** The members behind NAT, with the IP addresses of their routers. */
  behindNat(): ReadonlyMap<NodeId, string>
  /** Wait until a node that has just joined knows whether it is one of them. */
  whenNatChecked(): Promise<void>
  /** Status of a role on this node; null when it does not run here. */
  roleStatus(name: string, withErrors?: boolean): LocalRoleStatus | null
  /** Why a role that this node lost could not clean up; empty if nothing has failed. */
  roleCleanupProblem(name: string): string
  /**
   * Load the code of a role, read its definition and check its settings.
   *
   * @param runsHere - whether it may run on this node, so that the settings must be usable here; true by default
   * @throws {HivemindError} HIVE_ROLE_*
   */
  describeRole(
    source: Role['source'],
    config: Readonly<Record<string, unknown>>,
    user?: string,
    runsHere?: boolean
  ): Promise<ProposedRole>
  /** The same for an enabled role; `fits`: name and version match it. @throws {HivemindError} HIVE_ROLE_* */
  examineRole(role: Pick<Role, 'id' | 'version' | 'source' | 'config' | 'user' | 'members'>): Promise<RoleExamination>
  /** Archives with the code of roles. */
  readonly roleCode: CodeAccess
  /**
   * Ask roles whether they can use a resource, before it is written.
   *
   * @returns the definition to write, which the role of its kind may have amended
   * @throws {HivemindError} HIVE_ROLE_DECLINED, HIVE_ROLE_UNCHECKED
   */
  checkResource(resource: ResourceRow, terms: CheckTerms): Promise<ResourceRow['definition']>
  /** Waits until nodes and roles have followed a change. */
  convergence(): Promise<Pick<Convergence, 'wait'>>
  /** Sends requests to roles, here and on other nodes. */
  roleReach(): Promise<Pick<RoleReach, 'askAny' | 'askSoon' | 'askAll' | 'askNode' | 'askStandby' | 'query'>>
  /** Ask a voter about secrets, this node first if it votes. @throws {HivemindError} HIVE_SECRET_* */
  askVoter: AskVoter
  /** Give the keys of secrets to other voters, before this one leaves. @throws {HivemindError} HIVE_SECRET_LOCKED */
  handOverSecrets(): Promise<void>
  /** Last lines of the output of a process on this node. @throws {HivemindError} HIVE_PROCESS_ELSEWHERE */
  processOutput(id: string, lines: number): readonly string[]
  /** Next runs of a job in Unix milliseconds; none while it is paused. @throws {HivemindError} HIVE_CRON_SCHEDULE */
  nextRuns(job: Pick<CronJob, 'schedule' | 'zone' | 'paused' | 'tickedAt'>, count: number): Promise<readonly number[]>
  readonly broadcasts: Pick<Broadcasts, 'send' | 'listen'>
  readonly monitor: Omit<Monitor, 'start' | 'stop'>
  /** The log level, the trace and the report of an agent. */
  readonly askDebug: ReturnType<typeof debugClient>
  /** The latest samples of a node, unchecked. */
  askUsage(id: NodeId, count: number, signal: AbortSignal): Promise<unknown>
  agentStatus(): AgentStatus
  /** Host facts of a node; null when unknown. A node that does not store them asks a replica for up to a second. */
  hostFacts(id: NodeId, deadlineMs: number): Promise<FactsView | null>
  /** Never rejects. After the deadline the answer is the error HIVE_TIMEOUT, with `changed: unknown` for writes. */
  request(request: Request, deadlineMs: number): Promise<Answer>
  /**
   * Applied entries in index order. For a linearizable read, wait for a read index first.
   *
   * @param limit - 1 to 10,000 entries; fewer are returned when they are large, but always the first
   * @throws {HivemindError} HIVE_LOG_COMPACTED below the first kept entry
   */
  readLog(from: Index, limit: number, options?: ReadOptions): Promise<readonly LogRow[]>
  firstIndex(): Index
  /** Positions, and the events that have taken effect. */
  readonly events: Events
  /** The applied state, when its last entry is on this disk, and the hash chain through that entry in hexadecimal. */
  exportState(deadlineMs: number): Promise<{ readonly chain: string; readonly state: ControlSnapshot }>
  /** A backup: the applied state and the log before it, in chunks. */
  backup(deadlineMs: number): Promise<AsyncGenerator<Uint8Array, void, void>>
  /** Last entry that `readLog` returns. `view` may be ahead by entries that are not on this disk yet. */
  readableIndex(): Index
  /** Find entries by actor and object. */
  searchLog(search: Search): Promise<Matches>
  /** The first entry of a range that may have a type, or the one after the range. */
  skipToType(type: string, from: number, through: number, isLate: () => boolean): Promise<number>
  readonly objects: ObjectEntries
  /** Resolves when entry `index` is applied. @throws {HivemindError} HIVE_READ_TIMEOUT */
  waitForApplied(index: Index, deadlineMs: number): Promise<void>
  /** Subscribe to the applied index. @returns function that unsubscribes */
  onApplied(listener: (index: Index) => void): () => void
  /** Subscribe to changes of the view, at most one every 100 ms. @returns function that unsubscribes */
  onChanged(listener: () => void): () => void
  /** Start a clean shutdown, like SIGTERM. */
  stop(reason: string): void
}
