/**
 * `@hivemind/api`: the client, and the types of its arguments and results. Of the route definitions only types are
 * exported here, so importing the client does not load zod. What only our own packages need is in `internal.ts`.
 */

import './host/node-features.ts'

export {
  type Appended,
  type AppendOptions,
  type Client,
  type ConnectOptions,
  connect,
  type ExportOptions,
  type FollowOptions,
  type LogClient,
  type OpenedTunnel,
  type ReadOptions,
  type RoleReply,
  type RoleRequest,
  type TunnelRequest,
  type TypedEvent
} from './client/client.ts'
export type {
  Hypervisor,
  OrderOptions,
  Vm,
  VmDefinition,
  VmFilter,
  VmLogOptions,
  VmMetadata,
  VmOptions,
  VmSnapshot,
  VmStatus,
  Vms
} from './client/vms.ts'
export type { RouteName } from './paths.ts'
export type { Https, VoterPort } from './routes/access/https.ts'
export type { Access as CallerAccess } from './routes/access/sessions.ts'
export type { Broadcast } from './routes/cluster/broadcasts.ts'
export type { Setting } from './routes/cluster/config.ts'
export type { ControlPlaneLoad, ControlPlanePeer, Transferred } from './routes/cluster/control-plane.ts'
export type { EpochState } from './routes/cluster/epoch.ts'
export type { Joining } from './routes/cluster/joining.ts'
export type {
  JoinDecided,
  JoinRequest,
  JoinToken,
  JoinTokenCreated,
  JoinTokenRevoked
} from './routes/cluster/joins.ts'
export type {
  AppendResult,
  Consistency,
  FollowProgress,
  FollowStatus,
  LogPage,
  LogRow,
  NewEvent
} from './routes/cluster/log.ts'
export type { Member, MemberShown, MemberWhy, MemberWritten, Seen } from './routes/cluster/members.ts'
export type { Changes } from './routes/monitoring/changes.ts'
export type { DebugChange, DebugReport, DebugSettings, DebugState } from './routes/monitoring/debug.ts'
export type { Health, HealthLevel } from './routes/monitoring/health.ts'
export type { NodeUsage, ServiceInstance, TargetGroup, UsageSample } from './routes/monitoring/metrics.ts'
export type { ClusterProblem, EndedProblem, ProblemSummary } from './routes/monitoring/problems.ts'
export type { Status } from './routes/monitoring/status.ts'
export type { Cause, Explanation, Story } from './routes/monitoring/why.ts'
export type { DeclaredEventType } from './routes/registry/event-types.ts'
export type { KeyClaim } from './routes/registry/keys.ts'
export type { Kind } from './routes/registry/kinds.ts'
export type { Observation, Resource, ResourceOutcome } from './routes/registry/resources.ts'
export type { Secret } from './routes/registry/secrets.ts'
export type { LaggingNode } from './routes/workloads/convergence.ts'
export type { CronJob } from './routes/workloads/cron.ts'
export type { LedgerRow, TargetState } from './routes/workloads/ledger.ts'
export type { Process, ProcessesWritten, ProcessState, ProcessWritten } from './routes/workloads/processes.ts'
export type { RoleAnswer, RoleAnswerRow } from './routes/workloads/role-asks.ts'
export type { ConsumerBacklog } from './routes/workloads/role-consumers.ts'
export type { AskPermission, RoleCommands, RoleFacts, RoleMessage, RoleNode } from './routes/workloads/role-nodes.ts'
export type { Role, RoleConsumer, RoleHere, RoleUpdate } from './routes/workloads/roles.ts'
export type { Task, TaskShown } from './routes/workloads/tasks.ts'
export type { Meta, Problem, Written } from './schemas/envelope.ts'
export type { Fact, FactKey, HostFacts } from './schemas/facts.ts'
export type { Args, CallArguments, CallOptions, Reply } from './types.ts'
