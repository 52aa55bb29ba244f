/** Finds the services of a release that have to be on the same node. Pure. */
import type { ServiceSpec } from '@hivemind/contracts'
import type { ScaledService } from './history.ts'

const tiesOf = ({ volumes, runtime }: ServiceSpec): readonly string[] => [
  ...volumes.map(({ name, external }) => `${external ? 'external' : 'volume'} ${name}`),
  ...(runtime?.networkOf === undefined ? [] : [`namespace ${runtime.networkOf}`])
]

/** Services that share volumes or a network namespace run on one node. */
export function colocatedGroups<Service extends Pick<ScaledService, 'spec'>>(
  services: readonly Service[]
): ReadonlyArray<readonly Service[]> {
  let groups: Service[][] = []
  for (const service of services) {
    const ties = new Set(tiesOf(service.spec))
    const tied = groups.filter(group => group.some(({ spec }) => tiesOf(spec).some(tie => ties.has(tie))))
    groups = [...groups.filter(group => !tied.includes(group)), [...tied.flat(), service]]
  }
  return groups
}
