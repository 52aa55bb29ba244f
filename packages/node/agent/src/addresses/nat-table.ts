/** The table of the members behind NAT, and what follows from it. Pure. */
import { ipFamily, type NodeId } from '@hivemind/base'
import { isNodeId, splitAddress } from '@hivemind/net'
import { isLoopback } from './node-addresses.ts'

/** The IP address of each one's router. */
export type NatTable = ReadonlyMap<NodeId, string>

export const NO_NAT: NatTable = new Map()

/** Equal tables have equal texts. */
export const encodeNatTable = (table: NatTable): string => JSON.stringify(Object.fromEntries([...table].sort()))

/** Roles give these addresses to other programs, so whatever is no IP address is left out. */
export function decodeNatTable(text: string): NatTable {
  try {
    return new Map(
      Object.entries(Object(JSON.parse(text))).filter(
        (row): row is [NodeId, string] => isNodeId(row[0]) && typeof row[1] === 'string' && ipFamily(row[1]) !== 0
      )
    )
  } catch {
    return NO_NAT
  }
}

/** Whether a connection from this host may have passed NAT. For most members it has not, and nothing is checked. */
export const mayBeTranslated = (observed: string, advertised: readonly string[]): boolean =>
  ipFamily(observed) !== 0 &&
  !isLoopback(observed) &&
  advertised.every(address => splitAddress(address).host !== observed)

/**
 * The nodes for `Net.setBehindNat`. Neighbours behind one router dial each other. Voters are always dialled, because
 * only a leader can correct the table, and there may be none until they have found each other.
 */
export const hiddenNodes = (table: NatTable, self: NodeId, voters: readonly NodeId[]): ReadonlySet<NodeId> =>
  new Set([...table.keys()].filter(id => id === self || (table.get(id) !== table.get(self) && !voters.includes(id))))
