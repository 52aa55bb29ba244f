/**
 * Keeps a revision at its number of replicas, as a ReplicaSet of Kubernetes does: it chooses the replicas that stay,
 * and creates the missing ones. `update.ts` retires the replicas that no set keeps. Pure.
 */

import type { ServiceVersion } from '../../state/applications.ts'
import { ingressesOf, TAGS } from '../../state/names.ts'
import type { Machine, Replica } from '../../state/snapshot.ts'
import { awaitsFormerHome, freeHomeNodes } from '../model/homes.ts'
import type { Planned } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import { candidateNodes, isIncurable } from './healing.ts'
import { freeHostNames } from './host-names.ts'
import { isPresumedGone, nodeLossCause } from './lifecycle.ts'
import { createReplica, missingPrerequisite, type NewReplica } from './new-replica.ts'
import { replacesLoneWorker } from './volumes.ts'

/** A route lists the replicas of two revisions, and its definition has at most 16 KiB. */
export const ROUTED_REPLICAS_MAX = 300

export interface ReplicaSet extends Planned {
  readonly version: ServiceVersion
  readonly wanted: number
  /** The replicas that stay. */
  readonly members: readonly Replica[]
  /** The replicas that are being replaced, and serve until their successors do. */
  readonly leaving: readonly Replica[]
  /** Why the missing replicas cannot be created; empty if they can. */
  readonly blockedBy: string
}

/**
 * @param all - the replicas of all revisions of the service
 * @param isStarted - whether new replicas start at once, or are only prepared
 */
export function planReplicaSet(
  version: ServiceVersion,
  all: readonly Replica[],
  isStarted: boolean,
  rollout: RolloutState
): ReplicaSet {
  const own = all.filter(({ revision }) => revision === version.revision)
  const unfit = new Map(
    own
      .map(replica => [replica, replacementReason(replica, version, rollout)] as const)
      .filter(([, reason]) => reason !== '')
  )
  // A stopping replica may use all of its grace period before it can start again. A rollback does not wait for that.
  for (const one of own)
    if (isStarted && rollout.phase === 'returning' && one.phase === 'stopping') unfit.set(one, 'it is still stopping')
  const fit = bestFirst(own.filter(replica => !unfit.has(replica)))
  if (version.spec.runtime?.global && version.replicas > 0) return planGlobalSet(version, own, fit, isStarted, rollout)

  // Each machine of the service's pool gets one replica. The rest of the wanted number may run anywhere.
  const machines = machinesOf(version, fit, rollout)
  const rest = Math.max(0, version.replicas - machines.length)
  const anywhere = fit.filter(({ row }) => row.tags[TAGS.machine] === undefined).slice(0, rest)
  const members = [...machines.flatMap(({ replica }) => replica ?? []), ...anywhere]
  const vacancies: ReadonlyArray<Machine | undefined> = [
    ...machines.filter(({ replica }) => replica === undefined).map(({ machine }) => machine),
    ...Array.from({ length: rest - anywhere.length }, () => undefined)
  ]

  const blockedBy = vacancies.length === 0 ? '' : missingPrerequisite(version, rollout)
  const names = freeNames(version, own)
  const replaced = [...unfit]
  const hostNames = freeHostNames(version, all, members, rollout)
  const homeNodes = freeHomeNodes(version, members, rollout)
  const replacesWorker = replacesLoneWorker(version.name, all, rollout)
  const incurable = [...unfit.keys()].filter(replica => isIncurable(replica, version, rollout))
  const operations = (blockedBy === '' ? vacancies : []).map((machine, index) => {
    const hint = homeNodes.next().value ?? hintFor(replaced[index]?.[0], incurable, version, fit, rollout)
    const grounds = creationReason(rollout, machine, replaced[index])
    const name = names.next().value
    const hostname = hostNames.next().value
    return createReplica(version, { name, hostname, isStarted, machine, hint, replacesWorker, ...grounds }, rollout)
  })

  const wanted = machines.length + rest
  const kept = new Set(members)
  const leaving = bestFirst(
    own.filter(replica => replica.isLive && !kept.has(replica) && replica.phase !== 'lost')
  ).slice(0, wanted - members.filter(({ isLive }) => isLive).length)
  return { version, wanted, members, leaving, blockedBy, operations }
}

/** A global service has a replica on each eligible node, like a DaemonSet. No replica is replaced on another node. */
function planGlobalSet(
  version: ServiceVersion,
  own: readonly Replica[],
  fit: readonly Replica[],
  isStarted: boolean,
  rollout: RolloutState
): ReplicaSet {
  const { snapshot } = rollout
  const byNode = new Map(fit.toReversed().map(replica => [replica.row.definition['hint'], replica]))
  const nodes = snapshot
    .eligibleNodes(version.spec)
    .filter(node => !snapshot.isLeaving(node))
    .filter(node => snapshot.runsContainers(node) || byNode.get(node.id)?.node !== undefined)
    .slice(0, ingressesOf(rollout.name, version).length > 0 ? ROUTED_REPLICAS_MAX : undefined)
  const members = nodes.flatMap(({ id }) => byNode.get(id) ?? [])
  const vacancies = nodes.filter(({ id }) => !byNode.has(id))
  const missing = vacancies.length === 0 ? '' : missingPrerequisite(version, rollout)
  const architecture = snapshot.imageArchitecture(version.spec.image)
  const need = architecture === undefined ? '' : ` (its image is for ${architecture})`
  const blockedBy = nodes.length === 0 ? `no node is eligible for it${need}` : missing
  const names = freeNames(version, own)
  const operations = (blockedBy === '' ? vacancies : []).map(node => {
    const reason = `its service is global, and ${node.name} has none`
    return createReplica(version, { name: names.next().value, isStarted, hint: node.id, reason }, rollout)
  })
  // The last replica keeps serving, even on a drained node.
  const leaving = members.some(({ isLive }) => isLive)
    ? []
    : bestFirst(own.filter(({ isLive, phase }) => isLive && phase !== 'lost')).slice(0, 1)
  return { version, wanted: Math.max(1, nodes.length), members, leaving, blockedBy, operations }
}

/** Why a replica needs a successor; empty if it does not. */
function replacementReason(replica: Replica, version: ServiceVersion, rollout: RolloutState): string {
  const { node, phase, isLive, isPinned, release, exit } = replica
  if (phase === 'lost') return 'its node has left the cluster'
  // How a replica has behaved in an earlier trial says nothing about this trial.
  if (!isLive && release !== rollout.release && rollout.isChanged(version)) return 'it is left from an earlier release'
  // The successor of a service that only sets something up would do that a second time.
  if (phase === 'ended' && exit?.outcome === 'finished') return ''
  if (awaitsFormerHome(replica, rollout)) return 'its service has given up its node'
  // A replica moves together with its volumes, stays with its host paths, or waits for its node.
  if (isPinned) return ''
  if (isPresumedGone(replica, rollout)) return `${node?.name ?? 'its node'} does not report`
  if (node !== undefined && rollout.snapshot.isLeaving(node)) return `${node.name} is drained`
  if (isIncurable(replica, version, rollout)) return 'it fails its health check, and restarts have not helped'
  return replica.row.tags[TAGS.movesTo] === undefined ? '' : `${node?.name} has too many replicas of its service`
}

/** Sort working replicas first. Among equals the nodes take turns, so that scaling down keeps the replicas spread. */
function bestFirst(replicas: readonly Replica[]): readonly Replica[] {
  const penalty = ({ isLive, isStarted, phase }: Replica): number =>
    (isLive ? 0 : 4) + (phase === 'running' ? 0 : 2) + (isStarted ? 0 : 1)
  return [...Map.groupBy(replicas, ({ row }) => row.parent).values()]
    .flatMap(neighbours => neighbours.map((replica, place) => ({ replica, place })))
    .sort((one, other) => penalty(one.replica) - penalty(other.replica) || one.place - other.place)
    .map(({ replica }) => replica)
}

/** The machines of the service's pool that can have a replica, each with the replica that it has. */
function machinesOf({ spec, replicas }: ServiceVersion, fit: readonly Replica[], { snapshot }: RolloutState) {
  if (spec.pool === undefined || replicas === 0) return []
  const taken = new Map(fit.toReversed().map(replica => [replica.row.tags[TAGS.machine], replica]))
  return snapshot
    .machinesOf(spec.pool)
    .map(machine => ({ machine, replica: taken.get(machine.node.name) }))
    .filter(({ machine, replica }) => replica !== undefined || snapshot.takesGuests(machine.node))
    .slice(0, ROUTED_REPLICAS_MAX)
}

/**
 * The node that a successor should get, in the cases where `placement` cannot know that the old node is a bad choice.
 * Nothing records which unfit replicas have a successor already. So `old` is a guess, and the nodes of all incurable
 * replicas are avoided.
 */
function hintFor(
  old: Replica | undefined,
  incurable: readonly Replica[],
  version: ServiceVersion,
  fit: readonly Replica[],
  rollout: RolloutState
): string | undefined {
  if (old === undefined || incurable.length === 0) return old?.row.tags[TAGS.movesTo]
  const nodes = candidateNodes(version, fit, rollout)
    .map(({ id }) => id)
    .filter(id => id !== old.row.parent)
  return nodes.find(id => incurable.every(({ row }) => row.parent !== id)) ?? nodes[0]
}

function creationReason(
  rollout: RolloutState,
  machine?: Machine,
  replaced?: readonly [Replica, string]
): Pick<NewReplica, 'reason' | 'cause' | 'isFailover'> {
  // The cause is the new machine or the new release, whichever came later.
  if (machine !== undefined)
    return { reason: `it is for the machine ${machine.node.name}`, cause: rollout.lastChangeOf([machine.row]) }
  if (replaced === undefined) return { reason: 'its service needs it' }
  const [old, reason] = replaced
  const isOwnDecision = [TAGS.healed, TAGS.movesTo].some(tag => tag in old.row.tags)
  const cause = nodeLossCause(old, rollout)
  return {
    reason: `it replaces ${old.row.name}: ${reason}`,
    isFailover: old.phase === 'unknown' || old.phase === 'lost',
    cause: cause === undefined && isOwnDecision ? old.row.changedIndex : cause
  }
}

/** The lowest free names. A holder that repeats a write chooses the same name, so the log refuses a duplicate. */
function* freeNames({ revision }: ServiceVersion, own: readonly Replica[]): Generator<string, never, void> {
  const used = new Set(own.map(({ row }) => row.name))
  for (let number = 1; ; number++) if (!used.has(`${revision}.${number}`)) yield `${revision}.${number}`
}
