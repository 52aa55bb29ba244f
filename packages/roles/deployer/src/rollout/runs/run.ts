/**
 * Plans one *run*: one execution of a scheduled job or of `app run`. It has a record in the log, and a guest. Pure.
 *
 * The record is always written before the guest follows it. While a run is `waiting`, its guest is stopped, and can be
 * replaced. The change to `running` names one guest, and only that one is ever started. The guest is removed after the
 * result is recorded. So a new holder neither repeats a run nor forgets one.
 */
import { GUEST_KINDS, isMoving, lifeOf, stoppedReplica, wasEverToldToMove } from '@hivemind/contracts'
import { type Run, runName, shortReason } from '../../kinds.ts'
import type { ServiceVersion } from '../../state/applications.ts'
import { volumeResource } from '../../state/names.ts'
import type { RecordedRun, Replica } from '../../state/snapshot.ts'
import { LIMITS_MS } from '../model/clock.ts'
import { change, type Operation, type Planned, patch, remove } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import { describeExit, isStuck, preparationGate } from '../services/gates.ts'
import { describeTimeout } from '../services/job.ts'
import { isDown, isSilent, nodeLossCause, start } from '../services/lifecycle.ts'
import { createReplica, missingPrerequisite } from '../services/new-replica.ts'
import { isJobRun } from './history.ts'

export interface RunInputs {
  readonly rollout: RolloutState
  /** The number and the services of the release that serves. Runs use it even while another release is on trial. */
  readonly release: number
  readonly serving: ReadonlyMap<string, ServiceVersion>
  /** All replicas of the application, and the guests of its runs. */
  readonly guests: readonly Replica[]
}

export interface RunPlan extends Planned {
  /** What the run waits for; empty for nothing. */
  readonly note: string
}

type Result = Pick<Run, 'state' | 'note' | 'exitCode'>

export const guestOf = (run: Run, { guests }: Pick<RunInputs, 'guests'>): Replica | undefined =>
  guests.find(({ row }) => (run.guest === undefined ? row.name === runName(run) : row.id === run.guest.vm))

const record = ({ row }: RecordedRun, values: Partial<Run>, reason: string): Operation =>
  patch(row, values, reason, row.changedIndex)

const recordResult = (run: RecordedRun, { note, ...result }: Result, { clock }: RolloutState): Operation =>
  record(run, { ...result, note: shortReason(note), endedAt: clock.now }, shortReason(note) || 'it has succeeded')

export const planRun = (run: RecordedRun, inputs: RunInputs): RunPlan =>
  run.state === 'waiting' ? planWaitingRun(run, inputs) : planStartedRun(run, inputs)

function planWaitingRun(run: RecordedRun, inputs: RunInputs): RunPlan {
  const { rollout, serving } = inputs
  const version = serving.get(run.service)
  // The rights and the quota for a command were checked against the revision that served when it was ordered.
  const isWanted = isJobRun(run) ? version?.spec.schedule !== undefined : version?.revision === run.oneOff?.revision
  const ending = run.ending ?? endByStop(run, rollout)
  if (version === undefined || !isWanted || ending !== undefined) {
    const result = ending ?? { state: 'cancelled', note: 'its service was changed or removed before it began' }
    return { note: '', operations: [recordResult(run, result, rollout)] }
  }
  const guest = guestOf(run, inputs)
  const gate = guest === undefined ? null : preparationGate(guest, rollout)
  const blockedBy =
    missingPrerequisite(version, rollout) ||
    movingVolume(version, rollout) ||
    (isJobRun(run) ? missingDependency(version, inputs) : '')
  const note = blockedBy || gate?.note || 'it starts'
  // A scheduled job can wait for the end of a drain or a reboot, while a person wants an answer soon.
  const isLate = rollout.clock.hasLasted(`waiting ${run.row.id}`, LIMITS_MS.waitingRun)
  if (isLate || (!isJobRun(run) && gate?.hasFailed === true))
    return { note, operations: [recordResult(run, { state: 'missed', note }, rollout)] }
  if (guest === undefined) return { note, operations: blockedBy === '' ? [createGuest(run, version, inputs)] : [] }
  if (guest.revision !== version.revision || !isUsable(guest, rollout) || blockedBy !== '')
    return { note, operations: [remove(guest.row, 'its run cannot start with it', run.row.changedIndex)] }
  return { note, operations: guest.phase === 'prepared' ? [recordStart(run, guest, rollout)] : [] }
}

/** As in Compose, a stop leaves the commands of `app run` alone. */
const endByStop = (run: Run, { stopped }: RolloutState): Run['ending'] =>
  isJobRun(run) && stopped.has(run.service) ? { state: 'cancelled', note: 'its job was stopped' } : undefined

function recordStart(run: RecordedRun, { row, node, release }: Replica, { clock }: RolloutState): Operation {
  const guest = { vm: row.id, on: row.parent, node: node?.name ?? '' }
  return record(run, { state: 'running', startedAt: clock.now, release, guest }, 'it starts')
}

/**
 * Whether a prepared guest can still run where it is. A guest with volumes can only be on their node, even if that is
 * being drained. But it must not be moving, because a move ends a job for good.
 */
const isUsable = (guest: Replica, rollout: RolloutState): boolean =>
  guest.isPinned
    ? guest.phase !== 'lost' && !wasEverToldToMove(lifeOf(guest.row))
    : nodeLossCause(guest, rollout) === undefined

function movingVolume({ spec }: ServiceVersion, { name: app, snapshot }: RolloutState): string {
  const moving = spec.volumes.find(one => {
    const row = snapshot.find(GUEST_KINDS.guest, volumeResource(app, one))
    return row !== undefined && isMoving(lifeOf(row))
  })
  return moving === undefined ? '' : `its volume ${moving.name} moves to another node`
}

/** A job waits for its dependencies: a dump would fail while its database is being updated or is still starting. */
function missingDependency({ spec }: ServiceVersion, { serving, guests }: RunInputs): string {
  const lacking = spec.dependsOn.find(({ service, condition }) => {
    const other = serving.get(service)
    const works = ({ phase, health = 'healthy', exit }: Replica): boolean =>
      phase === 'ended'
        ? exit?.outcome === 'finished'
        : phase === 'running' && (condition !== 'healthy' || health === 'healthy')
    return (
      other?.spec.job === false &&
      other.replicas > 0 &&
      !guests.some(one => one.service === service && !one.isJob && works(one))
    )
  })
  return lacking === undefined ? '' : `it waits for ${lacking.service}`
}

/** No other mount hides a file of a volume from a copy. Nor does a copy wait for the network of another service. */
function specForCopy({ filesImage: _files, ...spec }: ServiceVersion['spec']): ServiceVersion['spec'] {
  const { networkOf: _owner, ...runtime } = spec.runtime ?? {}
  const container = { ...spec.container, tmpfs: [] }
  return { ...spec, files: [], secrets: [], container, ...(spec.runtime && { runtime }) }
}

/** The guest of a run has the environment, networks and volumes of its service, but gets no requests. */
function createGuest(run: RecordedRun, version: ServiceVersion, { rollout, release }: RunInputs): Operation {
  const { number, oneOff, attachHash, copy, row } = run
  const base = copy === undefined ? version.spec : specForCopy(version.spec)
  const { container, volumes, runtime } = base
  const { networkOf, ...options } = runtime ?? {}
  const spec: ServiceVersion['spec'] = {
    ...base,
    job: true,
    routes: [],
    ports: [],
    dependsOn: [],
    container: { ...container, ...oneOff?.program, healthCheck: { command: [] } },
    volumes: volumes.map(one => (oneOff?.readOnly.includes(one.path) === true ? { ...one, readOnly: true } : one)),
    // The services that share the network namespace of its service must not join this one.
    ...(networkOf === version.name && { runtime: options })
  }
  return createReplica(
    { ...version, spec },
    {
      name: runName(run),
      isStarted: false,
      reason: `run ${number} needs it`,
      cause: row.changedIndex,
      run: { number, release, attachHash }
    },
    rollout
  )
}

/** A run stays open until its program has ended, so that the next run cannot overlap it. */
function planStartedRun(run: RecordedRun, inputs: RunInputs): RunPlan {
  const { rollout } = inputs
  const guest = guestOf(run, inputs)
  if (guest === undefined || hasEnded(run, guest, rollout))
    return { note: '', operations: [recordResult(run, resultOf(run, guest), rollout)] }
  const ending = run.ending ?? endByStop(run, rollout) ?? reasonToStop(run, guest, rollout)
  const activity = ending === undefined ? guest.problem : `it stops: ${ending.note}`
  const note = guest.phase === 'unknown' ? `${run.guest?.node} does not report` : activity
  if (ending === undefined) return { note, operations: guest.hasRun ? [] : [start(guest, rollout)] }
  if (run.ending === undefined) return { note, operations: [record(run, { ending }, ending.note)] }
  if (!guest.isStarted) return { note, operations: [] }
  const definition = stoppedReplica(guest.row.definition)
  return { note, operations: [change(guest.row, { definition }, ending.note, run.row.changedIndex)] }
}

function hasEnded({ ending }: Run, guest: Replica, rollout: RolloutState): boolean {
  // A container outlives its agent, so a silent node gets time to come back with the result.
  if (guest.phase === 'lost' || isSilent(guest, rollout, LIMITS_MS.silentRun)) return true
  return isDown(guest) && (guest.hasRun || ending !== undefined)
}

function reasonToStop({ startedAt = 0, copy }: Run, guest: Replica, rollout: RolloutState): Run['ending'] {
  if (rollout.isRemoving) return { state: 'cancelled', note: 'its application is removed' }
  if (isStuck(guest, rollout)) return { state: 'failed', note: shortReason(`it has not started: ${guest.problem}`) }
  const seconds = copy === undefined ? rollout.versionOf(guest.revision)?.spec.timeoutSeconds : undefined
  const isLate = seconds !== undefined && rollout.clock.hasReached(startedAt + 1_000 * seconds)
  return isLate ? { state: 'failed', note: describeTimeout(seconds) } : undefined
}

function resultOf({ ending, guest: place }: Run, guest: Replica | undefined): Result {
  const { exit, phase, problem = '' } = guest ?? {}
  if (exit?.outcome === 'finished') return { state: 'succeeded', exitCode: 0, note: '' }
  const code = exit !== undefined && exit.outcome !== 'interrupted' && { exitCode: exit.code }
  if (ending !== undefined) return { ...ending, ...code }
  if (phase === 'unknown') return { state: 'failed', note: `${place?.node} does not report, so its result is unknown` }
  const note = describeExit(phase === 'ended' ? exit : undefined)
  return { state: 'failed', ...code, note: problem === '' || note.includes(problem) ? note : `${note}: ${problem}` }
}
