export * from './access-token.ts'
export * from './address.ts'
export * from './client/client.ts'
export * from './client/ndjson-reader.ts'
export * from './client/pinned-certificate.ts'
export type {
  Hypervisor, OrderOptions, VmDefinition, VmFilter, VmLogOptions, VmMetadata, VmOptions, VmSnapshot, VmStatus
} from './client/vm-types.ts'
export type { Vm, Vms } from './client/vms.ts'
export * from './errors.ts'
export * from './event.ts'
export * from './limits.ts'
export * from './log-objects.ts'
export * from './login-link.ts'
export * from './paths.ts'
export * from './permissions.ts'
export * from './recovery-key.ts'
export type { DebugChange } from './requests/debug.ts'
export type { HealthLevel } from './requests/health.ts'
export type { Consistency, NewEvent } from './requests/log.ts'
export type { TargetState } from './requests/tasks.ts'
export type { Access as CallerAccess, Https } from './schemas/access.ts'
export type { Broadcast } from './schemas/broadcasts.ts'
export type { Setting } from './schemas/config.ts'
export type { CronJob } from './schemas/cron.ts'
export type { DebugReport, DebugSettings } from './schemas/debug.ts'
export type { Meta, Problem, Written } from './schemas/envelope.ts'
export type { EpochState } from './schemas/epoch.ts'
export type { Fact, FactKey, HostFacts } from './schemas/facts.ts'
export type { Health } from './schemas/health.ts'
export type {
  JoinDecided, Joining, JoinRequest, JoinToken, JoinTokenCreated, JoinTokenRevoked
} from './schemas/joins.ts'
export type { AppendResult, LogPage, LogRow } from './schemas/log.ts'
export type {
  ControlPlaneLoad, ControlPlanePeer, Member, MemberShown, MemberWhy, MemberWritten, Seen, Transferred
} from './schemas/members.ts'
export type {
  Changes, ClusterProblem, EndedProblem, NodeUsage, ProblemSummary, ServiceInstance, TargetGroup, UsageSample
} from './schemas/monitoring.ts'
export type { Process, ProcessesWritten, ProcessState, ProcessWritten } from './schemas/processes.ts'
export type { KeyClaim, Kind, Observation, Resource, ResourceOutcome } from './schemas/registry.ts'
export type {
  AskPermission, Role, RoleAnswer, RoleAnswerRow, RoleCommands, RoleFacts, RoleHere, RoleNode, RoleUpdate
} from './schemas/roles.ts'
export type { Secret } from './schemas/secrets.ts'
export type { DebugState, Status } from './schemas/status.ts'
export type { LedgerRow, Task, TaskShown } from './schemas/tasks.ts'
export type { Cause, Explanation, Story } from './schemas/why.ts'
export * from './token.ts'
export type * from './types.ts'
