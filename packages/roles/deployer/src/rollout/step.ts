/**
 * One step of all rollouts: from the log and the facts of the nodes to the writes that are due. Pure.
 *
 * Any part of the writes may reach the log, at any time. The next step follows from what is there then, so a new holder
 * goes on where the last one has ended.
 */
import { POOL, ROUTE } from '@hivemind/contracts'
import type { Application } from '../applications.ts'
import { scheduledSinceAfter } from '../jobs/schedules.ts'
import { type RunsStep, stepRuns } from '../jobs/step.ts'
import { APP, type App } from '../kinds.ts'
import { disposableVolumes } from '../previews/volumes.ts'
import type { View } from '../view.ts'
import { Cluster } from './cluster.ts'
import { entrancesOf, groupName } from './names.ts'
import { stepNetworks, stepPools, stepVolumes } from './resources/provisions.ts'
import { awaitsData, endRestores, failureBySwitch, wipe } from './resources/restores.ts'
import { stepRoutes } from './resources/routes.ts'
import { instanceName, routeOf } from './services/gates.ts'
import { type Outcome, stepServices } from './services/order.ts'
import { type ShadowStep, stepShadow } from './shadows/step.ts'
import { Situation, type Surroundings } from './situation.ts'
import { type Failure, isShadowPhase, REASON_MAX, type RolloutState } from './state.ts'
import { LIMITS_MS, type Timers } from './timers.ts'
import { judge, type Verdict } from './verdict.ts'

export interface Decision {
  readonly situation: Situation
  /** Null if the application cannot be read, so that nothing of it is touched. */
  readonly outcomes: readonly Outcome[] | null
  readonly shadow?: ShadowStep
  readonly runs?: RunsStep
}

export interface Moment {
  readonly timers: Timers
  /** In milliseconds since 1970; only for people and for runs. */
  readonly now: number
  /** By application, why the log has refused a write for it in the last step. */
  readonly refusals: ReadonlyMap<string, string>
}

/** @param only - names of applications; by default all */
export function step (view: View, moment: Moment, only?: readonly string[]): readonly Decision[] {
  const around: Surroundings = { cluster: new Cluster(view), timers: moment.timers, newNetworks: [] }
  return (only ?? around.cluster.names).map(name => {
    const at = new Situation(name, around)
    if (!isReadable(at)) return { situation: at, outcomes: null }
    if (awaitsData(at)) return { situation: at, outcomes: [] }
    stepNetworks(at, around)
    stepVolumes(at)
    const replicas = at.cluster.replicasOf(name)
    const outcomes = stepServices(at, replicas)
    const runs = stepRuns(at, replicas, moment.now)
    const areRoutesSettled = stepRoutes(outcomes, at)
    stepPools(outcomes, at)
    const shadow = stepShadow(at, around, moment.now)
    if (at.application !== undefined)
      advance(at.application, { at, outcomes, runs, areRoutesSettled, shadow, moment })
    return { situation: at, outcomes, shadow, runs }
  })
}

/** Unknown is not empty: a release that lacks a part would have its services removed. */
function isReadable ({ application, cluster, name, release, target, fallback, isTrial }: Situation): boolean {
  if (application === undefined) return cluster.find(APP.name, name) === undefined
  const isWhole = (number: number, { size }: ReadonlyMap<string, unknown>): boolean => {
    const services = application.releases.get(number)?.services
    return number === 0 || (services !== undefined && Object.keys(services).length === size)
  }
  const isReplaced = isTrial && release !== application.app.wanted
  return (isReplaced || isWhole(release, target)) && isWhole(isTrial ? application.app.serving : 0, fallback)
}

interface Standing {
  readonly at: Situation
  readonly outcomes: readonly Outcome[]
  readonly runs: RunsStep
  readonly areRoutesSettled: boolean
  readonly shadow: ShadowStep
  readonly moment: Moment
}
type Change = Pick<RolloutState, 'phase'> & Partial<RolloutState> & Partial<Pick<App, 'serving' | 'scale'>>

/** Write the next phase, if it has come. */
function advance ({ row, app }: Application, standing: Standing): void {
  const { at, moment: { now } } = standing
  const areRestoresOver = endRestores(at)
  if (at.isRemoving) {
    const isEmpty = standing.outcomes.length === 0 && at.writes.length === 0 && areRestoresOver &&
      standing.runs.isEmpty && at.cluster.clonesOf(at.name).length === 0 &&
      [ROUTE.name, POOL.name].every(kind => at.cluster.ownedBy(at.name, kind).length === 0)
    if (!isEmpty) return
    const volumes = disposableVolumes(at.name, at.cluster)
    for (const volume of volumes) wipe(volume, 'its preview has ended', at)
    if (volumes.length === 0) at.write({ type: 'remove', row }, 'nothing is left of it but its volumes')
    return
  }
  const isNew = app.rollout?.release !== app.wanted
  const change: Change | null = isNew
    ? { phase: app.shadow === undefined ? 'starting' : 'cloning' }
    : nextPhase(app, standing)
  if (change === null) return
  // What was decided for the former target must not happen any more.
  if (isNew || change.phase === 'returning') at.writes.length = 0
  const { serving = app.serving, scale = app.scale, ...state } = change
  const rollout = { ...!isNew && app.rollout, ...state, release: app.wanted, since: now }
  const { reason } = state.failure ?? state.shadow ?? {}
  const why = `release ${app.wanted}: ${rollout.phase}${reason === undefined ? '' : `: ${reason}`}`
  const { scheduledSince: _before, ...kept } = row.definition
  const since = serving === app.serving ? app.scheduledSince : scheduledSinceAfter(app, at.fallback, at.target, now)
  const definition = { ...kept, serving, scale, rollout, ...since && { scheduledSince: since } }
  at.write({ type: 'change', row, fields: { definition } }, why, state.failure === undefined ? undefined : null)
}

function nextPhase (app: App, standing: Standing): Change | null {
  const { at: { phase, isTrial }, shadow } = standing
  if (isShadowPhase(phase)) return shadow.change ?? null
  return isTrial ? judgeTrial(app, standing) : ending(standing)
}

function judgeTrial (app: App, { at, outcomes, areRoutesSettled, moment }: Standing): Change | null {
  const verdicts = outcomes.flatMap(outcome => verdictsOf(outcome, at))
  const failure = failureBySwitch(at) ?? [...outcomes, ...verdicts].find(one => one.failure !== undefined)?.failure
  if (failure !== undefined) {
    const refusal = moment.refusals.get(at.name)
    const reason = `${failure.reason}${refusal === undefined ? '' : `; ${refusal}`}`.slice(0, REASON_MAX).toWellFormed()
    const outcome = app.serving === 0 ? 'failed' : 'rolled-back'
    return { phase: 'returning', outcome, failure: { ...failure, reason } }
  }
  const passed: Change = { phase: 'finishing', outcome: 'succeeded', serving: at.release }
  if (at.phase === 'canary') return at.canaryPercent > 0 ? null : { phase: 'starting' }
  if (at.phase === 'watching') return isWatchOver(verdicts, at) ? passed : null
  if (!areRoutesSettled || !outcomes.every(({ isDone, isHeld }) => isDone || isHeld)) return null
  if (at.canaryPercent > 0) return { phase: 'canary' }
  const hasChange = outcomes.some(({ service: { target } }) => target !== undefined && at.isChanged(target))
  return hasChange ? { phase: 'watching' } : passed
}

type RouteVerdict = Pick<Verdict, 'is'> & { readonly failure: Failure | undefined }

/** One for each route of a service whose new revision gets requests. */
function verdictsOf ({ service, current, next }: Outcome, at: Situation): readonly RouteVerdict[] {
  const { name, target, fallback } = service
  const replica = next?.members[0]?.row.name ?? ''
  if (target === undefined || !at.isChanged(target) || (current !== target && at.phase !== 'canary')) return []
  return entrancesOf(at.name, target).filter(({ isHttp }) => isHttp).flatMap(entrance => {
    const [route, before] = [routeOf(entrance, at), at.formerOf(entrance.key)?.version ?? fallback]
    if (route === undefined || before === undefined) return []
    const { group, behind, instance } = at.cluster.standingOf(route)
    const open = next?.members.reduce((sum, one) => sum + instance(instanceName(one)).open, 0)
    const { is, reason } = judge(group(groupName(target)), group(groupName(before)), open)
    const hasFailed = is === 'failing' ||
      (is === 'slow' && at.timers.hasLasted(`slow ${route.id} ${at.release}`, LIMITS_MS.slow))
    const failure = { service: name, replica, reason: `route ${route.name}: ${reason}` }
    // A balancer that does not report may be the one with the errors.
    return { is: behind.length > 0 && is !== 'slow' ? 'open' : is, failure: hasFailed ? failure : undefined }
  })
}

function isWatchOver (verdicts: readonly RouteVerdict[], { timers, name, release }: Situation): boolean {
  const has = (kind: Verdict['is']): boolean => verdicts.some(({ is }) => is === kind)
  const limit = has('open') || has('slow') ? 'watchMost' : has('quiet') ? 'watchQuiet' : 'watchLeast'
  return timers.hasLasted(`watch ${name} ${release}`, LIMITS_MS[limit]) && !has('slow')
}

/** The work goes on after `done`; that only tells who waits that there is nothing more to learn. */
function ending ({ at, outcomes, areRoutesSettled }: Standing): Change | null {
  if (at.phase === 'done') return null
  const key = `${at.name} ${at.application?.app.wanted}`
  const isLate = at.timers.hasLasted(`ending ${key}`, LIMITS_MS.ending)
  const retiring = outcomes.flatMap(outcome => outcome.retiring)
  const isBack = at.phase === 'finishing' || outcomes.every(({ isDone }) => isDone)
  const isSettled = isBack && areRoutesSettled && retiring.every(({ isStarted }) => !isStarted) &&
    (retiring.length === 0 || at.timers.hasLasted(`stopping ${key}`, LIMITS_MS.stopping))
  return isSettled || isLate ? { phase: 'done' } : null
}
