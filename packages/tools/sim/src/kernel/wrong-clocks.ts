/**
 * Wall clocks that are wrong by hours or days for a while and then corrected. Nothing may be removed or postponed by
 * that: the present time of a node leaves out what lasts for less than the time before it (kernel/steady-clock.ts).
 *
 * Pure. Its random numbers are its own, so that known seeds keep their meaning.
 */
import { draw, type Prng, prng } from '@hivemind/base'
import { fail, tally } from '../simulation.ts'
import { trueTime } from './node.ts'
import type { KernelSimulation } from './simulation.ts'

const HOUR_MS = 3_600_000
const WRONG_PERMILLE = 3
const WRONG_HOURS_MAX = 24 * 30
const WRONG_TICKS_MIN = 20

export const wrongClocks = (seed: Prng): { prng: Prng } => ({ prng: prng(seed ^ 0x636c6f63) })

export function updateWrongClocks (sim: KernelSimulation): void {
  for (const node of sim.nodes.values()) {
    if (node.wrongUntil > sim.tick || node.kernel === null || node.clock === null) continue
    node.wrongMs = 0
    if (draw(sim.wrongClocks, 1_000) >= WRONG_PERMILLE || node.clock.other !== null) continue
    const steadyTicks = sim.tick - node.clock.offset.since / 20
    if (steadyTicks < 2 * WRONG_TICKS_MIN) continue
    const hours = 2 + draw(sim.wrongClocks, WRONG_HOURS_MAX)
    node.wrongMs = (draw(sim.wrongClocks, 3) === 0 ? -1 : 1) * hours * HOUR_MS
    node.wrongUntil = sim.tick + WRONG_TICKS_MIN + draw(sim.wrongClocks, Math.floor(steadyTicks / 2))
    tally(sim, 'clocks wrong by hours or days')
  }
}

/** Clocks may be an hour ahead, and jobs with them. */
export function checkPostponedJobs (sim: KernelSimulation): void {
  for (const { id, kernel } of sim.nodes.values()) {
    for (const job of kernel?.control.jobs.values() ?? []) {
      const aheadMs = job.tickedAt - trueTime(sim.tick)
      if (aheadMs > 1.1 * HOUR_MS)
        return fail(sim, 'liveness', `${id}: job ${job.id} was postponed by ${Math.round(aheadMs / HOUR_MS)} hours`)
    }
  }
}
