/**
 * Decides how many machines a pool needs for its load. First the pool is brought within its minimum, maximum and
 * budget. Then it follows its free connections, the response times of its service (`wait-policy.ts`), or its CPU load
 * (`cpu-policy.ts`). Pure.
 *
 * A missing report does not mean that a machine has no load. So while a report is missing, the pool only grows to its
 * minimum.
 */
import type { MachineState } from '@hivemind/contracts'
import { bootMsOf, isPaused, type MachineDefinition, type Pool, weightOf } from '../pool.ts'
import type { Announced } from './announcements.ts'
import { type Decision, NO_CHANGE } from './change.ts'
import { proposeByCpu } from './cpu-policy.ts'
import { growBy, growOrKeep, inSizes, type Present, type PricedSize } from './growth.ts'
import { type Proposal, proposeByWaits, type WaitPolicy, type Waits } from './wait-policy.ts'

export type Policy = Pick<
  Pool,
  'minimum' | 'maximum' | 'connections' | 'freeLow' | 'freeHigh' | 'idleSeconds' | 'price' | 'budget'
> &
  Pick<Pool, 'spares' | 'scaleBy' | 'cpuPercent' | 'refresh'> &
  WaitPolicy & {
    /** Machines that are needed at a known time, which has come or comes soon. */
    readonly announced?: Announced | undefined
    /** How many more machines all budgets allow; absent for any number. */
    readonly affordable?: number | undefined
    /** Free connections on nodes that are no machines; null while a report is late. */
    readonly outside?: number | null | undefined
    /** The sizes that it chooses among, its own first; absent if it has one. */
    readonly choices?: readonly PricedSize[] | undefined
    /** Why nothing is decided; absent or empty while something is. */
    readonly paused?: string | undefined
  }

interface Usage {
  readonly active: number
  readonly capacity: number
  readonly accepting?: boolean | undefined
  readonly cpuPercent?: number | undefined
}

/** What a machine reported last. `unknown`: the report is late; `silent`: it has missed three reports. */
export type Statistic = Usage | 'unknown' | 'silent'

export interface ScaledMachine extends Pick<MachineDefinition, 'spare' | 'generation' | 'replaces' | 'weight'> {
  readonly name: string
  readonly state: MachineState
  readonly since: number
  /** Whether it must go even if it is needed again. */
  readonly retired?: boolean | undefined
  /** Whether the cluster reaches its node; absent for yes. */
  readonly reachable?: boolean | undefined
  /** Whether the provider has refused to create it, so that it may never come. */
  readonly refused?: boolean | undefined
  /** The `bootSeconds` of its pool. */
  readonly bootSeconds?: number | undefined
  /** What it costs a month; absent or 0 for the price of a new one. */
  readonly price?: number | undefined
  /** Whether its node has data of users, so that it is not drained. */
  readonly holdsData?: boolean | undefined
}

/** A pool, and all that is known about it. */
export interface PoolState {
  readonly policy: Policy
  readonly statistics: ReadonlyMap<string, Statistic>
  readonly machines: readonly ScaledMachine[]
  readonly now: number
  readonly waits?: Waits | string | undefined
}

/** The states before `ready`, in the order in which a machine passes through them. */
const ARRIVING: ReadonlySet<MachineState> = new Set(['wanted', 'requested', 'booting', 'joined'])
const WITH_NODE: ReadonlySet<MachineState> = new Set(['ready', 'draining'])

export const isArriving = ({ state }: ScaledMachine): boolean => ARRIVING.has(state)
export const isStaying = (machine: ScaledMachine): boolean => machine.state === 'ready' || isArriving(machine)
export const livingIn = ({ machines, statistics, now }: Omit<PoolState, 'policy'>): readonly ScaledMachine[] =>
  machines.filter(machine => !isLost(machine, statistics.get(machine.name), now))
export const presentIn = (pool: PoolState): Present => ({ all: pool.machines.length, living: livingIn(pool).length })

interface Load extends Usage {
  readonly machine: ScaledMachine
}
export const freeOf = ({ active, capacity, accepting = true }: Usage): number =>
  accepting ? Math.max(0, capacity - active) : 0
const sumFree = (loads: readonly Load[]): number => loads.reduce((sum, load) => sum + freeOf(load), 0)

/**
 * The most machines that the maximum and the budget allow. Those that exist may stay while the budget covers their own
 * prices, even if new ones cost more.
 */
export function machineLimitOf(
  { maximum, price, budget }: Pick<Policy, 'maximum' | 'price' | 'budget'>,
  living: readonly ScaledMachine[] = []
): number {
  if (budget === 0 || price === 0) return maximum
  const pricesOf = (some: readonly ScaledMachine[]): number[] => some.map(one => one.price || price)
  const staying = pricesOf(living.filter(isStaying)).sort((a, b) => a - b)
  // Any draining machine may be taken back into service, so the most expensive one must fit first.
  const draining = pricesOf(living.filter(canBeKept)).sort((a, b) => b - a)
  let left = budget
  let covered = 0
  for (const cost of [...staying, ...draining]) {
    left -= cost
    if (left >= 0) covered++
  }
  return Math.min(maximum, Math.max(covered, Math.floor(budget / price)))
}

const canBeKept = ({ state, retired }: ScaledMachine): boolean => state === 'draining' && retired !== true

/**
 * Decide on a change of a pool.
 *
 * @param statistics - by name of the machine; a machine without one counts as unknown
 * @param machines - all of the pool, as each may cost money until it is gone
 * @param waits - for a pool with a service; why they are not known, as text
 */
export function decide(
  policy: Policy,
  statistics: ReadonlyMap<string, Statistic>,
  machines: readonly ScaledMachine[],
  now: number,
  waits?: Waits | string
): Decision {
  const decision = decideOnLoads({ policy, statistics, machines, now, waits })
  return cancelOrdersFirst(decision, livingIn({ machines, statistics, now }))
}

/**
 * A machine that works must not go in favour of one that may never come. So whatever makes a pool shrink, machines that
 * are not ready go first, and the next decision tells whether that was enough.
 */
function cancelOrdersFirst(decision: Decision, living: readonly ScaledMachine[]): Decision {
  const { change, reasons } = decision
  const cancelled = leastAdvanced(living)
    .slice(0, change.drain.length)
    .map(({ name }) => name)
  return cancelled.length === 0 ? decision : { change: { ...NO_CHANGE, drain: cancelled, retire: true }, reasons }
}

/** The machines that are not ready and may go, orders before those that boot. */
const leastAdvanced = (machines: readonly ScaledMachine[]): readonly ScaledMachine[] =>
  [...ARRIVING].flatMap(state =>
    machines.filter(machine => machine.state === state && !machine.holdsData).sort((a, b) => b.since - a.since)
  )

function decideOnLoads({ policy, statistics, machines, now, waits }: PoolState): Decision {
  if (isPaused(policy)) return nothing(`paused: ${policy.paused}`)
  const living = livingIn({ machines, statistics, now })
  const limit = machineLimitOf(policy, living)
  const present = { all: machines.length, living: living.length }
  const draining = living.filter(canBeKept)
  const arriving = living.filter(isArriving)
  const ready = living.filter(({ state }) => state === 'ready')
  const staying = arriving.length + ready.length
  const loadsOf = (some: readonly ScaledMachine[]): readonly Load[] =>
    some.flatMap(machine => {
      const statistic = statistics.get(machine.name) ?? 'unknown'
      return typeof statistic === 'string' ? [] : [{ machine, ...statistic }]
    })
  const { least, why } = leastOf(policy, staying)
  const missing = Math.min(least, limit) - staying
  if (missing > 0)
    return growOrKeep(
      policy,
      present,
      missing,
      draining.map(({ name }) => ({ name })),
      why
    )
  const unsure = typeof waits === 'string' ? waits : whyIncomplete(ready, statistics)
  if (unsure !== null) return nothing(unsure)
  const loads = loadsOf(ready)
  if (staying > limit) {
    // `cancelOrdersFirst` chooses among those that are not ready.
    const dispensable = [
      ...arriving.filter(({ holdsData }) => !holdsData).map(machine => ({ machine })),
      ...byUse(loads)
    ]
    return drain(dispensable.slice(0, staying - limit), `${staying} machines, and ${limit} are allowed`)
  }
  const large = unaffordableMachine(policy, [...arriving, ...ready], loads)
  if (large !== undefined) {
    const change = { ...NO_CHANGE, drain: [large.name], retire: true } as const
    return { change, reasons: [`the budget does not pay for the large machine ${large.name}`] }
  }
  const snapshot: PoolSnapshot = {
    present,
    least,
    draining: loadsOf(draining),
    room: limit - staying,
    loads,
    now,
    refused: arriving.filter(machine => machine.refused === true && !isOverdue(machine, now)).length,
    expected: weightOf(arriving.filter(machine => !isOverdue(machine, now))),
    isStable: isStable(policy, machines, now)
  }
  const proposal = proposalOf(policy, waits, snapshot)
  return proposal === null ? followConnections(policy, snapshot) : follow(policy, proposal, snapshot)
}

/**
 * A large machine to drain for the budget. `machineLimitOf` assumes the pool's own size, so large machines can exceed a
 * lowered budget although their number is allowed.
 */
function unaffordableMachine(
  { budget }: Policy,
  staying: readonly ScaledMachine[],
  loads: readonly Load[]
): ScaledMachine | undefined {
  if (budget === 0 || staying.reduce((sum, { price = 0 }) => sum + price, 0) <= budget) return undefined
  return byWeight(loads).find(({ machine }) => weightOf([machine]) > 1)?.machine
}

/** A pool within its limits, all of whose machines have reported. */
interface PoolSnapshot {
  readonly present: Present
  /** The minimum of the pool, or the announced number of machines if that is higher. */
  readonly least: number
  /** Machines that carry load, and those that are being drained. */
  readonly loads: readonly Load[]
  readonly draining: readonly Load[]
  /** Machines that will be ready soon, by their weight. */
  readonly expected: number
  /**
   * The expected machines that the provider has refused. They add no capacity, but they are retried in place of new
   * orders.
   */
  readonly refused: number
  /** How many more machines may stay. */
  readonly room: number
  readonly isStable: boolean
  readonly now: number
}

function followConnections(
  policy: Policy,
  { present, least, loads, draining, expected, refused, room, isStable }: PoolSnapshot
): Decision {
  const { outside = 0 } = policy
  if (outside === null) return nothing('no current report from a node outside the pool')
  const ready = sumFree(loads)
  const coming = (expected - refused) * policy.connections
  const free = ready + coming + outside
  if (free < policy.freeLow) {
    const keep = worthKeeping(draining, policy.freeLow - free).slice(0, room)
    const lacking = policy.freeLow - free - sumFree(keep)
    const why = `${free} free connections, below ${policy.freeLow}`
    return growBy(policy, present, Math.ceil(lacking / policy.connections) - refused, namesOf(keep), why)
  }
  // Room outside only delays growth: a drain that relied on it would send clients to the voters.
  const surplus = isStable ? surplusOf(loads, ready - policy.freeHigh) : []
  const unneeded = surplus.slice(0, Math.max(0, loads.length - least))
  const unready = coming === 0 ? '' : `, ${coming} of them on machines that are not ready`
  if (unneeded.length === 0) return nothing(`${free} free connections${unready}`)
  return drain(unneeded, `${ready} free connections, and ${policy.freeHigh} are enough`)
}

/** @returns null for a pool that follows connections */
function proposalOf(
  policy: Policy,
  waits: PoolState['waits'],
  { loads, expected, now }: PoolSnapshot
): Proposal | null {
  const changedAt = Math.max(0, ...loads.map(({ machine }) => machine.since))
  const ready = weightOf(loads.map(({ machine }) => machine))
  if (typeof waits === 'object') return proposeByWaits(policy, waits, { ready, arriving: expected, changedAt }, now)
  if (policy.scaleBy === 'none') return { more: -loads.length, why: 'it keeps its minimum' }
  const percents = loads.map(({ machine: { name }, cpuPercent: percent }) => ({ name, percent }))
  return policy.scaleBy === 'cpu' ? proposeByCpu(percents, expected, now - changedAt, policy.cpuPercent) : null
}

function follow(
  policy: Policy,
  { more, why, surplus = Infinity }: Proposal,
  { present, least, loads, draining, room, isStable }: PoolSnapshot
): Decision {
  const kept = draining.slice(0, room).map(({ machine }) => machine)
  if (more > 0) return inSizes(policy, growOrKeep(policy, present, more, kept, why))
  const dispensable = isStable ? byWeight(loads).filter(({ machine }) => weightOf([machine]) <= surplus) : []
  const unneeded = dispensable.slice(0, Math.max(0, Math.min(-more, loads.length - least)))
  return unneeded.length === 0 ? nothing(why) : drain(unneeded, why)
}

/**
 * Whether the cluster has lost contact with a machine. Users may still be connected, so it is not deleted. But it gets
 * no new users, and another machine may take its place.
 */
export function isLost(machine: ScaledMachine, statistic: Statistic | undefined, now: number): boolean {
  const { state, reachable = true } = machine
  if (reachable) return false
  return state === 'joined' ? isOverdue(machine, now) : WITH_NODE.has(state) && statistic === 'silent'
}

/** The least machines that the pool must have now, and why there must be more than those. */
function leastOf({ minimum, announced }: Policy, staying: number): { readonly least: number; readonly why: string } {
  if (announced === undefined || announced.machines <= minimum)
    return { least: minimum, why: `${staying} machines, below the minimum` }
  const { machines, name } = announced
  return { least: machines, why: `${staying} machines, and ${machines} are announced for ${name}` }
}

/** Whether a machine has exceeded its boot time, so that it may never become ready. */
export const isOverdue = (machine: ScaledMachine, now: number): boolean =>
  machine.state !== 'wanted' && now - machine.since >= bootMsOf(machine)

/** Whether nothing has changed for a while. Machines that may never arrive do not keep a pool from shrinking. */
const isStable = ({ idleSeconds }: Policy, machines: readonly ScaledMachine[], now: number): boolean =>
  machines
    .filter(({ state }) => state !== 'wanted')
    .every(
      machine => now - machine.since >= idleSeconds * 1_000 && (!ARRIVING.has(machine.state) || isOverdue(machine, now))
    )

/** Why the statistics do not suffice for a decision, or null. */
function whyIncomplete(ready: readonly ScaledMachine[], statistics: ReadonlyMap<string, Statistic>): string | null {
  const named = (wanted: Statistic, some = ready): readonly string[] =>
    some.filter(({ name }) => (statistics.get(name) ?? 'unknown') === wanted).map(({ name }) => name)
  const unknown = named('unknown')
  if (unknown.length > 0) return `no current report from ${unknown.join(', ')}`
  // If most are silent, the fault is probably on this side, unless the cluster says that their nodes are dead.
  const silent = named(
    'silent',
    ready.filter(({ reachable = true }) => reachable)
  )
  return silent.length * 2 > ready.length ? `most machines are silent: ${silent.join(', ')}` : null
}

/** Machines to keep instead of buying new ones, until so many connections are free. A full one would not help. */
function worthKeeping(draining: readonly Load[], wanted: number): readonly Load[] {
  const [most, ...others] = draining.filter(load => freeOf(load) > 0).sort((a, b) => freeOf(b) - freeOf(a))
  return most === undefined || wanted <= 0 ? [] : [most, ...worthKeeping(others, wanted - freeOf(most))]
}

/** Machines without which enough stays free, even if their users connect to the others again. */
function surplusOf(loads: readonly Load[], excess: number): readonly Load[] {
  const surplus: Load[] = []
  let left = excess
  for (const load of byUse(loads)) {
    left -= load.capacity
    if (left < 0) break
    surplus.push(load)
  }
  return surplus
}

const nothing = (why: string): Decision => ({ change: NO_CHANGE, reasons: [why] })
/** The machines that may be drained, the least used one first. */
const byUse = (loads: readonly Load[]): readonly Load[] =>
  loads
    .filter(({ machine }) => !machine.holdsData)
    .sort((a, b) => a.active - b.active || b.machine.since - a.machine.since)
/** The same, with large machines first: the last machine of a pool stays, whatever it costs. */
const byWeight = (loads: readonly Load[]): readonly Load[] =>
  byUse(loads).toSorted((a, b) => weightOf([b.machine]) - weightOf([a.machine]))
const namesOf = (loads: ReadonlyArray<Pick<Load, 'machine'>>): readonly string[] =>
  loads.map(({ machine }) => machine.name)
const drain = (loads: ReadonlyArray<Pick<Load, 'machine'>>, why: string): Decision => ({
  change: { ...NO_CHANGE, drain: namesOf(loads) },
  reasons: [why]
})
