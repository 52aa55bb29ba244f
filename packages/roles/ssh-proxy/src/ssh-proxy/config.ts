/** Settings of the role `ssh-proxy`, and their values for one node. */
import { hostBitsFlaw } from '@hivemind/contracts'
import { ipFamily, NAMES } from '@hivemind/role'
import * as z from 'zod'
import { GROUP } from '../shared/access.ts'
import { isDeniable, isTarget, parseTarget } from './gate/targets.ts'
import { DEFAULT_LIMITS, PENDING_MAX } from './limits.ts'

const hostBitsIn = (input: unknown): string | null => hostBitsFlaw([parseTarget(String(input)).host])

const target = z.string().refine(isTarget, {
  error: ({ input }) =>
    hostBitsIn(input) ??
    `"${String(input)}" is not a valid target; expected HOST:PORT, such as db.internal:5432, [fd00::5]:* or ` +
      '10.0.0.0/8:22'
})
const denied = z.string().refine(isDeniable, {
  error: ({ input }) =>
    hostBitsIn(input) ??
    `"${String(input)}" cannot be denied; expected *, an address or a range with a port, such as *:25 or 192.0.2.0/24:*`
})
const targets = z.array(target).max(256).default([])

/** In settings, the first IP address that the node advertises. */
const OWN_ADDRESS = 'node'
const address = z
  .string()
  .refine(text => text === OWN_ADDRESS || ipFamily(text) !== 0, 'expected an IPv4 or IPv6 address, or "node"')
/** The default number of sessions with which a node is full. */
const CAPACITY = 50
/** The default must stay, because the stored settings of early releases lack this one. */
export const LOGIN_SECONDS = 30
const connections = z.int().min(1).max(100_000)
const megabits = z.number().min(0.001).max(1_000_000)

export const config = z.strictObject({
  port: z.int().min(1).max(65_535).default(2_222).describe('Port to listen on.'),
  address: z
    .union([address, z.record(z.string(), address)])
    .optional()
    .describe(
      'Listen address, or a map of node names to addresses, with `*` as the fallback. Defaults to all addresses. ' +
        "`node` means the node's first advertised address."
    ),
  targets: targets.describe(
    '`HOST:PORT` that every user may connect to. The host may be a range such as ' +
      '`10.0.0.0/8`, and the port a range such as `8000-8099`. `*` stands for any public address, or any port.'
  ),
  groups: z
    .record(z.string().regex(GROUP, 'expected a name such as dba'), targets)
    .default({})
    .describe('Additional targets for the users in each group.'),
  admitUnconfirmed: z
    .boolean()
    .default(false)
    .describe(
      'Start sshd without a quorum, using the last known user list. An sshd that outlives its agent always admits ' +
        'those users.'
    ),
  login: z
    .string()
    .regex(NAMES.account.pattern, 'expected the name of an account')
    .optional()
    .describe("System account that all users log in as. Defaults to the role's account, or `nobody` if that is root."),
  accounts: z
    .enum(['shared', 'system'])
    .default('shared')
    .describe('Whether all users log in as `login`, or each as a system account that the role creates.'),
  capacity: z
    .union([connections, z.record(z.string(), connections)])
    .optional()
    .describe(
      'Number of sessions at which a node is full, or a map of node names to numbers, with `*` as the fallback. A ' +
        "`fleet` machine defaults to its pool's value."
    ),
  hysteresis: z
    .int()
    .min(0)
    .max(100_000)
    .default(5)
    .describe('A full node accepts new clients again when it is this many sessions below its capacity.'),
  bandwidth: z
    .union([megabits, z.record(z.string(), megabits)])
    .optional()
    .describe(
      'Combined inbound and outbound Mbit/s at which a node is full, or a per-node map as for `capacity`. ' +
        'Unlimited by default.'
    ),
  order: z
    .enum(['any', 'newest-first', 'least-used', 'fill-first'])
    .default('any')
    .describe(
      'Which nodes with free capacity DNS returns: all, or just enough for `room` new clients, picked in this ' +
        'order.'
    ),
  room: connections
    .default(10)
    .describe(
      "Number of new clients that the nodes in DNS must have room for. In a pool, at least the pool's freeLow."
    ),
  connectionsMax: connections
    .default(1_000)
    .describe('Maximum connections per node. Further connections are closed immediately.'),
  // These have no defaults here, because nodes of earlier releases refuse settings that they do not know.
  deny: z
    .array(denied)
    .max(256)
    .optional()
    .describe('`ADDRESS:PORT` that nobody may connect to, even if a target allows it. Both may be a range or `*`.'),
  forwardLogDays: z
    .int()
    .min(1)
    .max(3_650)
    .optional()
    .describe('Log the time, user and target of each forward, and keep the log for this many days. Off by default.'),
  sessionsPerUser: connections.optional().describe('Maximum sessions per user on a node. Unlimited by default.'),
  sessionsPerSource: connections
    .optional()
    .describe(
      `Maximum sessions per IPv4 address or IPv6 /64 on a node. Defaults to ${DEFAULT_LIMITS.sessionsPerSource}.`
    ),
  pendingPerSource: z
    .int()
    .min(1)
    .max(PENDING_MAX)
    .optional()
    .describe(
      'Maximum unauthenticated connections per IPv4 address or IPv6 /64. Defaults to ' +
        `${DEFAULT_LIMITS.pendingPerSource}.`
    ),
  loginSeconds: z.int().min(1).max(600).optional().describe(`Login timeout in seconds. Defaults to ${LOGIN_SECONDS}.`),
  service: z
    .string()
    .regex(NAMES.label.pattern, 'expected a name such as ssh-proxy')
    .default('ssh-proxy')
    .describe('Name of the service in DNS.')
})
export type Config = z.output<typeof config>

/** The targets of all users. */
export const allTargets = ({ targets, groups }: Pick<Config, 'targets' | 'groups'>): readonly string[] => [
  ...new Set([...targets, ...Object.values(groups).flat()])
]

/** Whether each session needs a guard, whatever its targets are. */
export const guardsAll = ({ deny = [], forwardLogDays }: Config): boolean =>
  deny.length > 0 || forwardLogDays !== undefined

/** Groups that a node publishes; with more of them, all users count as having targets. */
const GROUPS_PUBLISHED_MAX = 100

/**
 * What a proxy publishes so that the role `accounts` can tell who has a target.
 *
 * @returns the groups that have targets, or null if all users have some
 */
export function groupsWithTargets({ targets, groups }: Pick<Config, 'targets' | 'groups'>): readonly string[] | null {
  const found = Object.keys(groups).filter(group => groups[group]?.length !== 0)
  return targets.length > 0 || found.length > GROUPS_PUBLISHED_MAX ? null : found
}

/** The value of a setting for a node. */
const valueFor = <Value>(values: Readonly<Record<string, Value>>, node: string): Value | undefined =>
  Object.hasOwn(values, node) ? values[node] : values['*']

/** @param pool - what a machine of the node's pool carries */
export const capacityOf = ({ capacity }: Pick<Config, 'capacity'>, node: string, pool?: number): number =>
  (typeof capacity === 'object' ? valueFor(capacity, node) : capacity) ?? pool ?? CAPACITY
export const bandwidthOf = ({ bandwidth }: Pick<Config, 'bandwidth'>, node: string): number =>
  (typeof bandwidth === 'object' ? valueFor(bandwidth, node) : bandwidth) ?? Infinity
/**
 * The address to listen on; undefined for all addresses.
 *
 * @param own - what to return if the setting is `node`
 */
export const addressOf = <Own>(
  { address }: Pick<Config, 'address'>,
  node: string,
  own: Own
): string | undefined | Own => {
  const wanted = typeof address === 'object' ? valueFor(address, node) : address
  return wanted === OWN_ADDRESS ? own : wanted
}

/**
 * Whether a node takes new clients. It stops when it is full, and begins again when it is well below that, so that one
 * client who comes and goes does not change DNS each time.
 */
export const isAccepting = (sessions: number, capacity: number, hysteresis: number, before: boolean): boolean =>
  sessions < (before ? capacity : Math.max(1, capacity - hysteresis))
