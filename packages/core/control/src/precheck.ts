/**
 * Checks an entry against the state: the leader before it appends, and every replica again when it applies.
 *
 * Pure.
 */
import type { ErrorDetails } from '@hivemind/base'
import { checkProducerToken } from './access/producers.ts'
import { checkEpochBumped } from './cluster/epochs.ts'
import { checkClusterRecovered } from './cluster/recovery.ts'
import { checkCronAdded, checkCronExists, checkCronTicked } from './cron/jobs.ts'
import type { CronBodies } from './entries/cron.ts'
import { type AboutMember, type Draft, isAboutMember, type KnownEnvelope } from './entries/envelope.ts'
import type { ProcessBodies } from './entries/processes.ts'
import type { SecretBodies } from './entries/secrets.ts'
import type { TaskBodies } from './entries/tasks.ts'
import { errorOf } from './errors.ts'
import { checkEventTypeRemoved, declaredBy } from './events/declarations.ts'
import { checkNumberCounts } from './events/high-water-marks.ts'
import { checkMemberMoved, checkMemberRenamed, checkMemberTagged } from './members/attributes.ts'
import { checkMemberDrained } from './members/drain.ts'
import { checkMemberFailed, checkMemberReturned } from './members/failures.ts'
import { checkDecision, checkJoinRequested } from './members/join-requests.ts'
import { checkTokenCreated, checkTokenRevoked } from './members/join-tokens.ts'
import { checkDeparture, checkMemberRemoved } from './members/members.ts'
import { checkMemberPrepared } from './members/setup.ts'
import { checkMemberReadmitted } from './members/shut-out.ts'
import { checkMemberLeaving, checkMemberTornDown } from './members/teardown.ts'
import { checkVoterReplaced, checkVoterWanted } from './members/voters.ts'
import { checkUnderstood } from './previous.ts'
import { checkProcessesAdded, checkProcessRemoved, checkProcessWanted, checkReserved } from './processes/processes.ts'
import { checkProcessUpdated } from './processes/update.ts'
import { checkKindDefined, checkKindRemoved } from './registry/kinds.ts'
import { checkSpelling } from './registry/new-keys.ts'
import { checkResourceChanged, checkResourceCreated, checkResourceRemoved } from './registry/resources.ts'
import { checkKeyClaimed, checkKeyReleased } from './registry/unique-keys.ts'
import { checkConsumerCheckpointed, checkConsumerMoved, checkConsumerSucceeded } from './roles/consumers.ts'
import { checkRoleDisabled, checkRoleEnabled, checkRoleGranted, checkRoleWrote, writtenEntry } from './roles/roles.ts'
import { checkRoleUpdateBegun, checkRoleUpdateDecided, checkRoleUpdateReported } from './roles/rolling-update.ts'
import { checkSecretKeyChanged, checkSecretRemoved, checkSecretResealed, checkSecretSet } from './secrets/secrets.ts'
import { checkSessionWindow } from './sessions.ts'
import { checkSettingChanged } from './settings.ts'
import type { Control } from './state.ts'
import { manifestsIn } from './stored.ts'
import { checkTaskBegun, checkTaskReported } from './tasks/attempts.ts'
import { checkTaskAdded, checkTaskCancelled, checkTaskRetried } from './tasks/tasks.ts'
import { isEntryType, readDraft } from './validation.ts'

/**
 * The leader's check of a proposal, so that a command that would be refused costs no entry.
 *
 * An approval of a waiting request passes; whether its token is valid is decided when it is applied. A repeated command
 * is found by `previousAnswer`, which must come first.
 */
export function precheck(control: Control, draft: Draft): ErrorDetails | null {
  const entry = readDraft(draft)
  if ('code' in entry) return entry
  return (
    checkUnderstood(control, draft) ??
    checkSessionWindow(control, draft) ??
    checkReserved(control, entry) ??
    checkEventNames(entry) ??
    checkEntry(control, entry) ??
    (entry.type === 'role-wrote' ? checkNumberCounts(control, entry.body) : null) ??
    checkProducerToken(control, entry) ??
    checkSpelling(control, entry)
  )
}

/** Later releases add types of entries, so this is not checked when an entry is applied. */
function checkEventNames(entry: KnownEnvelope): ErrorDetails | null {
  const taken = manifestsIn(entry)
    .flatMap(declaredBy)
    .find(({ type }) => isEntryType(type))
  if (taken === undefined) return null
  return errorOf(
    'HIVE_FACT_MALFORMED',
    `${taken.type} is a type of the cluster's own entries, so no role can declare it`
  )
}

/** @returns why an entry cannot be applied to the current state; null when it can */
export function checkEntry(control: Control, entry: KnownEnvelope): ErrorDetails | null {
  if ((control.cluster === null) !== (entry.type === 'cluster-created')) return outOfOrder(control, entry)
  switch (entry.type) {
    case 'cluster-created':
    case 'voters-changed':
    case 'event-appended':
      return null
    case 'voter-wanted':
      return checkVoterWanted(control, entry.body.member, 'voter')
    case 'voter-unwanted':
      return checkVoterWanted(control, entry.body.member, 'member')
    case 'voter-replaced':
      return checkVoterReplaced(control, entry.body)
    case 'token-created':
      return checkTokenCreated(control, entry.body)
    case 'token-revoked':
      return checkTokenRevoked(control, entry.body)
    case 'join-requested':
      return checkJoinRequested(control, entry.body)
    case 'join-approved':
    case 'join-denied':
      return checkDecision(control, entry.body.request)
    case 'setting-changed':
      return checkSettingChanged(entry.body)
    case 'epoch-bumped':
      return checkEpochBumped(control, entry.body)
    case 'cluster-recovered':
      return checkClusterRecovered(control, entry.body)
    case 'resource-created':
      return checkResourceCreated(control, entry.body)
    case 'resource-changed':
      return checkResourceChanged(control, entry.body)
    case 'resource-removed':
      return checkResourceRemoved(control, entry.body)
    case 'kind-defined':
      return checkKindDefined(control, entry.body)
    case 'kind-removed':
      return checkKindRemoved(control, entry.body)
    case 'key-claimed':
      return checkKeyClaimed(control, entry.body)
    case 'key-released':
      return checkKeyReleased(control, entry.body)
    case 'role-enabled':
      return checkRoleEnabled(control, entry.body)
    case 'role-disabled':
      return checkRoleDisabled(control, entry.body)
    case 'role-granted':
      return checkRoleGranted(control, entry.body)
    case 'role-wrote':
      return checkRoleWrote(control, entry.body) ?? checkEntry(control, writtenEntry(entry))
    case 'consumer-succeeded':
      return checkConsumerSucceeded(control, entry.body)
    case 'consumer-checkpointed':
      return checkConsumerCheckpointed(control, entry.body)
    case 'consumer-moved':
      return checkConsumerMoved(control, entry.body)
    case 'upgrade-finished':
      return null
    case 'event-type-removed':
      return checkEventTypeRemoved(control, entry.body)
    default:
      return isAboutMember(entry) ? checkMemberEntry(control, entry) : checkWorkEntry(control, entry)
  }
}

function checkMemberEntry(control: Control, entry: AboutMember): ErrorDetails | null {
  switch (entry.type) {
    case 'member-left':
      return checkDeparture(control, entry.body.member)
    case 'member-removed':
      return checkMemberRemoved(control, entry.body)
    case 'member-failed':
      return checkMemberFailed(control, entry.body.member)
    case 'member-returned':
      return checkMemberReturned(control, entry.body)
    case 'member-moved':
      return checkMemberMoved(control, entry.body)
    case 'member-renamed':
      return checkMemberRenamed(control, entry.body)
    case 'member-tagged':
      return checkMemberTagged(control, entry.body)
    case 'member-prepared':
      return checkMemberPrepared(control, entry.body)
    case 'member-leaving':
      return checkMemberLeaving(control, entry.body)
    case 'member-torn-down':
      return checkMemberTornDown(control, entry.body)
    case 'member-readmitted':
      return checkMemberReadmitted(control, entry.body)
    case 'member-drained':
      return checkMemberDrained(control, entry.body)
  }
}

type Work = Exclude<KnownEnvelope, AboutMember> & {
  readonly type:
    | keyof TaskBodies
    | keyof CronBodies
    | keyof ProcessBodies
    | keyof SecretBodies
    | `role-update-${string}`
}

function checkWorkEntry(control: Control, entry: Work): ErrorDetails | null {
  switch (entry.type) {
    case 'role-update-begun':
      return checkRoleUpdateBegun(control, entry.body)
    case 'role-update-reported':
      return checkRoleUpdateReported(control, entry.body)
    case 'role-update-decided':
      return checkRoleUpdateDecided(control, entry.body)
    case 'task-added':
      return checkTaskAdded(control, entry.body)
    case 'task-begun':
      return checkTaskBegun(control, entry.body)
    case 'task-reported':
      return checkTaskReported(control, entry.body)
    case 'task-cancelled':
      return checkTaskCancelled(control, entry.body)
    case 'task-retried':
      return checkTaskRetried(control, entry.body)
    case 'tasks-forgotten':
      return null
    case 'cron-added':
      return checkCronAdded(control, entry.body)
    case 'cron-removed':
    case 'cron-paused':
      return checkCronExists(control, entry.body)
    case 'cron-ticked':
      return checkCronTicked(control, entry.body)
    case 'processes-added':
      return checkProcessesAdded(control, entry.body)
    case 'process-wanted':
      return checkProcessWanted(control, entry.body)
    case 'process-updated':
      return checkProcessUpdated(control, entry.body)
    case 'process-removed':
      return checkProcessRemoved(control, entry)
    case 'secret-key-changed':
      return checkSecretKeyChanged(control, entry.body)
    case 'secret-set':
      return checkSecretSet(control, entry.body)
    case 'secret-resealed':
      return checkSecretResealed(control, entry.body)
    case 'secret-removed':
      return checkSecretRemoved(control, entry.body)
  }
}

function outOfOrder({ cluster }: Control, { type }: KnownEnvelope): ErrorDetails {
  const where = cluster === null ? 'a log without a cluster' : `the log of cluster "${cluster.name}"`
  return errorOf('HIVE_FACT_ORDER', `${type} in ${where}; a log begins with cluster-created, and has one`)
}
