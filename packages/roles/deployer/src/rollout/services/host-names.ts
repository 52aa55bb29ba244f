/**
 * A service that stops first keeps its host name, because programs name their files after it. The name is recorded with
 * the volumes that the service writes to, and so follows the data into backups, restores and copies. Pure.
 */
import { isDeepStrictEqual } from 'node:util'
import {
  defaultHostName,
  GUEST_KINDS,
  HOST_NAMES_MAX,
  type HostNames,
  hostNamesIn,
  type ReplicaFields,
  replacedIn
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { revisionName } from '../../kinds.ts'
import type { ServiceVersion } from '../../state/applications.ts'
import { sha256, TAGS, volumeResource } from '../../state/names.ts'
import type { Replica } from '../../state/snapshot.ts'
import { isLegacySpec } from '../../stored.ts'
import { type Planned, patch } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import { stopsFirst } from './volumes.ts'

/** Whether neither the file nor a node or another service, whose network it uses, gives a service its host name. */
const hasGeneratedName = ({ name, spec: { container, runtime, job } }: ServiceVersion): boolean =>
  !job && container.hostname === undefined && runtime?.hostNetwork !== true && (runtime?.networkOf ?? name) === name

const keepsName = (version: ServiceVersion): boolean => stopsFirst(version) && hasGeneratedName(version)

function hostNameOf({ row }: Replica): string {
  const { hostname, runtime } = row.definition['replica'] as ReplicaFields
  return hostname ?? defaultHostName(row.name, runtime !== undefined, sha256)
}

/** The volumes that are written under a service's host name, also by the services that share its network. */
function volumesOf(version: ServiceVersion, { name: app, target, snapshot }: RolloutState): readonly ResourceRow[] {
  const partners =
    version.spec.runtime?.networkOf === undefined
      ? []
      : [...target.values()].filter(
          ({ name, spec }) => name !== version.name && spec.runtime?.networkOf === version.name
        )
  const written = [version, ...partners].flatMap(({ spec }) => spec.volumes).filter(({ readOnly }) => !readOnly)
  return [...new Set(written.flatMap(volume => snapshot.find(GUEST_KINDS.guest, volumeResource(app, volume)) ?? []))]
}

/** The only new writer of a volume counts as a renamed service, and gets the name of a service that is gone. */
function recordedNames(volume: ResourceRow, service: string, rollout: RolloutState): readonly string[] {
  const { name: app, target } = rollout
  const byService = Map.groupBy(hostNamesIn(volume.definition) ?? [], one => one.service)
  const isNewWriter = (other: ServiceVersion): boolean =>
    !byService.has(other.name) && keepsName(other) && volumesOf(other, rollout).includes(volume)
  const isRenamed =
    !byService.has(service) && volume.tags[TAGS.app] === app && [...target.values()].filter(isNewWriter).length === 1
  const owner = isRenamed ? [...byService.keys()].find(name => !target.has(name)) : service
  return byService.get(owner ?? service)?.map(({ name }) => name) ?? []
}

/**
 * The host names for the new replicas of a revision: those of its volumes, then those of its predecessors, and then
 * new ones. It yields none for a service that keeps no name.
 *
 * @param all - the replicas of all revisions of the service
 * @param members - the replicas of the revision that stay, whose names are taken
 */
export function* freeHostNames(
  version: ServiceVersion,
  all: readonly Replica[],
  members: readonly Replica[],
  rollout: RolloutState
): Generator<string, undefined, void> {
  if (!keepsName(version)) return
  // If the volumes disagree, one of them was restored, and somebody wants to see its data.
  const volumes = volumesOf(version, rollout).toSorted(
    (one, other) => (replacedIn(other)?.at ?? 0) - (replacedIn(one)?.at ?? 0)
  )
  const predecessors = all
    .filter(({ revision, hasRun }) => {
      const former = rollout.versionOf(revision)
      return hasRun && former !== undefined && hasGeneratedName(former)
    })
    .sort((one, other) => Number(other.isLive) - Number(one.isLive))
  const known = [...volumes.flatMap(row => recordedNames(row, version.name, rollout)), ...predecessors.map(hostNameOf)]
  // A new name is the one that a node would choose, and so the one that a service had before names were recorded.
  // Without a volume nothing records it, so it must not depend on the revision.
  const revision =
    volumes.length > 0 ? version.revision : revisionName({ app: rollout.name, service: version.name, number: 1 })
  const taken = new Set(members.map(hostNameOf))
  for (let index = 0; ; index++) {
    const name =
      known[index] ?? defaultHostName(`${revision}.${index - known.length + 1}`, !isLegacySpec(version.spec), sha256)
    if (!taken.has(name)) yield name
    taken.add(name)
  }
}

/** Record the host names of the running replicas with their volumes, ahead of the names that nobody has now. */
export function planHostNames(replicas: readonly Replica[], rollout: RolloutState): Planned {
  const uses = replicas
    .filter(one => one.isPinned && !one.isJob && (one.isLive || one.phase === 'running'))
    .flatMap(replica => {
      const version = rollout.versionOf(replica.revision)
      const volumes = version !== undefined && keepsName(version) ? volumesOf(version, rollout) : []
      return volumes.map(volume => ({ volume, entry: { service: replica.service, name: hostNameOf(replica) } }))
    })
  const operations = [...Map.groupBy(uses, ({ volume }) => volume)].flatMap(([volume, writers]) => {
    const recorded = hostNamesIn(volume.definition) ?? []
    const running = writers.map(({ entry }) => entry)
    // Several applications may write to an external volume. They only append, or they would undo each other's order.
    const hostNames = volume.tags[TAGS.app] === rollout.name ? merged(running, recorded) : merged(recorded, running)
    const isDue = !rollout.snapshot.isSwitching(volume.name) && !areEquivalent(hostNames, recorded)
    return isDue ? patch(volume, { hostNames }, 'it records the host names of its writers') : []
  })
  return { operations }
}

const merged = (first: HostNames, second: HostNames): HostNames =>
  [...Map.groupBy([...first, ...second], ({ name }) => name).values()]
    .flatMap(entries => entries.slice(0, 1))
    .slice(0, HOST_NAMES_MAX)

/** Only the order within each service matters. */
const areEquivalent = (one: HostNames, other: HostNames): boolean =>
  isDeepStrictEqual(
    Map.groupBy(one, ({ service }) => service),
    Map.groupBy(other, ({ service }) => service)
  )
