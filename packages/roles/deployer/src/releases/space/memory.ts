/**
 * Refuses limits of memory that certainly do not fit. Pure.
 *
 * Only stated sizes count, on both sides. What replicas without a limit need is known only when they run, and a pool
 * may add the machines that its service needs.
 */

import type { ReplicaFields } from '@hivemind/contracts'
import type { MemberRow, ResourceRow } from '@hivemind/role'
import { someOf } from '../../lists.ts'
import { STOP_FIRST_ADVICE } from '../../rollout/model/memory.ts'
import { freeMemoryOf } from '../../state/free-memory.ts'
import type { ScaledService } from '../../state/history.ts'
import { originalOf, TAGS } from '../../state/names.ts'
import type { Snapshot } from '../../state/snapshot.ts'
import { supportsTransientMemory } from '../../stored.ts'
import { nodesOf, sum } from './demands.ts'
import { sizeText } from './fit.ts'

const limitMiBOf = ({ spec }: ScaledService): number => spec.container.memoryMiB ?? 0

/** A global service is certain to need only one node. */
const countOf = ({ spec, replicas }: ScaledService): number => (spec.runtime?.global ? Math.min(1, replicas) : replicas)

const isStated = (service: ScaledService): boolean =>
  limitMiBOf(service) * service.replicas > 0 && service.spec.pool === undefined && service.spec.schedule === undefined

const servesWithLimit = ({ definition }: ResourceRow): boolean =>
  (definition['replica'] as ReplicaFields).sharesMemory !== true && definition['ready'] === true

/** The replicas of a rollout that is underway, jobs and runs give their memory back soon. */
const holdsLimit = (row: ResourceRow, app: string): boolean =>
  row.definition['replica'] === undefined || (servesWithLimit(row) && originalOf(row.tags[TAGS.app] ?? '') !== app)

/** @param counts - chooses the guests whose limits are taken */
const roomMiBOn = ({ id }: MemberRow, counts: (guest: ResourceRow) => boolean, snapshot: Snapshot): number =>
  Math.max(0, freeMemoryOf(snapshot, id, counts)?.estimatedMiB ?? Infinity)

const needOf = (service: ScaledService): string =>
  `${service.name} needs ${countOf(service) > 1 ? `${countOf(service)} times ` : ''}${sizeText(limitMiBOf(service))} ` +
  'of memory'

const fitsOn = (service: ScaledService, roomsMiB: readonly number[]): boolean =>
  sum(roomsMiB.map(mib => Math.floor(mib / limitMiBOf(service)))) >= countOf(service)

/** @param before, after - the services with the numbers of replicas that run */
export function memoryRefusals(
  app: string,
  before: readonly ScaledService[],
  after: readonly ScaledService[],
  snapshot: Snapshot
): readonly string[] {
  const isTransient = ({ spec }: ScaledService): boolean =>
    spec.copy?.isTemporary === true && supportsTransientMemory(snapshot.view)
  const stated = after.filter(one => isStated(one) && !isTransient(one))
  const grown = stated.filter(
    one =>
      !before.some(old => old.name === one.name && limitMiBOf(old) >= limitMiBOf(one) && old.replicas >= one.replicas)
  )
  const roomMiBOf = (node: MemberRow): number => roomMiBOn(node, row => holdsLimit(row, app), snapshot)
  const refusal = (need: string, nodes: readonly MemberRow[]): string[] =>
    nodes.length === 0
      ? []
      : [
          `${need}, but ${someOf(nodes.map(node => `${node.name} has ${sizeText(roomMiBOf(node))}`))} left after ` +
            "the limits of other guests. Lower mem_limit, add a node, or lower the hypervisor's reservedMiB setting"
        ]

  for (const service of grown) {
    const nodes = nodesOf([service], snapshot)
    if (!fitsOn(service, nodes.map(roomMiBOf))) return refusal(needOf(service), nodes)
  }
  const lasting = stated.filter(({ spec }) => !spec.job)
  const totalMiB = sum(lasting.map(one => limitMiBOf(one) * countOf(one)))
  const nodes = nodesOf(lasting, snapshot)
  const fits = !lasting.some(one => grown.includes(one)) || totalMiB <= sum(nodes.map(roomMiBOf))
  return fits ? [] : refusal(`its services need ${sizeText(totalMiB)} of memory`, nodes)
}

/** @param updated - the services whose new replicas all start while the old ones still serve */
export function overlapRefusals(app: string, updated: readonly ScaledService[], snapshot: Snapshot): readonly string[] {
  return updated.filter(isStated).flatMap(service => {
    const nodes = nodesOf([service], snapshot)
    const counts = (row: ResourceRow): boolean =>
      holdsLimit(row, app) ||
      (row.tags[TAGS.app] === app && row.tags[TAGS.service] === service.name && servesWithLimit(row))
    const rooms = nodes.map(node => roomMiBOn(node, counts, snapshot))
    // A pause is bad advice for a service that would not fit afterwards either.
    const fitsAlone = fitsOn(
      service,
      nodes.map(node => roomMiBOn(node, row => holdsLimit(row, app), snapshot))
    )
    if (!fitsAlone || fitsOn(service, rooms)) return []
    const left = someOf(nodes.map(({ name }, index) => `${name} has ${sizeText(rooms[index] ?? 0)}`))
    return (
      `${needOf(service)} while its old replicas still serve, but ${left} left after other limits. Add memory or a ` +
      `node, or ${STOP_FIRST_ADVICE}`
    )
  })
}
