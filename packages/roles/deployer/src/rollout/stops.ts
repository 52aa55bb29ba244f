/**
 * The order of `app stop` and `app start`. As in Compose, a service stops after those that depend on it, and starts
 * after those that it depends on. Pure.
 */
import { type ServiceVersion, withDependencies } from '../state/applications.ts'
import type { Replica } from '../state/snapshot.ts'
import { type Planned, patch } from './model/operations.ts'
import type { RolloutState } from './model/rollout-state.ts'
import type { ServicePlan } from './services/service-plan.ts'

type Plans = ReadonlyMap<string, ServicePlan>

/** @returns a function that holds the plan of a service back until it is its turn, given the plans before it */
export function stopOrderOf(
  order: readonly ServiceVersion[],
  replicas: readonly Replica[],
  rollout: RolloutState
): (plan: ServicePlan, earlier: Plans) => ServicePlan {
  const { stopped, starting } = rollout
  if (stopped.size + starting.size === 0) return plan => plan
  const running = new Set(
    replicas.filter(({ phase }) => ['running', 'stopping'].includes(phase)).map(one => one.service)
  )
  const used = new Set(
    order
      .filter(({ name }) => stopped.has(name) && running.has(name))
      .flatMap(({ spec }) => spec.dependsOn.map(({ service }) => service))
  )
  const needed = withDependencies(order, ({ name }) => used.has(name))
  return (plan, earlier) => {
    const { name } = plan.service
    if (stopped.has(name)) return needed.has(name) ? { ...plan, operations: [] } : plan
    const isDue = starting.has(name) && (plan.next?.wanted ?? 0) > 0 && !plan.replicas.some(one => one.isStarted)
    const service = isDue ? awaitedBy(name, earlier, rollout) : undefined
    if (service === undefined) return plan
    return { ...plan, next: undefined, blocker: { service, isIdle: false }, operations: [] }
  }
}

/** A job does not run again, so its dependencies take its place. */
function awaitedBy(name: string, plans: Plans, { target }: RolloutState): string | undefined {
  const waiting = new Set([name])
  for (const one of waiting) {
    for (const { service, condition } of target.get(one)?.spec.dependsOn ?? []) {
      const { job, isDone = true, next } = plans.get(service) ?? {}
      const isUp = condition === 'started' && next?.members.some(({ phase }) => phase === 'running')
      if (job !== undefined) waiting.add(service)
      else if (!isDone && !isUp) return service
    }
  }
  return undefined
}

/** Record which starts are over. A client waits for that, so the balancers must know the replicas first. */
export function planStarts(plans: readonly ServicePlan[], areRoutesSettled: boolean, rollout: RolloutState): Planned {
  const { application, starting } = rollout
  const left = plans.filter(({ service, isDone }) => starting.has(service.name) && !isDone).map(one => one.service.name)
  if (application === undefined || !areRoutesSettled || left.length === starting.size) return { operations: [] }
  return { operations: [patch(application.row, { starting: left }, 'services have started')] }
}
