/** Finds registered services that have lost all their instances. Applications and roles report their own. Pure. */
import { type Control, isDraining, isUnreachable } from '@hivemind/control'
import type { Finding } from '../finding.ts'
import { NAMES_SHOWN } from '../problem-types/cluster.ts'
import { finding } from '../problem-types/index.ts'
import { type Published, servicesIn } from './instances.ts'

export function serviceFindings (control: Control, published: Published): readonly Finding[] {
  const all = [...control.members.values()].flatMap(({ id, name: node }) => servicesIn(published.get(id))
    .map(service => ({ ...service, node, isAway: isUnreachable(control, id), isDrained: isDraining(control, id) })))
  return [...Map.groupBy(all, ({ name }) => name)].flatMap(([service, instances]) => {
    // An instance that awaits its first check is not lost, and one on a drained node is not missed.
    const mayWork = instances.some(({ isAway, health }) => !isAway && health !== 'failing')
    const missed = instances.filter(({ registered, isDrained }) => registered === true && !isDrained)
    if (mayWork || missed.length === 0) return []
    const nodesWith = (isAway: boolean): string[] =>
      [...new Set(missed.filter(one => one.isAway === isAway).map(({ node }) => node))].sort()
    const causes = missed.map(({ isAway, node, instance }) =>
      isAway ? `node/${node}` : `service/${service}${instance === undefined ? '' : `/${instance}`}`)
    const lost = { service, unreachable: nodesWith(true), failing: nodesWith(false) }
    const dependsOn = [...new Set(causes)].slice(0, NAMES_SHOWN)
    return finding('service-down', `service/${service}`, lost, { dependsOn })
  })
}
