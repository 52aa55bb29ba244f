/**
 * The state machine of a rollout: when a release enters its next phase, passes, or fails. Pure.
 *
 *     canary <-> starting -> watching -> finishing -> done
 *        |          |           |
 *        +----------+-----------+------> returning -> done
 *
 * A release without a new revision skips `watching`. `kinds.ts` describes each phase, and `shadows/shadow-plan.ts` has
 * the three phases of a shadow, which come before `starting`.
 */

import { RELEASE_REASONS } from '@hivemind/contracts'
import { type App, type Failure, isShadowPhase, type RolloutRecord, shortReason } from '../kinds.ts'
import type { Application } from '../state/applications.ts'
import { groupName, ingressesOf } from '../state/names.ts'
import { type DependentsPlan, hasRetest } from './dependents/dependents-plan.ts'
import { LIMITS_MS } from './model/clock.ts'
import { change, type Operation } from './model/operations.ts'
import type { RolloutState } from './model/rollout-state.ts'
import { failureBySwitch } from './resources/restores.ts'
import type { RoutesPlan } from './resources/routes.ts'
import { scheduledSinceAfter } from './runs/schedules.ts'
import { instanceName, routeOf } from './services/gates.ts'
import type { ServicePlan } from './services/service-plan.ts'
import { hasRunJob } from './services/snapshot-need.ts'
import { turnAdvice } from './services/turns.ts'
import type { ShadowPlan } from './shadows/shadow-plan.ts'
import { judge, type Verdict } from './verdict.ts'

/** What the other parts of the planner have found in this pass. */
interface Findings {
  readonly services: readonly ServicePlan[]
  readonly dependents: DependentsPlan
  readonly routes: RoutesPlan
  readonly shadow: ShadowPlan
  /** Why the log has refused an operation of the application in the previous pass. */
  readonly refusal: string | undefined
}

export interface Transition {
  /** The change of the application's resource that records the new phase. */
  readonly operation: Operation
  /** Whether a new release begins, or the release on trial has failed. */
  readonly changesTarget: boolean
}

type NextPhase = Pick<RolloutRecord, 'phase'> & Partial<RolloutRecord> & Partial<Pick<App, 'serving' | 'scale'>>

/** @returns null if the rollout stays in its phase */
export function planTransition(
  { row, app }: Application,
  findings: Findings,
  rollout: RolloutState
): Transition | null {
  const {
    fallback,
    target,
    clock: { now }
  } = rollout
  const isNew = app.rollout?.release !== app.wanted
  const next = isNew ? firstPhase(app) : nextPhase(app, findings, rollout)
  if (next === null) return null
  const { serving = app.serving, scale = app.scale, ...state } = next
  const record = { ...(!isNew && app.rollout), ...state, release: app.wanted, since: now }
  const { scheduledSince: _before, ...kept } = row.definition
  const scheduledSince = serving === app.serving ? app.scheduledSince : scheduledSinceAfter(app, fallback, target, now)
  const definition = { ...kept, serving, scale, rollout: record, ...(scheduledSince && { scheduledSince }) }
  const detail = (state.failure ?? state.shadow)?.reason
  const reason = RELEASE_REASONS.phase.write(app.wanted, record.phase, detail)
  return {
    operation: change(row, { definition }, reason, state.failure === undefined ? undefined : null),
    changesTarget: isNew || next.phase === 'returning'
  }
}

const firstPhase = ({ shadow }: App): NextPhase => ({ phase: shadow === undefined ? 'starting' : 'cloning' })

function nextPhase(app: App, findings: Findings, rollout: RolloutState): NextPhase | null {
  if (isShadowPhase(rollout.phase)) return findings.shadow.next ?? null
  if (rollout.isTrial) return nextTrialPhase(app, findings, rollout)
  return rollout.phase !== 'done' && hasEnded(app, findings, rollout) ? { phase: 'done' } : null
}

function nextTrialPhase(app: App, findings: Findings, rollout: RolloutState): NextPhase | null {
  const { services, dependents, routes, refusal } = findings
  const verdicts = services.flatMap(plan => routeVerdicts(plan, rollout))
  const failure =
    failureBySwitch(rollout) ?? [...services, ...verdicts, dependents].find(one => one.failure !== undefined)?.failure
  if (failure !== undefined) {
    const advice = turnAdvice(
      failure,
      services.map(({ service }) => service),
      rollout
    )
    const reason = shortReason([failure.reason, refusal ?? [], advice].flat().join('; '))
    const outcome = app.serving === 0 ? 'failed' : 'rolled-back'
    const job = hasRunJob(rollout) && { hasRunJob: true }
    return { phase: 'returning', outcome, failure: { ...failure, reason }, ...job }
  }
  const passed: NextPhase = { phase: 'finishing', outcome: 'succeeded', serving: rollout.release }
  // `app promote` takes the percentage away, and the remaining services start.
  if (rollout.phase === 'canary') return rollout.canaryPercent > 0 ? null : { phase: 'starting' }
  if (rollout.phase === 'watching') {
    if (rollout.record?.isWatchOver !== true) {
      if (!isWatchOver(verdicts, rollout)) return null
      // A dependent may work only because the old replicas still stand by.
      if (hasRetest(dependents, 'provisional')) return { phase: 'watching', isWatchOver: true }
    }
    return awaitsDependents(dependents, rollout) ? null : passed
  }
  if (!routes.isSettled || !services.every(({ isDone, awaitsPromotion }) => isDone || awaitsPromotion)) return null
  if (rollout.canaryPercent > 0) return { phase: 'canary' }
  const hasChange = services.some(({ service: { target } }) => target !== undefined && rollout.isChanged(target))
  return hasChange ? { phase: 'watching' } : passed
}

function awaitsDependents(dependents: DependentsPlan, { clock, name, release }: RolloutState): boolean {
  const awaitsEnd =
    hasRetest(dependents, 'provisional') &&
    !clock.hasLasted(`former peers ${name} ${release}`, LIMITS_MS.retest.formerPeers)
  return awaitsEnd || hasRetest(dependents, 'testing')
}

type RouteVerdict = Pick<Verdict, 'is'> & { readonly failure: Failure | undefined }

/** Compare the new revision of a service with the old one, on each HTTP route that sends it requests. */
function routeVerdicts({ service, current, next }: ServicePlan, rollout: RolloutState): readonly RouteVerdict[] {
  const { name, target, fallback } = service
  const replica = next?.members[0]?.row.name ?? ''
  const getsRequests = current === target || rollout.phase === 'canary'
  if (target === undefined || !rollout.isChanged(target) || !getsRequests) return []
  return ingressesOf(rollout.name, target)
    .filter(({ isHttp }) => isHttp)
    .flatMap(ingress => {
      const route = routeOf(ingress, rollout)
      const before = rollout.formerOwnerOf(ingress.key)?.version ?? fallback
      if (route === undefined || before === undefined) return []
      const { group, behind, instance } = rollout.snapshot.routeStatus(route)
      const open = next?.members.reduce((sum, one) => sum + instance(instanceName(one)).open, 0)
      const { is, reason } = judge(group(groupName(target)), group(groupName(before)), open)
      const hasFailed =
        is === 'failing' ||
        (is === 'slow' && rollout.clock.hasLasted(`slow ${route.id} ${rollout.release}`, LIMITS_MS.slow))
      const failure = { service: name, replica, reason: `route ${route.name}: ${reason}` }
      // A balancer that does not report may be the one with the errors.
      return { is: behind.length > 0 && is !== 'slow' ? 'open' : is, failure: hasFailed ? failure : undefined }
    })
}

/**
 * A release is watched for longer while a route has had too few requests for a verdict. A slow release never passes: it
 * either gets faster or fails.
 */
function isWatchOver(verdicts: readonly RouteVerdict[], { clock, name, release }: RolloutState): boolean {
  const has = (kind: Verdict['is']): boolean => verdicts.some(({ is }) => is === kind)
  const limit = has('open') || has('slow') ? 'watchMost' : has('quiet') ? 'watchQuiet' : 'watchLeast'
  return clock.hasLasted(`watch ${name} ${release}`, LIMITS_MS[limit]) && !has('slow')
}

/**
 * Whether `finishing` or `returning` is over. The planner keeps working after that: `done` only tells a waiting client
 * that there is nothing more to learn.
 */
function hasEnded(app: App, { services, dependents, routes }: Findings, rollout: RolloutState): boolean {
  const { name, phase, clock } = rollout
  const isLate = clock.hasLasted(`ending ${name} ${app.wanted}`, LIMITS_MS.ending)
  const retiring = services.flatMap(plan => plan.retiring)
  const isTargetUp = phase === 'finishing' || services.every(({ isDone }) => isDone)
  const isSettled =
    isTargetUp &&
    routes.isSettled &&
    retiring.every(({ isStarted }) => !isStarted) &&
    (retiring.length === 0 || clock.hasLasted(`stopping ${name} ${app.wanted}`, LIMITS_MS.stopping))
  return (!awaitsDependents(dependents, rollout) && isSettled) || (isLate && !routes.awaitsTakeover)
}
