/**
 * Decides which replicas may write to a volume, and hands a volume over from one revision to the next. A host path with
 * data counts as a volume here. Pure.
 *
 * Two revisions of a service never write to a volume at the same time, unless both call it `concurrent`. Two services
 * do so only if one release has both on that volume. A database whose service is renamed counts as another service,
 * and would destroy its files if it ran beside the old one.
 */
import {
  isHostData,
  needsSoleWriter,
  type ReplicaFields,
  type RouteGroup,
  type ServiceSpec,
  serviceMounts,
  stoppedReplica,
  volumeResourceName
} from '@hivemind/contracts'
import { needsConversion, type ServiceVersion, sharesNetwork } from '../../state/applications.ts'
import { ingressesOf, TAGS, volumeResource } from '../../state/names.ts'
import { listOf, type Replica } from '../../state/snapshot.ts'
import { supportsKeptWrites } from '../../stored.ts'
import { LIMITS_MS } from '../model/clock.ts'
import { change, type Operation, type Planned, remove } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import { areLoaded, instanceName, routeOf } from './gates.ts'
import { isDown, isPresumedGone, isSilent, needsStart, retire, start } from './lifecycle.ts'
import type { ReplicaSet } from './replica-set.ts'

/** By the resource of a volume or by a host path, the replicas of an application that write to it, without jobs. */
export type Writers = ReadonlyMap<string, readonly Replica[]>

function writtenBy(version: ServiceVersion | undefined, rollout: RolloutState): readonly string[] {
  if (version === undefined) return []
  const volumes = version.spec.volumes.filter(({ readOnly }) => !readOnly)
  const hostData = serviceMounts(version.spec).filter(isHostData)
  return [...volumes.map(volume => volumeResource(rollout.name, volume)), ...hostData.map(({ source }) => source)]
}

const writesAlone = (spec: ServiceSpec): boolean => serviceMounts(spec).some(needsSoleWriter)

/** Whether the replicas of a revision cannot run beside those of another revision. */
export const stopsFirst = (version: ServiceVersion | undefined): boolean =>
  version !== undefined && (writesAlone(version.spec) || sharesNetwork(version.spec))

/** Whether its volumes make a service stop before it starts again. */
export const stopsForVolumes = (before: ServiceSpec, after: ServiceSpec): boolean =>
  writesAlone(before) || writesAlone(after) || needsConversion(before, after)

/** Whether its volumes, a shared network or its file make a service stop before it starts again. */
export const stopsToUpdate = (before: ServiceSpec, after: ServiceSpec): boolean =>
  stopsForVolumes(before, after) || [before, after].some(spec => sharesNetwork(spec) || spec.stopsFirst)

/** Whether the release on trial updates a service with `stop-first`. A rollback to a file without that key does too. */
export function isStopFirstUpdate(name: string, { target, fallback }: RolloutState): boolean {
  const after = target.get(name)
  const before = fallback.get(name)
  return (
    after !== undefined &&
    before !== undefined &&
    after.revision !== before.revision &&
    !after.spec.job &&
    [after, before].some(({ spec }) => spec.stopsFirst)
  )
}

/** Whether a `stop-first` update that has not passed still has the memory of the revision that served before. */
function holdsBorrowedMemory(replica: Replica, { application }: RolloutState): boolean {
  const { stopsFirst } = replica.row.definition['replica'] as ReplicaFields
  return stopsFirst === true && replica.release > (application?.app.serving ?? 0) && !isDown(replica)
}

/**
 * Whether the release on trial replaces a single worker that listens on no port. It serves no client that an overlap
 * would help, and as a scheduler it would do its work twice.
 */
export function replacesLoneWorker(name: string, own: readonly Replica[], rollout: RolloutState): boolean {
  const [target, fallback] = [rollout.target.get(name), rollout.fallback.get(name)]
  const isLone = (version: ServiceVersion | undefined): boolean =>
    version?.replicas === 1 &&
    !version.spec.job &&
    version.spec.runtime?.global !== true &&
    ingressesOf(rollout.name, version).length === 0
  return (
    [target, fallback].every(isLone) &&
    supportsKeptWrites(rollout.snapshot.view) &&
    own.some(({ isLive, revision, listeners }) => isLive && revision !== target?.revision && listeners === undefined)
  )
}

export function writersOf(replicas: readonly Replica[], rollout: RolloutState): Writers {
  const uses = replicas
    .filter(({ isPinned, hostData, isJob }) => (isPinned || hostData.length > 0) && !isJob)
    .flatMap(replica => writtenBy(rollout.versionOf(replica.revision), rollout).map(volume => ({ volume, replica })))
  return new Map(
    [...Map.groupBy(uses, ({ volume }) => volume)].map(([volume, users]) => [
      volume,
      users.map(({ replica }) => replica)
    ])
  )
}

/** The replicas of other services that must not run beside a revision. */
function rivalsOf(version: ServiceVersion, writers: Writers, rollout: RolloutState): readonly Replica[] {
  const isShared = (volume: string, other: string): boolean =>
    [rollout.target, rollout.fallback].some(release =>
      [version.name, other].every(name => writtenBy(release.get(name), rollout).includes(volume))
    )
  return [
    ...new Set(
      writtenBy(version, rollout).flatMap(
        volume =>
          writers.get(volume)?.filter(({ service }) => service !== version.name && !isShared(volume, service)) ?? []
      )
    )
  ]
}

/** Whether only one revision of a service may run for now, so that an update stops the old replicas first. */
export function isExclusive(
  name: string,
  replicas: readonly Replica[],
  writers: Writers,
  rollout: RolloutState
): boolean {
  const [target, fallback] = [rollout.target.get(name), rollout.fallback.get(name)].map(one =>
    one?.spec.job ? undefined : one
  )
  const own = replicas.filter(({ isJob }) => !isJob)
  const runsAlone = ({ revision }: Replica): boolean => stopsFirst(rollout.versionOf(revision))
  if ([target, fallback].some(stopsFirst) || own.some(one => one.isLive && runsAlone(one))) return true
  if (target !== undefined && fallback !== undefined && stopsForVolumes(fallback.spec, target.spec)) return true
  if (isStopFirstUpdate(name, rollout) || own.some(one => holdsBorrowedMemory(one, rollout))) return true
  if (replacesLoneWorker(name, own, rollout)) return true
  // A release that has failed or was replaced may have stopped the replicas that served, or have left a sole writer.
  if (own.some(one => hasYielded(one) && [target?.revision, fallback?.revision].includes(one.revision))) return true
  const mayWrite = (one: Replica): boolean => !isDown(one) || !hasYielded(one)
  return [target, fallback].some(
    version =>
      version !== undefined &&
      writtenBy(version, rollout).length > 0 &&
      [...own, ...rivalsOf(version, writers, rollout)].some(one => runsAlone(one) && mayWrite(one))
  )
}

export interface Handover extends Planned {
  /** The replicas that have yet to give up the volumes. Their routes let go of them first. */
  readonly yielding: ReadonlySet<Replica>
}

/**
 * Stop all other writers, and start the replicas of the owner once those are down.
 *
 * @param all - the replicas of all revisions of the owner's service
 */
export function planHandover(
  owner: ReplicaSet,
  all: readonly Replica[],
  writers: Writers,
  rollout: RolloutState
): Handover {
  const { members, version } = owner
  const stopped = members.filter(needsStart)
  const rivals = stopped.length === 0 ? [] : rivalsOf(version, writers, rollout)
  // Only the target takes a volume from another service, or the two would stop each other for ever.
  const isTarget = rollout.target.get(version.name)?.revision === version.revision
  if (rivals.length > 0 && !(isTarget && isPrepared(owner))) return { yielding: new Set(), operations: [] }

  // A replica that leaves its node would write to a shared host path beside its successor.
  const leaving = stopped.length === 0 ? [] : owner.leaving.filter(({ hostData }) => hostData.some(needsSoleWriter))
  if (leaving.length > 0 && !isPrepared(owner)) return { yielding: new Set(), operations: [] }

  // A replica that has never run can wait for its turn as it is, unless the owner has to start.
  const others = [...all, ...rivals]
    .filter(({ revision, hasRun }) => revision !== version.revision && (hasRun || stopped.length > 0))
    .concat(leaving)
  const yielding = new Set(others.filter(one => !hasYielded(one) || one.isStarted))
  const stops = [...yielding].filter(one => hasFinishedRequests(one, rollout)).map(yieldVolumes)

  const staying = new Set([...members, ...owner.leaving])
  const isGone = (one: Replica): boolean => isDown(one) || isPresumedGone(one, rollout)
  const isFree =
    yielding.size === 0 && others.every(isGone) && all.every(one => staying.has(one) || one.isLive || isGone(one))
  const starts = stopped.flatMap(replica => {
    if (hasYielded(replica)) return reclaimVolumes(replica)
    return isFree ? start(replica, rollout) : []
  })
  return { yielding, operations: [...stops, ...starts] }
}

/** Whether all replicas of a set can start without delay. */
export const isPrepared = ({ members, wanted }: ReplicaSet): boolean =>
  members.length === wanted && members.every(({ phase, hasRun }) => hasRun || phase === 'prepared')

/** Whether the balancers send a replica no more HTTP requests, and it has had time to answer the open ones. */
function hasFinishedRequests(replica: Replica, rollout: RolloutState): boolean {
  const version = rollout.versionOf(replica.revision)
  const instance = instanceName(replica)
  if (version === undefined || replica.phase !== 'running') return true
  const routes = ingressesOf(rollout.name, version).flatMap(one => (one.isHttp ? (routeOf(one, rollout) ?? []) : []))
  const isListed = routes
    .flatMap(({ definition }) => listOf<RouteGroup>(definition['groups']))
    .some(({ instances }) => instances?.includes(instance))
  if (isListed || !areLoaded(routes, rollout)) return false
  return (
    routes.every(route => rollout.snapshot.routeStatus(route).instance(instance).open === 0) ||
    rollout.clock.hasLasted(`last requests ${replica.row.id}`, LIMITS_MS.lastRequests)
  )
}

const hasYielded = ({ row }: Replica): boolean => row.tags[TAGS.yields] !== undefined

/** A stopped replica gets the tag too. That changes its version, so the log refuses a start that is still in flight. */
function yieldVolumes({ row, isPinned }: Replica): Operation {
  const fields = { definition: stoppedReplica(row.definition), tags: { ...row.tags, [TAGS.yields]: 'true' } }
  return change(row, fields, isPinned ? 'it leaves its volumes to another revision' : 'it stops for another revision')
}

function reclaimVolumes({ row, isPinned }: Replica): Operation {
  const { [TAGS.yields]: _yields, ...tags } = row.tags
  return change(row, { tags }, isPinned ? 'it takes its volumes back' : 'its revision is to serve again')
}

export interface Evictions extends Planned {
  readonly unaffected: readonly Replica[]
}

/** Remove the replicas whose volumes a restore or a promotion is about to exchange. `placement` waits for that. */
export function evictForRestores(replicas: readonly Replica[], rollout: RolloutState): Evictions {
  const { snapshot } = rollout
  const {
    users = [],
    partners = [],
    unaffected = []
  } = Object.groupBy(replicas, replica => {
    if (mountedBy(replica).some(name => snapshot.isSwitching(name))) return 'users'
    const version = replica.isPinned ? rollout.versionOf(replica.revision) : undefined
    return version !== undefined && rollout.awaitsSwitch(version) ? 'partners' : 'unaffected'
  })
  // Partners only share a network namespace with a user. They go first, because `placement` does not wait for them.
  const operations = (partners.length > 0 ? partners : users).flatMap(replica => {
    // A replica on an absent node may still run. Removing it is safe, because that node lets no successor mount a
    // volume in use. A planned switchover must wait, though: it would lose what is written after the last transfer.
    const isAway = replica.node?.reachable === false || isSilent(replica, rollout)
    return isAway && !mountedBy(replica).some(name => snapshot.awaitsLastTransfer(name))
      ? remove(replica.row, 'its node is away, and its volumes are replaced')
      : retire(replica, 'removed', rollout)
  })
  return { unaffected, operations }
}

const mountedBy = ({ row }: Replica): readonly string[] =>
  listOf<{ name: string }>(row.definition['volumes']).map(({ name }) => volumeResourceName(name))
