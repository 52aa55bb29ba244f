/**
 * Reads the pools, machines and manifests that earlier releases have stored. The schemas of `pool` and `machine` in
 * release 0.1.1 lack the fields for port checks and boot reports.
 */
import type { Obstacle } from './marks.ts'
import type { MachineRow, Pool } from './pool.ts'

/** The capability with which the role retires nodes. The manifest of release 0.1.7 lacks it. */
export const RETIRES_NODES = 'fleet.retire-nodes/1'

/** Until an upgrade is finished, the log refuses new fields. */
const UNKNOWN_FIELD = ['HIVE_UPGRADE_PENDING', 'HIVE_RESOURCE_DEFINITION']

/** Write something with fields that are new in this release, or without them if the log does not know them yet. */
export async function withNewFields<Fields extends object, Written>(
  fields: Fields,
  write: (fields: Partial<Fields>) => Promise<Written>
): Promise<Written> {
  try {
    return await write(fields)
  } catch (error) {
    if (!UNKNOWN_FIELD.includes((error as { readonly code?: string }).code ?? '')) throw error
    return await write({})
  }
}

/** A pool of release 0.1.1 has no field `portCheck`, which a configuration file shows as `off`. */
export const LEGACY_POOL_FIELDS = { portCheck: 'off' } as const

/**
 * Whether a new machine gets clients after a while even if its ports do not answer. A pool of release 0.1.1 has no
 * `portCheck`, and its firewall may admit only clients.
 */
export const toleratesClosedPorts = (pool: Pick<Pool, 'portCheck'> | undefined): boolean => pool?.portCheck !== 'on'

/** Releases up to 0.1.4 stored an obstacle only as one of these prefixes of a machine's `reason`. */
export const REASON_PREFIXES = { refused: 'refused: ', boot: 'first boot: ', unreached: 'not reached: ' } as const
const OBSTACLE_STATES = { refused: 'wanted', boot: 'booting', unreached: 'joined' } as const

/** Release 0.1.4 wrote no mark for an obstacle, and did not remove ours when the machine advanced. */
export const hasObstacle = (machine: Pick<MachineRow, 'state' | 'reason' | 'obstacle'>, obstacle: Obstacle): boolean =>
  machine.state === OBSTACLE_STATES[obstacle] &&
  (machine.obstacle === obstacle || machine.reason.startsWith(REASON_PREFIXES[obstacle]))
