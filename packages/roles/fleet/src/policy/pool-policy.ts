/**
 * The entry to the scaling policy: decides the next change of a pool, first for its load and its spares, and then for
 * its refresh. Each decision is one step that needs no memory of the previous one, so a new holder of the role can
 * continue at any point. Pure.
 *
 * A spare is a ready machine without traffic. It takes over when another machine is lost or late, or when the pool must
 * grow. `load-policy.ts` sees only the other machines, here called workers. Spares count for the maximum and the
 * budget, and are the first to be drained when those are lowered.
 */

import { isPaused } from '../pool.ts'
import { type Decision, isChange, NO_CHANGE } from './change.ts'
import { growBy } from './growth.ts'
import {
  decide,
  isArriving,
  isStaying,
  livingIn,
  machineLimitOf,
  type Policy,
  type PoolState,
  presentIn,
  type ScaledMachine
} from './load-policy.ts'
import { refreshStep, replacementIn } from './refresh.ts'

export function decidePool(pool: PoolState): Decision {
  // During a refresh, the successor of a machine adds no capacity, and may exceed the maximum. So it is not counted.
  const replacement = replacementIn(pool)
  const others = { ...pool, machines: pool.machines.filter(machine => machine !== replacement?.successor) }
  const forLoad = decideWithSpares(others)
  if (isChange(forLoad.change) || isPaused(pool.policy)) return forLoad
  const step = refreshStep(pool, replacement)
  if (step !== null && isChange(step.change)) return step
  const kept = keptForData(others)
  return {
    ...forLoad,
    reasons: [...forLoad.reasons, ...(step?.reasons ?? [])],
    obstacles: { ...forLoad.obstacles, ...step?.obstacles, ...(kept.length === 0 ? {} : { surplus: kept }) }
  }
}

/** The machines that would be drained if they held no data. */
function keptForData(pool: PoolState): readonly string[] {
  if (!pool.machines.some(({ holdsData }) => holdsData)) return []
  const machines = pool.machines.map(machine => ({ ...machine, holdsData: false }))
  return decideWithSpares({ ...pool, machines }).change.drain
}

const isSpare = (machine: ScaledMachine): boolean => machine.spare === true && isStaying(machine)
const namesOf = (machines: readonly ScaledMachine[]): readonly string[] => machines.map(({ name }) => name)

function decideWithSpares(pool: PoolState): Decision {
  const { policy, statistics, machines, now, waits } = pool
  const workers = machines.filter(machine => !isSpare(machine))
  const forWorkers = (changes: Partial<Policy> = {}): Decision =>
    decide({ ...policy, ...changes }, statistics, workers, now, waits)
  if (isPaused(policy) || (workers.length === machines.length && !policy.spares)) return forWorkers()
  const usable = machines.filter(
    machine =>
      isSpare(machine) &&
      machine.state === 'ready' &&
      machine.reachable !== false &&
      statistics.get(machine.name) !== 'silent'
  )
  // A spare is paid for already, so the budget does not limit its promotion.
  const first =
    swapWithSpares(workers, usable) ??
    promotion(forWorkers({ affordable: Infinity, budget: 0, choices: undefined }), usable) ??
    drainSurplus(pool, usable)
  if (first !== null) return first
  const decision = withinLimits(forWorkers({ choices: undefined }), pool) ?? forWorkers()
  return isChange(decision.change) ? decision : replenish(decision, pool)
}

/**
 * Swap unreachable and starting workers with spares, without waiting for reports. The worker becomes a spare itself, so
 * nothing has to be ordered if its node was only away for a moment.
 */
function swapWithSpares(workers: readonly ScaledMachine[], usable: readonly ScaledMachine[]): Decision | null {
  const lost = workers.filter(({ state, reachable }) => state === 'ready' && reachable === false)
  const absent = [...lost, ...workers.filter(isArriving)].slice(0, usable.length)
  if (absent.length === 0) return null
  return {
    change: { ...NO_CHANGE, promote: namesOf(usable.slice(0, absent.length)), demote: namesOf(absent) },
    reasons: absent.map(({ name, state }) => `${name} ${state === 'ready' ? 'does not answer' : 'is not ready yet'}`)
  }
}

function promotion({ change, reasons }: Decision, usable: readonly ScaledMachine[]): Decision | null {
  const promote = namesOf(usable.slice(0, change.create))
  return promote.length === 0 ? null : { change: { ...change, create: 0, promote }, reasons: reasons.slice(0, 1) }
}

function drainSurplus(pool: PoolState, usable: readonly ScaledMachine[]): Decision | null {
  const living = livingIn(pool)
  const spares = living.filter(isSpare).length
  const room = machineLimitOf(pool.policy, living) - (living.filter(isStaying).length - spares)
  const allowed = Math.max(0, Math.min(pool.policy.spares ?? 0, room))
  // A spare that was a worker until it became unreachable may still have users, so the least used spare goes first.
  const activeOn = ({ name }: ScaledMachine): number => {
    const statistic = pool.statistics.get(name)
    return typeof statistic === 'object' ? statistic.active : Number.MAX_SAFE_INTEGER
  }
  const drain = namesOf(
    usable
      .filter(({ holdsData }) => holdsData !== true)
      .sort((one, other) => activeOn(one) - activeOn(other))
      .slice(0, Math.max(0, usable.length - allowed))
  )
  if (drain.length === 0) return null
  return { change: { ...NO_CHANGE, drain }, reasons: [`${spares} spares, and ${allowed} are allowed`] }
}

/** Apply the limits again, with the spares counted. @returns null if they allow the decision as it is */
function withinLimits(decision: Decision, pool: PoolState): Decision | null {
  const {
    change: { create, keep },
    reasons: [why = '']
  } = decision
  const limited = growBy(pool.policy, presentIn(pool), create, keep, why)
  return limited.change.create < create ? limited : null
}

function replenish(decision: Decision, pool: PoolState): Decision {
  const { policy } = pool
  const living = livingIn(pool)
  const spares = living.filter(isSpare).length
  const missing = (policy.spares ?? 0) - spares
  if (missing <= 0) return decision
  const why = `${spares} of ${policy.spares} spares`
  const { change, reasons, isOverBudget } = growBy(policy, presentIn(pool), missing, [], why)
  if (change.create > 0) return { change: { ...change, spare: true }, reasons }
  // A machine that is being drained makes room soon.
  const obstacles = isOverBudget || living.every(isStaying) ? { spares: reasons.join('; ') } : {}
  return { ...decision, reasons: [...decision.reasons, ...reasons], obstacles }
}
