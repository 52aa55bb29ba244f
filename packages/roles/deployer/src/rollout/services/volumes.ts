/**
 * Who may write to a volume. Pure.
 *
 * Two revisions of a service never do at the same time. Two services do only if a release has both on that volume: a
 * database whose service is renamed is another service, and would destroy its files if it ran beside the old one.
 * The exception is a volume that both revisions call `concurrent`.
 */
import type { RouteGroup, ServiceSpec } from '@hivemind/contracts'
import { sharesNetwork } from '../../applications.ts'
import { needsConversion } from '../../releases/plan/changes.ts'
import { listOf, type Replica } from '../cluster.ts'
import { entrancesOf, volumeResource } from '../names.ts'
import type { Situation, Version } from '../situation.ts'
import { LIMITS_MS } from '../timers.ts'
import { instanceName, isFollowed, routeOf } from './gates.ts'
import type { ReplicaSet } from './replica-set.ts'
import { isDown, isSilent, isYielding, needsStart, reclaimVolumes, start, yieldVolumes } from './replicas.ts'

/** By the resource of a volume, the replicas of an application that write to it, without jobs. */
export type Writers = ReadonlyMap<string, readonly Replica[]>

const writtenBy = (version: Version | undefined, at: Situation): readonly string[] =>
  version?.spec.volumes.filter(({ readOnly }) => !readOnly).map(volume => volumeResource(at.name, volume)) ?? []

const writesAlone = ({ volumes }: ServiceSpec): boolean =>
  volumes.some(({ readOnly, concurrent }) => !readOnly && !concurrent)

/** Whether its replicas cannot run beside those of another revision. */
const stopsFirst = (version: Version | undefined): boolean =>
  version !== undefined && (writesAlone(version.spec) || sharesNetwork(version.spec))

/** Whether its volumes make a service stop before it starts again. */
export const stopsForVolumes = (before: ServiceSpec, after: ServiceSpec): boolean =>
  writesAlone(before) || writesAlone(after) || needsConversion(before, after)

export function writersOf (replicas: readonly Replica[], at: Situation): Writers {
  const uses = replicas.filter(({ isPinned, isJob }) => isPinned && !isJob)
    .flatMap(replica => writtenBy(at.versionOf(replica.revision, 0), at).map(volume => ({ volume, replica })))
  return new Map([...Map.groupBy(uses, ({ volume }) => volume)]
    .map(([volume, users]) => [volume, users.map(({ replica }) => replica)]))
}

/** The replicas of other services that must not run beside a revision. */
function rivalsOf (version: Version, writers: Writers, at: Situation): readonly Replica[] {
  const isShared = (volume: string, other: string): boolean => [at.target, at.fallback]
    .some(release => [version.name, other].every(name => writtenBy(release.get(name), at).includes(volume)))
  return [...new Set(writtenBy(version, at).flatMap(volume =>
    writers.get(volume)?.filter(({ service }) => service !== version.name && !isShared(volume, service)) ?? []))]
}

/** Whether only one revision of a service may run for now. @param replicas - all of the service */
export function isExclusive (name: string, replicas: readonly Replica[], writers: Writers, at: Situation): boolean {
  const [target, fallback] = [at.target.get(name), at.fallback.get(name)].map(one => one?.spec.job ? undefined : one)
  const own = replicas.filter(({ isJob }) => !isJob)
  const needsSolitude = ({ revision }: Replica): boolean => stopsFirst(at.versionOf(revision, 0))
  if ([target, fallback].some(stopsFirst) || own.some(one => one.isLive && needsSolitude(one))) return true
  if (target !== undefined && fallback !== undefined && stopsForVolumes(fallback.spec, target.spec)) return true
  // A release that has failed or was replaced may have left a sole writer, or have taken the volumes away.
  const mayWrite = (one: Replica): boolean => !isDown(one) || !isYielding(one)
  return [target, fallback].some(version => version !== undefined && writtenBy(version, at).length > 0 && (
    own.some(one => one.revision === version.revision && isYielding(one)) ||
    [...own, ...rivalsOf(version, writers, at)].some(one => needsSolitude(one) && mayWrite(one))))
}

/** Whether the balancers send it no more HTTP requests, and it has had time for those that it has. */
function hasFinishedRequests (replica: Replica, at: Situation): boolean {
  const [version, instance] = [at.versionOf(replica.revision, 0), instanceName(replica)]
  if (version === undefined || replica.phase !== 'running') return true
  const routes = entrancesOf(at.name, version).flatMap(one => one.isHttp ? routeOf(one, at) ?? [] : [])
  const isListed = routes.flatMap(({ definition }) => listOf<RouteGroup>(definition['groups']))
    .some(({ instances }) => instances?.includes(instance))
  if (isListed || !routes.map(route => isFollowed(route, at)).every(Boolean)) return false
  return routes.every(route => at.cluster.standingOf(route).instance(instance).open === 0) ||
    at.timers.hasLasted(`last requests ${replica.row.id}`, LIMITS_MS.lastRequests)
}

/** Whether all can start without delay. */
export const isPrepared = ({ members, wanted }: ReplicaSet): boolean =>
  members.length === wanted && members.every(({ phase, hasRun }) => hasRun || phase === 'prepared')

/**
 * Let the replicas of one revision run, once all others have yielded and are down.
 *
 * @param all - of its service
 * @returns the others that have yet to yield; their routes let go of them first
 */
export function passVolumes (
  owner: ReplicaSet, all: readonly Replica[], writers: Writers, at: Situation
): ReadonlySet<Replica> {
  const { members, version } = owner
  const stopped = members.filter(needsStart)
  const rivals = stopped.length === 0 ? [] : rivalsOf(version, writers, at)
  // Only the target takes a volume from another service, or the two would stop each other for ever.
  const isTarget = at.target.get(version.name)?.revision === version.revision
  if (rivals.length > 0 && !(isTarget && isPrepared(owner))) return new Set()
  // One that has never run waits for its turn as it is, unless the owner has to start.
  const others = [...all, ...rivals]
    .filter(({ revision, hasRun }) => revision !== version.revision && (hasRun || stopped.length > 0))
  const yielding = new Set(others.filter(one => !isYielding(one) || one.isStarted))
  for (const replica of yielding) if (hasFinishedRequests(replica, at)) yieldVolumes(replica, at)
  const staying = new Set([...members, ...owner.leaving])
  const isGone = (one: Replica): boolean => isDown(one) || (!one.isPinned && isSilent(one, at))
  const isFree = yielding.size === 0 && others.every(isGone) &&
    all.every(one => staying.has(one) || one.isLive || isGone(one))
  for (const replica of stopped) {
    if (isYielding(replica)) reclaimVolumes(replica, at)
    else if (isFree) start(replica, at)
  }
  return yielding
}
