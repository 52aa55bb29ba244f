/** Which replicas of a revision stay, which are missing, and which are too many. Pure. */
import type { Machine, Replica } from '../cluster.ts'
import { entrancesOf, TAGS } from '../names.ts'
import type { Situation, Version } from '../situation.ts'
import { isIncurable } from './healing.ts'
import { create, departureOf, isSilent, lackOf, type NewReplica } from './replicas.ts'
import { homesOf } from './spreading.ts'

/** A route lists those of two revisions, and its definition has at most 16 KiB. */
export const ROUTED_REPLICAS_MAX = 300

export interface ReplicaSet {
  readonly version: Version
  readonly wanted: number
  /** Those that it keeps. */
  readonly members: readonly Replica[]
  /** Those that serve until their successors do. */
  readonly leaving: readonly Replica[]
  /** Why it cannot get those that it lacks; empty if it can. */
  readonly lack: string
}

/** Why a replica needs a successor; empty if it does not. One with volumes moves with them, or waits for its node. */
function unfitnessOf (replica: Replica, version: Version, at: Situation): string {
  const { node, phase, isLive, isPinned, release, exit } = replica
  if (phase === 'lost') return 'its node has left the cluster'
  // What it has done in an earlier trial says nothing about this one.
  if (!isLive && release !== at.release && at.isChanged(version)) return 'it is left from an earlier release'
  // A service that only sets something up would do so again.
  if (isPinned || (phase === 'ended' && exit?.outcome === 'finished')) return ''
  if (isSilent(replica, at)) return `${node?.name ?? 'its node'} does not report`
  if (node !== undefined && at.cluster.isLeaving(node)) return `${node.name} is drained`
  if (isIncurable(replica, version, at)) return 'it fails its health check, and restarts have not helped'
  return replica.row.tags[TAGS.movesTo] === undefined ? '' : `${node?.name} has too many replicas of its service`
}

/** Those that work first, and of them the first on each node, so that scaling down keeps them spread. */
function byWorth (replicas: readonly Replica[]): readonly Replica[] {
  const lossOf = ({ isLive, isStarted, phase }: Replica): number =>
    (isLive ? 0 : 4) + (phase === 'running' ? 0 : 2) + (isStarted ? 0 : 1)
  return [...Map.groupBy(replicas, ({ row }) => row.parent).values()]
    .flatMap(neighbours => neighbours.map((replica, place) => ({ replica, place })))
    .sort((one, other) => lossOf(one.replica) - lossOf(other.replica) || one.place - other.place)
    .map(({ replica }) => replica)
}

/** The machines of its pool that can have a replica, each with the one that it has. */
function machinesOf ({ spec, replicas }: Version, fit: readonly Replica[], { cluster }: Situation) {
  if (spec.pool === undefined || replicas === 0) return []
  const taken = new Map(fit.toReversed().map(replica => [replica.row.tags[TAGS.machine], replica]))
  return cluster.machinesOf(spec.pool).map(machine => ({ machine, replica: taken.get(machine.node.name) }))
    .filter(({ machine, replica }) => replica !== undefined || cluster.takesGuests(machine.node))
    .slice(0, ROUTED_REPLICAS_MAX)
}

/**
 * Choose the replicas of a revision, and create those that it lacks.
 *
 * @param all - of the service
 * @param isStarted - whether new ones start at once
 */
export function maintain (version: Version, all: readonly Replica[], isStarted: boolean, at: Situation): ReplicaSet {
  const own = all.filter(({ revision }) => revision === version.revision)
  const unfit = new Map(own.map(one => [one, unfitnessOf(one, version, at)] as const).filter(([, why]) => why !== ''))
  // It may take all of its grace period before it can start again, and a failed release would work on meanwhile.
  for (const one of own)
    if (isStarted && at.phase === 'returning' && one.phase === 'stopping') unfit.set(one, 'it is still stopping')
  const fit = byWorth(own.filter(replica => !unfit.has(replica)))
  if (version.spec.runtime?.global && version.replicas > 0) return maintainGlobal(version, own, fit, isStarted, at)
  const machines = machinesOf(version, fit, at)
  const others = Math.max(0, version.replicas - machines.length)
  const anywhere = fit.filter(({ row }) => row.tags[TAGS.machine] === undefined).slice(0, others)
  const members = [...machines.flatMap(({ replica }) => replica ?? []), ...anywhere]
  const lacking: ReadonlyArray<Machine | undefined> = [
    ...machines.filter(({ replica }) => replica === undefined).map(({ machine }) => machine),
    ...Array.from({ length: others - anywhere.length }, () => undefined)
  ]
  const lack = lacking.length === 0 ? '' : lackOf(version, at)
  const [names, replaced] = [freeNames(version, own), [...unfit]]
  const incurable = [...unfit.keys()].filter(replica => isIncurable(replica, version, at))
  for (const [index, machine] of (lack === '' ? lacking : []).entries()) {
    const hint = hintFor(replaced[index]?.[0], incurable, version, fit, at)
    create(
      version,
      { name: names.next().value, isStarted, machine, hint, ...reasonOf(at, machine, replaced[index]) },
      at
    )
  }
  const [wanted, kept] = [machines.length + others, new Set(members)]
  const leaving = byWorth(own.filter(replica => replica.isLive && !kept.has(replica) && replica.phase !== 'lost'))
    .slice(0, wanted - members.filter(({ isLive }) => isLive).length)
  return { version, wanted, members, leaving, lack }
}

/** A global service has a replica on each eligible node. One that loses its node gets no successor elsewhere. */
function maintainGlobal (
  version: Version, own: readonly Replica[], fit: readonly Replica[], isStarted: boolean, at: Situation
): ReplicaSet {
  const { cluster } = at
  const taken = new Map(fit.toReversed().map(replica => [replica.row.definition['hint'], replica]))
  const nodes = cluster
    .eligibleNodes(version.spec)
    .filter(
      node => !cluster.isLeaving(node) && (cluster.runsContainers(node) || taken.get(node.id)?.node !== undefined)
    )
    .slice(0, entrancesOf(at.name, version).length > 0 ? ROUTED_REPLICAS_MAX : undefined)
  const members = nodes.flatMap(({ id }) => taken.get(id) ?? [])
  const lacking = nodes.filter(({ id }) => !taken.has(id))
  const lack = nodes.length === 0 ? 'no node is eligible for it' : lacking.length === 0 ? '' : lackOf(version, at)
  const names = freeNames(version, own)
  for (const { id: hint, name } of lack === '' ? lacking : [])
    create(
      version,
      { name: names.next().value, isStarted, hint, why: `its service is global, and ${name} has none` },
      at
    )
  // The last replica serves on, even on a drained node.
  const leaving = members.some(({ isLive }) => isLive)
    ? []
    : byWorth(own.filter(({ isLive, phase }) => isLive && phase !== 'lost')).slice(0, 1)
  return { version, wanted: Math.max(1, nodes.length), members, leaving, lack }
}

/**
 * The node for a successor, where `placement` would not know that the old node is no good. Nothing records which unfit
 * replicas have a successor already, so `old` is a guess, and the nodes of all incurable ones are avoided.
 */
function hintFor (
  old: Replica | undefined,
  incurable: readonly Replica[],
  version: Version,
  fit: readonly Replica[],
  at: Situation
): string | undefined {
  if (old === undefined || incurable.length === 0) return old?.row.tags[TAGS.movesTo]
  const homes = homesOf(version, fit, at).map(({ id }) => id).filter(id => id !== old.row.parent)
  return homes.find(id => incurable.every(({ row }) => row.parent !== id)) ?? homes[0]
}

function reasonOf (
  at: Situation, machine?: Machine, replaced?: readonly [Replica, string]
): Pick<NewReplica, 'why' | 'cause'> {
  // Either the machine is new, or the release.
  if (machine !== undefined)
    return { why: `it is for the machine ${machine.node.name}`, cause: at.latestOf([machine.row]) }
  if (replaced === undefined) return { why: 'its service needs it' }
  const [old, why] = replaced
  const isOwnDecision = [TAGS.healed, TAGS.movesTo].some(tag => tag in old.row.tags)
  const cause = departureOf(old, at)
  return {
    why: `it replaces ${old.row.name}: ${why}`,
    cause: cause === undefined && isOwnDecision ? old.row.changedIndex : cause
  }
}

/** A holder that does not know whether its write has arrived chooses the same name again. */
function * freeNames ({ revision }: Version, own: readonly Replica[]): Generator<string, never, void> {
  const used = new Set(own.map(({ row }) => row.name))
  for (let number = 1; ; number++) if (!used.has(`${revision}.${number}`)) yield `${revision}.${number}`
}
