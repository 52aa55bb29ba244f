/** Finds registered services that have lost all their instances. Applications and roles report their own. Pure. */
import { type Control, isDraining, isUnreachable } from '@hivemind/control'
import type { Finding } from '../finding.ts'
import { NAMES_SHOWN } from '../problem-types/cluster.ts'
import { finding } from '../problem-types/index.ts'
import { type Published, servicesIn } from './instances.ts'

/** A modified node can publish thousands of services, which must not fill the cluster's list of problems. */
const LISTED_MAX = 100

interface Outage {
  readonly service: string
  /** The names of the nodes that have registered it. */
  readonly unreachable: readonly string[]
  readonly failing: readonly string[]
  readonly dependsOn: readonly string[]
}

const nodesOf = ({ unreachable, failing }: Outage): readonly string[] => [...unreachable, ...failing]

export function serviceFindings(control: Control, published: Published): readonly Finding[] {
  const outages = inFairOrder(outagesIn(control, published))
  const listed = outages
    .slice(0, LISTED_MAX)
    .map(({ dependsOn, ...lost }) => finding('service-down', `service/${lost.service}`, lost, { dependsOn }))
  const count = outages.length - listed.length
  if (count === 0) return listed
  const rest = { owner: 'the service registry', count, severity: 'critical' } as const
  // It is about the node with the longest list. If it were about the cluster, no alert at all could be resolved.
  const [node] = outages.slice(-1).flatMap(nodesOf)
  return [...listed, finding('more-problems', `node/${node}`, rest)]
}

/** Round-robin: the first outage of every node, then the second one of every node, and so on. */
function inFairOrder(outages: readonly Outage[]): readonly Outage[] {
  const reports = outages
    .toSorted((one, other) => (one.service < other.service ? -1 : 1))
    .flatMap(outage => nodesOf(outage).map(node => ({ node, outage })))
  const turns = [...Map.groupBy(reports, ({ node }) => node).values()].flatMap(ofNode =>
    ofNode.map(({ outage }, turn) => ({ outage, turn }))
  )
  return [...new Set(turns.sort((one, other) => one.turn - other.turn).map(({ outage }) => outage))]
}

function outagesIn(control: Control, published: Published): readonly Outage[] {
  const all = [...control.members.values()].flatMap(({ id, name: node }) =>
    servicesIn(published.get(id)).map(service => ({
      ...service,
      node,
      isAway: isUnreachable(control, id),
      isDrained: isDraining(control, id)
    }))
  )
  return [...Map.groupBy(all, ({ name }) => name)].flatMap(([service, instances]) => {
    // An instance that awaits its first check is not lost, and one on a drained node is not missed.
    const mayWork = instances.some(({ isAway, health }) => !isAway && health !== 'failing')
    const missed = instances.filter(({ registered, isDrained }) => registered === true && !isDrained)
    if (mayWork || missed.length === 0) return []
    const nodesWith = (isAway: boolean): string[] =>
      [...new Set(missed.filter(one => one.isAway === isAway).map(({ node }) => node))].sort()
    const causes = missed.map(({ isAway, node, instance }) =>
      isAway ? `node/${node}` : `service/${service}${instance === undefined ? '' : `/${instance}`}`
    )
    const dependsOn = [...new Set(causes)].slice(0, NAMES_SHOWN)
    return { service, unreachable: nodesWith(true), failing: nodesWith(false), dependsOn }
  })
}
