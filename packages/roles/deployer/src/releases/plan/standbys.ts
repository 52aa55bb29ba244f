/** Which volumes of a release get standbys, and what its plan says about them. Pure. */
import { GUEST_KINDS, memoryMiBOf, type ServiceSpec } from '@hivemind/contracts'
import { ownValue } from '../../applications.ts'
import { Cluster, TAGS } from '../../rollout/index.ts'
import type { View } from '../../view.ts'
import type { Schedules } from './backups.ts'
import type { WantedService } from './draft.ts'
import { listed } from './notes.ts'

type Service = Pick<WantedService, 'name' | 'spec' | 'replicas'>
type Standbys = Schedules['standbys']

const tiesOf = ({ volumes, runtime }: ServiceSpec): readonly string[] => [
  ...volumes.map(({ name, external }) => `${external ? 'external' : 'volume'} ${name}`),
  ...runtime?.networkOf === undefined ? [] : [`namespace ${runtime.networkOf}`]
]

/** Services that share volumes or a network namespace run on one node. */
function groupsOf (services: readonly Service[]): ReadonlyArray<readonly Service[]> {
  let groups: Service[][] = []
  for (const service of services) {
    const ties = new Set(tiesOf(service.spec))
    const tied = groups.filter(group => group.some(({ spec }) => tiesOf(spec).some(tie => ties.has(tie))))
    groups = [...groups.filter(group => !tied.includes(group)), [...tied.flat(), service]]
  }
  return groups
}

const volumesOf = (group: readonly Service[]): readonly string[] =>
  [...new Set(group.flatMap(({ spec }) => spec.volumes).filter(({ external }) => !external).map(({ name }) => name))]

/** A service cannot fail over with a part of its volumes, so all that run together get their shortest interval. */
export const spreadStandbys = (standbys: Standbys, services: readonly Service[]): Standbys => ({
  ...standbys,
  ...Object.fromEntries(groupsOf(services).map(volumesOf).flatMap(names => {
    const intervals = names.flatMap(name => ownValue(standbys, name) ?? [])
    return intervals.length === 0 ? [] : names.map(name => [name, Math.min(...intervals)])
  }))
})

/** How many nodes have the memory and the tags for a group. `placement` checks the rest, and reports it in `status`. */
function countHomes (app: string, group: readonly Service[], cluster: Cluster): number {
  const neededMiB = group.reduce((sum, { spec, replicas }) => sum + (spec.job ? 0 : replicas * memoryMiBOf(spec)), 0)
  const own = cluster.ownedBy(app, GUEST_KINDS.guest)
    .filter(({ tags }) => group.some(({ name }) => name === tags[TAGS.service]))
  return cluster.nodesFor(group.map(({ spec }) => spec), neededMiB, own).length
}

/** @param asked - those that the file names */
export function standbyNotes (
  app: string, services: readonly Service[], asked: Standbys, before: Standbys, view: View
): string[] {
  const standbys = spreadStandbys(asked, services)
  const { kept = [], none = [] } = Object.groupBy(volumesOf(services), name =>
    ownValue(standbys, name) ? 'kept' : 'none'
  )
  const changed = kept.filter(name => standbys[name] !== ownValue(before, name))
  const crowded = groupsOf(services).filter(
    group => volumesOf(group).some(name => kept.includes(name)) && countHomes(app, group, new Cluster(view)) < 2
  )
  return [
    ...listed('these volumes get a standby on another node', changed.map(name => `${name} (every ${standbys[name]}s)`)),
    ...listed('these volumes need one because they run together with such a volume',
      changed.filter(name => ownValue(asked, name) === undefined)),
    ...listed('these volumes lose their standby', none.filter(name => ownValue(before, name) !== undefined)),
    ...listed('no second node has room for these services, so they could not run with their standbys',
      crowded.flat().map(({ name }) => name))
  ]
}
