// `selectorIn` is the name of `parseSelector` in the first release.
export {
  type ColumnNames,
  coversApp,
  coversHost,
  decodeText,
  didYouMean,
  type HostPort,
  ipFamily,
  isGranted,
  NAMES,
  parseDuration,
  parseHost,
  parseHostPort,
  parseSelector,
  parseSelector as selectorIn,
  parseSize,
  parseTable,
  type ScopeGrant,
  type Selector,
  selects,
  type Table,
  type TableRow,
  type Tags,
  type TokenScope,
  withPort
} from '@hivemind/base'
export type { ProposeAll, WriteResult } from './context/batch-writes.ts'
export type { Broadcast, Receive } from './context/broadcasts.ts'
export type { ClusterBackup } from './context/cluster-backup.ts'
export type { ClusterProblem, ClusterProblems } from './context/cluster-problems.ts'
export type { ActionContext, Context } from './context/context.ts'
export type { EventHistory, RoleEvent } from './context/event-history.ts'
export type { JoinTokenOptions, Membership, NewJoinToken, RoleOnNode } from './context/membership.ts'
export type { ProcessControl } from './context/program-control.ts'
export type { NewResource, ResourceChange, Resources } from './context/resources.ts'
export type { InstanceInput } from './context/serve.ts'
export type { WriteOptions } from './context/writes.ts'
export type { Action } from './definition/actions.ts'
export { ADMISSION, type Admission, type AdmissionInput } from './definition/admission.ts'
export {
  type Ask, type AskContext, type AskOptions, type CallableAsk, type Caller, defineAsk, incomplete, notFound,
  requireApp
} from './definition/asks.ts'
export type { CommandInput } from './definition/commands.ts'
export {
  type ConfigCheck,
  defineRole,
  type Role,
  type RoleDefinition,
  type Sample,
  type TrackingRoleDefinition
} from './definition/definition.ts'
export type { Manifest } from './definition/manifest.ts'
export { counter, type Distribution, gauge, histogram, type Labels, type Metric } from './definition/metrics.ts'
export type { NeedsOfRoles, RolePort } from './definition/node-needs.ts'
export { type AskPermission, type AskRight, permissionOf } from './definition/permissions.ts'
export { portProblem } from './definition/port-problem.ts'
export type { Problem, Severity } from './definition/problems.ts'
export type { ProcessInput } from './definition/process-template.ts'
export type { ProcessStatus, ProgramInput } from './definition/program.ts'
export type { ReleaseReason } from './definition/release.ts'
export type { ResourceVerdict, ResourceWrite } from './definition/resource-check.ts'
export type { Sleep } from './definition/sleep.ts'
export type { SystemPackages } from './definition/system-packages.ts'
export { type MissingFacts, missing } from './state/missing-facts.ts'
export {
  addressesOf,
  availabilityOf,
  instancesByService,
  instancesOf,
  type PublishedService,
  publishedServices,
  rankOf,
  SERVICES,
  type ServiceInstance,
  serviceAddresses
} from './state/services.ts'
export type * from './state/state.ts'
export type { StateTracker } from './state/state-tracker.ts'
export { type ChangedResource, type TrackedResources, trackResources } from './state/tracked-resources.ts'
