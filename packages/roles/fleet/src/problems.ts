/**
 * The problems of the role: with providers, machines that do not start or cannot be deleted, budgets, spares and
 * refreshes. Pure.
 */
import { isLeaving, type MachineState } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import type { BudgetUse } from './budgets/budget-notices.ts'
import type { Obstacles } from './policy/change.ts'
import { isArriving } from './policy/load-policy.ts'
import { hasHelped, isOverloaded, isUnanswered, overloadLimitOf, type Waits } from './policy/wait-policy.ts'
import { isPaused, type MachineRow, type PoolRow, weightOf } from './pool.ts'
import { LATE_MINUTES, type Overload, problem } from './problem-types.ts'
import type { ExplainedDecision } from './scaler.ts'
import { REASON_PREFIXES } from './stored.ts'
import type { FleetView, InvalidPool } from './view.ts'

/** State of a machine, since when, and why. */
export interface Condition extends Pick<MachineRow, 'since' | 'reason'> {
  readonly state: MachineState | 'spare' | 'unreachable'
}

/** Why the machines at a provider did not advance the last time. */
export interface Failure {
  readonly message: string
  /** False if the cause is ours, such as a missing package. */
  readonly isProviders: boolean
}

export interface PoolStatus extends Pick<PoolRow, 'name' | 'provider' | 'minimum'> {
  readonly machines: ReadonlyArray<Condition & { readonly name: string; readonly isRefused?: boolean }>
  readonly failure: Failure | null
  /** Why its last machine did not start; null if one has started since. */
  readonly startFailure: string | null
  /** Why its policy decides as it does. */
  readonly reasons: readonly string[]
}

export interface FleetStatus {
  readonly pools: readonly PoolStatus[]
  readonly invalid: readonly InvalidPool[]
  readonly budgets: readonly BudgetUse[]
  readonly now: number
}

const STARTING: ReadonlySet<Condition['state']> = new Set(['wanted', 'requested', 'booting', 'joined'])
const BUDGET_PERCENTS = [100, 80, 50] as const

export const fleetProblems = ({ pools, invalid, budgets, now }: FleetStatus): readonly Problem[] => [
  ...pools.flatMap(pool => poolProblems(pool, now)),
  ...invalid.map(({ name: pool, problem: why, oldName }) =>
    problem('invalid-pool', `pool/${pool}`, { pool, why, oldName })
  ),
  ...budgets.flatMap(use => budgetProblems(use, now))
]

/** The problems of one pool. Lists show only the first, so causes come before their effects. */
export function poolProblems(pool: PoolStatus, now: number): readonly Problem[] {
  const causes = [...refusals(pool), ...lateMachines(pool, now), ...undeletedMachines(pool, now)]
  const obstacle = causes[0]?.cause ?? pool.failure?.message ?? null
  return [...causes, ...shortage(pool, obstacle), ...unreachableMachines(pool)]
}

export const fleetUnconfirmed = ({ lineage }: Pick<FleetView, 'lineage'>): Problem =>
  problem('fleet-unconfirmed', 'role/fleet', { lineage })

/** @param hidden - machines that the present token of their provider does not show */
export const hiddenProblems = (hidden: ReadonlyArray<Pick<MachineRow, 'name' | 'pool' | 'provider'>>): Problem[] =>
  [...new Map(hidden.map(machine => [machine.pool, machine])).values()].map(({ name, pool, provider }) =>
    problem('machine-not-listed', `pool/${pool}`, { machine: name, provider })
  )

export const untrackedProblems = (
  machines: ReadonlyArray<Pick<MachineRow, 'name' | 'provider' | 'state' | 'untracked'>>
): readonly Problem[] =>
  machines
    .filter(({ state, untracked }) => untracked !== undefined && state !== 'deleting')
    .map(({ name, provider }) => problem('machine-untracked', `machine/${name}`, { machine: name, provider }))

const STALLED_MS = 3_600_000

/** Machines that somebody wants deleted or replaced, and that one idle session can keep for ever. */
export function stalledDrains(
  { machines, poolNames, nodes }: Pick<FleetView, 'machines' | 'poolNames' | 'nodes'>,
  now: number
): readonly Problem[] {
  const withData = new Set(nodes.filter(({ contents }) => contents !== '').map(({ name }) => name))
  return machines
    .filter(one => one.state === 'draining' && one.untracked === undefined && now - one.since >= STALLED_MS)
    .filter(one => Number(one.drainLimitSeconds ?? 0) === 0)
    .filter(({ name, pool, retired }) => (retired || !poolNames.includes(pool)) && !withData.has(name))
    .map(({ name, reason }) => problem('drain-stalled', `machine/${name}`, { machine: name, why: reason }))
}

function refusals({ name, provider, machines, failure }: PoolStatus): readonly Problem[] {
  const waiting = machines.filter(({ state }) => state === 'wanted')
  const why =
    failure?.isProviders === true
      ? failure.message
      : waiting.find(({ isRefused }) => isRefused)?.reason.replace(REASON_PREFIXES.refused, '')
  if (why === undefined) return []
  return [problem('provider-refuses', `pool/${name}`, { pool: name, provider, why, needsMachine: waiting.length > 0 })]
}

/** Machines still cost money after their pool was removed, became invalid, or went to another provider. */
export function leftoverRefusals(
  { machines, pools }: Pick<FleetView, 'machines' | 'pools'>,
  provider: string,
  { message: why, isProviders }: Failure
): readonly Problem[] {
  if (!isProviders) return []
  const names = new Set(machines.filter(one => one.provider === provider).map(({ pool }) => pool))
  for (const pool of pools) if (pool.provider === provider) names.delete(pool.name)
  return [...names].map(pool =>
    problem('provider-refuses', `pool/${pool}`, { pool, provider, why, needsMachine: false, isLeftover: true })
  )
}

function lateMachines({ name, machines, startFailure }: PoolStatus, now: number): readonly Problem[] {
  const late = machines.find(
    ({ state, since }) => (state === 'booting' || state === 'joined') && now - since >= LATE_MINUTES * 60_000
  )
  if (late !== undefined) {
    const start = { machine: late.name, hasJoined: late.state === 'joined', why: late.reason }
    return [problem('machine-not-joined', `pool/${name}`, start)]
  }
  if (startFailure === null || !machines.some(({ state }) => STARTING.has(state))) return []
  return [problem('machine-not-joined', `pool/${name}`, { failure: startFailure })]
}

function undeletedMachines({ name, provider, machines }: PoolStatus, now: number): readonly Problem[] {
  const left = machines.find(({ state, since }) => state === 'deleting' && now - since >= LATE_MINUTES * 60_000)
  return left === undefined ? [] : [problem('machine-not-deleted', `pool/${name}`, { machine: left.name, provider })]
}

/** The problem of a pool below its minimum. Starting machines count towards it, unless an obstacle holds them up. */
function shortage({ name, minimum, machines, reasons }: PoolStatus, obstacle: string | null): readonly Problem[] {
  const ready = machines.filter(({ state }) => state === 'ready').length
  const expected = obstacle === null ? machines.filter(({ state }) => STARTING.has(state)).length : 0
  if (ready + expected >= minimum) return []
  return [problem('below-minimum', `pool/${name}`, { pool: name, ready, minimum, why: obstacle ?? reasons.join('; ') })]
}

function unreachableMachines({ name, machines }: PoolStatus): readonly Problem[] {
  const [first, ...others] = machines.filter(({ state }) => state === 'unreachable').map(machine => machine.name)
  if (first === undefined) return []
  return [problem('machine-unreachable', `pool/${name}`, [first, ...others], { dependsOn: [`node/${first}`] })]
}

/** Machines that get clients although no voter has reached their ports. */
export function uncheckedProblems(
  { name, portCheck }: Pick<PoolRow, 'name' | 'portCheck'>,
  machines: ReadonlyArray<Pick<MachineRow, 'name' | 'pool' | 'state' | 'unchecked'>>
): readonly Problem[] {
  const found = machines.find(one => one.pool === name && one.unchecked !== undefined && !isLeaving(one))
  if (found?.unchecked === undefined || portCheck === 'off') return []
  return [problem('machine-not-reached', `pool/${name}`, { pool: name, machine: found.name, why: found.unchecked })]
}

function budgetProblems({ pool, spent, budget, machines, isExhausted }: BudgetUse, now: number): readonly Problem[] {
  const object = `budget/${pool ?? '*'}` as const
  if (isExhausted) return [problem('budget-exhausted', object, { pool, budget, machines })]
  const percent = BUDGET_PERCENTS.find(percent => spent * 100 >= budget * percent)
  return percent === undefined ? [] : [problem(`budget-${percent}`, object, { pool, budget, now })]
}

export function obstacleProblems({ name: pool, refresh }: PoolRow, obstacles: Obstacles): readonly Problem[] {
  const object = `pool/${pool}` as const
  const stopped = (why: string | undefined, hasFailed: boolean): readonly Problem[] =>
    why === undefined ? [] : [problem('refresh-stopped', object, { pool, why, hasFailed })]
  return [
    ...(obstacles.spares === undefined ? [] : [problem('spares-missing', object, { pool, why: obstacles.spares })]),
    ...stopped(obstacles.refresh, false),
    ...(refresh?.cancelled === true ? [] : stopped(refresh?.failure, true))
  ]
}

/** For this long, new machines may be busy with requests that have piled up. */
const BACKLOG_MS = 120_000

export function overloadProblems(explained: ExplainedDecision): readonly Problem[] {
  const { pool, waits } = explained.inputs
  if (typeof waits !== 'object' || !isOverloaded(waits)) return []
  const state = overloadState(waits, explained)
  return [
    problem('pool-overloaded', `pool/${pool}`, { pool, route: waits.route, state, isUnanswered: isUnanswered(waits) })
  ]
}

function overloadState(
  waits: Waits,
  { inputs: { policy, machines, at }, decision }: ExplainedDecision
): Overload['state'] {
  if (isPaused(policy)) return 'paused'
  if (decision.change.create > 0 || machines.some(one => isArriving(one) && one.spare !== true)) return 'growing'
  const ready = machines.filter(({ state, spare }) => state === 'ready' && spare !== true)
  if (decision.isOverBudget || ready.length >= policy.maximum) return 'limited'
  const changedAt = Math.max(0, ...ready.map(({ since }) => since))
  if (at - changedAt < BACKLOG_MS && weightOf(ready) > (waits.beforeOverload?.machines ?? Infinity)) return 'grown'
  return weightOf(ready) < overloadLimitOf(waits) && hasHelped(waits, weightOf(ready), changedAt)
    ? 'growing'
    : 'stopped'
}

/** @param wanted - machines that the fleet would delete, and why */
export const dataProblems = (
  wanted: ReadonlyArray<{ readonly name: string; readonly why: string }>,
  { nodes }: Pick<FleetView, 'nodes'>
): readonly Problem[] =>
  wanted.flatMap(({ name, why }) => {
    const contents = nodes.find(node => node.name === name)?.contents ?? ''
    return contents === '' ? [] : [problem('machine-holds-data', `machine/${name}`, { machine: name, why, contents })]
  })
