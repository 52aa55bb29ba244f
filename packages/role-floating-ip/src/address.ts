/** The resource `address`: an IP address that one node has at a time, and which node that is. Pure. */

import { CLOUD_NAMES } from '@hivemind/clouds'
import { type DefinitionOf, defineKind, readDefinition } from '@hivemind/contracts'
import { ipFamily, NAMES, type ResourceRow, withPort } from '@hivemind/role'
import { parseProbe } from '@hivemind/system'
import * as z from 'zod'

/** Value of `former` when any node may still have the address. */
export const ANYBODY = '*'

const text = (length: number, about: string, value = ''): z.ZodDefault<z.ZodString> =>
  z.string().max(length).describe(about).default(value)

export const ADDRESS = defineKind('address', {
  ip: z.string().refine(text => ipFamily(text) !== 0, 'expected an IPv4 or IPv6 address').min(2).max(45)
    .meta({ key: 'ip', description: 'IPv4 or IPv6 address.' }),
  prefix: z.int().min(1).max(128).describe('Length of the prefix of its network.'),
  interface: z.string().max(15).regex(/^[\w.-]*$/, 'expected the name of an interface')
    .describe('Network interface; empty for the one in the network of the address.').default(''),
  nodes: z.array(z.string().max(128).regex(NAMES.reference.pattern, `expected ${NAMES.reference.expected}`)).max(64)
    .describe('Nodes that may have it, the preferred one first; empty for all that run the role.').default([]),
  check: text(1_024, 'What must answer on its node: a URL, or tcp://HOST:PORT; empty for nothing.'),
  provider: z.enum(['', ...CLOUD_NAMES]).describe('Provider that has reserved it; empty for none.').default(''),
  holder: text(128, 'ID of the node that has it, or is about to get it; empty for none.'),
  former: text(128, 'ID of another node that may still have it, * for any, or empty for none.', ANYBODY),
  moveTo: text(128, 'ID of the node that an operator moves it to; empty for none.'),
  reason: text(256, 'Why the holder has it.'),
  since: z.int().min(0).describe('Since when the holder has it, in milliseconds since 1970.').default(0)
})
export type AddressDefinition = DefinitionOf<typeof ADDRESS>

/** An address with a field that this release does not know is left alone. */
const KNOWN_FIELDS = { schema: ADDRESS.schema.strict() }

export interface Address extends Readonly<AddressDefinition> {
  readonly id: string
  readonly name: string
  readonly version: number
}

/** @returns the address, or why it cannot be used */
export function readAddress (
  { id, name, version, definition: raw }: Pick<ResourceRow, 'id' | 'name' | 'version' | 'definition'>
): Address | string {
  const read = readDefinition(KNOWN_FIELDS, raw)
  if (typeof read === 'string') return read
  const { ip, prefix, check, provider } = read
  if (provider !== '' && ipFamily(ip) !== 4) return 'provider: only IPv4 addresses can be moved by a provider'
  if (ipFamily(ip) === 4 && prefix > 32) return `prefix: expected at most 32 for an IPv4 address, found ${prefix}`
  return checkProblem(check) ?? { ...read, id, name, version }
}

function checkProblem (check: string): string | null {
  try {
    if (check !== '') parseProbe(check)
    return null
  } catch {
    return `check: expected http://HOST:PORT/PATH or tcp:HOST:PORT, found "${check.slice(0, 80)}"`
  }
}

/** A check as the log has it: nodes of release 0.1.1 read only `tcp://HOST:PORT`. */
export function storedCheck (check: string): string {
  const probe = check === '' || checkProblem(check) !== null ? null : parseProbe(check)
  return probe?.type === 'tcp' ? `tcp://${withPort(probe.host, probe.port)}` : check
}

/** Parse an address with the length of its prefix, such as `203.0.113.10/24`. @throws {Error} when it is invalid */
export function parseAddress (given: string): Pick<AddressDefinition, 'ip' | 'prefix'> {
  const [, host = '', length] = /^([^/]*)(?:\/(\d{1,3}))?$/.exec(given.trim()) ?? []
  const family = ipFamily(host)
  const longest = family === 4 ? 32 : 128
  const prefix = length === undefined ? longest : Number(length)
  if (family === 0 || host.includes('%') || prefix < 1 || prefix > longest)
    throw new Error(`expected an address with the length of its prefix, such as 203.0.113.10/24; found "${given.slice(0, 80)}"`)
  return { ip: canonicalIp(host), prefix }
}

/** IPv6 addresses as the system writes them (RFC 5952). */
const canonicalIp = (ip: string): string =>
  ipFamily(ip) === 6 ? new URL(`http://[${ip}]`).hostname.slice(1, -1) : ip
