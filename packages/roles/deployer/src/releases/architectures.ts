/**
 * Chooses the processor for which the image of each service is built or pulled. A service has one image, so in a mixed
 * cluster it runs on one kind of node. Pure.
 */
import {
  applicationName,
  architectureName,
  fitsArchitecture,
  GUEST_KINDS,
  serviceSpec,
  UNKNOWN_IMAGE
} from '@hivemind/contracts'
import type { MemberRow } from '@hivemind/role'
import * as z from 'zod'
import { servicesOf } from '../state/applications.ts'
import { colocatedGroups } from '../state/colocation.ts'
import { volumeResource } from '../state/names.ts'
import type { Snapshot } from '../state/snapshot.ts'

const service = z.strictObject({
  name: z.string().max(63),
  spec: serviceSpec,
  /** What its file or its imported image allows; empty for all. */
  allowed: z.array(architectureName).max(64),
  /** Whether another processor will do if no node has an allowed one. */
  isOptional: z.boolean().default(false)
})
type Service = z.output<typeof service>

export const architecturesRequest = z.strictObject({ name: applicationName, services: z.array(service).max(256) })

export interface ArchitectureChoices {
  /** Pairs of a service and its processor. A service is absent if nothing is known about its nodes. */
  readonly chosen: ReadonlyArray<readonly [string, string]>
  readonly refusals: readonly string[]
}

export function chooseArchitectures(app: string, services: readonly Service[], cluster: Snapshot): ArchitectureChoices {
  const chosen: Array<[string, string]> = []
  const refusals: string[] = []
  for (const group of colocatedGroups(services)) {
    const nodes = nodesOf(group, cluster)
    const offered = nodes.map(({ id }) => cluster.nodeArchitecture(id))
    // A pool may get other machines, and a node that has not reported may have any processor.
    const isOpen = nodes.length === 0 || group.some(({ spec }) => spec.pool !== undefined)
    const required = group.filter(({ isOptional }) => !isOptional)
    const known = byCount(nodes, cluster)
    const wished = (known.length === 0 ? group : required).flatMap(({ allowed }) => allowed)
    const candidates = [...inUse(app, group, cluster), ...known, ...wished].filter(
      name => isOpen || offered.some(one => fitsArchitecture(one, name))
    )
    const best = firstAllowed(candidates, group) ?? firstAllowed(candidates, required)
    if (best !== undefined) for (const { name } of group) chosen.push([name, best])
    else if (candidates.length > 0) refusals.push(refusalOf(required, known))
  }
  return { chosen, refusals }
}

const firstAllowed = (candidates: readonly string[], services: readonly Service[]): string | undefined =>
  candidates.find(name => services.every(({ allowed }) => allowed.length === 0 || allowed.includes(name)))

/** The nodes that the constraints and pools of all these services allow. */
const nodesOf = (group: readonly Service[], cluster: Snapshot): readonly MemberRow[] =>
  group
    .map(({ spec }) => {
      const machines = spec.pool === undefined ? [] : cluster.machinesOf(spec.pool).map(({ node }) => node)
      return machines.length > 0 ? machines : cluster.eligibleNodes({ ...spec, image: UNKNOWN_IMAGE })
    })
    .reduce((fitting, nodes) => fitting.filter(node => nodes.includes(node)))

/** The processors of their volumes' nodes, of their serving images, and of their replicas' nodes, in that order. */
function inUse(app: string, group: readonly Service[], cluster: Snapshot): readonly string[] {
  const names = new Set(group.map(({ name }) => name))
  const application = cluster.applications.get(app)
  const serving = application === undefined ? [] : servicesOf(application, application.app.serving)
  const volumes = group
    .flatMap(({ spec }) => spec.volumes)
    .flatMap(volume => cluster.find(GUEST_KINDS.guest, volumeResource(app, volume)) ?? [])
  const replicas = cluster.replicasOf(app).filter(one => names.has(one.service) && one.isLive)
  return [
    ...volumes.map(({ parent }) => cluster.nodeArchitecture(parent)),
    ...serving.filter(({ name }) => names.has(name)).map(({ spec }) => cluster.imageArchitecture(spec.image)),
    ...replicas.map(({ row }) => cluster.nodeArchitecture(row.parent))
  ].filter(name => name !== undefined)
}

/** The processors of these nodes. The one with the most nodes that take guests comes first, and amd64 before arm64. */
function byCount(nodes: readonly MemberRow[], cluster: Snapshot): readonly string[] {
  const usable = nodes.filter(node => cluster.takesGuests(node) && !cluster.isLeaving(node))
  const count = (name: string): number => usable.filter(({ id }) => cluster.nodeArchitecture(id) === name).length
  return [...new Set(nodes.flatMap(({ id }) => cluster.nodeArchitecture(id) ?? []))].sort(
    (one, other) => count(other) - count(one) || one.localeCompare(other)
  )
}

function refusalOf(services: readonly Service[], offered: readonly string[]): string {
  const needs = services
    .filter(({ allowed }) => allowed.length > 0)
    .map(({ name, allowed }) => `service ${name} is for ${allowed.join(' or ')}`)
  return needs.length > 1
    ? `${needs.join(', and ')}, but they must share a node, and none fits`
    : `${needs.join()}, but its nodes have ${offered.join(' or ')} CPUs`
}
