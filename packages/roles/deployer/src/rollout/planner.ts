/**
 * The planner compares what each application should have with a snapshot of the cluster, and returns the operations
 * that bring it one step closer. Like the reconciler of Nomad's scheduler, it changes nothing itself. Pure.
 *
 * Any subset of the operations may reach the log, at any time. The next plan follows from whatever is there then, so a
 * new holder of the role continues where the last one has stopped.
 */

import { POOL, ROUTE } from '@hivemind/contracts'
import { APP } from '../kinds.ts'
import type { Application } from '../state/applications.ts'
import { disposableVolumes } from '../state/preview-volumes.ts'
import type { Snapshot } from '../state/snapshot.ts'
import { type DependentsPlan, planDependents } from './dependents/dependents-plan.ts'
import type { Clock } from './model/clock.ts'
import { planHomes } from './model/homes.ts'
import { type Operation, operationsOf, type Planned, remove } from './model/operations.ts'
import { RolloutState } from './model/rollout-state.ts'
import { planTransition } from './phases.ts'
import { planConversion } from './resources/default-backups.ts'
import { type MarksPlan, planMarks } from './resources/marks.ts'
import {
  type NetworkDefinition,
  networksCreatedBy,
  planNetworks,
  planPools,
  planVolumes
} from './resources/provisions.ts'
import { awaitsData, deleteVolume, planDiscards, planRestores } from './resources/restores.ts'
import { planRoutes } from './resources/routes.ts'
import { planVariables } from './resources/variables.ts'
import { planRuns, type RunsPlan } from './runs/runs-plan.ts'
import { awaitsBalancer } from './services/lifecycle.ts'
import { planServices, type ServicePlan } from './services/service-plan.ts'
import { planShadow, type ShadowPlan } from './shadows/shadow-plan.ts'
import { planSnapshots } from './snapshots/snapshot-plan.ts'
import { planStarts } from './stops.ts'

export interface ApplicationPlan extends Planned {
  readonly rollout: RolloutState
  /** Null if the application cannot be read. Nothing of it is touched then. */
  readonly services: readonly ServicePlan[] | null
  readonly dependents?: DependentsPlan
  readonly shadow?: ShadowPlan
  readonly runs?: RunsPlan
  readonly marks?: MarksPlan
  /** The networks for which this plan has chosen a subnet. */
  readonly newNetworks?: readonly NetworkDefinition[]
}

/** @param refusals - by application, why the log has refused one of its operations in the previous pass */
export function planApplications(
  snapshot: Snapshot,
  clock: Clock,
  refusals: ReadonlyMap<string, string>
): readonly ApplicationPlan[] {
  const plans: ApplicationPlan[] = []
  const reserved: NetworkDefinition[] = []
  awaitsBalancer({ snapshot, clock }) // The time counts from a balancer's loss, so a dead one delays no later rollout.
  const conversion = planConversion(snapshot, clock)
  for (const name of snapshot.names) {
    const plan = planApplication(new RolloutState(name, snapshot, clock), reserved, refusals.get(name))
    plans.push(conversion?.app === name ? { ...plan, operations: [...plan.operations, conversion.operation] } : plan)
    reserved.push(...(plan.newNetworks ?? []))
  }
  return plans
}

/** @param reserved - the networks that other plans of this pass create, so that no two get the same subnet */
export function planApplication(
  rollout: RolloutState,
  reserved: readonly NetworkDefinition[] = [],
  refusal?: string
): ApplicationPlan {
  if (!isReadable(rollout)) return { rollout, services: null, operations: [] }
  if (awaitsData(rollout)) return { rollout, services: [], operations: [] }

  const { application, snapshot, name } = rollout
  const replicas = snapshot.replicasOf(name)
  const networks = planNetworks(rollout, reserved)
  const marks = planMarks(rollout)
  const volumes = planVolumes(rollout)
  const workload = planServices(replicas, rollout)
  const { services } = workload
  const dependents = planDependents(services, rollout)
  const runs = planRuns(replicas, rollout)
  // A service that has never started takes no requests away from other routes.
  const exposed = services.filter(({ service }) => !rollout.awaitsFirstStart || !rollout.stopped.has(service.name))
  const routes = planRoutes(exposed, rollout)
  const starts = planStarts(services, routes.isSettled, rollout)
  const pools = planPools(services, rollout)
  const shadow = planShadow(rollout, [...reserved, ...networksCreatedBy(networks.operations)])
  const restores = planRestores(rollout)
  const discards = planDiscards(services, dependents, rollout)
  const snapshots = planSnapshots(services, rollout)
  const variables = planVariables(rollout)
  const operations = operationsOf([
    planHomes(replicas, rollout),
    networks,
    marks,
    volumes,
    workload,
    dependents,
    runs,
    routes,
    pools,
    shadow,
    restores,
    snapshots,
    variables,
    starts,
    discards
  ])
  const plan = {
    rollout,
    services,
    dependents,
    shadow,
    runs,
    marks,
    operations,
    newNetworks: networksCreatedBy(operations)
  }
  if (application === undefined || rollout.awaitsFirstStart) return plan

  if (rollout.isRemoving) {
    const isEmpty = operations.length === 0 && services.length === 0 && runs.isEmpty && restores.isDone
    return isEmpty ? { ...plan, operations: finishRemoval(application, snapshot) } : plan
  }

  const transition = planTransition(application, { services, dependents, routes, shadow, refusal }, rollout)
  if (transition === null) return plan
  // The operations above lead to the present target, so they are wrong once another release becomes the target.
  const stillValid = transition.changesTarget ? [] : operations
  return { ...plan, operations: [...stillValid, transition.operation] }
}

/**
 * Whether the target and the fallback are complete. A service whose revision cannot be read would look like one that
 * the release does not have, and its replicas would be removed.
 */
function isReadable({ application, snapshot, name, release, target, fallback, isTrial }: RolloutState): boolean {
  if (application === undefined) return snapshot.find(APP.name, name) === undefined
  const isWhole = (number: number, { size }: ReadonlyMap<string, unknown>): boolean => {
    const services = application.releases.get(number)?.services
    return number === 0 || (services !== undefined && Object.keys(services).length === size)
  }
  const isReplaced = isTrial && release !== application.app.wanted
  return (isReplaced || isWhole(release, target)) && isWhole(isTrial ? application.app.serving : 0, fallback)
}

/** Remove the application itself once nothing but volumes is left of it. A preview deletes its own volumes first. */
function finishRemoval({ row }: Application, snapshot: Snapshot): readonly Operation[] {
  const ownsMore = [ROUTE.name, POOL.name].some(kind => snapshot.ownedBy(row.name, kind).length > 0)
  if (ownsMore || snapshot.clonesOf(row.name).length > 0) return []
  const volumes = disposableVolumes(row.name, snapshot)
  if (volumes.length > 0) return volumes.flatMap(volume => deleteVolume(volume, 'its preview has ended', snapshot))
  return [remove(row, 'none of its replicas or routes is left')]
}
