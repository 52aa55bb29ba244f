/**
 * A refresh replaces the machines of earlier generations one by one: the old one is drained when the new one is ready.
 *
 * Pure. For that the pool may have one machine more than its maximum, but none that a budget forbids.
 */
import type { Pool } from '../pool.ts'
import { type Decision, NO_CHANGE } from './change.ts'
import { growBy } from './growth.ts'
import { isOverdue, isStaying, livingIn, type PoolState, presentIn, type ScaledMachine } from './load-policy.ts'

export interface Replacement {
  readonly old: ScaledMachine
  readonly successor: ScaledMachine
}

const isRunning = (refresh: Pool['refresh']): boolean =>
  refresh !== undefined && refresh.cancelled !== true && refresh.failure === undefined

export const isOutdated = (
  { generation = 0 }: Pick<ScaledMachine, 'generation'>,
  { refresh }: Pick<Pool, 'refresh'>
): boolean => generation < (refresh?.generation ?? 0)

const isServing = ({ state, reachable }: ScaledMachine): boolean => state === 'ready' && reachable !== false

/**
 * The replacement that is in progress, or null. If the old machine is lost or drained, its successor is an ordinary
 * machine.
 */
export function replacementIn(pool: PoolState): Replacement | null {
  const { policy, machines } = pool
  if (!isRunning(policy.refresh)) return null
  const living = new Set(livingIn(pool))
  const serving = new Map(machines.filter(isServing).map(machine => [machine.name, machine]))
  for (const successor of machines.filter(machine => !machine.retired && !isOutdated(machine, policy))) {
    const { replaces = '', state } = successor
    const old = serving.get(replaces)
    const isPending = state === 'failed' || state === 'joined' || (isStaying(successor) && living.has(successor))
    if (old !== undefined && isPending) return { old, successor }
  }
  return null
}

/** @returns null when there is nothing to replace */
export function refreshStep(pool: PoolState, replacement: Replacement | null): Decision | null {
  if (replacement !== null) return finish(replacement, pool)
  const { policy, machines } = pool
  if (!isRunning(policy.refresh)) return null
  const outdated = machines.filter(machine => isServing(machine) && isOutdated(machine, policy))
  // Spares are replaced first, because a bad image then fails without harming a client.
  const [old] = outdated
    .filter(({ holdsData }) => holdsData !== true)
    .sort((one, other) => Number(other.spare ?? false) - Number(one.spare ?? false) || one.since - other.since)
  if (old === undefined)
    return outdated.length === 0
      ? null
      : { change: NO_CHANGE, reasons: [], obstacles: { outdated: outdated.map(({ name }) => name) } }
  const why = `the refresh replaces ${old.name}`
  const { change, isOverBudget } = growBy({ ...policy, maximum: policy.maximum + 1 }, presentIn(pool), 1, [], why)
  if (change.create > 0)
    return { change: { ...change, replaces: old.name, ...(old.spare ? { spare: true } : {}) }, reasons: [why] }
  if (!livingIn(pool).every(isStaying)) return waiting('the refresh waits until a machine has been deleted')
  const cause = isOverBudget ? 'the budget allows no further machine' : 'the pool has no room for a further machine'
  return { ...waiting(`the refresh waits: ${cause}`), obstacles: { refresh: cause } }
}

function finish({ old, successor }: Replacement, { statistics, now }: PoolState): Decision {
  const { name, state } = successor
  if (state === 'failed' || (state === 'joined' && isOverdue(successor, now))) {
    const failure = `machine ${name} did not start`
    const drain = state === 'failed' ? {} : ({ drain: [name], retire: true } as const)
    return { change: { ...NO_CHANGE, ...drain, failure }, reasons: [`the refresh stops: ${failure}`] }
  }
  if (!isServing(successor) || typeof statistics.get(name) !== 'object') return waiting(`the refresh waits for ${name}`)
  const reasons = [`the refresh has replaced ${old.name} by ${name}`]
  if (successor.spare && !old.spare) return { change: { ...NO_CHANGE, promote: [name] }, reasons }
  return { change: { ...NO_CHANGE, drain: [old.name], retire: true }, reasons }
}

const waiting = (why: string): Decision => ({ change: NO_CHANGE, reasons: [why] })
