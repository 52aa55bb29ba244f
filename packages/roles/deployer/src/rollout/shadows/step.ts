/**
 * One step for a release that is tried as a shadow. The release that serves is not touched meanwhile. Pure.
 *
 * `cloning`: balancers begin to keep the writes, the volumes are copied, and the clone starts. `shadowing`: it gets
 * those writes, and copies of all requests. `clearing`: it has its verdict, and is deleted.
 */
import type { ShadowOrder } from '@hivemind/contracts'
import type { Application } from '../../applications.ts'
import type { App } from '../../kinds.ts'
import { cloneName } from '../names.ts'
import { stepNetworks } from '../resources/provisions.ts'
import { type Outcome, stepServices } from '../services/order.ts'
import { Situation, type Surroundings } from '../situation.ts'
import { REASON_MAX, type RolloutState, type ShadowResult } from '../state.ts'
import { LIMITS_MS } from '../timers.ts'
import { type Clone, cloneOf, promotedScale } from './clone.ts'
import {
  type Comparison, changeShadow, comparisonsOf, createShadow, endShadows, isJudged, isSlower, shadowedRoutes
} from './comparisons.ts'
import { stepCopies } from './copies.ts'
import { removeClone } from './removal.ts'

export interface ShadowStep {
  /** The next phase, if it has come. */
  readonly change?: Pick<RolloutState, 'phase' | 'outcome' | 'shadow'> & Partial<Pick<App, 'scale'>>
  /** What it waits for, besides the services of the clone. */
  readonly note?: string
  /** From when its volumes are copied until it is deleted. */
  readonly clone?: { readonly situation: Situation, readonly outcomes: readonly Outcome[] }
}

/** The wanted release while it is a shadow. */
interface Trial {
  readonly at: Situation
  readonly around: Surroundings
  readonly order: ShadowOrder
  readonly clone: Clone
  readonly cloned: Situation
  readonly comparisons: readonly Comparison[]
  /** In milliseconds since 1970. */
  readonly now: number
}

const STOPPED = 'somebody has stopped the shadow'

const timeText = (ms: number): string => new Date(ms).toISOString()

const ended = (verdict: ShadowResult['verdict'], reason: string, replica = ''): ShadowStep =>
  ({ change: { phase: 'clearing', shadow: { verdict, reason: reason.slice(0, REASON_MAX).toWellFormed(), replica } } })

export function stepShadow (at: Situation, around: Surroundings, now: number): ShadowStep {
  const { application, cluster, name, phase, isRemoving } = at
  const { wanted = 0, rollout, shadow: order } = application?.app ?? {}
  const isWanted = !isRemoving && rollout?.release === wanted
  const running = isWanted && (phase === 'cloning' || phase === 'shadowing') ? wanted : 0
  endShadows(running, at)
  const isClear = cluster.clonesOf(name).filter(clone => clone !== cloneName(name, running))
    .map(clone => removeClone(clone, at)).every(Boolean)
  if (application === undefined || !isWanted) return {}
  if (running === 0) return phase === 'clearing' ? clear(application, isClear, at) : {}
  const clone = cloneOf(application)
  if (clone === undefined || order === undefined) return ended('failed', 'a part of the release cannot be read')
  const cloned = new Situation(clone.application.row.name, around, clone.application)
  const trial = { at, around, order, clone, cloned, now, comparisons: comparisonsOf(name, wanted, cluster) }
  const step = phase === 'cloning' ? bringUp(trial) : compare(trial)
  at.writes.push(...cloned.writes.map(write => ({ ...write, app: name })))
  return step
}

/** The rollout needs the memory of the clone. What is on a node that hangs does not hold it up for ever. */
function clear ({ app }: Application, isClear: boolean, at: Situation): ShadowStep {
  if (!isClear && !at.timers.hasLasted(`clearing ${at.name} ${app.wanted}`, LIMITS_MS.ending))
    return { note: 'the clone is being deleted' }
  // Without its reports, which somebody may have deleted, nobody knows whether the release is slower.
  const comparisons = comparisonsOf(at.name, app.wanted, at.cluster)
  const isFastEnough = comparisons.length > 0 && !comparisons.some(isSlower)
  const isPromoted = app.shadow?.promote === true && app.rollout?.shadow?.verdict === 'same' && isFastEnough
  return {
    change: isPromoted ? { phase: 'starting', scale: promotedScale(app) } : { phase: 'done', outcome: 'shadowed' }
  }
}

function bringUp (trial: Trial): ShadowStep {
  const { at, order, comparisons, cloned, now } = trial
  if (comparisons.some(one => isOver(one, now))) return ended('too little traffic', STOPPED)
  const waiting = holdWrites(trial) ?? copyVolumes(trial)
  const step = waiting ?? keepClone(trial)
  if (step.change !== undefined) return step
  if (step.clone?.outcomes.every(({ isDone }) => isDone) !== true) {
    const isLate = at.timers.hasLasted(`cloning ${cloned.name}`, LIMITS_MS.stalled)
    return isLate ? ended('failed', `the clone has not started in ${LIMITS_MS.stalled / 60_000} minutes`) : step
  }
  const held = comparisons.filter(({ shadow }) => shadow.held)
  for (const one of held)
    changeShadow(one, { held: false, until: timeText(now + order.seconds * 1_000) }, 'the clone runs', at)
  return held.length > 0 ? step : { ...step, change: { phase: 'shadowing' } }
}

/** @returns null once all balancers keep the writes. One that is stuck is passed over. */
function holdWrites ({ at, order, cloned, comparisons, now }: Trial): ShadowStep | null {
  const { cluster, timers } = at
  const routes = shadowedRoutes(at.name, cloned.name, cloned.target.values(), cluster)
  if (routes.length === 0) return ended('failed', 'it has no HTTP route whose requests could be copied')
  const lacking = routes.filter(({ row }) => !comparisons.some(({ shadow }) => shadow.route === row.name))
  const hasBegun = cluster.clonesOf(at.name).includes(cloned.name)
  if (lacking.length > 0 && hasBegun) return ended('too little traffic', STOPPED)
  // Longer than `cloning` lasts, also with several holders.
  const until = timeText(now + 4 * LIMITS_MS.stalled)
  for (const route of lacking) createShadow(route, order, until, at)
  if (lacking.length > 0 && timers.hasLasted(`lacking ${cloned.name}`, LIMITS_MS.placing))
    return ended('failed', `the route ${lacking[0]?.row.name} gets no shadow`)
  const isWaiting = lacking.length > 0 || (!hasBegun && comparisons.some(({ report }) => report.behind.length > 0) &&
    !timers.hasLasted(`behind ${cloned.name}`, LIMITS_MS.balancer))
  return isWaiting ? { note: 'the balancers begin to keep the writes' } : null
}

/** The shadows remember the instant: the facts about a copy do not outlive a move. @returns null once they have it */
function copyVolumes ({ at, order, clone, comparisons }: Trial): ShadowStep | null {
  const unaware = comparisons.filter(({ shadow }) => shadow.since === undefined)
  if (unaware.length === 0) return null
  const { isDone, copiedAt, note, hasFailed } = stepCopies(clone, order.freezeSeconds, at)
  if (!isDone) return hasFailed ? ended('failed', note) : { note }
  if (copiedAt === undefined) return null
  for (const one of unaware) changeShadow(one, { since: timeText(copiedAt) }, 'the volumes are copied', at)
  return { note: 'its volumes are copied' }
}

function keepClone ({ cloned: situation, around }: Trial): ShadowStep {
  stepNetworks(situation, around)
  const outcomes = stepServices(situation)
  const { failure } = outcomes.find(one => one.failure !== undefined) ?? {}
  return failure === undefined
    ? { clone: { situation, outcomes } }
    : ended('failed', `the clone has failed: ${failure.reason}`, failure.replica)
}

const isOver = ({ shadow }: Comparison, now: number): boolean =>
  shadow.report !== undefined || Date.parse(shadow.until) <= now

/** Such as a clone that does not listen, or fails the test of its route. */
function unreached (judged: readonly Comparison[], { at }: Trial): ShadowStep | undefined {
  const found = judged.find(({ row, report: { problems, compared, writes } }) =>
    problems.length > 0 && compared + writes === 0 && at.timers.hasLasted(`unreached ${row.id}`, LIMITS_MS.gate))
  return found && ended('failed', `the clone gets no requests of ${found.shadow.route}: ${found.report.problems[0]}`)
}

/** Reports are written before the verdict, which then follows from the log alone. */
function compare (trial: Trial): ShadowStep {
  const { at, order, comparisons, cloned, now } = trial
  const judged = comparisons.filter(isJudged)
  const routes = shadowedRoutes(at.name, cloned.name, cloned.target.values(), at.cluster)
  if (judged.length === 0 || comparisons.length < routes.length) return ended('too little traffic', STOPPED)
  const [worst = judged.find(isSlower) ?? judged[0] as Comparison] = (['different', 'too little traffic'] as const)
    .flatMap(verdict => judged.filter(({ report }) => report.verdict === verdict))
  const { verdict, reason } = worst.report
  const open = comparisons.filter(({ shadow }) => shadow.report === undefined)
  const text = judged.length === 1 ? reason : `${worst.shadow.route}: ${reason}`
  if (open.length === 0) return ended(verdict, text)
  const isFinal = verdict !== 'too little traffic' || comparisons.some(one => isOver(one, now)) ||
    at.timers.hasLasted(`shadowing ${cloned.name}`, order.seconds * 1_000)
  if (!isFinal) return unreached(judged, trial) ?? { ...keepClone(trial), note: text }
  for (const one of open) changeShadow(one, { report: one.report }, `its verdict is: ${one.report.verdict}`, at)
  return { note: text }
}
