/** Checks whether a change parts a service from its data in host paths, or gives that data a second writer. Pure. */

import { type Consequence, isHostData, needsSoleWriter, serviceMounts, tiesToNode } from '@hivemind/contracts'
import { homeNodesOf, homesOf, isMember, relatedHomes, tiedPathsOf } from '../../host-paths/homes.ts'
import { type LeftHome, leftHomes } from '../../host-paths/left-homes.ts'
import { someOf } from '../../lists.ts'
import { type NamedSpec, ownValue } from '../../state/applications.ts'
import { currentRelease } from '../../state/history.ts'
import { type Change, type ChangeWith, isOnlyShadow, writesRelease } from '../change.ts'
import { refuse, requireConsent } from '../check.ts'

const mountKeyAdvice = (key: string): string => `give the mount "x-hivemind: { ${key}: true }"`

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
    const left = writesRelease(change) ? (ownValue(release?.record.leaves ?? {}, name) ?? []) : []
    const nodes = homeNodesOf(service, homesOf(app, snapshot), snapshot)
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
