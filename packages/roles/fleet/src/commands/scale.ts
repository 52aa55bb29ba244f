/** `hivemind scale`: commands that show the decisions, load and budgets of pools, simulate them, and pause them. */
import { setImmediate } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { type CommandInput, defineAsk } from '@hivemind/role'
import * as z from 'zod'
import { DAYS_KEPT, LoadHistory, SLOT_MS } from '../demand/load-history.ts'
import { storedDays } from '../demand/load-log.ts'
import type { Fleet } from '../fleet.ts'
import type { FleetHolder } from '../holder.ts'
import { changeText, type Decision, isChange } from '../policy/change.ts'
import { decideOn, growthIn, type Inputs } from '../policy/decision-log.ts'
import { hasService, type PoolRow, poolProblem } from '../pool.ts'
import { START_MS, usualStartMs } from '../reports/service-load.ts'
import { TICK_SECONDS } from '../simulation/queues.ts'
import { type Replay, type ReplayedStep, replayTrace, type SimulatedStep, simulate } from '../simulation/simulator.ts'
import type { SimulatedService } from '../simulation/workloads.ts'
import { amountText } from '../spending.ts'
import { budgetAsk, budgetCommand } from './budget.ts'
import { explain, explanationLines } from './explanation.ts'
import { budgetWarnings, targetWarnings } from './pool-warnings.ts'
import {
  type CommandContext,
  type FleetAsks,
  findPool,
  HISTORY_MAX,
  type HistoryRow,
  longestBaselineMs,
  poolName,
  readHistory,
  simulatedPool
} from './shared.ts'

/**
 * The limit for computing a replay. A large one would otherwise keep the holder busy long after the caller has left.
 */
const REPLAY_SECONDS = 20
/** Six weeks, with a number for every five minutes. */
const LOADS_MAX = 12_096
/** A longer replay takes coarser ticks while the pool is steady. */
const EXACT_SECONDS_MAX = 7 * 86_400
/** These limits keep the table of a long replay below a megabyte. */
const ROWS_MAX = 1_000
const REASON_MAX = 800
const limit = z.int().min(0).max(1_000_000)
/** As many as a pool may have. */
const machineLimit = z.int().min(0).max(1_000)

export const statusInput = z.strictObject({
  explain: z.boolean().default(false).describe('Show whether each number was measured, set, or is a default.')
})

const historyInput = z.strictObject({
  pool: z.string().optional().describe('Show only decisions for this pool.'),
  count: z.int().min(1).max(HISTORY_MAX).default(20).describe('Number of recent decisions to show.')
})

const simulationInput = z.strictObject({
  pool: poolName,
  connections: z
    .array(z.string().regex(/^\d{1,9}$/))
    .min(1)
    .max(LOADS_MAX)
    .optional()
    .describe('Connection counts or requests per second. Defaults to the values in recorded decisions.'),
  capacity: limit.min(1).optional().describe('Capacity of one machine, in connections or requests per second.'),
  everySeconds: z
    .int()
    .min(TICK_SECONDS)
    .max(3_600)
    .optional()
    .describe("Replay a service's load over time, holding each value for this long."),
  startSeconds: z.int().min(0).max(7_200).optional().describe('With --every: override the startup time of a machine.'),
  minimum: machineLimit.optional().describe('Override the minimum number of machines.'),
  maximum: machineLimit.optional().describe('Override the maximum number of machines.'),
  freeLow: limit.min(1).optional().describe('Override the number of free connections below which the pool grows.'),
  freeHigh: limit.optional().describe('Override the number of free connections to keep when shrinking.')
})

export const scaleAsks = (holder: FleetHolder): FleetAsks => ({
  'scale-status': defineAsk(
    statusInput,
    ({ explain }, context) => context.view.pools.map(pool => statusOf(pool, explain, holder.require(), context)),
    { reads: true }
  ),
  'scale-history': defineAsk(
    historyInput,
    async ({ pool, count }, context) => (await readHistory(context, pool)).slice(-count).map(replay),
    { fromLog: true }
  ),
  'scale-simulate': defineAsk(
    simulationInput,
    async (input, context) => await simulateChanged(input, holder, context),
    { fromLog: true }
  ),
  'scale-pause': defineAsk(
    z.strictObject({
      pool: poolName,
      reason: z.string().min(1).max(200).default('by an operator').describe('Shown in the status.')
    }),
    async ({ pool, reason }, context) => await setPaused(pool, reason, context),
    { needs: 'operator', dryRun: true, audit: ({ pool }) => pool }
  ),
  'scale-resume': defineAsk(
    z.strictObject({ pool: poolName }),
    async ({ pool }, context) => await setPaused(pool, '', context),
    { needs: 'operator', dryRun: true, audit: ({ pool }) => pool }
  ),
  'scale-budget': budgetAsk(holder)
})

export const scaleCommands: Readonly<Record<string, CommandInput>> = {
  'scale status': {
    about: "Show each pool's current scaling decision, with its reasons and inputs.",
    examples: ['hivemind scale status', 'hivemind scale status --explain'],
    notes: 'notes',
    columns: ['pool', 'machines', 'connections', 'capacity', 'reported', 'missing', 'change', 'reason', 'problem']
  },
  'scale history': {
    about: 'Show past autoscaling decisions, and whether this release would make the same ones.',
    details: 'Every change to a pool is recorded. A decision to change nothing is recorded only if its reason is new.',
    examples: ['hivemind scale history', 'hivemind scale history web --count 100'],
    arguments: ['pool'],
    columns: ['at', 'index', 'pool', 'machines', 'connections', 'reported', 'change', 'reason', 'replay']
  },
  'scale simulate': {
    about: 'Simulate the autoscaling of a pool, optionally with other limits. Nothing is changed.',
    details:
      'New connections go to the machine with the most free capacity. The simulation starts with no machines. For ' +
      'a pool with a service, the numbers are requests per second. With --every, machines take time to start, the ' +
      'pool learns their capacity and forecasts, and the output shows the cost and the time spent above the ' +
      'target. A replay is limited to 12,096 numbers (six weeks with --every 5m) and 20 seconds of computation. ' +
      'Above 1,000 numbers, each row shows the busiest of several steps. Each machine is a queue with four ' +
      'servers that answers at most --capacity requests per second. Its latency doubles at 83 % of that rate. ' +
      'Clients give up after 30 seconds.',
    examples: [
      'hivemind scale simulate web 10,60,200,20',
      'hivemind scale simulate web --capacity 60',
      'hivemind scale simulate web 100,200,400,800,200 --every 10m --capacity 80'
    ],
    arguments: ['pool', 'connections'],
    columns: ['connections', 'machines', 'free', 'reason'],
    notes: 'notes'
  },
  'scale pause': {
    about: 'Pause the autoscaling of a pool.',
    details: 'Machines that are already being created or deleted are not affected.',
    examples: ['hivemind scale pause web --reason "load test"'],
    arguments: ['pool'],
    columns: ['pool', 'paused']
  },
  'scale resume': {
    about: 'Resume the autoscaling of a pool.',
    examples: ['hivemind scale resume web'],
    arguments: ['pool'],
    columns: ['pool', 'paused']
  },
  'scale budget': budgetCommand
}

/** What the holder decides about a pool now. */
export function statusOf(pool: PoolRow, isExplained: boolean, fleet: Fleet, { view, config }: CommandContext): object {
  const { inputs, decision } = fleet.scaler.decide(pool, view)
  const status = {
    pool: pool.name,
    ...numbersOf(inputs),
    ...textOf(decision),
    problem: fleet.problemOf(pool, view),
    inputs
  }
  if (!isExplained) return status
  const { meter } = fleet.loads.of(pool, view)
  const numbers = explain(pool, { inputs, meter, startMs: usualStartMs(pool, view.machines) })
  const warnings = [
    ...targetWarnings(pool, longestBaselineMs(pool, view)),
    ...budgetWarnings(pool, config.budget, fleet.scaler.priceOf(pool))
  ]
  return { ...status, numbers, notes: [...explanationLines(pool.name, numbers), ...warnings] }
}

/**
 * A row of `scale history`. The policy runs again on the recorded inputs, to show whether it still decides the same.
 */
function replay({ index, at, pool, policy, machines, waits, change, reasons }: HistoryRow): object {
  const again = decideOn({ policy, machines, at, waits })
  const isSame = isDeepStrictEqual(again.change, change)
  return {
    index,
    at: new Date(at).toISOString(),
    pool,
    ...numbersOf({ machines }),
    ...textOf({ change, reasons }),
    replay: isSame ? 'same' : textOf(again).change,
    inputs: { policy, machines, waits }
  }
}

async function simulateChanged(
  { pool: name, connections, capacity, everySeconds, startSeconds, ...changes }: z.output<typeof simulationInput>,
  holder: FleetHolder,
  context: CommandContext
): Promise<readonly SimulatedStep[]> {
  const pool = simulatedPool(context.view, name)
  if (everySeconds === undefined && startSeconds !== undefined) throw new Error('--start needs --every')
  if (everySeconds !== undefined && (!hasService(pool) || connections === undefined))
    throw new Error('--every needs a pool with a service, and numbers of requests a second')
  if (everySeconds === undefined && (connections?.length ?? 0) > ROWS_MAX)
    throw new Error(`more than ${ROWS_MAX} numbers need --every`)
  const history = await readHistory(context, name)
  const given =
    connections?.map(Number) ??
    history.map(record => (typeof record.waits === 'object' ? record.waits.perSecond : connectionsIn(record)))
  if (given.length === 0) throw new Error(`no decision about pool ${name} is recorded yet; specify connection counts`)
  const changed = { ...pool, paused: '', connections: capacity ?? pool.connections, ...defined(changes) }
  const problem = poolProblem(changed)
  if (problem !== null) throw new Error(`these pool settings are invalid: ${problem}`)
  if (!hasService(pool)) return simulate(changed, given)
  const service = simulatedService(pool, history, capacity)
  if (everySeconds === undefined) return simulate(changed, given, service)
  const price = holder.find(context)?.scaler.priceOf(pool) ?? pool.price
  return await replayInTime(holder.environment.now, {
    policy: { ...changed, price },
    service,
    loads: given,
    everySeconds,
    isCoarse: given.length * everySeconds > EXACT_SECONDS_MAX,
    startSeconds: startSeconds ?? (usualStartMs(pool, context.view.machines) ?? START_MS) / 1_000
  })
}

/** Run a replay without blocking the role. The totals are notes of the last row. */
async function replayInTime(now: () => number, replay: Replay): Promise<readonly SimulatedStep[]> {
  const steps = []
  const until = now() + REPLAY_SECONDS * 1_000
  for (const step of replayTrace(replay)) {
    if (now() > until)
      throw new Error(`the replay takes more than ${REPLAY_SECONDS} s; give fewer numbers, or a shorter --every`)
    steps.push(step)
    await setImmediate() // The holder must go on scaling meanwhile.
  }
  const notes = [
    `above the target for ${slowSecondsOf(steps)} of ${steps.length * replay.everySeconds} s`,
    `the machines cost ${amountText(steps.at(-1)?.spent ?? 0)}`
  ]
  return rowsOf(steps).map((row, index, { length }) => (index === length - 1 ? { ...row, notes } : row))
}

const slowSecondsOf = (steps: readonly ReplayedStep[]): number =>
  steps.reduce((sum, { slowSeconds }) => sum + slowSeconds, 0)

/**
 * Merge steps until they fit the table. A row shows its busiest step, with the slow time, cost and reasons of all its
 * steps.
 */
function rowsOf(steps: readonly ReplayedStep[]): readonly ReplayedStep[] {
  const size = Math.ceil(steps.length / ROWS_MAX)
  return [...Map.groupBy(steps, (_, index) => Math.floor(index / size)).values()].map(some => {
    const busiest = some.reduce((most, step) => (step.connections > most.connections ? step : most))
    const { spent, committed } = some.at(-1) ?? busiest
    const reason = some.flatMap(step => step.reason || []).join('; ')
    const room = REASON_MAX * Math.max(1, ROWS_MAX / steps.length)
    return {
      ...busiest,
      spent,
      committed,
      slowSeconds: slowSecondsOf(some),
      reason: reason.length > room ? `${reason.slice(0, room)}...` : reason
    }
  })
}

/** The model of a pool's service, with the baseline and capacity from its newest recorded decisions. */
function simulatedService(
  { name, service }: PoolRow,
  history: readonly HistoryRow[],
  capacity: number | undefined
): SimulatedService {
  const {
    route = service,
    baselineMs,
    demand
  } = history.map(({ waits }) => waits).findLast(one => typeof one === 'object') ?? {}
  const growth = history.map(growthIn).findLast(one => one !== null) ?? null
  const perMachine = capacity ?? demand?.capacity ?? (growth === null ? 0 : growth.perSecond / growth.machines)
  if (perMachine === 0)
    throw new Error(
      `pool ${name} has never been slow, so specify how many requests a second a machine can handle: --capacity`
    )
  return { route, baselineMs: baselineMs ?? 100, perMachine }
}

const connectionsIn = ({ machines }: Pick<Inputs, 'machines'>): number =>
  machines.reduce((sum, { statistic }) => (typeof statistic === 'string' ? sum : sum + statistic.active), 0)

function numbersOf({ machines }: Pick<Inputs, 'machines'>): object {
  const ready = machines.filter(({ state, spare }) => state === 'ready' && spare !== true)
  const missing = ready.filter(({ statistic }) => typeof statistic === 'string').map(({ name }) => name)
  return {
    machines: machines.length,
    connections: connectionsIn({ machines }),
    capacity: ready.reduce((sum, { statistic }) => (typeof statistic === 'string' ? sum : sum + statistic.capacity), 0),
    reported: `${ready.length - missing.length}/${ready.length}`,
    missing
  }
}

const textOf = ({ change, reasons }: Pick<Decision, 'change' | 'reasons'>) => ({
  change: changeText(change) || 'nothing',
  reason: reasons.join('; ')
})

async function setPaused(name: string, paused: string, { view, resources }: CommandContext): Promise<object> {
  const { id } = findPool(view, name)
  await resources.change({ id }, ({ definition }) => ({ definition: { ...definition, paused } }))
  return { pool: name, paused }
}

const defined = <Fields extends object>(fields: Fields) =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as {
    [Key in keyof Fields]?: NonNullable<Fields[Key]>
  }

const HOUR_MS = 3_600_000

const loadInput = z.strictObject({
  pool: poolName,
  lastHours: z
    .int()
    .min(1)
    .max((DAYS_KEPT - 1) * 24)
    .default(24)
    .describe('How far back.')
})

export const loadAsks = (holder: FleetHolder): FleetAsks => ({
  'scale-load': defineAsk(loadInput, async (input, context) => await listLoad(input, holder, context), {
    fromLog: true
  })
})

export const loadCommands: Readonly<Record<string, CommandInput>> = {
  'scale load': {
    about: "Show a pool's load, capacity, forecast and scaling changes in five-minute intervals.",
    details:
      'The load is requests per second for a pool with a service, and connections otherwise. With -o json, ' +
      '"decisions" contains the time and reason for each change.',
    examples: ['hivemind scale load web', 'hivemind scale load web --last 2h'],
    arguments: ['pool'],
    columns: ['at', 'load', 'forecast', 'capacity', 'machines', 'change']
  }
}

async function listLoad(
  { pool: name, lastHours }: z.output<typeof loadInput>,
  holder: FleetHolder,
  context: CommandContext
): Promise<readonly object[]> {
  const pool = findPool(context.view, name)
  const history =
    holder.find(context)?.loads.of(pool, context.view).history ?? new LoadHistory(storedDays(pool, context.view))
  const changes = (await readHistory(context, name)).filter(({ change }) => isChange(change))
  const bySlot = Map.groupBy(changes, ({ at }) => at - (at % SLOT_MS))
  return history.since(holder.environment.now() - lastHours * HOUR_MS).map(({ at, ...point }) => {
    const decisions = (bySlot.get(at) ?? []).map(({ at, index, change, reasons }) => ({
      at: new Date(at).toISOString(),
      index,
      change: changeText(change),
      reason: reasons.join('; ')
    }))
    return { at: new Date(at).toISOString(), ...point, change: decisions.map(one => one.change).join(', '), decisions }
  })
}
