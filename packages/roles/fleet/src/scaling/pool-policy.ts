/**
 * The whole decision on a pool: first its load and its spares, then its refresh.
 *
 * Pure. Each decision is one step, and follows from the log alone, so that another holder goes on where one stopped.
 */
import { type Decision, isChange } from './decision.ts'
import type { PoolState } from './policy.ts'
import { refreshStep, replacementIn } from './refresh.ts'
import { decideWithSpares } from './spares.ts'

export function decidePool (pool: PoolState): Decision {
  // A machine that replaces another one is no room of its own, and may exceed the maximum.
  const replacement = replacementIn(pool)
  const others = { ...pool, machines: pool.machines.filter(machine => machine !== replacement?.successor) }
  const forLoad = decideWithSpares(others)
  if (isChange(forLoad.change) || (pool.policy.paused ?? '') !== '') return forLoad
  const step = refreshStep(pool, replacement)
  if (step !== null && isChange(step.change)) return step
  const kept = keptForData(others)
  return {
    ...forLoad, reasons: [...forLoad.reasons, ...step?.reasons ?? []],
    obstacles: { ...forLoad.obstacles, ...step?.obstacles, ...kept.length === 0 ? {} : { surplus: kept } }
  }
}

/** The machines that would be drained if they held no data. */
function keptForData (pool: PoolState): readonly string[] {
  if (!pool.machines.some(({ holdsData }) => holdsData)) return []
  const machines = pool.machines.map(machine => ({ ...machine, holdsData: false }))
  return decideWithSpares({ ...pool, machines }).change.drain
}
