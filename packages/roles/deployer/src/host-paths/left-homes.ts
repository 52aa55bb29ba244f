/** Finds the nodes whose data in host paths a release gives up, and what leaves with a node. Pure. */
import { pathLossName } from '@hivemind/contracts'
import type { Loss } from '@hivemind/role'
import type { NamedSpec } from '../state/applications.ts'
import type { Snapshot } from '../state/snapshot.ts'
import { allHomes, type HomeNode, homesOf, isMember, mayRunOn, relatedHomes, tiedPathsOf } from './homes.ts'

interface DraftedService extends NamedSpec {
  /** Undefined if it gets a new revision. */
  readonly keeps: number | undefined
}

export interface LeftHome extends NamedSpec {
  readonly nodes: readonly HomeNode[]
}

/**
 * A service gives up the nodes that have left the cluster, and with a new revision those that its constraints exclude.
 * A service without a home may be a renamed one, so it counts those of removed services with the same paths.
 */
export function leftHomes(app: string, services: readonly DraftedService[], snapshot: Snapshot): LeftHome[] {
  const tied = services.filter(({ spec }) => tiedPathsOf(spec).length > 0)
  const homes = tied.length === 0 ? [] : homesOf(app, snapshot)
  return tied.flatMap(({ name, spec, keeps }) => {
    const own = homes.find(({ service }) => service === name)
    const former = relatedHomes({ name, spec }, homes).filter(home => services.every(one => one.name !== home.service))
    const nodes = (own?.nodes ?? former.flatMap(home => home.nodes)).filter(node =>
      keeps === undefined ? !mayRunOn(spec, node, snapshot) : !isMember(node, snapshot)
    )
    return nodes.length === 0 ? [] : { name, spec, nodes }
  })
}

/** The host paths that the cluster loses with a node, whether their services run, are stopped or were removed. */
export const homeLosses = (node: HomeNode, snapshot: Snapshot): Loss[] =>
  allHomes(snapshot)
    .filter(({ nodes }) => nodes.some(({ id }) => id === node.id))
    .flatMap(({ app, service, paths }) =>
      paths.map(path => ({
        kind: 'deletes' as const,
        name: pathLossName(app, service, path),
        group: app,
        text: `gives up the files that ${service} of ${app} has in ${path} on ${node.name}`,
        remedy: 'To keep a host path, copy it to another node, and give its service a constraint for that node.'
      }))
    )
