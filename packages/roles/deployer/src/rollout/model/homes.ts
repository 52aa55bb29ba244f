/** Records the nodes on which services have data in host paths, and sends their new replicas there. Pure. */
import { isDeepStrictEqual } from 'node:util'
import { pathsOverlap } from '@hivemind/contracts'
import { type HomeNode, homeNodesOf, homesOf, nodesLeftIn, tiedPathsOf } from '../../host-paths/homes.ts'
import { HOME, type Home } from '../../kinds.ts'
import type { ServiceVersion } from '../../state/applications.ts'
import type { Replica } from '../../state/snapshot.ts'
import { recordsHomes } from '../../stored.ts'
import { change, create, type Planned, remove } from './operations.ts'
import type { RolloutState } from './rollout-state.ts'

export function planHomes(replicas: readonly Replica[], rollout: RolloutState): Planned {
  const { name: app, snapshot, application, target, fallback, isClone, isRemoving } = rollout
  if (isClone || application === undefined || !recordsHomes(snapshot.view)) return { operations: [] }
  const homes = homesOf(app, snapshot, replicas)
  const isPresent = ({ service }: Home): boolean => target.has(service) || fallback.has(service)
  const isSuperseded = (home: Home): boolean =>
    !isPresent(home) && homes.some(other => isPresent(other) && pathsOverlap(other.paths, home.paths))
  // The names of previews do not come back, so their records would pile up.
  const wanted = isRemoving && application.app.preview !== undefined ? [] : homes.filter(home => !isSuperseded(home))
  const recorded = snapshot.recordedHomesOf(app)
  const writes = wanted.flatMap(definition => {
    const record = recorded.find(one => one.definition.service === definition.service)
    const reason = `its service has data on ${definition.nodes.map(({ name }) => name).join(', ')}`
    if (record === undefined) return create(HOME.name, `${app}.${definition.service}`, { definition }, reason)
    return isDeepStrictEqual(record.definition, definition) ? [] : change(record.row, { definition }, reason)
  })
  const removals = recorded
    .filter(({ definition }) => wanted.every(({ service }) => service !== definition.service))
    .map(({ row }) => remove(row, 'its service has given up these nodes'))
  return { operations: [...writes, ...removals] }
}

/** The nodes on which the replicas of a revision must run; none if `placement` may choose. */
export function requiredNodes(version: ServiceVersion, rollout: RolloutState): readonly HomeNode[] {
  const { name: app, snapshot, application, release, target, isClone } = rollout
  if (isClone || tiedPathsOf(version.spec).length === 0) return []
  const isTarget = target.get(version.name)?.revision === version.revision
  const left = isTarget ? nodesLeftIn(application, release, version.name) : []
  return homeNodesOf(app, version, snapshot).filter(({ id }) => !left.includes(id))
}

/** The IDs of the required nodes for the new replicas of a revision, each time that with the fewest replicas. */
export function* freeHomeNodes(
  version: ServiceVersion,
  members: readonly Replica[],
  rollout: RolloutState
): Generator<string, undefined, void> {
  const places = requiredNodes(version, rollout).map(({ id }) => ({
    id,
    count: members.filter(({ row }) => (row.parent || row.definition['hint']) === id).length
  }))
  while (places.length > 0) {
    const emptiest = places.reduce((best, one) => (one.count < best.count ? one : best))
    emptiest.count++
    yield emptiest.id
  }
}

/** Whether a replica waits for a node that its service has given up since. */
export const awaitsFormerHome = ({ row, phase, service }: Replica, { application, release }: RolloutState): boolean =>
  phase === 'placing' && nodesLeftIn(application, release, service).includes(String(row.definition['hint']))
