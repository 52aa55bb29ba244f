/** The resource `address`: an IP address that one node has at a time, and which node that is. Pure. */
import { CLOUD_NAMES } from '@hivemind/clouds'
import { ADDRESS, type DefinitionOf, defineKind, parseRange, readDefinition } from '@hivemind/contracts'
import { ipFamily, type ResourceRow } from '@hivemind/role'
import { parseProbe } from '@hivemind/system'
import * as z from 'zod'

/** The kind as the log checks it: with the providers of this release. */
export const ADDRESSES = defineKind(ADDRESS.name, {
  ...ADDRESS.schema.shape,
  provider: z.enum(['', ...CLOUD_NAMES]).default('')
})
export type AddressDefinition = DefinitionOf<typeof ADDRESSES>

/** An address with a field that this release does not know is left alone. */
const KNOWN_FIELDS = { schema: ADDRESSES.schema.strict() }

export interface Address extends Readonly<AddressDefinition> {
  readonly id: string
  readonly name: string
  readonly version: number
}

/** Whether a node other than the holder may still have the address. `former` names that node, or is `ANYBODY`. */
export const mayBeElsewhere = ({ former }: Pick<Address, 'former'>): boolean => former !== ''

/** @returns the address, or why it cannot be used */
export function readAddress({
  id,
  name,
  version,
  definition: raw
}: Pick<ResourceRow, 'id' | 'name' | 'version' | 'definition'>): Address | string {
  const read = readDefinition(KNOWN_FIELDS, raw)
  if (typeof read === 'string') return read
  const { ip, prefix, check, provider } = read
  if (provider !== '' && ipFamily(ip) !== 4) return 'provider: only IPv4 addresses can be moved by a provider'
  if (ipFamily(ip) === 4 && prefix > 32) return `prefix: expected at most 32 for an IPv4 address, found ${prefix}`
  return checkProblem(check) ?? { ...read, id, name, version }
}

export function checkProblem(check: string): string | null {
  try {
    if (check !== '') parseProbe(check)
    return null
  } catch {
    return `check: expected http://HOST:PORT/PATH or tcp:HOST:PORT, found "${check.slice(0, 80)}"`
  }
}

/** Parse an address with the length of its prefix, such as `203.0.113.10/24`. @throws {Error} when it is invalid */
export function parseAddress(given: string): Pick<AddressDefinition, 'ip' | 'prefix'> {
  const range = parseRange(given.trim())
  if (range === null || given.includes('%') || range.prefix < 1)
    throw new Error(`expected an address with a prefix length, such as 203.0.113.10/24; found "${given.slice(0, 80)}"`)
  return { ip: canonicalIp(range.address), prefix: range.prefix }
}

/** IPv6 addresses as the system writes them (RFC 5952). */
const canonicalIp = (ip: string): string => (ipFamily(ip) === 6 ? new URL(`http://[${ip}]`).hostname.slice(1, -1) : ip)
