/**
 * What a hypervisor says about the networks of guests: `guest/ID` for each guest that runs on it, and `node` for
 * itself. Hypervisors and name servers answer names from it. Pure.
 */
import * as z from 'zod'
import type { Topic } from '../topic.ts'

export const guestName = z.string().regex(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/)

const namedGuest = z.object({
  id: z.string().max(128),
  /** Its own name first, then its aliases. */
  names: z.array(guestName).max(17),
  addresses: z.array(z.ipv4()).max(8),
  /** False while its node has not found out yet whether it still runs. */
  isConfirmed: z.boolean()
})
export type NamedGuest = z.output<typeof namedGuest>

const node = z.object({
  /**
   * That of WireGuard, in Base64. If the two spare bits of the last digit are not zero, `wg` refuses its whole command,
   * with all other peers. An invalid key counts as unknown, so that the node's guests keep their names.
   */
  publicKey: z
    .string()
    .regex(/^[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]=$/)
    .optional()
    .catch(undefined),
  /** By the id of a peer behind NAT: the port from which its tunnel arrives, if its router has changed that. */
  observedPorts: z.record(z.string(), z.int().min(1).max(65_535)).optional()
})

export interface GuestNetworksReport extends z.output<typeof node> {
  readonly guests: readonly NamedGuest[]
}

/**
 * When the role ends, its facts are withdrawn while its guests run on. The schema requires the fact `node`, so that
 * withdrawn facts do not read as a node without guests.
 */
export const GUEST_NETWORKS: Topic<GuestNetworksReport, GuestNetworksReport> = {
  name: 'hivemind-guest-networks',
  schema: z.looseObject({ node }).transform(({ node, ...facts }) => ({
    ...node,
    guests: Object.values(facts).flatMap(fact => namedGuest.safeParse(fact).data ?? [])
  })),
  encode: ({ guests, ...node }) => ({
    node,
    ...Object.fromEntries(guests.map(guest => [`guest/${guest.id.toLowerCase()}`, guest]))
  })
}
