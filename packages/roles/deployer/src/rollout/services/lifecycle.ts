/**
 * The life of a replica after its creation. It is started, and admitted once it has passed its gates. When it is no
 * longer needed it is *retired*: withdrawn, drained of its requests, stopped and removed, one step in each pass. Pure.
 */
import {
  MACHINE,
  needsSoleWriter,
  type RouteGroup,
  readyReplica,
  startedReplica,
  stoppedReplica
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import type { ServiceVersion } from '../../state/applications.ts'
import { ingressesOf, TAGS } from '../../state/names.ts'
import { listOf, type Replica } from '../../state/snapshot.ts'
import { LIMITS_MS } from '../model/clock.ts'
import { type Cause, change, type Operation, type Planned, remove } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import { areLoaded, instanceName, routeOf } from './gates.ts'
import { isUnhealthyAfterRestart } from './healing.ts'

export const needsStart = ({ isStarted, phase }: Replica): boolean => !isStarted && phase !== 'ended'

/** Whether the program of a replica is certainly not running. */
export const isDown = ({ isStarted, hasRun, phase }: Replica): boolean =>
  !isStarted && (!hasRun || ['stopped', 'ended', 'placing', 'lost'].includes(phase))

/** Whether the node of a replica has not reported for a while. The replica may still be running there. */
export const isSilent = ({ phase, row }: Replica, { clock }: RolloutState, ms: number = LIMITS_MS.silent): boolean =>
  phase === 'unknown' && clock.hasLasted(`silent ${row.id}`, ms)

/**
 * Whether a silent replica can be replaced. One that writes alone to a shared host path may still be writing, so its
 * node must be known to be off.
 */
export function isPresumedGone(replica: Replica, rollout: RolloutState): boolean {
  const { isPinned, isJob, hasRun, hostData, node } = replica
  if (isPinned || !isSilent(replica, rollout)) return false
  return isJob || !hasRun || !hostData.some(needsSoleWriter) || (node !== undefined && rollout.snapshot.isFenced(node))
}

export const start = ({ row }: Replica, rollout: RolloutState): Operation =>
  change(row, { definition: startedReplica(row.definition) }, 'it starts', rollout.lastChangeOf([row]))

/** Make a replica live: the name of its service resolves to it, and its routes will list it. */
export function admit({ row }: Replica, rollout: RolloutState): Operation {
  const definition = readyReplica(row.definition, true)
  return change(row, { definition }, 'it has passed its checks', rollout.lastChangeOf([row]))
}

/** How far a replica is retired. One that is left `running` gets no requests. */
export type EndState = 'removed' | 'stopped' | 'running'

export interface Retirement extends Planned {
  /** The replicas that are not needed, and have not reached their end state yet. */
  readonly retiring: readonly Replica[]
}

export function endStateOf(replica: Replica, fallback: ServiceVersion | undefined, rollout: RolloutState): EndState {
  const { row, node, revision, isPinned } = replica
  if (rollout.isRemoving || node === undefined || (!isPinned && rollout.snapshot.isLeaving(node))) return 'removed'
  // People want to read the output of the replica that made a release fail, and of the jobs of the target.
  if (row.name === rollout.record?.failure?.replica) return 'stopped'
  if (replica.isJob && replica.hasRun && replica.release === rollout.release) return 'stopped'
  if (revision !== fallback?.revision || rollout.target.get(fallback.name)?.revision === revision) return 'removed'
  if (rollout.record?.isWatchOver === true) return 'stopped'
  // The fallback stays until the new release has passed, so that a rollback is quick. It keeps running if a route can
  // keep work away from it, or if other old replicas still use its address.
  const hasRoute = ingressesOf(rollout.name, fallback).some(({ isHttp }) => isHttp)
  return hasRoute || rollout.cachedByDependents.has(fallback.name) ? 'running' : 'stopped'
}

/** @returns the next step towards the end state; none while the replica has to wait, or when it is there */
export function retire(replica: Replica, endState: EndState, rollout: RolloutState): readonly Operation[] {
  const { row, isLive, isStarted, isPinned, hasRun, phase } = replica
  const isGone = isPresumedGone(replica, rollout)
  const cause = rollout.isRemoving || (isPinned && phase !== 'lost') ? undefined : nodeLossCause(replica, rollout)
  const hasNoOtherCause = cause === undefined && !rollout.isRemoving
  // If no entry of the log explains the loss of the node, the reason has to say what was observed.
  const observed = cause !== null ? '' : phase === 'lost' ? ', since its node has left' : ', since its node is silent'
  if (isLive) {
    const fields = { definition: readyReplica(row.definition, false) }
    return hasNoOtherCause && isUnhealthyAfterRestart(replica)
      ? [change(row, fields, 'it is withdrawn, since it fails its health check', row.changedIndex)]
      : [change(row, fields, `it is withdrawn${observed}`, cause)]
  }
  if (isStarted) {
    const mayStop = isDrained(replica, rollout) && endState !== 'running'
    return mayStop ? [change(row, { definition: stoppedReplica(row.definition) }, `it stops${observed}`, cause)] : []
  }
  const mayRemove = endState === 'removed' && (isDown(replica) || isGone)
  // The removal follows from the stop. The last change of the application may be a later, unrelated order.
  const origin = hasNoOtherCause && hasRun ? row.changedIndex : cause
  return mayRemove ? [remove(row, `it is not needed any more${observed}`, origin)] : []
}

/**
 * The log entry that has taken the node of a replica away, such as a drain. The result is undefined if the node is
 * still there, and null if it is gone but no entry says so.
 */
export function nodeLossCause(replica: Replica, rollout: RolloutState): Cause {
  const { node, phase, row } = replica
  const name = node?.name ?? row.tags[TAGS.machine] ?? ''
  const machine = rollout.snapshot.find(MACHINE.name, name)
  if (phase === 'lost') return machine?.changedIndex ?? (name === '' ? null : { removed: `${MACHINE.name}/${name}` })
  if (node !== undefined && rollout.snapshot.isLeaving(node)) return node.drainedIndex ?? machine?.changedIndex
  return isSilent(replica, rollout) ? (node?.failedIndex ?? null) : undefined
}

const sendsTo = ({ definition }: ResourceRow, instance: string): boolean =>
  listOf<RouteGroup>(definition['groups']).some(({ weight, instances }) => weight > 0 && instances?.includes(instance))

const hasInstances = ({ definition }: ResourceRow): boolean =>
  listOf<RouteGroup>(definition['groups']).some(({ instances = [] }) => instances.length > 0)

/** Whether the agent of a balancer has gone away so recently that it may only be restarting. */
export const awaitsBalancer = ({ snapshot, clock }: Pick<RolloutState, 'snapshot' | 'clock'>): boolean =>
  snapshot.absentBalancers.map(({ id }) => clock.hasLasted(`absent ${id}`, LIMITS_MS.absentBalancer)).includes(false)

/**
 * Whether a withdrawn replica can stop without failing a request: no route lists it, cached lookups of its name have
 * expired, and its open requests have ended or have had their grace period.
 */
function isDrained(replica: Replica, rollout: RolloutState): boolean {
  const { row, phase, revision } = replica
  const instance = instanceName(replica)
  const version = rollout.versionOf(revision)
  const ingresses = version === undefined ? [] : ingressesOf(rollout.name, version)
  const routes = ingresses.flatMap(one => routeOf(one, rollout) ?? [])
  if (routes.some(route => sendsTo(route, instance))) return false
  if (phase !== 'running' && phase !== 'unknown') return true
  const areNamesGone = rollout.clock.hasLasted(`withdrawn ${row.id}`, LIMITS_MS.names)
  if (!areLoaded(routes, rollout)) return false
  // nginx runs on without its agent, and knows nothing of the successors.
  if (phase === 'running' && routes.some(hasInstances) && awaitsBalancer(rollout)) return false
  const isBusy = routes
    .map(route => rollout.snapshot.routeStatus(route, { row }).instance(instance))
    .some(({ state, open }) => state === 'serving' || open > 0)
  const graceMs = (version?.spec.container.stopSeconds ?? 0) * 1_000
  return (!isBusy || rollout.clock.hasLasted(`open ${row.id}`, graceMs)) && areNamesGone
}
