/**
 * One step for a run, which has a guest of its own name. Pure.
 *
 * The record is always written before the guest follows it. While a run is `waiting`, its guest is stopped, and can be
 * replaced. The change to `running` names one guest, and only that one is ever started. The guest is removed after the
 * result is recorded. So a new holder neither repeats a run nor forgets one.
 */
import { GUEST_KINDS, stoppedReplica } from '@hivemind/contracts'
import { type Run, runName } from '../kinds.ts'
import type { RecordedRun, Replica } from '../rollout/cluster.ts'
import { volumeResource } from '../rollout/names.ts'
import { describeExit, isStuck, preparationGate } from '../rollout/services/gates.ts'
import { describeTimeout } from '../rollout/services/job.ts'
import { create, departureOf, isDown, isSilent, lackOf, start } from '../rollout/services/replicas.ts'
import type { Situation, Version } from '../rollout/situation.ts'
import { REASON_MAX } from '../rollout/state.ts'
import { LIMITS_MS } from '../rollout/timers.ts'
import { isOfJob } from './history.ts'

export interface Scene {
  readonly at: Situation
  /** In milliseconds since 1970. */
  readonly now: number
  /** Number of the release that serves, and its services. */
  readonly release: number
  readonly serving: ReadonlyMap<string, Version>
  /** All of the application, also those of runs. */
  readonly guests: readonly Replica[]
}

type Result = Pick<Run, 'state' | 'note' | 'exitCode'>

export const guestOf = (run: Run, { guests }: Pick<Scene, 'guests'>): Replica | undefined =>
  guests.find(({ row }) => run.guest === undefined ? row.name === runName(run) : row.id === run.guest.vm)

const shortened = (note: string): string => note.slice(0, REASON_MAX).toWellFormed()

const record = ({ row }: RecordedRun, change: Partial<Run>, why: string, { at }: Scene): void =>
  at.write({ type: 'change', row, fields: { definition: { ...row.definition, ...change } } }, why, row.changedIndex)

function end (run: RecordedRun, { note, ...result }: Result, scene: Scene): void {
  record(run, { ...result, note: shortened(note), endedAt: scene.now }, shortened(note) || 'it has succeeded', scene)
}

/** @returns what it waits for; empty for nothing */
export const stepRun = (run: RecordedRun, scene: Scene): string =>
  run.state === 'waiting' ? prepare(run, scene) : supervise(run, scene)

function prepare (run: RecordedRun, scene: Scene): string {
  const { at, serving } = scene
  const version = serving.get(run.service)
  // The rights and the quota for a command were checked against the revision of that moment.
  const isWanted = isOfJob(run) ? version?.spec.schedule !== undefined : version?.revision === run.oneOff?.revision
  if (version === undefined || !isWanted || run.ending !== undefined) {
    end(run, run.ending ?? { state: 'cancelled', note: 'its service was changed or removed before it began' }, scene)
    return ''
  }
  const guest = guestOf(run, scene)
  const gate = guest === undefined ? null : preparationGate(guest, at)
  const obstacle = lackOf(version, at) || moveOf(version, at) || (isOfJob(run) ? dependencyLackOf(version, scene) : '')
  const note = obstacle || gate?.note || 'it starts'
  // A job can outwait a drain or a reboot, while a person wants an answer.
  const isLate = at.timers.hasLasted(`waiting ${run.row.id}`, LIMITS_MS.waitingRun)
  if (isLate || (!isOfJob(run) && gate?.hasFailed === true)) end(run, { state: 'missed', note }, scene)
  else if (guest === undefined) {
    if (obstacle === '') createGuest(run, version, scene)
  } else if (guest.revision !== version.revision || !isUsable(guest, at) || obstacle !== '')
    at.write({ type: 'remove', row: guest.row }, 'its run cannot start with it', run.row.changedIndex)
  else if (guest.phase === 'prepared') {
    const { row: { id: vm, parent: on }, node, release } = guest
    const change = { startedAt: scene.now, release, guest: { vm, on, node: node?.name ?? '' } }
    record(run, { state: 'running', ...change }, 'it starts', scene)
  }
  return note
}

/** A guest with volumes can only be on their node, even if that is being drained. A move ends a job for good. */
const isUsable = (guest: Replica, at: Situation): boolean =>
  guest.isPinned ? guest.phase !== 'lost' && !guest.row.definition['move'] : departureOf(guest, at) === undefined

function moveOf ({ spec }: Version, { name: app, cluster }: Situation): string {
  const moving = spec.volumes
    .find(one => cluster.find(GUEST_KINDS.guest, volumeResource(app, one))?.definition['moveTo'])
  return moving === undefined ? '' : `its volume ${moving.name} moves to another node`
}

/** A dump would fail while its database is being updated, or is still starting after a reboot. */
function dependencyLackOf ({ spec }: Version, { serving, guests }: Scene): string {
  const lacking = spec.dependsOn.find(({ service, condition }) => {
    const other = serving.get(service)
    const works = ({ phase, health = 'healthy', exit }: Replica): boolean => phase === 'ended'
      ? exit?.outcome === 'finished'
      : phase === 'running' && (condition !== 'healthy' || health === 'healthy')
    return other?.spec.job === false && other.replicas > 0 &&
      !guests.some(one => one.service === service && !one.isJob && works(one))
  })
  return lacking === undefined ? '' : `it waits for ${lacking.service}`
}

/** It has the environment, networks and volumes of its service, but takes no part in serving. */
function createGuest (run: RecordedRun, version: Version, { at, release }: Scene): void {
  const { number, oneOff, attachHash, row } = run
  const { container, volumes, runtime } = version.spec
  const { networkOf, ...options } = runtime ?? {}
  const spec: Version['spec'] = {
    ...version.spec, job: true, routes: [], ports: [], dependsOn: [],
    container: { ...container, ...oneOff?.program, healthCheck: { command: [] } },
    volumes: volumes.map(one => oneOff?.readOnly.includes(one.path) === true ? { ...one, readOnly: true } : one),
    // The services that share the network namespace of its service must not join this one.
    ...networkOf === version.name && { runtime: options }
  }
  create({ ...version, spec }, {
    name: runName(run), isStarted: false, why: `run ${number} needs it`, cause: row.changedIndex,
    run: { number, release, attachHash }
  }, at)
}

/** A run stays open until its program has ended, so that the next one cannot overlap it. */
function supervise (run: RecordedRun, scene: Scene): string {
  const { at } = scene
  const guest = guestOf(run, scene)
  if (guest === undefined || isOver(run, guest, at)) {
    end(run, resultOf(run, guest), scene)
    return ''
  }
  const { row, phase, problem } = guest
  const ending = run.ending ?? endingOf(run, guest, scene)
  if (ending === undefined) {
    if (!guest.hasRun) start(guest, at)
  } else if (run.ending === undefined) record(run, { ending }, ending.note, scene)
  else if (guest.isStarted) {
    const fields = { definition: stoppedReplica(row.definition) }
    at.write({ type: 'change', row, fields }, ending.note, run.row.changedIndex)
  }
  if (phase === 'unknown') return `${run.guest?.node} does not report`
  return ending === undefined ? problem : `it stops: ${ending.note}`
}

function isOver ({ ending }: Run, guest: Replica, at: Situation): boolean {
  // A container outlives its agent, so a silent node gets time to come back with the result.
  if (guest.phase === 'lost' || isSilent(guest, at, LIMITS_MS.silentRun)) return true
  return isDown(guest) && (guest.hasRun || ending !== undefined)
}

function endingOf ({ startedAt = 0 }: Run, guest: Replica, { at, now }: Scene): Run['ending'] {
  if (at.isRemoving) return { state: 'cancelled', note: 'its application is removed' }
  if (isStuck(guest, at)) return { state: 'failed', note: shortened(`it has not started: ${guest.problem}`) }
  const seconds = at.versionOf(guest.revision, 0)?.spec.timeoutSeconds
  const isLate = seconds !== undefined && at.timers.hasCome(startedAt + 1_000 * seconds, now)
  return isLate ? { state: 'failed', note: describeTimeout(seconds) } : undefined
}

function resultOf ({ ending, guest: place }: Run, guest: Replica | undefined): Result {
  const { exit, phase, problem = '' } = guest ?? {}
  if (exit?.outcome === 'finished') return { state: 'succeeded', exitCode: 0, note: '' }
  const code = exit !== undefined && exit.outcome !== 'interrupted' && { exitCode: exit.code }
  if (ending !== undefined) return { ...ending, ...code }
  if (phase === 'unknown') return { state: 'failed', note: `${place?.node} does not report, so its result is unknown` }
  const note = describeExit(phase === 'ended' ? exit : undefined)
  return { state: 'failed', ...code, note: problem === '' || note.includes(problem) ? note : `${note}: ${problem}` }
}
