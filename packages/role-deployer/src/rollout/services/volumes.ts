/**
 * Who may write to a volume. Pure.
 *
 * Two revisions of a service never do at the same time. Two services do only if a release has both on that volume: a
 * database whose service is renamed is another service, and would destroy its files if it ran beside the old one.
 */
import { sharesNetwork } from '../../applications.ts'
import type { Replica } from '../cluster.ts'
import { volumeResource } from '../names.ts'
import type { Situation, Version } from '../situation.ts'
import type { ReplicaSet } from './replica-set.ts'
import { isDown, isSilent, isYielding, needsStart, reclaimVolumes, start, yieldVolumes } from './replicas.ts'

/** By the resource of a volume, the replicas of an application that write to it, without jobs. */
export type Writers = ReadonlyMap<string, readonly Replica[]>

const writtenBy = (version: Version | undefined, at: Situation): readonly string[] =>
  version?.spec.volumes.filter(({ readOnly }) => !readOnly).map(volume => volumeResource(at.name, volume)) ?? []

/** Whether its replicas cannot run beside those of another revision. */
export const stopsFirst = (version: Version | undefined): boolean =>
  version !== undefined && (version.spec.volumes.some(({ readOnly }) => !readOnly) || sharesNetwork(version.spec))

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

/** Whether all can start without delay. */
export const isPrepared = ({ members, wanted }: ReplicaSet): boolean =>
  members.length === wanted && members.every(({ phase, hasRun }) => hasRun || phase === 'prepared')

/**
 * Let the replicas of one revision run, once all others have yielded and are down.
 *
 * @param all - of its service
 * @returns the others that were written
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
  const written = new Set(others.filter(one => !isYielding(one) || one.isStarted))
  for (const replica of written) yieldVolumes(replica, at)
  const staying = new Set([...members, ...owner.leaving])
  const isGone = (one: Replica): boolean => isDown(one) || (!one.isPinned && isSilent(one, at))
  const isFree = written.size === 0 && others.every(isGone) &&
    all.every(one => staying.has(one) || one.isLive || isGone(one))
  for (const replica of stopped) {
    if (isYielding(replica)) reclaimVolumes(replica, at)
    else if (isFree) start(replica, at)
  }
  return written
}
