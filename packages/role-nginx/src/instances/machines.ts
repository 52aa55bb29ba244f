/** What the pools and machines of the role `fleet` mean for a balancer. Pure. */
import { isLeaving, MACHINE, POOL, pickFields, readRows } from '@hivemind/contracts'
import type { RoleState } from '@hivemind/role'

const MACHINE_STATE = pickFields(MACHINE, 'state', 'spare')
const POOL_SERVICE = pickFields(POOL, 'service', 'scaleBy')
const MACHINE_POOL = pickFields(MACHINE, 'pool')

/** Nodes that get no new requests, because their machines are being drained or deleted. */
export const leavingNodes = ({ resources }: RoleState): ReadonlySet<string> => new Set(
  readRows(MACHINE_STATE, resources).filter(({ definition }) => isLeaving(definition)).map(({ row }) => row.name)
)

export const scaledServices = ({ resources }: RoleState): readonly string[] =>
  [...new Set(readRows(POOL_SERVICE, resources).map(({ definition }) => definition.service))]
    .filter(service => service !== '').sort()

/** Nodes that get requests only while no other one can. */
export const spareNodes = ({ resources }: RoleState): ReadonlySet<string> => new Set(
  readRows(MACHINE_STATE, resources).filter(({ definition }) => definition.spare).map(({ row }) => row.name)
)

export function isCpuWatched ({ resources, self }: RoleState): boolean {
  const pool = readRows(MACHINE_POOL, resources).find(({ row }) => row.name === self.name)?.definition.pool
  return readRows(POOL_SERVICE, resources).some(
    ({ row, definition }) => row.name === pool && definition.scaleBy === 'cpu'
  )
}
