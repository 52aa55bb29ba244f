/**
 * Runs one seed of the Raft simulation: first with faults, then without, then with requests to a healthy cluster.
 *
 * Pure.
 */
import { allCheckers } from '../checkers/index.ts'
import type { Checker } from '../history.ts'
import { withLimits } from '../limits.ts'
import { between } from '../random.ts'
import { guarded, hasFailed, newSimulation, type Simulation } from '../simulation.ts'
import { injectFaults } from './fault-injection.ts'
import { runHealthyPhase } from './healthy-phase.ts'
import { runLivenessPhase } from './liveness-phase.ts'
import { newRaftSimulation, type RaftSimulation, runTick } from './simulation.ts'
import { drawWorkload, type Workload } from './workload.ts'

const SPARES = 2

export interface RaftOptions {
  readonly seed: number
  readonly ticks: number
  readonly traced: boolean
  readonly checkers?: readonly Checker[]
}

/** Run one seed. */
export function simulateRaft({ seed, ticks, traced, checkers }: RaftOptions): Promise<RaftSimulation> {
  const base = newSimulation(seed, checkers ?? allCheckers(), traced)
  const workload = drawWorkload(base, base.faults.damagePermille > 0)
  return withLimits(workload.limits, () => runPhases(base, workload, ticks))
}

function runPhases(base: Simulation, workload: Workload, ticks: number): RaftSimulation {
  const votersMin = base.faults.damagePermille > 0 ? 3 : between(base, 1, 3)
  const sim = newRaftSimulation(base, workload, SPARES, votersMin)
  while (sim.tick < ticks && !hasFailed(sim)) {
    guarded(sim, () => {
      injectFaults(sim)
      runTick(sim)
    })
  }
  if (!hasFailed(sim))
    guarded(sim, () => {
      runLivenessPhase(sim)
    })
  if (!hasFailed(sim))
    guarded(sim, () => {
      runHealthyPhase(sim)
    })
  return sim
}
