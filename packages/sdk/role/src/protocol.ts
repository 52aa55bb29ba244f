/** `@hivemind/role/protocol`: the part of the SDK that the agent uses to talk to role processes. */
export { FOLLOW_UP_REQUEST, followUpRequest, SEQUENCE_REQUEST, sequenceRequest } from './context/appends.ts'
export {
  MEMBERSHIP_REQUEST,
  type MembershipRequest,
  membershipRequest,
  NEEDS_REQUEST,
  type NewJoinToken,
  needsRequest,
  type RoleOnNode
} from './context/membership.ts'
export { type ProcessStatus, type ProgramRequest, type ProgramSpec, programRequest } from './context/programs.ts'
export { type ServedInstance, serveRequest } from './context/publishing.ts'
export {
  ADDRESSES_REQUEST,
  BACKUP_REQUESTS,
  type ClusterProblem,
  type ClusterProblems,
  EVENTS_REQUEST,
  eventsRequest,
  HISTORY_BYTES_MAX,
  PROBLEMS_REQUEST,
  REFRESH_REQUEST,
  type RoleEvent,
  SILENCE_REQUEST,
  silenceRequest
} from './context/queries.ts'
export type { RequestInput, RequestName, RequestOutput } from './context/requests.ts'
export type { ResourceQuery } from './context/resources.ts'
export { BATCH_MAX, BATCH_REQUEST, type BatchAnswer, CHECK_REQUEST } from './context/writes.ts'
export { receiveAsk } from './definition/asks.ts'
export type { CommandField, RoleCommand } from './definition/commands.ts'
export { type Disagreement, disagreementsIn } from './definition/disagreements.ts'
export { type ReleaseReason, type ResourceVerdict, type ResourceWrite, TEARDOWN_MS } from './definition/hooks.ts'
export { LOSSES_ASK, LOSSES_CHANGES_MAX, type ProposedChange } from './definition/losses.ts'
export { LAST_RUN_KIND } from './definition/timed-work.ts'
export { errorOf as roleErrorOf, errors as roleErrors, RootNeededError } from './errors.ts'
export { holdersCount, isCompatible, type Manifest } from './manifest/manifest.ts'
export type { NeedsOfRoles, NodeNeeds } from './manifest/node-needs.ts'
export { type Asker, missingRight, PERMISSIONS } from './manifest/permissions.ts'
export { DEFAULT_LIMITS, type ProcessLimits, processLimits } from './manifest/process-limits.ts'
export { type Metric, parseMetrics, type RoleMetrics } from './monitoring/metrics.ts'
export { oneLine, parseNodeProblems, parseProblems } from './monitoring/problems.ts'
export { type FailureRecord, SCHEDULE_FAILED } from './monitoring/schedule-problem.ts'
export { ADMISSION, type Admission, type AdmissionInput } from './protocol/admission.ts'
export { clockOffsetOf } from './protocol/agent-clock.ts'
export { bootMs } from './protocol/boot-clock.ts'
export {
  type ConsumerCall,
  type ConsumerOutcome,
  EACH_GRACE_MS,
  type Restriction,
  type ResumeTerms,
  type StoreTable,
  storeTable
} from './protocol/consumers.ts'
export * from './protocol/messages.ts'
export { NdjsonStream } from './protocol/ndjson.ts'
export * from './protocol/progress.ts'
export type { ActionRequest, ActionResult } from './runner/actions.ts'
export type { StreamPage } from './runner/ask-server.ts'
export { resource } from './state/resource-schema.ts'
export { publishedServices, SERVICES } from './state/services.ts'
export type { FeedRow, LogPosition, MemberRow, ResourceRow } from './state/state.ts'
