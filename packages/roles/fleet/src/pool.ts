/** The resources `pool` and `machine`: their types, what a pool may order, and the validation of a pool. Pure. */
import { CLOUD_NAMES, type Order } from '@hivemind/clouds'
import { type Announcement, type DefinitionOf, MACHINE, POOL } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { parseSchedule } from '@hivemind/role/cron'
import { type Config, hasProvider } from './config.ts'
import type { Marks } from './marks.ts'

/** The providers that are shipped. The settings of the role may have further ones. */
export const PROVIDERS: readonly string[] = [...CLOUD_NAMES, 'local']
export type ProviderName = string

export const POOLS = POOL
export const MACHINES = MACHINE
export type Pool = DefinitionOf<typeof POOLS>
export type MachineDefinition = DefinitionOf<typeof MACHINES>

export interface PoolRow extends Pool, Pick<ResourceRow, 'id' | 'name' | 'changedIndex'> {}
export interface MachineRow extends MachineDefinition, Marks {
  readonly name: string
  readonly row: ResourceRow
}

/** Fields of a pool that say what runs on its machines, and who can get into them. */
export const ADMIN_FIELDS = ['image', 'provider', 'ports', 'sshKeys', 'firewall', 'network'] as const

/** The error for a provider that is neither shipped nor in the settings. */
export const unknownProvider = (name: string, { providers }: Pick<Config, 'providers'>): string =>
  `provider: expected one of ${[...new Set([...PROVIDERS, ...Object.keys(providers)])].join(', ')}, found "${name}"`

/** The ssh keys, firewall and network with which machines are ordered. An empty text means none. */
export function attachmentsOf({
  sshKeys = [],
  firewall,
  network
}: Pool): Pick<Order, 'sshKeys' | 'firewall' | 'network'> {
  const keys = sshKeys.filter(key => key !== '')
  return {
    ...(keys.length === 0 ? {} : { sshKeys: keys }),
    ...(firewall ? { firewall } : {}),
    ...(network ? { network } : {})
  }
}

/** A size in a region. */
export interface Offer {
  readonly size: string
  readonly region: string
}

/**
 * The offers of a pool, the preferred one first. All sizes are tried before another region, which is further from the
 * users.
 */
export const offersOf = ({ size, region, fallbackSizes = [], fallbackRegions = [] }: Pool): readonly Offer[] =>
  [...new Set([region, ...fallbackRegions])].flatMap(region =>
    [...new Set([size, ...fallbackSizes])].map(size => ({ size, region }))
  )

/** The larger sizes of a pool, and how many machines of its own size each stands for. */
export const weightsOf = ({ sizes = [] }: Pick<Pool, 'sizes'>): ReadonlyMap<string, number> =>
  new Map(
    sizes
      .filter(one => one !== '')
      .map(one => one.split('='))
      .map(([size = '', weight]) => [size, Number(weight)])
  )

/** A size in each region of a pool. */
export const offersIn = ({ region, fallbackRegions = [] }: Pool, size: string): readonly Offer[] =>
  [...new Set([region, ...fallbackRegions])].map(region => ({ size, region }))

/** The offers of a pool, including those of its larger sizes. */
export const allOffersOf = (pool: Pool): readonly Offer[] => [
  ...offersOf(pool),
  ...[...weightsOf(pool).keys()].flatMap(size => offersIn(pool, size))
]

/** The total weight of machines. One of the pool's own size weighs 1, and a larger one as many as it replaces. */
export const weightOf = (machines: ReadonlyArray<Pick<MachineDefinition, 'weight'>>): number =>
  machines.reduce((sum, { weight = 1 }) => sum + weight, 0)

/**
 * Machines that cost money, or soon will. One that was never created only stays in the log so that it is deleted if it
 * appears after all, and takes no place under a maximum or a budget.
 */
export const billedOf = (machines: readonly MachineRow[]): readonly MachineRow[] =>
  machines.filter(machine => machine.state !== 'failed' || wasCreated(machine))

/** Whether lists count a machine. After a failed start, its successor is `wanted` until the backoff ends. */
export const isCounted = ({ state }: Pick<MachineDefinition, 'state'>): boolean =>
  state !== 'failed' && state !== 'wanted'

/** Whether a pool scales by the response times of a service. */
export const hasService = ({ service }: Pick<Pool, 'service'>): boolean => service !== ''

/** The field `paused` has the reason for the pause. */
export const isPaused = ({ paused = '' }: { readonly paused?: string | undefined }): boolean => paused !== ''

/** Whether the provider is known to have created a machine, so that it has an ID there and costs money. */
export const wasCreated = ({ instance }: Pick<MachineDefinition, 'instance'>): boolean => instance !== ''

export const followsConnections = ({ service, scaleBy = 'connections' }: Pool): boolean =>
  service === '' && scaleBy === 'connections'

/** Why a pool makes no sense, or null. */
export function poolProblem(pool: Pool): string | null {
  const { minimum, maximum, freeLow, freeHigh, service, announcements, ports = [] } = pool
  if (minimum > maximum) return `minimum is ${minimum}, above the maximum of ${maximum}`
  const { spares = 0, scaleBy = 'connections' } = pool
  if (minimum + spares > maximum) return `minimum and spares are ${minimum + spares}, above the maximum of ${maximum}`
  if (service !== '' && scaleBy !== 'connections') return `scaleBy is ${scaleBy}, but the pool scales with its service`
  if (scaleBy === 'cpu' && minimum === 0) return 'minimum is 0, so no machine would report its CPU load'
  if (freeLow > freeHigh) return `freeLow is ${freeLow}, above freeHigh of ${freeHigh}`
  if (service !== '' && minimum === 0) return 'minimum is 0, so nothing would answer requests to its service'
  const weights = weightsOf(pool)
  if (weights.size > 0 && service === '') return 'sizes: only a pool with a service can choose among sizes'
  if (weights.size > 0 && pool.price > 0) return 'sizes: they are chosen by their list prices, so the price must be 0'
  if (weights.has(pool.size)) return `sizes: ${pool.size} is the pool's own size, which counts as one machine`
  const port = ports.find(port => !isPortRange(port))
  if (port !== undefined) return `ports: expected numbers up to 65535, the lower one first, found ${port}`
  try {
    for (const one of announcements) nextStart(one, 0)
  } catch (error) {
    return `announcements: ${(error as Error).message}`
  }
  return null
}

function isPortRange(port: string): boolean {
  const [first = 0, last] = port.split('-').map(part => Number.parseInt(part, 10))
  return (last ?? first) <= 65_535 && (last === undefined || first < last)
}

/** Why a pool may not be written beside the others, or null. The log checks its schema. */
export function poolRowProblem(
  { name, definition }: Pick<ResourceRow, 'name' | 'definition'>,
  pools: readonly PoolRow[]
): string | null {
  if (!/^[a-z][a-z0-9-]{0,39}$/.test(name))
    return `pool "${name}": expected at most 40 lower-case letters, digits and dashes`
  const { data } = POOLS.schema.safeParse(definition)
  if (data === undefined) return null
  const other =
    data.service === '' ? undefined : pools.find(other => other.name !== name && other.service === data.service)
  return other === undefined ? poolProblem(data) : `pool ${other.name} is already assigned to service ${data.service}`
}

/** Why a pool must keep its name, or null. Its machines know it by that name, so it would count as removed. */
export function renameProblem(
  { id, name }: Pick<ResourceRow, 'id' | 'name'>,
  pools: readonly PoolRow[],
  machines: readonly MachineRow[]
): string | null {
  const oldName = pools.find(pool => pool.id === id)?.name ?? machines.find(one => one.poolId === id)?.pool ?? name
  if (oldName === name || !machines.some(({ pool }) => pool === oldName)) return null
  return `renaming pool ${oldName} would delete its machines; add a second pool, and then remove this one`
}

/** Why the provider of a pool is unknown, or null. A shipped provider passes, because it may be configured later. */
export function providerProblem(
  { definition: { provider } }: Pick<ResourceRow, 'definition'>,
  config: Config
): string | null {
  const isKnown = typeof provider !== 'string' || PROVIDERS.includes(provider) || hasProvider(config, provider)
  return isKnown ? null : unknownProvider(provider, config)
}

/** How long a machine may take to boot, join and report, unless its pool says otherwise. */
export const PROVISION_MS = 900_000

export const bootMsOf = (pool?: { readonly bootSeconds?: number | undefined }): number =>
  pool?.bootSeconds === undefined ? PROVISION_MS : pool.bootSeconds * 1_000

const MINUTE_MS = 60_000
/** ISO 8601 with a time zone, so that all nodes read the same. */
const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d)?(Z|[+-]\d\d:\d\d)$/

/**
 * The next start of an announcement, or the start of its current run, in milliseconds since 1970; null if it is over.
 *
 * @throws for invalid text
 */
export function nextStart({ at, zone, minutes }: Announcement, now: number): number | null {
  const before = now - minutes * MINUTE_MS
  if (!/^\d{4}-/.test(at)) return parseSchedule(at, zone).nextRun(before)
  const start = TIME.test(at) ? Date.parse(at) : Number.NaN
  if (Number.isNaN(start))
    throw new Error(`"${at}" is not a valid time; expected for example 2027-01-05T08:00Z, or a schedule`)
  return start > before ? start : null
}
