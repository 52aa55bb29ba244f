/** What the log says about a guest. Any node can publish anything, so readers of feeds compare it with this. Pure. */
import * as z from 'zod'
import { containsRange, parseRange } from '../address-range.ts'
import { guestName } from '../guests/guest-networks.ts'

/** The fields of a guest that say where, and under which names, it is reached. */
export const loggedGuest = z.object({
  aliases: z.array(guestName).default([]),
  networks: z.array(z.object({ address: z.string().default('') })).default([]),
  services: z.array(z.object({ name: z.string(), port: z.int() })).default([]),
  replica: z.object({}).optional()
})
export type LoggedGuest = z.output<typeof loggedGuest>

/** Turn the name or ID of a guest into a DNS label, which allows fewer characters. */
export const guestLabel = (name: string): string =>
  name
    .toLowerCase()
    .replace(/[^a-z0-9-]+/g, '-')
    .slice(0, 63)
    .replace(/^-+|-+$/g, '') || 'guest'

export const guestNames = (name: string, aliases: readonly string[] = []): string[] => [
  ...new Set([guestLabel(name), ...aliases])
]

interface Cards {
  readonly networks: ReadonlyArray<{ readonly address: string }>
  readonly replica?: unknown
}
export interface NamedSubnet {
  readonly name: string
  readonly subnet: string
}

/**
 * Whether a node may report its guest at an address. A guest of `vm define` keeps its addresses until it restarts, even
 * if the log has others by now. But only the log puts a guest into the network of an application, such as `shop.back`.
 */
export function isCredibleAddress(address: string, guest: Cards, networks: readonly NamedSubnet[]): boolean {
  if (guest.networks.some(card => card.address === address)) return true
  return (
    guest.replica === undefined &&
    !networks.some(({ name, subnet }) => name.includes('.') && containsRange(parseRange(subnet), parseRange(address)))
  )
}
