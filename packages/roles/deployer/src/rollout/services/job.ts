/**
 * One step for a job, such as a migration. Pure.
 *
 * It runs at most once for a release. Its guest has the number of the release in its name, and stays at least until the
 * release has passed or failed. It is made stopped, and started by a change of that version, which can succeed only
 * once. A job whose end nobody has seen is never repeated: its release fails.
 */
import type { Replica } from '../cluster.ts'
import type { Situation, Version } from '../situation.ts'
import type { Failure } from '../state.ts'
import { LIMITS_MS } from '../timers.ts'
import { describeExit, isStuck, preparationGate } from './gates.ts'
import { create, departureOf, isDown, isSilent, lackOf, retire, start } from './replicas.ts'
import { failureBy, remainsOf } from './service.ts'

export interface JobResult {
  readonly isFinished: boolean
  readonly note: string
  readonly failure?: Failure | undefined
}

/** Whether it may be at work. A migration is never cut short for another release. */
export const isAtWork = (job: Replica, at: Situation): boolean =>
  job.isStarted && !['ended', 'lost', 'placing'].includes(job.phase) && !isSilent(job, at, LIMITS_MS.silentJob)

export const describeTimeout = (seconds: number): string => `it took longer than its timeout of ${seconds} s`

/** @returns its timeout, if it has been at work for longer */
function exceededTimeout (job: Replica, at: Situation): number | undefined {
  const seconds = isAtWork(job, at) ? at.versionOf(job.revision, 0)?.spec.timeoutSeconds : undefined
  return seconds !== undefined && at.timers.hasLasted(`timeout ${job.row.id}`, 1_000 * seconds) ? seconds : undefined
}

/** End the jobs that no trial needs. @returns those that take more steps, except those at work */
export function retireJobs (jobs: readonly Replica[], at: Situation): readonly Replica[] {
  return jobs.filter(job => {
    const goesOn = !at.isRemoving && isAtWork(job, at) && exceededTimeout(job, at) === undefined
    if ((at.isTrial && job.release === at.release) || goesOn) return false
    const remains = remainsOf(job, undefined, at)
    retire(job, remains, at)
    return remains === 'nothing' || !isDown(job)
  })
}

/**
 * @param run - its guest for this release
 * @param earlier - a job of another release that is still at work
 */
export function stepJob (
  version: Version, run: Replica | undefined, earlier: Replica | undefined, at: Situation
): JobResult {
  if (run?.hasRun === true) return resultOf(run, at)
  if (earlier !== undefined) return { isFinished: false, note: `the job ${earlier.row.name} has not ended` }
  if (run === undefined) return begin(version, at)
  const { phase, row } = run
  const gate = preparationGate(run, at)
  if (gate !== null)
    return { isFinished: false, note: gate.note, failure: gate.hasFailed ? failureBy(run, gate.note) : undefined }
  if (phase === 'prepared') start(run, at)
  else if (phase === 'lost' || isSilent(run, at))
    at.write({ type: 'remove', row }, 'its node is gone', departureOf(run, at))
  return { isFinished: false, note: 'it starts' }
}

function begin (version: Version, at: Situation): JobResult {
  const lack = lackOf(version, at)
  const name = `${version.revision}.for-${at.release}`
  if (lack === '') create(version, { name, isStarted: false, why: `release ${at.release} needs it` }, at)
  const isLate = at.timers.hasLasted(`lacking ${name}`, LIMITS_MS.placing)
  const failure = { service: version.name, replica: '', reason: lack || 'its guest could not be made' }
  return { isFinished: false, note: lack, failure: isLate ? failure : undefined }
}

function resultOf (run: Replica, at: Situation): JobResult {
  const { phase, exit, problem } = run
  if (phase === 'ended' && exit?.outcome === 'finished') return { isFinished: true, note: '' }
  const timeout = exceededTimeout(run, at)
  if (isAtWork(run, at) && timeout === undefined) {
    const failure = isStuck(run, at) ? failureBy(run, `it has not started: ${problem}`) : undefined
    return { isFinished: false, note: problem || 'it runs', failure }
  }
  const note = timeout === undefined ? describeExit(phase === 'ended' ? exit : undefined) : describeTimeout(timeout)
  return { isFinished: false, note, failure: failureBy(run, note) }
}
