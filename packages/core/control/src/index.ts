export {
  adminsPartOf,
  declared,
  HOLD_KIND,
  isOnHold,
  kindIn,
  MUTE_KIND,
  protectionsToLog,
  TEARDOWN_KIND
} from './access/protected-kinds.ts'
export { isForVoters, placingFields, readableBy, type SecretAccess } from './access/secret-readers.ts'
export { groupsIn, PROVIDER_NAME, permissionOfGroups, readProvider, type SignOnProvider } from './access/sign-on.ts'
export {
  type Authority,
  allTokens,
  authorityOf,
  endOfToken,
  expiryOfToken,
  findLogin,
  hasProof,
  includesPermission,
  isAdminActor,
  PERMISSIONS,
  PERSON_KIND,
  type Permission,
  readAccessToken as readToken,
  TOKEN_KIND,
  type TokenPermission,
  tokensEndingWith
} from './access/tokens.ts'
export { checkDeclaredEvent } from './cluster/event-checks.ts'
export { EVENT_NAME, eventIn } from './cluster/events.ts'
export { lostMembers, nextLineage } from './cluster/recovery.ts'
export { NOT_RUN_NOTE, resolveJobTask } from './cron/jobs.ts'
export { GRACE_MS, jitterOf, nextCronTick } from './cron/next-tick.ts'
export { lastFinished, runsIn } from './cron/runs.ts'
export type * from './effect.ts'
export type * from './entries/committed-entry.ts'
export type * from './entries/consumers.ts'
export type * from './entries/cron.ts'
export type * from './entries/envelope.ts'
export type * from './entries/events.ts'
export type * from './entries/processes.ts'
export * as shape from './entries/shape.ts'
export * from './entries/tasks.ts'
export { errorFromCode, errorOf, errors } from './errors.ts'
export { declaredBy, typesTakenOver, wasDeclared } from './events/declarations.ts'
export { checkNumberCounts, followUpMarkId, highWaterMark } from './events/high-water-marks.ts'
export { hasChangesSince, type JournalPosition, recordChange, resourcesSince } from './indexes/change-journal.ts'
export { childrenOf } from './indexes/child-index.ts'
export { claimsOf } from './indexes/key-spelling.ts'
export { resourcesOfKind } from './indexes/kind-index.ts'
export { isDraining } from './members/drain.ts'
export { checkAdmission, checkTokenApproval } from './members/join-requests.ts'
export { admittingToken, isTokenSpent } from './members/join-tokens.ts'
export { checkDeparture } from './members/members.ts'
export { dataObservers, dataOn, hasData } from './members/node-data.ts'
export { NODE_EVENT_BY_ENTRY, nodeEventsIn, withNodeEvents } from './members/node-events.ts'
export { replacedMember } from './members/replacement.ts'
export { awaitedRoles, isPreparing, PREPARATION_SINCE } from './members/setup.ts'
export { isShutOut, readmissionId, readmissionRequests } from './members/shut-out.ts'
export { isLeaving, teardownFailures, type UnfinishedTeardown } from './members/teardown.ts'
export { precheck } from './precheck.ts'
export { checkUnderstood, everyoneRuns, type HeldBack, heldBack, heldBackCapabilities } from './previous.ts'
export { type PlannedProcess, planProcesses, portKey } from './processes/plan.ts'
export {
  checkProcessRemoved,
  checkProcessWanted,
  environmentOf,
  PROCESS,
  type Process,
  processesOf,
  processId,
  processOf
} from './processes/processes.ts'
export { planProcessUpdate, templateStateOf } from './processes/update.ts'
export { newKeysOf, withUsualKeys, withUsualSpelling } from './registry/new-keys.ts'
export { textFields } from './registry/schema.ts'
export { addedFields, narrowingOf, withFormatsOf } from './registry/schema-versions.ts'
export { KEY } from './registry/shape.ts'
export { holderText, keysOf, nameKey, resourceNamed, resourcesNamed } from './registry/unique-keys.ts'
export { consumerAt, declaredConsumers, isLatecomer } from './roles/consumers.ts'
export { HANDOVERS_SINCE, lastOwnEntry, recordsHandovers, shareEvents } from './roles/handovers.ts'
export { adoptedKind } from './roles/kind-adoption.ts'
export { withDroppedFields } from './roles/kind-versions.ts'
export { checkRoleKinds, isSameSchema } from './roles/kinds.ts'
export { fenceOf, isInService, mayRunOn, type Placement, runsOn, worksOn, writingFenceOf } from './roles/placement.ts'
export {
  awaits,
  consumerId,
  hasOwnPlace,
  leftBy,
  planSuccessions,
  recordsSuccessions,
  type SiteChange,
  SUCCESSIONS_SINCE,
  type SuccessionPlan
} from './roles/predecessors.ts'
export {
  grantsOf,
  holdersOf,
  type MissingCapability,
  missingCapabilities,
  missingForBootstrap,
  needsLease,
  roleAt,
  workingHolders,
  writtenEntry
} from './roles/roles.ts'
export { isCheckpoint } from './roles/shape.ts'
export { archivesOf, copySource, isShippedRole, neededArchives } from './roles/source.ts'
export { canHandOver, heirsOf, siteChanges } from './roles/successions.ts'
export { positionsOf, rolesReplacedBy } from './roles/takeover.ts'
export { presentSecretKey, rotationClaim, unseenKeyClaim } from './secrets/secrets.ts'
export { previousAnswer, producerSession } from './sessions.ts'
export {
  CREATED_BY,
  defaultOf,
  type FailedPolicy,
  failedPolicy,
  SETTINGS,
  type SettingKey,
  type StalePolicy,
  settingOf,
  stalePolicy,
  storedValue,
  tasksKeepMs
} from './settings.ts'
export { type ControlSnapshot, exportState, importState } from './snapshot/snapshot.ts'
export { start } from './start.ts'
export type * from './state.ts'
export { isUnreachable } from './state.ts'
export { recomputeHash, recordCount } from './state-hash.ts'
export { step } from './step.ts'
export { DISABLED_ROLES_SINCE, isTooOld, manifestsIn, PROCESS_UPDATES_SINCE, PRODUCERS_SINCE } from './stored.ts'
export { beginsOnce, chooseTargets, isRepeatable, tickFollowsRole } from './tasks/failover.ts'
export {
  blocksQueue,
  isNext,
  openTargets,
  type RunnableTask,
  rowKey,
  type TaskAssignments,
  type TaskTables,
  taskAssignments
} from './tasks/queue-order.ts'
export { result as taskResult } from './tasks/shape.ts'
export { canRetryTask, isLeftBehind, isLostTask, selectHolders } from './tasks/tasks.ts'
export { isEntryType, readEntry, validate } from './validation.ts'
export {
  checkAsker,
  checkRemoteAsker,
  checkVoterOnly,
  checkWriter,
  limitsMembers,
  mayHold,
  mayInherit
} from './write-rights.ts'
