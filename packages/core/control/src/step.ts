/**
 * The state machine: applies one committed entry. The only branching on entry types that changes the state.
 *
 * Pure and deterministic: equal entries give equal states on every replica.
 */
import { type ErrorDetails, type Index, invariant } from '@hivemind/base'
import { applyClusterCreated, applyEpochBumped } from './cluster/epochs.ts'
import { applyEventAppended } from './cluster/events.ts'
import { applyClusterRecovered } from './cluster/recovery.ts'
import { applyCronAdded, applyCronPaused, applyCronRemoved, applyCronTicked } from './cron/jobs.ts'
import type { Change, Outcome } from './effect.ts'
import type { CommittedEntry } from './entries/committed-entry.ts'
import type { ConsumerBodies } from './entries/consumers.ts'
import type { CronBodies } from './entries/cron.ts'
import { type AboutMember, type Envelope, isAboutMember, type KnownEnvelope } from './entries/envelope.ts'
import type { ProcessBodies } from './entries/processes.ts'
import type { SecretBodies } from './entries/secrets.ts'
import type { TaskBodies } from './entries/tasks.ts'
import { errorFromCode, errorOf } from './errors.ts'
import { applyEventTypeRemoved } from './events/declarations.ts'
import { advanceMark } from './events/high-water-marks.ts'
import { applyMemberMoved, applyMemberRenamed, applyMemberTagged } from './members/attributes.ts'
import { applyMemberDrained } from './members/drain.ts'
import { applyMemberFailed, applyMemberReturned } from './members/failures.ts'
import { type Applied, applyJoinApproved, applyJoinDenied, applyJoinRequested } from './members/join-requests.ts'
import { applyTokenCreated, applyTokenRevoked } from './members/join-tokens.ts'
import { applyMemberRemoved, removeMember } from './members/members.ts'
import { applyMemberPrepared, settleSetups } from './members/setup.ts'
import { readmit } from './members/shut-out.ts'
import { applyMemberLeaving, applyMemberTornDown, recordUnfinishedTeardown } from './members/teardown.ts'
import { applyVoterReplaced, applyVotersChanged, setWanted } from './members/voters.ts'
import { checkEntry } from './precheck.ts'
import { applyProcessesAdded, applyProcessRemoved, applyProcessWanted } from './processes/processes.ts'
import { applyProcessUpdated } from './processes/update.ts'
import { applyKindDefined, applyKindRemoved } from './registry/kinds.ts'
import { applyResourceChanged, applyResourceCreated, applyResourceRemoved } from './registry/resources.ts'
import { applyKeyClaimed, applyKeyReleased } from './registry/unique-keys.ts'
import {
  applyConsumerCheckpointed,
  applyConsumerMoved,
  applyConsumerSucceeded,
  mayStartConsumers,
  startConsumers
} from './roles/consumers.ts'
import { applyRoleDisabled, applyRoleEnabled, applyRoleGranted, writtenEntry } from './roles/roles.ts'
import {
  applyRoleUpdateBegun,
  applyRoleUpdateDecided,
  applyRoleUpdateReported,
  skipLostTurns
} from './roles/rolling-update.ts'
import { applySecretKeyChanged, applySecretRemoved, applySecretResealed, applySecretSet } from './secrets/secrets.ts'
import type { SessionAnswer } from './session-answers.ts'
import { checkSessionWindow, expireAnswers, previousAnswer, rememberAnswer } from './sessions.ts'
import { applySettingChanged } from './settings.ts'
import type { Control } from './state.ts'
import { setFields } from './state-hash.ts'
import { recordAdditions } from './stored.ts'
import { applyTaskBegun, applyTaskReported } from './tasks/attempts.ts'
import { mayChangeHolders, reassignTasks } from './tasks/reassignment.ts'
import { applyTaskAdded, applyTaskCancelled, applyTaskRetried, applyTasksForgotten } from './tasks/tasks.ts'
import { readEntry } from './validation.ts'

interface Result extends Applied {
  readonly repeats: SessionAnswer | null
}
const result = (error: ErrorDetails | null, changes: readonly Change[] = []): Result => ({
  error,
  changes,
  repeats: null
})

export function step(control: Control, committed: CommittedEntry): Outcome {
  const { index, term } = committed
  invariant(index === control.appliedIndex + 1, `entry ${index} is applied right after ${control.appliedIndex}`)
  control.appliedIndex = index
  control.appliedTerm = term
  const { error, changes, repeats } = applyCommitted(control, committed)
  if (changes.some(mayChangeHolders)) {
    reassignTasks(control, index)
    skipLostTurns(control, index)
    settleSetups(control)
  }
  if (changes.some(mayStartConsumers)) startConsumers(control, index)
  expireAnswers(control)
  return { index, term, epoch: control.epoch, error, repeats, changes }
}

function applyCommitted(control: Control, { kind, envelope }: CommittedEntry): Result {
  if (kind === 'noop') return result(null)
  const entry = envelope === null ? 'unknown' : readEntry(envelope)
  if (envelope === null || entry === 'unknown') {
    setFields(control, { unknownCount: control.unknownCount + 1 })
    return result(null)
  }
  // A malformed entry changes nothing, not even its session, which may be the malformed part.
  if ('code' in entry) return result(entry)
  // Raft obeys a configuration as soon as it is in the log, so it must be applied here even if its session repeats.
  if (kind === 'configuration' || entry.session === '') return applyChecked(control, kind, entry)
  return applyOnce(control, entry, () => applyChecked(control, kind, entry))
}

/** Apply a command of a session, or repeat its first answer. Thesis 6.3. */
function applyOnce(control: Control, { session, sequence }: Envelope, apply: () => Result): Result {
  const before = previousAnswer(control, session, sequence)
  if (before !== null) {
    const first = 'the command was refused when it was first applied'
    return { error: before.code === '' ? null : errorFromCode(before.code, first), changes: [], repeats: before }
  }
  const lost = checkSessionWindow(control, { session, sequence })
  if (lost !== null) return result(lost)
  const first = apply()
  rememberAnswer(control, session, sequence, presentAnswer(control, first.error))
  return first
}

const presentAnswer = ({ appliedIndex, appliedTerm, epoch }: Control, error: ErrorDetails | null): SessionAnswer => ({
  index: appliedIndex,
  term: appliedTerm,
  epoch,
  code: error?.code ?? ''
})

function applyChecked(control: Control, kind: CommittedEntry['kind'], entry: KnownEnvelope): Result {
  const error = checkEntryKind(kind, entry) ?? checkEntry(control, entry)
  if (error !== null) return result(error)
  const obstacle = entry.type === 'role-wrote' ? advanceMark(control, entry.body) : null
  if (obstacle === 'repeated') return { ...result(null), repeats: presentAnswer(control, null) }
  if (obstacle !== null) return result(obstacle)
  recordAdditions(control, entry, control.appliedIndex)
  if (entry.type !== 'join-approved') return result(null, applyEntry(control, entry))
  return { ...applyJoinApproved(control, entry, control.appliedIndex), repeats: null }
}

/** Raft only looks at the kind of an entry, so voters must change in entries of kind configuration, and only there. */
function checkEntryKind(kind: CommittedEntry['kind'], { type }: KnownEnvelope): ErrorDetails | null {
  if (type === 'cluster-created' || (type === 'voters-changed') === (kind === 'configuration')) return null
  return errorOf('HIVE_FACT_ORDER', `${type} in an entry of kind ${kind}`)
}

function applyEntry(control: Control, entry: Exclude<KnownEnvelope, { type: 'join-approved' }>): readonly Change[] {
  const at = control.appliedIndex
  switch (entry.type) {
    case 'cluster-created':
      return applyClusterCreated(control, entry, at)
    case 'voters-changed':
      return applyVotersChanged(control, entry.body)
    case 'voter-wanted':
      return setWanted(control, entry.body.member, 'voter')
    case 'voter-unwanted':
      return setWanted(control, entry.body.member, 'member')
    case 'voter-replaced':
      return applyVoterReplaced(control, entry.body)
    case 'token-created':
      return applyTokenCreated(control, entry, at)
    case 'token-revoked':
      return applyTokenRevoked(control, entry)
    case 'join-requested':
      return applyJoinRequested(control, entry, at)
    case 'join-denied':
      return applyJoinDenied(control, entry, at)
    case 'setting-changed':
      return applySettingChanged(control, entry, at)
    case 'epoch-bumped':
      return applyEpochBumped(control, entry, at)
    case 'cluster-recovered':
      return applyClusterRecovered(control, entry, at)
    case 'resource-created':
      return applyResourceCreated(control, entry, at)
    case 'resource-changed':
      return applyResourceChanged(control, entry, at)
    case 'resource-removed':
      return applyResourceRemoved(control, entry)
    case 'kind-defined':
      return applyKindDefined(control, entry, at)
    case 'kind-removed':
      return applyKindRemoved(control, entry)
    case 'key-claimed':
      return applyKeyClaimed(control, entry, at)
    case 'key-released':
      return applyKeyReleased(control, entry)
    case 'role-enabled':
      return applyRoleEnabled(control, entry, at)
    case 'role-disabled':
      return applyRoleDisabled(control, entry)
    case 'role-granted':
      return applyRoleGranted(control, entry, at)
    case 'role-update-begun':
      return applyRoleUpdateBegun(control, entry, at)
    case 'role-update-reported':
      return applyRoleUpdateReported(control, entry, at)
    case 'role-update-decided':
      return applyRoleUpdateDecided(control, entry, at)
    case 'role-wrote':
      return applyEntry(control, writtenEntry(entry))
    case 'event-appended':
      return applyEventAppended(control)
    case 'upgrade-finished':
      return [] // `recordAdditions` has noted its release.
    case 'event-type-removed':
      return applyEventTypeRemoved(control, entry.body)
    default:
      return isAboutMember(entry) ? applyMemberEntry(control, entry, at) : applyWorkEntry(control, entry, at)
  }
}

function applyMemberEntry(control: Control, entry: AboutMember, at: Index): readonly Change[] {
  switch (entry.type) {
    case 'member-left':
      recordUnfinishedTeardown(control, entry.body.member, entry, at)
      return removeMember(control, entry.body.member, 'left', entry.reason, at)
    case 'member-removed':
      recordUnfinishedTeardown(control, entry.body.member, entry, at)
      return applyMemberRemoved(control, entry, at)
    case 'member-failed':
      return applyMemberFailed(control, entry, at)
    case 'member-returned':
      return applyMemberReturned(control, entry, at)
    case 'member-moved':
      return applyMemberMoved(control, entry.body)
    case 'member-renamed':
      return applyMemberRenamed(control, entry.body)
    case 'member-tagged':
      return applyMemberTagged(control, entry.body)
    case 'member-readmitted':
      return readmit(control, entry.body.member)
    case 'member-drained':
      return applyMemberDrained(control, entry.body, at)
    case 'member-prepared':
      return applyMemberPrepared(control, entry.body)
    case 'member-leaving':
      return applyMemberLeaving(control, entry, at)
    case 'member-torn-down':
      return applyMemberTornDown(control, entry.body)
  }
}

type Work = Exclude<KnownEnvelope, AboutMember> & {
  readonly type: keyof ConsumerBodies | keyof TaskBodies | keyof CronBodies | keyof ProcessBodies | keyof SecretBodies
}

function applyWorkEntry(control: Control, entry: Work, at: Index): readonly Change[] {
  switch (entry.type) {
    case 'consumer-succeeded':
      return applyConsumerSucceeded(control, entry.body)
    case 'consumer-checkpointed':
      return applyConsumerCheckpointed(control, entry.body)
    case 'consumer-moved':
      return applyConsumerMoved(control, entry.body, at)
    case 'task-added':
      return applyTaskAdded(control, entry, at)
    case 'task-begun':
      return applyTaskBegun(control, entry, at)
    case 'task-reported':
      return applyTaskReported(control, entry, at)
    case 'task-cancelled':
      return applyTaskCancelled(control, entry, at)
    case 'task-retried':
      return applyTaskRetried(control, entry, at)
    case 'tasks-forgotten':
      return applyTasksForgotten(control, entry)
    case 'cron-added':
      return applyCronAdded(control, entry, at)
    case 'cron-removed':
      return applyCronRemoved(control, entry)
    case 'cron-paused':
      return applyCronPaused(control, entry)
    case 'cron-ticked':
      return applyCronTicked(control, entry, at)
    case 'processes-added':
      return applyProcessesAdded(control, entry, at)
    case 'process-wanted':
      return applyProcessWanted(control, entry, at)
    case 'process-updated':
      return applyProcessUpdated(control, entry, at)
    case 'process-removed':
      return applyProcessRemoved(control, entry)
    case 'secret-key-changed':
      return applySecretKeyChanged(control, entry, at)
    case 'secret-set':
      return applySecretSet(control, entry, at)
    case 'secret-resealed':
      return applySecretResealed(control, entry)
    case 'secret-removed':
      return applySecretRemoved(control, entry)
  }
}
