/**
 * Selects what a balancer must know of the role `fleet`: the nodes that are leaving or spare, and what to report to it.
 * Pure.
 */
import { isLeaving, MACHINE, POOL, pickFields, readRows } from '@hivemind/contracts'
import type { RoleState } from '@hivemind/role'

const MACHINE_STATE = pickFields(MACHINE, 'state', 'spare')
const POOL_SERVICE = pickFields(POOL, 'service', 'scaleBy')
const MACHINE_POOL = pickFields(MACHINE, 'pool')

/** Nodes that get no new requests, because their machines are being drained or deleted. */
export const leavingNodes = ({ resources }: RoleState): ReadonlySet<string> =>
  new Set(
    readRows(MACHINE_STATE, resources)
      .filter(({ definition }) => isLeaving(definition))
      .map(({ row }) => row.name)
  )

/**
 * The services whose requests the role `fleet` must know: those of pools, and those on the machines of a removed pool,
 * which are deleted when their requests have ended.
 *
 * @returns null if it needs no report, not even an empty one
 */
export function scaledServices(
  { resources }: Pick<RoleState, 'resources'>,
  offers: ReadonlyArray<Readonly<Record<'node' | 'service', string>>>
): readonly string[] | null {
  const pools = new Map(readRows(POOL_SERVICE, resources).map(({ row, definition }) => [row.name, definition.service]))
  const left = new Set(
    readRows(MACHINE_POOL, resources)
      .filter(({ definition }) => !pools.has(definition.pool))
      .map(({ row }) => row.name)
  )
  const services = [
    ...pools.values(),
    ...offers.filter(({ node }) => left.has(node)).map(({ service }) => service)
  ].filter(service => service !== '')
  return services.length + left.size === 0 ? null : [...new Set(services)].sort()
}

/** The names of the pools that grow with the load of a service, by that service. */
export const machinePools = ({ resources }: Pick<RoleState, 'resources'>): Readonly<Record<string, string>> =>
  Object.fromEntries(
    readRows(POOL_SERVICE, resources)
      .filter(({ definition }) => definition.service !== '')
      .map(({ row, definition }) => [definition.service, row.name])
  )

/** Nodes that get requests only while no other one can. */
export const spareNodes = ({ resources }: RoleState): ReadonlySet<string> =>
  new Set(
    readRows(MACHINE_STATE, resources)
      .filter(({ definition }) => definition.spare)
      .map(({ row }) => row.name)
  )

export function isCpuWatched({ resources, self }: RoleState): boolean {
  const pool = readRows(MACHINE_POOL, resources).find(({ row }) => row.name === self.name)?.definition.pool
  return readRows(POOL_SERVICE, resources).some(
    ({ row, definition }) => row.name === pool && definition.scaleBy === 'cpu'
  )
}
