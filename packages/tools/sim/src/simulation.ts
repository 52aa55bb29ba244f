/**
 * What all simulations share: time, randomness, faults, and the history for the checkers. Start here, then read
 * raft/run.ts.
 *
 * Pure. The same seed gives the same history, bit for bit.
 */
import { type Prng, prng } from '@hivemind/base'
import { drawFaults, type Faults } from './faults.ts'
import {
  type Checker,
  type History,
  history,
  type Observation,
  recordFailure,
  recordNote,
  recordObservation
} from './history.ts'

export interface Simulation {
  readonly seed: number
  prng: Prng
  tick: number
  faults: Faults
  readonly history: History
  /** How often each fault and each rare event occurred. */
  readonly counts: Record<string, number>
}

export function newSimulation(seed: number, checkers: readonly Checker[], traced: boolean): Simulation {
  const chance = { prng: prng(Math.imul(seed, 0x9e3779b1)) }
  const faults = drawFaults(chance)
  return { seed, prng: chance.prng, tick: 0, faults, history: history(checkers, traced), counts: {} }
}

export function tally(sim: Simulation, what: string, times = 1): void {
  if (times > 0) sim.counts[what] = (sim.counts[what] ?? 0) + times
}

export const observe = (sim: Simulation, seen: Observation): void => recordObservation(sim.history, sim.tick, seen)

export const fail = (sim: Simulation, checker: string, sentence: string): void =>
  recordFailure(sim.history, sim.tick, checker, sentence)

export const note = (sim: Simulation, words: string): void => recordNote(sim.history, sim.tick, words)

export const hasFailed = (sim: Simulation): boolean => sim.history.failure !== null

/** Run something; an exception is a violation and ends the simulation. */
export function guarded(sim: Simulation, act: () => void): void {
  try {
    act()
  } catch (error) {
    fail(sim, 'invariants', (error as Error).message)
  }
}
