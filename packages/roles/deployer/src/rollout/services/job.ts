/**
 * Plans a job that is a part of a rollout, such as a migration. Scheduled jobs are in `../runs/`. Pure.
 *
 * A job runs at most once for a release. Its guest has the number of the release in its name, and stays at least until
 * the release has passed or failed. The guest is created stopped, and started by a change of that version of its row,
 * which can succeed only once. A job whose end nobody has seen is never repeated: its release fails.
 */

import type { Failure } from '../../kinds.ts'
import type { ServiceVersion } from '../../state/applications.ts'
import type { Replica } from '../../state/snapshot.ts'
import { LIMITS_MS } from '../model/clock.ts'
import { type Planned, remove } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import { describeExit, failureBy, isStuck, preparationGate } from './gates.ts'
import { endStateOf, isDown, isSilent, nodeLossCause, type Retirement, retire, start } from './lifecycle.ts'
import { createReplica, missingPrerequisite } from './new-replica.ts'
import { isSnapshotDue } from './snapshot-need.ts'

export interface JobPlan extends Planned {
  readonly isFinished: boolean
  /** What the job waits for, or what is wrong with it. */
  readonly note: string
  /** Set if only the snapshot before the release keeps it from starting. */
  readonly awaitsSnapshot?: true
  readonly failure?: Failure | undefined
}

export const FINISHED_JOB: JobPlan = { isFinished: true, note: '', operations: [] }

export const unfinishedJob = (note: string, failure?: Failure): JobPlan => ({
  isFinished: false,
  note,
  failure,
  operations: []
})

/**
 * @param guest - the job's guest for this release, if it has one yet
 * @param earlier - a job of another release that may still be running
 */
export function planJob(
  version: ServiceVersion,
  guest: Replica | undefined,
  earlier: Replica | undefined,
  rollout: RolloutState
): JobPlan {
  if (guest?.hasRun === true) return observeJob(guest, rollout)
  if (earlier !== undefined) return unfinishedJob(`the job ${earlier.row.name} has not ended`)
  if (guest === undefined) return createJob(version, rollout)
  const gate = preparationGate(guest, rollout)
  if (gate !== null) return unfinishedJob(gate.note, gate.hasFailed ? failureBy(guest, gate.note) : undefined)
  const starting = unfinishedJob('it starts')
  if (guest.phase === 'prepared' && isSnapshotDue(rollout)) return { ...starting, awaitsSnapshot: true }
  if (guest.phase === 'prepared') return { ...starting, operations: [start(guest, rollout)] }
  if (guest.phase !== 'lost' && !isSilent(guest, rollout)) return starting
  // The job was never started, so it can safely get a new guest on another node.
  return { ...starting, operations: [remove(guest.row, 'its node is gone', nodeLossCause(guest, rollout))] }
}

function createJob(version: ServiceVersion, rollout: RolloutState): JobPlan {
  const { release, clock } = rollout
  const blockedBy = missingPrerequisite(version, rollout)
  const guest = { name: `${version.revision}.for-${release}`, isStarted: false, reason: `release ${release} needs it` }
  const isLate = clock.hasLasted(`lacking ${guest.name}`, LIMITS_MS.placing)
  const failure = { service: version.name, replica: '', reason: blockedBy || 'its guest could not be made' }
  const operations = blockedBy === '' ? [createReplica(version, guest, rollout)] : []
  return { ...unfinishedJob(blockedBy, isLate ? failure : undefined), operations }
}

/** Tell whether a job that was started has succeeded, still runs, or has failed. */
function observeJob(guest: Replica, rollout: RolloutState): JobPlan {
  const { phase, exit, problem } = guest
  if (phase === 'ended' && exit?.outcome === 'finished') return FINISHED_JOB
  const timeout = exceededTimeout(guest, rollout)
  if (mayBeRunning(guest, rollout) && timeout === undefined) {
    const failure = isStuck(guest, rollout) ? failureBy(guest, `it has not started: ${problem}`) : undefined
    return unfinishedJob(problem || 'it runs', failure)
  }
  const note = timeout === undefined ? describeExit(phase === 'ended' ? exit : undefined) : describeTimeout(timeout)
  return unfinishedJob(note, failureBy(guest, note))
}

/** Retire the guests of jobs that no trial needs. A running migration is never cut short for another release. */
export function retireJobs(jobs: readonly Replica[], rollout: RolloutState): Retirement {
  const unneeded = jobs.filter(job => {
    const goesOn = !rollout.isRemoving && mayBeRunning(job, rollout) && exceededTimeout(job, rollout) === undefined
    return !goesOn && !(rollout.isTrial && job.release === rollout.release)
  })
  return {
    operations: unneeded.flatMap(job => retire(job, endStateOf(job, undefined, rollout), rollout)),
    retiring: unneeded.filter(job => endStateOf(job, undefined, rollout) === 'removed' || !isDown(job))
  }
}

/** Whether a job was started and is not known to have ended. A job on a silent node counts for a while. */
export const mayBeRunning = (job: Replica, rollout: RolloutState): boolean =>
  job.isStarted && !['ended', 'lost', 'placing'].includes(job.phase) && !isSilent(job, rollout, LIMITS_MS.silentJob)

export const describeTimeout = (seconds: number): string => `it took longer than its timeout of ${seconds} s`

/** @returns the job's timeout in seconds, if it has been running for longer than that */
function exceededTimeout(job: Replica, rollout: RolloutState): number | undefined {
  const seconds = mayBeRunning(job, rollout) ? rollout.versionOf(job.revision)?.spec.timeoutSeconds : undefined
  if (seconds === undefined) return undefined
  return rollout.clock.hasLasted(`timeout ${job.row.id}`, 1_000 * seconds) ? seconds : undefined
}
