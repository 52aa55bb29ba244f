/** Finds the services that fail for what they depend on, and the stopped services that they lack. Pure. */
import type { Problem } from '@hivemind/role'
import { problem } from '../../problem-types.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import { healingRestartsOf } from '../services/healing.ts'
import type { ServicePlan } from '../services/service-plan.ts'
import type { Retest } from './retest.ts'

/** @param plans - in their start order */
export function dependentProblems(
  plans: readonly ServicePlan[],
  failed: ReadonlyMap<string, Retest>,
  rollout: RolloutState
): readonly Problem[] {
  const app = rollout.name
  /** For each service, the stopped ones among itself and its peers. */
  const stopped = new Map<string, readonly string[]>()
  const failing: Array<{ service: string; why: string; lacks: readonly string[] }> = []
  for (const plan of plans) {
    const { name: service, target } = plan.service
    const links = rollout.target.get(service)?.spec.dependsOn ?? []
    const lacks = [...new Set(links.flatMap(link => stopped.get(link.service) ?? []))]
    stopped.set(service, target?.replicas === 0 && plan.job === undefined ? [service, ...lacks] : lacks)
    const why = failed.get(service)?.problem ?? (lacks.length > 0 ? lastingFailure(plan, rollout) : undefined)
    if (why !== undefined) failing.push({ service, why, lacks })
  }
  const pairs = failing.flatMap(({ service, lacks }) => lacks.map(peer => ({ service, peer })))
  const objectOf = (service: string) => `app/${app}/${service}` as const
  return [
    ...[...Map.groupBy(pairs, ({ peer }) => peer)].map(([service, all]) =>
      problem('dependency-stopped', objectOf(service), {
        app,
        service,
        dependents: all.map(one => one.service),
        isStopped: rollout.stopped.has(service)
      })
    ),
    ...failing.map(({ service, why, lacks }) =>
      problem('dependent-fails', objectOf(service), { app, service, why }, { dependsOn: lacks.map(objectOf) })
    )
  ]
}

/** A repeated test ends when healing replaces its replica, although the service goes on failing. */
function lastingFailure(plan: ServicePlan, rollout: RolloutState): string | undefined {
  const {
    service: { target, replicas },
    next,
    passed,
    gates
  } = plan
  if (target === undefined || rollout.isChanged(target) || passed >= (next?.wanted ?? 0)) return undefined
  const unfit = replicas.filter(one => gates.get(one)?.isPassed !== true && one.health !== 'healthy')
  if (unfit.some(one => one.health === 'unhealthy' || healingRestartsOf(one) > 0)) return 'it fails its health check'
  return unfit.some(({ restarts }) => restarts > 0) ? 'its program keeps exiting' : undefined
}
