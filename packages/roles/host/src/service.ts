/**
 * A service: the schema for registering it, its health, and the fact that is published about it.
 *
 * Its name is a DNS label (RFC 1035 2.3.1), since DNS names are made from it.
 */
import { ipFamily, NAMES, parseSelector, selects } from '@hivemind/role'
import { type ProbeResult, parseProbeHeaders } from '@hivemind/system'
import * as z from 'zod'

/** The most services on one node. */
export const SERVICES_MAX = 100
/**
 * The facts of so many take up to 170 KiB. All roles of a node share the topic, whose size is the largest that one of
 * them declares, so this also has room for the 256 KiB of a hypervisor.
 */
export const SERVICES_KIB = 512

const label = z.string().regex(NAMES.label.pattern, `expected ${NAMES.label.expected}`)
const port = z.int().min(1).max(65_535)
const milliseconds = (least: number): z.ZodInt => z.int().min(least).max(3_600_000)
const isWebAddress = (text: string): boolean => URL.canParse(text) && /^https?:$/.test(new URL(text).protocol)

export const checkHeaders = z
  .array(z.string().max(1_024))
  .max(16)
  .superRefine((lines, issues) => {
    try {
      parseProbeHeaders(lines)
    } catch (error) {
      issues.addIssue(`a header must be ${(error as Error).message}`)
    }
  })

const check = z.discriminatedUnion('type', [
  /** Passes when the answer has a status of 200 to 299; redirects are not followed. */
  z.strictObject({
    type: z.literal('http'),
    url: z.string().max(1_024).refine(isWebAddress, 'expected http://… or https://…'),
    headers: checkHeaders.optional()
  }),
  /** Passes when a connection opens. */
  z.strictObject({ type: z.literal('tcp'), host: z.string().min(1).max(255).default('127.0.0.1'), port }),
  /** Passes when the program exits with 0. It is started without a shell. */
  z.strictObject({ type: z.literal('script'), argv: z.array(z.string().max(1_024)).min(1).max(32) })
])
export type Check = z.output<typeof check>

export const service = z.strictObject({
  name: label,
  /** Tells apart several instances of the service on this node. */
  id: label.optional(),
  port,
  /** Its address; by default that of the node. */
  address: z
    .string()
    .refine(text => ipFamily(text) !== 0, 'expected an IPv4 or IPv6 address')
    .optional(),
  protocol: z.enum(['tcp', 'udp']).default('tcp'),
  tags: z.array(label).max(16).default([]),
  /** A service without a check passes while its node is reachable. */
  check: check.nullable().default(null),
  intervalMs: milliseconds(100).default(5_000),
  timeoutMs: milliseconds(10).default(2_000),
  /** Successes in a row that make a failing service pass, and failures in a row that make a passing one fail. */
  rise: z.int().min(1).max(10).default(2),
  fall: z.int().min(1).max(10).default(2)
})
export type Service = z.output<typeof service>
/** Their number is not checked, so that the role starts with too many, and one can be deregistered. */
export const services = z.array(service)

export type InstanceName = Pick<Service, 'name' | 'id'>

/** `shop`, or `shop/blue` for an instance with an ID. It is unique on a node. */
export const fullName = ({ name, id }: InstanceName): string => (id === undefined ? name : `${name}/${id}`)

/** What a registration loses when another one replaces it, in words. */
export const droppedParts = (before: Service, after: Service): readonly string[] => [
  ...(before.check !== null && after.check === null ? ['the health check'] : []),
  ...(before.address !== undefined && after.address === undefined ? [`the address ${before.address}`] : []),
  ...(before.protocol === after.protocol ? [] : [`the protocol ${before.protocol}`]),
  ...before.tags.filter(tag => !after.tags.includes(tag)).map(tag => `the tag ${tag}`)
]

export interface Health {
  readonly state: 'unknown' | 'passing' | 'failing'
  /** Results in a row that contradict the state. */
  readonly against: number
  /** Result of the last check, one line. While the state is `failing`, it is that of the last failure. */
  readonly reason: string
  /** Whether that result suggests that the check lacks a header. */
  readonly needsHeader?: true
  /** When the present state began, in wall-clock milliseconds. */
  readonly since: number
}

export const initialHealth = ({ check }: Service, now: number): Health =>
  check === null
    ? { state: 'passing', against: 0, reason: 'it has no check', since: now }
    : { state: 'unknown', against: 0, reason: 'it has not been checked yet', since: now }

/**
 * The health after one more result. The first result counts at once. Later the state changes only after several results
 * in a row, so that one late answer does not remove a service from DNS.
 */
export function nextHealth(health: Health, { ok, ...last }: ProbeResult, { rise, fall }: Service, now: number): Health {
  const { since } = health
  const state = ok ? 'passing' : 'failing'
  if (state === health.state) return { state, against: 0, ...last, since }
  const against = health.against + 1
  const enough = health.state === 'unknown' || against >= (ok ? rise : fall)
  if (enough) return { state, against: 0, ...last, since: now }
  return ok ? { ...health, against } : { state: health.state, against, ...last, since }
}

/** A check flaps if it has gone from passing to failing so often within so many minutes. */
export const FLAPPING = { failures: 3, minutes: 5 } as const

/** @param failedAtMs - when the check went from passing to failing, the latest last */
export const isFlapping = (failedAtMs: readonly number[], nowMs: number): boolean =>
  nowMs - (failedAtMs.at(-FLAPPING.failures) ?? -Infinity) < FLAPPING.minutes * 60_000

/** Input of the request `list`. */
export const listInput = z.strictObject({ selector: z.string().max(2_048).default('') })

/**
 * Select services by their tags, and by name, ID, protocol and health.
 *
 * @throws {HivemindError} HIVE_SELECTOR
 */
export function selectServices<Row extends { readonly service: Service; readonly health: Health }>(
  rows: readonly Row[],
  text: string
): readonly Row[] {
  const selector = parseSelector(text)
  return rows.filter(({ service: { name, id, protocol, tags }, health }) =>
    selects(selector, {
      ...Object.fromEntries(tags.map(tag => [tag, ''])),
      name,
      ...(id && { id }),
      protocol,
      health: health.state
    })
  )
}

/**
 * The published fact. It holds no result of a passing check, so that nothing is sent while the health stays the same.
 */
export const factOf = ({ port, address, protocol, tags }: Service, { state, since, reason }: Health) => ({
  port,
  protocol,
  tags,
  ...(address === undefined ? {} : { address }),
  health: state,
  since,
  ...(state === 'passing' ? {} : { reason })
})
