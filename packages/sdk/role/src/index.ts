/** `@hivemind/role`: what the author of a role imports. Stored roles know `parseSelector` as `selectorIn`. */
import './node-features.ts'

export type { Impact, Loss, LossKind } from '@hivemind/base'
export {
  type ColumnNames,
  type CommandWords,
  coversApp,
  coversHost,
  decodeText,
  defineProblem,
  didYouMean,
  type HostPort,
  hivemind,
  ipFamily,
  isGranted,
  NAMES,
  type ProblemFactory,
  type ProblemType,
  parseDuration,
  parseHost,
  parseHostPort,
  parseSelector,
  parseSelector as selectorIn,
  parseSize,
  parseTable,
  problemFactory,
  type RaisedProblem,
  remedyText,
  type ScopeGrant,
  type Selector,
  type Severity,
  type Step,
  selects,
  shellLine,
  step,
  type Table,
  type TableRow,
  type Tags,
  type TokenScope,
  withPort
} from '@hivemind/base'
export { inPostgres, type PostgresSql } from './consumers/postgres.ts'
export { inSqlite } from './consumers/sqlite.ts'
export type { EventHandler, StoreOptions } from './consumers/store.ts'
export type { Appended, AppendOptions } from './context/appends.ts'
export type { ActionContext, Context } from './context/context.ts'
export type { JoinTokenOptions, Membership, NewJoinToken, RemoveNodeOptions, RoleOnNode } from './context/membership.ts'
export type { ProcessControl, ProcessStatus } from './context/programs.ts'
export type { Broadcast, InstanceInput } from './context/publishing.ts'
export type { ClusterBackup, ClusterProblem, ClusterProblems, EventHistory, RoleEvent } from './context/queries.ts'
export type { NewResource, ResourceChange } from './context/resources.ts'
export type { ChangeOf, Resources, ResourcesOf } from './context/typed-resources.ts'
export type { ProposeAll, WriteOptions, WriteResult } from './context/writes.ts'
export {
  type Ask,
  type AskContext,
  type AskOptions,
  type CallableAsk,
  type Caller,
  defineAsk,
  incomplete,
  notFound,
  type Receive,
  requireApp,
  unmetInput
} from './definition/asks.ts'
export type { CommandInput } from './definition/commands.ts'
export type {
  ApplyContext,
  Consumer,
  ConsumerContext,
  EachConsumer,
  EventOf,
  LoggedEvent,
  Stored
} from './definition/consumers.ts'
export {
  type ConfigCheck,
  defineRole,
  type Role,
  type RoleDefinition,
  type Sample,
  type TrackingRoleDefinition
} from './definition/definition.ts'
export type { Action, ReleaseReason, ResourceVerdict, ResourceWrite, Sleep } from './definition/hooks.ts'
export type { ProposedChange } from './definition/losses.ts'
export type { ProgramInput } from './definition/program.ts'
export type { ScheduleContext } from './definition/timed-work.ts'
export { isRefusal } from './errors.ts'
export {
  defineEvent,
  type EventType,
  type NewPayloadOf,
  NODE_FAILED,
  NODE_JOINED,
  NODE_LEFT,
  NODE_RETURNED,
  type PayloadOf
} from './kinds/event-type.ts'
export { type DefinitionOf, defineKind, type InputOf, type Kind } from './kinds/kind.ts'
export { text } from './kinds/text.ts'
export type { ResourceOf } from './kinds/typed-rows.ts'
export type { Manifest } from './manifest/manifest.ts'
export { type NeedsOfRoles, portProblem, type RolePort, type SystemPackages } from './manifest/node-needs.ts'
export { type AskPermission, type AskRight, permissionOf } from './manifest/permissions.ts'
export type { ProcessInput } from './manifest/process-template.ts'
export { counter, type Distribution, gauge, histogram, type Labels, type Metric } from './monitoring/metrics.ts'
export type { Problem } from './monitoring/problems.ts'
export { ADMISSION, type Admission, type AdmissionInput } from './protocol/admission.ts'
export { steadyNow } from './protocol/agent-clock.ts'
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
export {
  type ChangedResource,
  type StateTracker,
  type TrackedResources,
  trackResources
} from './state/state-tracker.ts'
