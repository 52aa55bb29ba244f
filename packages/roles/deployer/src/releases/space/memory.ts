/**
 * Refuses limits of memory that certainly do not fit. Pure.
 *
 * Only stated sizes count, on both sides. What replicas without a limit need is known only when they run, and a pool
 * may add the machines that its service needs.
 */
import type { ReplicaFields } from '@hivemind/contracts'
import type { MemberRow, ResourceRow } from '@hivemind/role'
import { someOf } from '../../lists.ts'
import type { ScaledService } from '../../state/history.ts'
import { originalOf, TAGS } from '../../state/names.ts'
import type { Snapshot } from '../../state/snapshot.ts'
import { nodesOf, sum } from './demands.ts'
import { sizeText } from './fit.ts'

const limitMiBOf = ({ spec }: ScaledService): number => spec.container.memoryMiB ?? 0

/** A global service is certain to need only one node. */
const countOf = ({ spec, replicas }: ScaledService): number => spec.runtime?.global ? Math.min(1, replicas) : replicas

const isStated = (service: ScaledService): boolean =>
  limitMiBOf(service) * service.replicas > 0 && service.spec.pool === undefined && service.spec.schedule === undefined

/** The replicas of a rollout that is underway, jobs and runs give their memory back soon. */
function keepsLimit ({ tags, definition }: ResourceRow, app: string): boolean {
  const replica = definition['replica'] as ReplicaFields | undefined
  if (replica === undefined) return true
  return replica.sharesMemory !== true && definition['ready'] === true && originalOf(tags[TAGS.app] ?? '') !== app
}

/** @param before, after - the services with the numbers of replicas that run */
export function memoryRefusals (
  app: string, before: readonly ScaledService[], after: readonly ScaledService[], snapshot: Snapshot
): readonly string[] {
  const stated = after.filter(isStated)
  const grown = stated.filter(one => !before.some(old =>
    old.name === one.name && limitMiBOf(old) >= limitMiBOf(one) && old.replicas >= one.replicas))
  const roomMiBOf = ({ id }: MemberRow): number =>
    Math.max(0, snapshot.freeMemoryOf(id, row => keepsLimit(row, app))?.estimatedMiB ?? Infinity)
  const refusal = (need: string, nodes: readonly MemberRow[]): string[] => nodes.length === 0
    ? []
    : [`${need}, but ${someOf(nodes.map(node => `${node.name} has ${sizeText(roomMiBOf(node))}`))} beside the limits ` +
      "of other guests. Lower mem_limit, add a node, or lower the hypervisor's setting reservedMiB"]

  for (const service of grown) {
    const [limitMiB, count, nodes] = [limitMiBOf(service), countOf(service), nodesOf([service], snapshot)]
    if (sum(nodes.map(node => Math.floor(roomMiBOf(node) / limitMiB))) >= count) continue
    return refusal(`${service.name} needs ${count > 1 ? `${count} times ` : ''}${sizeText(limitMiB)} of memory`, nodes)
  }
  const lasting = stated.filter(({ spec }) => !spec.job)
  const [totalMiB, nodes] = [sum(lasting.map(one => limitMiBOf(one) * countOf(one))), nodesOf(lasting, snapshot)]
  const fits = !lasting.some(one => grown.includes(one)) || totalMiB <= sum(nodes.map(roomMiBOf))
  return fits ? [] : refusal(`its services need ${sizeText(totalMiB)} of memory`, nodes)
}
