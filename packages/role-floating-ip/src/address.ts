/** The resource `address`: an IP address that one node has at a time, and which node that is. Pure. */
import { CLOUD_NAMES } from '@hivemind/clouds'
import { ipFamily, NAMES, type ResourceRow } from '@hivemind/role'
import * as z from 'zod'

export const ADDRESS_KIND = 'address'

/** Value of `former` when any node may still have the address. */
export const ANYBODY = '*'

const definition = z.strictObject({
  ip: z.string().refine(text => ipFamily(text) !== 0, 'expected an IPv4 or IPv6 address'),
  /** Length of the prefix of its network. */
  prefix: z.int().min(1).max(128),
  /** Name of the interface; empty for the one in the network of the address. */
  interface: z.string().regex(/^[\w.-]{0,15}$/, 'expected the name of an interface'),
  /** Names of the nodes that may have it, in their order of preference; empty for all that run the role. */
  nodes: z.array(z.string().regex(NAMES.reference.pattern, `expected ${NAMES.reference.expected}`)).max(64),
  /** What must answer on a node that has the address: a URL, or `tcp://HOST:PORT`; empty for nothing. */
  check: z.string().max(1_024),
  /** The provider that reserves the address, and sends its traffic to one server; empty for none. */
  provider: z.enum(['', ...CLOUD_NAMES]),
  /** Id of the node that has it, or is about to get it; empty for none. */
  holder: z.string().max(128),
  /** Id of another node that may still have it, `ANYBODY`, or empty when no other node can. */
  former: z.string().max(128),
  /** Id of the node that an operator wants to have it; empty for none. */
  moveTo: z.string().max(128),
  /** Why the holder has it. */
  reason: z.string().max(256),
  /** Since when, in milliseconds since 1970. */
  since: z.int().min(0)
})
export type AddressDefinition = z.output<typeof definition>

const DEFAULTS = {
  interface: '', nodes: [] as string[], check: '', provider: '' as const, holder: '', former: ANYBODY, moveTo: '',
  reason: '', since: 0
}
const text = (maxLength: number, standard: string) => ({ type: 'string', maxLength, default: standard })

/** What the log checks. Schemas of kinds have no patterns, so `readAddress` checks the rest. */
export const addressSchema = {
  type: 'object', additionalProperties: false, required: ['ip', 'prefix'],
  properties: {
    ip: { type: 'string', minLength: 2, maxLength: 45, key: 'ip' },
    prefix: { type: 'integer', minimum: 1, maximum: 128 },
    interface: text(15, DEFAULTS.interface),
    nodes: { type: 'array', maxItems: 64, items: { type: 'string', maxLength: 128 }, default: DEFAULTS.nodes },
    check: text(1_024, DEFAULTS.check),
    provider: { type: 'string', enum: ['', ...CLOUD_NAMES], default: DEFAULTS.provider },
    holder: text(128, DEFAULTS.holder),
    former: text(128, DEFAULTS.former),
    moveTo: text(128, DEFAULTS.moveTo),
    reason: text(256, DEFAULTS.reason),
    since: { type: 'integer', minimum: 0, default: DEFAULTS.since }
  }
}

export interface Address extends Readonly<AddressDefinition> {
  readonly id: string
  readonly name: string
  readonly version: number
}

/** @returns the address, or why it cannot be used */
export function readAddress (
  { id, name, version, definition: raw }: Pick<ResourceRow, 'id' | 'name' | 'version' | 'definition'>
): Address | string {
  const read = definition.safeParse({ ...DEFAULTS, ...raw })
  if (!read.success) {
    const [issue] = read.error.issues
    return `${issue?.path.join('.')}: ${issue?.message}`
  }
  const { ip, prefix, check, provider } = read.data
  if (provider !== '' && ipFamily(ip) !== 4) return 'provider: only IPv4 addresses can be moved by a provider'
  if (ipFamily(ip) === 4 && prefix > 32) return `prefix: expected at most 32 for an IPv4 address, found ${prefix}`
  return checkProblem(check) ?? { ...read.data, id, name, version }
}

function checkProblem (check: string): string | null {
  if (check === '') return null
  const url = URL.canParse(check) ? new URL(check) : null
  const isKnown = url !== null && ['http:', 'https:', 'tcp:'].includes(url.protocol) && url.hostname !== ''
  if (isKnown && (url.protocol !== 'tcp:' || url.port !== '')) return null
  return `check: expected http://HOST:PORT/PATH or tcp://HOST:PORT, found "${check.slice(0, 80)}"`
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
