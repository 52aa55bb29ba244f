/** How far each service is, for people. It follows from the same step that drives the rollout. Pure. */
import type { ReplicaFields } from '@hivemind/contracts'
import { formatSize } from '@hivemind/system'
import type { View } from '../view.ts'
import type { Replica } from './cluster.ts'
import { describeExit } from './services/gates.ts'
import type { Outcome } from './services/order.ts'
import { isDown } from './services/replicas.ts'
import type { Situation } from './situation.ts'
import type { ReplicaProgress, ServiceProgress } from './state.ts'
import { step } from './step.ts'
import { LIMITS_MS, Timers } from './timers.ts'

/** The services of the release that it is brought to, in their order; then those that go. */
export function progressOf (view: View, app: string): ServiceProgress[] {
  return step(view, { timers: new Timers(0), now: 0, refusals: new Map() }, [app])
    .flatMap(({ outcomes, situation }) => (outcomes ?? []).map(outcome => serviceProgress(outcome, situation)))
}

export function serviceProgress (outcome: Outcome, at: Situation): ServiceProgress {
  const { service: { name, target }, job, next, passed, replicas } = outcome
  const ready = job === undefined ? passed : Number(job.isFinished)
  const wanted = job === undefined ? next?.wanted ?? target?.replicas ?? 0 : 1
  const isScheduled = at.target.get(name)?.spec.schedule !== undefined
  return {
    service: name, state: serviceState(outcome, at), ready, wanted, note: noteOf(outcome) || watchNote(outcome, at),
    ...isScheduled && { state: 'scheduled', ready: 0, wanted: 0 },
    replicas: replicas.map(replica => replicaProgress(replica, outcome, at))
  }
}

function serviceState (outcome: Outcome, at: Situation): ServiceProgress['state'] {
  const { service: { name, target, mayBegin, isCanary }, job, isDone } = outcome
  const hasFailed = !at.isRemoving && at.application?.app.rollout?.failure?.service === name
  if (job === undefined && target === undefined) return hasFailed ? 'failed' : 'removing'
  if (!isDone) return mayBegin ? 'starting' : 'waiting'
  if (target === undefined) return 'finished'
  if (isCanary) return 'canary'
  return at.isTrial && !at.isChanged(target) ? 'unchanged' : 'serving'
}

export function noteOf ({ isDone, isHeld, obstacle, job, next, gates }: Outcome): string {
  if (!isDone && isHeld) return 'it waits for the promotion of the canary'
  if (!isDone && obstacle !== undefined && next === undefined && !job?.note) return `it waits for ${obstacle.service}`
  return job?.note ?? (next?.lack || (next?.members.map(one => gates.get(one)?.note).find(Boolean) ?? ''))
}

function watchNote ({ service: { target } }: Outcome, at: Situation): string {
  const isWatched = at.phase === 'watching' && target !== undefined && at.isChanged(target)
  if (!isWatched || target.spec.routes.length === 0) return ''
  return `its errors and times are watched, with few requests for up to ${LIMITS_MS.watchMost / 1_000} s`
}

function replicaProgress (replica: Replica, outcome: Outcome, at: Situation): ReplicaProgress {
  const { row: { id, name }, revision, node, phase, exit, allRestarts: restarts = 0, memoryKills = 0 } = replica
  const end = phase === 'ended' && exit?.outcome !== 'finished' ? describeExit(exit) : ''
  const note = outcome.gates.get(replica)?.note ?? end
  const { memoryMiB, replica: fields } = replica.row.definition as { memoryMiB: number, replica: ReplicaFields }
  return {
    name, id, revision, node: node?.name ?? '', state: replicaState(replica, outcome, at), restarts, memoryKills,
    memoryLimit: fields.sharesMemory === true ? '' : formatSize(memoryMiB * 2 ** 20), note
  }
}

function replicaState (replica: Replica, outcome: Outcome, at: Situation): ReplicaProgress['state'] {
  const { gates, retiring, service } = outcome
  const { phase, exit, isLive, isJob, row } = replica
  const gate = gates.get(replica)
  if (row.name === at.application?.app.rollout?.failure?.replica || gate?.hasFailed === true) return 'failed'
  if (phase === 'ended') return exit?.outcome === 'finished' ? 'finished' : 'failed'
  if (phase === 'unknown' || phase === 'lost') return 'lost'
  if (isJob) return 'starting'
  if (gate !== undefined && !gate.isPassed) return 'starting'
  if (isLive && replica.health === 'unhealthy') return 'leaving' // It waits for its successor, without requests.
  if (isLive || (gate !== undefined && service.isCanary && at.phase === 'canary')) return 'serving'
  if (gate === undefined && isDown(replica)) return 'stopped'
  return retiring.includes(replica) ? 'leaving' : 'ready'
}
