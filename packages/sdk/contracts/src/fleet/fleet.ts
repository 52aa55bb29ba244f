/**
 * Pools and machines of the role `fleet`, and the reports of connections by which it scales. The roles `nginx` and
 * `ssh-proxy` read which machines are leaving. Pure.
 */
import * as z from 'zod'
import { type DefinitionOf, defineKind } from '../kind.ts'
import { defineTopic } from '../topic.ts'

/** Any name, since teams add providers of their own. */
const provider = z.string().min(1).max(64).describe('Provider of the machines.')
const providerId = z
  .string()
  .max(64)
  .regex(/^[\w:.-]*$/, 'expected an ID of letters, digits and _:.-')
const count = (least: number, most: number, about: string): z.ZodInt => z.int().min(least).max(most).describe(about)
const seconds = (least: number, hours: number, about: string): z.ZodInt =>
  z
    .int()
    .min(least)
    .max(hours * 3_600, `expected at most ${hours}h`)
    .describe(about)

const fallbacks = (about: string): z.ZodOptional<z.ZodArray<z.ZodString>> =>
  z.array(z.string().min(1).max(64)).max(4).describe(about).optional()

const port = z
  .string()
  .regex(/^[1-9]\d{0,4}(-[1-9]\d{0,4})?(\/(tcp|udp))?$/, 'expected a port such as 2222, 53/udp or 8000-8099')

/** Machines that are needed at a known time. */
export const announcement = z.object({
  name: z.string().min(1).max(100).describe('What the machines are for; unique in a pool.'),
  machines: count(1, 1_000, 'Minimum number of machines in the pool.'),
  at: z.string().max(128).describe('A time such as 2027-01-05T08:00Z, or a cron schedule.'),
  zone: z.string().max(64).describe('Time zone of the cron schedule.'),
  minutes: count(1, 10_080, 'How long the machines are needed.')
})
export type Announcement = z.output<typeof announcement>

const refresh = z.object({
  generation: z.int().min(1).describe('Machines of an earlier generation are replaced.'),
  cancelled: z.boolean().describe('Whether an operator has cancelled the refresh.').optional(),
  failure: z.string().max(512).describe('Why the refresh stopped automatically.').optional()
})

/** Machines at one provider, and how many of them there may be. */
export const POOL = defineKind('pool', {
  provider,
  region: z.string().min(1).max(64).describe("The provider's name for the region."),
  size: z.string().min(1).max(64).describe("The provider's name for the machine size."),
  image: z.string().min(1).max(128).describe('Image or snapshot that machines start from.'),
  fallbackSizes: fallbacks('Fallback sizes, tried in order when the provider rejects the size.'),
  fallbackRegions: fallbacks('Fallback regions, tried in order when the provider rejects all sizes in the region.'),
  sizes: z
    .array(
      z
        .string()
        .max(68)
        .regex(/^([^=]+=[1-9]\d?)?$/, 'expected SIZE=NUMBER, such as cx43=4')
    )
    .max(4)
    .describe('Larger sizes for a service, and how many machines each counts as: cx33=2,cx43=4; "" for none.')
    .optional(),
  sshKeys: z
    .array(providerId)
    .max(16)
    .describe('IDs of ssh keys at the provider, for root on new machines.')
    .optional(),
  firewall: providerId.describe('ID of a firewall at the provider; "" for none.').optional(),
  network: providerId.describe('ID of a private network at the provider; "" for none.').optional(),
  ports: z
    .array(port)
    .max(32)
    .describe("Ports to open in ufw in addition to the roles' ports: 2222, 53/udp, 8000-8099.")
    .optional(),
  portCheck: z
    .enum(['on', 'off'])
    .describe("Whether a voter must reach a new machine's ports before it gets traffic; pool add turns this on.")
    .optional(),
  bootSeconds: seconds(
    60,
    2,
    'Time allowed for a machine to join, and then to become ready; 15m if absent.'
  ).optional(),
  minimum: count(0, 1_000, 'Minimum number of machines.').default(0),
  maximum: count(0, 1_000, 'Maximum number of machines.'),
  spares: count(0, 100, 'Spare machines that get no traffic until another machine is lost or full.').optional(),
  scaleBy: z
    .enum(['connections', 'cpu', 'none'])
    .describe(
      'Autoscaling metric for a pool without a service; connections if absent. With ' +
        'none, the pool stays at its minimum.'
    )
    .optional(),
  cpuPercent: count(10, 95, 'Average CPU load above which a pool that scales by CPU grows; 70 if absent.').optional(),
  connections: count(1, 1_000_000, 'Assumed connections per machine, until the machine reports its capacity.').default(
    50
  ),
  freeLow: count(1, 1_000_000, 'The pool grows when fewer connections than this are free.').default(25),
  freeHigh: count(0, 1_000_000, 'A machine is drained only if this many connections stay free.').default(50),
  idleSeconds: seconds(0, 24, 'How long the pool must be unchanged before a machine is drained.').default(300),
  drainSeconds: seconds(0, 24, 'Minimum drain time, since clients may still use an old DNS answer.').default(15),
  drainLimitSeconds: seconds(
    0,
    720,
    'Maximum drain time, after which connections are closed; 0 or absent for no limit.'
  ).optional(),
  price: count(0, 100_000_000, 'Monthly price per machine, in cents; 0 for the list price.').default(0),
  budget: count(0, 1_000_000_000, 'Monthly spending limit for the pool, in cents; 0 for none.').default(0),
  service: z
    .string()
    .max(63)
    .describe('Scale by response times of this service; "" to scale by connections.')
    .default(''),
  waitMultiplier: z
    .number()
    .min(1.1)
    .max(100)
    .describe('Grow while the median response time of a route is above this multiple of its baseline.')
    .default(2),
  ceilingMs: count(
    0,
    3_600_000,
    'Also grow while the median of a route is above this time; 0 or absent for none.'
  ).optional(),
  slowSeconds: seconds(1, 1, 'Time that a route must be slow before the pool grows.').default(30),
  announcements: z.array(announcement).max(32).describe('Capacity scheduled for known times.').default([]),
  paused: z.string().max(256).describe('Why scaling is paused; empty if it is not.').default(''),
  refresh: refresh.describe('The last request to replace its machines.').optional()
})

/**
 * The life of a machine. `requested` is written before the provider is asked, and it is asked only once, so no crash
 * leads to a second machine. The resource of a machine that is gone is removed.
 */
export const MACHINE_STATES = [
  'wanted',
  'requested',
  'booting',
  'joined',
  'ready',
  'draining',
  'deleting',
  'failed'
] as const
export type MachineState = (typeof MACHINE_STATES)[number]

/** Whether a machine is being deleted, so that it gets no new clients. */
export const isLeaving = ({ state }: Pick<DefinitionOf<typeof MACHINE>, 'state'>): boolean =>
  state === 'draining' || state === 'deleting' || state === 'failed'

/** Whether a new machine still waits for another node to reach its ports. It gets no clients until then. */
export const isUnreached = ({ reached }: Pick<DefinitionOf<typeof MACHINE>, 'reached'>): boolean => reached === false

/** A machine has the name of its node. */
export const MACHINE = defineKind('machine', {
  pool: z.string().describe('Name of its pool.'),
  provider,
  state: z.enum(MACHINE_STATES).describe('Life cycle state.').default('wanted'),
  since: z.int().describe('When it entered the state, in milliseconds since 1970.').default(0),
  reason: z.string().max(512).describe('Why it is in this state.').default(''),
  instance: z.string().max(128).describe('Its ID at the provider; empty while that is not known.').default(''),
  price: z.int().min(0).describe('Monthly price at creation, in cents.').default(0),
  ordered: z.int().min(0).describe('When it was ordered, in milliseconds since 1970; 0 until then.').default(0),
  retired: z
    .boolean()
    .describe('Whether an operator has deleted it, so that its drain is not cancelled.')
    .default(false),
  bootKey: z.string().max(64).describe('SHA-256 of the key that it uses to report its first boot.').optional(),
  reached: z
    .boolean()
    .describe('Whether another node has reached its ports; absent if no check is required.')
    .optional(),
  unchecked: z.string().max(400).describe('Why its ports were unreachable, if it gets traffic anyway.').optional(),
  publicAddress: z.string().max(45).describe('Its public address, if its node advertises a private one.').optional(),
  publicPorts: z
    .array(z.string().max(16))
    .max(256)
    .describe('Ports whose services have that address in DNS.')
    .optional(),
  forced: z.boolean().describe('Whether to delete it even if clients may be connected.').optional(),
  spare: z.boolean().describe('Whether it gets traffic only while no other machine can.').optional(),
  size: z.string().max(64).describe('The larger size that its pool requested for it.').optional(),
  weight: count(1, 99, "How many machines of the pool's size it counts as; 1 if absent.").optional(),
  generation: z
    .int()
    .min(1)
    .describe("Generation of the pool's last refresh before the machine was requested.")
    .optional(),
  replaces: z.string().max(63).describe('The machine that it replaces in a refresh.').optional()
})

/** Whether a list such as `2222, 53/udp, 8000-8099` has a port. */
export const includesPort = (ports: readonly string[], port: number, protocol: 'tcp' | 'udp'): boolean =>
  ports.some(text => {
    const [range = '', listed = 'tcp'] = text.split('/')
    const [first = 0, last = first] = range.split('-').map(Number)
    return listed === protocol && first <= port && port <= last
  })

export const BOOT_REPORT_LENGTH = 300
const bootReport = z.object({
  text: z
    .string()
    .max(BOOT_REPORT_LENGTH)
    .regex(/^[ -~]*$/),
  /** When it arrived, in milliseconds since 1970. */
  at: z.int()
})
export type BootReport = z.output<typeof bootReport>

/** What machines have told the role `package-server` of a node about their first boot, by their name. */
export const BOOT_REPORTS = defineTopic('hivemind-boot', z.record(z.string(), bootReport))

/** Each node reports its connections at an interval. Unchanged facts are not published again, so it adds the time. */
export const CONNECTIONS = defineTopic(
  'connections',
  z.object({
    active: z.int().min(0),
    capacity: z.int().min(0),
    at: z.unknown().optional(),
    /** False if it takes no new clients although it is below its capacity, such as for lack of bandwidth. */
    accepting: z.boolean().optional()
  })
)

/** What the fleet must know before it deletes a hypervisor: whether it keeps old disks, or runs replicas. */
export const KEPT_DISKS = defineTopic(
  'hypervisors',
  z.object({
    node: z.object({ keptDisks: z.int().min(0).default(0), runsReplicas: z.boolean().optional() })
  })
)
