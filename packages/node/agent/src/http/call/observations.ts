/** Observations of resources, collected from the nodes whose roles report them. */
import type { Observation, Seen as Shown } from '@hivemind/api'
import type { NodeId } from '@hivemind/base'
import { fenceOf, isUnreachable, type Resource } from '@hivemind/control'
import type { FactsView } from '@hivemind/feed'
import { readObservations } from '../../facts/observations.ts'
import { timeText } from '../../os/time.ts'
import type { LocalNode } from '../../status/local-node.ts'

/** Nodes that are asked for observations of one resource. */
const NODES_MAX = 100

interface NodeRequest {
  readonly node: LocalNode
  readonly deadlineMs: number
}

/** Observations of a resource, newest first. */
export async function observationsOf(request: NodeRequest, resource: Resource): Promise<Observation[]> {
  const { node } = request
  const { members } = node.control()
  const found = await Promise.all(
    observers(request, resource).map(async id => {
      const published = await node.hostFacts(id, request.deadlineMs)
      const rows = published === null ? [] : rowsOf(published)
      return rows.filter(one => one.resource === resource.id).map(one => ({ id, ...one }))
    })
  )
  return found
    .flat()
    .sort((one, other) => other.at - one.at)
    .map(({ id, role, at, value, boot, seq }) => ({
      member: members.get(id)?.name ?? id,
      memberId: id,
      role,
      at: timeText(at),
      ageMs: Math.max(0, Date.now() - at),
      reachable: !isUnreachable(node.control(), id),
      boot,
      seq,
      value: value as Observation['value']
    }))
}

/** Observations that a node published, with the names of the resources. */
export function observationsBy({ node }: Pick<NodeRequest, 'node'>, published: FactsView | null): Shown[] {
  const { resources } = node.control()
  return published === null
    ? []
    : rowsOf(published).flatMap(({ role, resource, at, value }) => {
        const known = resources.get(resource)
        return known === undefined
          ? []
          : [
              {
                resource: `${known.kind}/${known.name}`,
                id: resource,
                role,
                at: timeText(at),
                ageMs: Math.max(0, Date.now() - at),
                value: value as Shown['value']
              }
            ]
      })
}

const rowsOf = ({ boot, seq, facts }: FactsView) => readObservations(facts).map(one => ({ ...one, boot, seq }))

/** Nodes with a role that observes resources of this kind, first the node that the resource is on. */
function observers({ node }: Pick<NodeRequest, 'node'>, { kind, parent }: Resource): readonly NodeId[] {
  const control = node.control()
  let parentNode = parent
  for (let above = control.resources.get(parentNode); above !== undefined; above = control.resources.get(parentNode))
    parentNode = above.parent
  const roles = [...control.roles.values()].filter(
    ({ observes = [] }) => observes.includes(kind) || observes.includes('*')
  )
  const nodes = [...control.members.keys()].filter(id => roles.some(role => fenceOf(control, role.id, id) !== null))
  return nodes.sort((one, other) => Number(other === parentNode) - Number(one === parentNode)).slice(0, NODES_MAX)
}
