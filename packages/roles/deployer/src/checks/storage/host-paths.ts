/** Checks whether a change parts a service from its data in host paths, or gives that data a second writer. Pure. */

import {
  type Consequence,
  isHostData,
  needsSoleWriter,
  pathsOverlap,
  type ServiceMount,
  serviceMounts,
  tiesToNode
} from '@hivemind/contracts'
import { homeNodesOf, homesOf, isMember, mayRunOn, relatedHomes, tiedPathsOf } from '../../host-paths/homes.ts'
import { type LeftHome, leftHomes } from '../../host-paths/left-homes.ts'
import { someOf } from '../../lists.ts'
import { type NamedSpec, ownValue, servicesOf } from '../../state/applications.ts'
import { currentRelease } from '../../state/history.ts'
import type { Snapshot } from '../../state/snapshot.ts'
import { supportsKeptWrites } from '../../stored.ts'
import {
  asRunning,
  type Change,
  type ChangeWith,
  isOnlyShadow,
  type Wanted,
  wantedOf,
  writesRelease
} from '../change.ts'
import { refuse, requireConsent } from '../check.ts'

const mountKeyAdvice = (key: string): string => `give the mount "x-hivemind: { ${key}: true }"`

const hostDataOf = ({ spec }: NamedSpec): ServiceMount[] =>
  spec.rights?.hostPaths === undefined ? [] : serviceMounts(spec).filter(isHostData)

const nodesLeftBy = (service: string, change: Change): readonly string[] =>
  writesRelease(change) ? (ownValue(change.release?.record.leaves ?? {}, service) ?? []) : []

/** The IDs of the nodes on which a service may come to run. */
function possibleNodes(app: string, service: NamedSpec, snapshot: Snapshot, left: readonly string[] = []): string[] {
  const tied = homeNodesOf(app, service, snapshot).filter(({ id }) => !left.includes(id))
  const nodes = tied.length > 0 ? tied : snapshot.view.members.filter(node => mayRunOn(service.spec, node, snapshot))
  return nodes.map(({ id }) => id)
}

export function abandonedHostPaths(change: ChangeWith<'release'>): Consequence[] {
  const { app, release, snapshot } = change
  const left = isOnlyShadow(change) ? [] : leftHomes(app, release.draft.services, snapshot)
  const losses = left.flatMap(({ name, spec, nodes }) => {
    const names = someOf(nodes.map(node => node.name))
    const remedy = nodes.some(node => isMember(node, snapshot))
      ? `To keep it there, let its constraints match ${names}. To move it, stop it and copy the files first.`
      : `${names} has left the cluster. If you have a copy of the files, put it on a node, and add a constraint for that node.`
    return tiedPathsOf(spec).map(path => ({
      kind: 'deletes' as const,
      name: `${app}/${name}:${path}`,
      text: `starts ${name} without the files in ${path} on ${names}`,
      remedy
    }))
  })
  return [...refuse(left.flatMap(one => partedWriters(one, left, change))), ...requireConsent(losses)]
}

/** A service that stayed behind would go on with files that the moved one no longer sees. */
function partedWriters(moved: LeftHome, all: readonly LeftHome[], { app, after, snapshot }: Change): string[] {
  return relatedHomes(moved, homesOf(app, snapshot))
    .filter(({ nodes }) => nodes.some(({ id }) => moved.nodes.some(node => node.id === id)))
    .filter(({ service }) => all.every(({ name }) => name !== service))
    .filter(({ service }) => after.services.some(one => one.name === service && tiedPathsOf(one.spec).length > 0))
    .map(({ service }) => `${moved.name} and ${service} write to the same host path, so give both the new constraint`)
}

/**
 * As with a volume, only a file may say that replicas can share a host path. Replicas that have had a node each may
 * need their own files, so no node gets a second one.
 */
export function crowdedHostPaths(change: Change): Consequence[] {
  const { app, application, before, after, release, snapshot } = change
  const filed = (release?.record ?? application?.releases.get(currentRelease(application.app)))?.services ?? {}
  const refusals = after.services.flatMap(service => {
    const { name, spec, replicas } = service
    const mount = replicas > 1 ? serviceMounts(spec).filter(isHostData).find(needsSoleWriter) : undefined
    if (mount === undefined || spec.pool !== undefined) return []
    const left = nodesLeftBy(name, change)
    const nodes = homeNodesOf(app, service, snapshot)
    const grows = replicas > (before.services.find(one => one.name === name)?.replicas ?? 0)
    if ((!grows && left.length === 0) || replicas <= nodes.length - left.length) return []
    if (nodes.length <= 1 && (ownValue(filed, name)?.replicas ?? 0) > 1) return []
    return (
      `several replicas of ${name} would write to ${mount.source} on one node; if they can share these files, ` +
      mountKeyAdvice('concurrent')
    )
  })
  return refuse(refusals)
}

const runningServices = (wanted: Wanted): NamedSpec[] => asRunning(wanted).filter(({ replicas }) => replicas > 0)

/** What the services of other applications write to, or are about to. A replica counts until it has stopped. */
const otherWriters = ({ app, snapshot }: Change) =>
  [...snapshot.applications]
    .filter(([name]) => name !== app)
    .flatMap(([name, application]) => [
      ...runningServices(wantedOf(application))
        .filter(one => !one.spec.job && hostDataOf(one).length > 0)
        .map(one => ({
          app: name,
          service: one.name,
          mounts: hostDataOf(one),
          nodes: possibleNodes(name, one, snapshot)
        })),
      ...snapshot
        .replicasOf(name)
        .filter(({ isJob, hasRun, phase }) => !isJob && hasRun && !['stopped', 'ended', 'lost'].includes(phase))
        .map(({ service, hostData, row }) => ({ app: name, service, mounts: hostData, nodes: [row.parent] }))
    ])

/** The same file under another name would run a second database on one folder. What runs that way is left alone. */
export function hostPathsOfOthers(change: Change): Consequence[] {
  const { app, before, after, snapshot } = change
  // Until the upgrade is finished, no file can say `concurrent`, so a stopped service must be able to start again.
  const known = (supportsKeptWrites(snapshot.view) ? runningServices(before) : before.services).flatMap(hostDataOf)
  const refusals = runningServices(after).flatMap(service => {
    const left = nodesLeftBy(service.name, change)
    const added = hostDataOf(service)
      .filter(needsSoleWriter)
      .filter(({ source }) => left.length > 0 || known.every(one => one.source !== source))
    if (added.length === 0) return []
    const nodes = possibleNodes(app, service, snapshot, left)
    const writers = otherWriters(change)
    return added.flatMap(({ source, isShared }) => {
      const other = writers.find(writer => {
        const mount = writer.mounts.find(one => one.source === source)
        return mount !== undefined && (isShared || mount.isShared || writer.nodes.some(id => nodes.includes(id)))
      })
      if (other === undefined) return []
      return (
        `service ${service.name}: ${other.service} of ${other.app} already writes to ${source}. Stop it first ` +
        `(hivemind app stop ${other.app} ${other.service}), or use another path. If both can share these files, ` +
        mountKeyAdvice('concurrent')
      )
    })
  })
  return refuse(refusals)
}

/** Somebody who takes the routes of an application expects to find the files in its host paths. */
export function routesWithoutHostPaths(change: ChangeWith<'release'>): Consequence[] {
  const { app, after, release, snapshot } = change
  const { from = '' } = release.takeover.fields.takes ?? {}
  const owner = snapshot.applications.get(from)
  if (owner === undefined) return []
  const losses = servicesOf(owner, owner.app.serving).flatMap(former =>
    hostDataOf(former).flatMap(({ source, path, isShared }) => {
      const home = homeNodesOf(from, former, snapshot)
      const isOnHome = (service: NamedSpec): boolean =>
        possibleNodes(app, service, snapshot, nodesLeftBy(service.name, change)).every(node =>
          home.some(({ id }) => id === node)
        )
      const isMounted = (one: ServiceMount): boolean => pathsOverlap([one.source], [source])
      const heirs = after.services.filter(service =>
        hostDataOf(service).some(one => isMounted(one) || (service.name === former.name && one.path === path))
      )
      if (heirs.every(service => hostDataOf(service).some(isMounted) && (isShared || isOnHome(service)))) return []
      return {
        kind: 'skips' as const,
        name: `${from}/${former.name}:${source}`,
        group: from,
        text: `moves the routes of ${from} without the files that ${former.name} has in ${source}`,
        remedy: 'To bring the files along, mount the same host path, and let the constraints match its node.'
      }
    })
  )
  return requireConsent(losses)
}

const pooledPathsOf = ({ spec }: NamedSpec): string[] =>
  spec.pool === undefined ? [] : serviceMounts(spec).flatMap(one => (tiesToNode(one) ? one.source : []))

/** A pool deletes its machines together with their files. What runs that way already is left alone. */
export function hostPathsOfPools({ before, after }: Change): Consequence[] {
  const refusals = after.services.flatMap(service => {
    const known = before.services.filter(({ name }) => name === service.name).flatMap(pooledPathsOf)
    return pooledPathsOf(service)
      .filter(path => !known.includes(path))
      .map(
        path =>
          `service ${service.name}: its pool would delete the files in ${path} with each machine. If all nodes ` +
          `have the same files there, ${mountKeyAdvice('shared')}; if the files are not needed, use "scratch" instead`
      )
  })
  return refuse(refusals)
}
