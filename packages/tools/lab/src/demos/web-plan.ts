/**
 * How many requests a second come in the demo, and a pool of machines that can answer them.
 *
 * Pure.
 */
import type { LocalPool } from '../harness/pool-options.ts'

export interface LoadPlan {
  /** Requests a second at the top of a wave. */
  readonly most: number
  /** Length of a wave: requests increase, stay at the top, and decrease; then the pool shrinks. */
  readonly waveMs: number
}

/** Requests that a machine handles at a time, and how long it takes. */
export const SLOTS = 4
export const HANDLING_MS = 50
const PER_MACHINE = (SLOTS * 1_000) / HANDLING_MS

/** The base load, as a share of the peak. */
const LEAST = 0.3
/** Times in a wave, as shares of its length. */
const TOP = 0.4
const FALLING = 0.5
const FALLEN = 0.55

const between = (from: number, to: number, at: number): number => Math.min(1, Math.max(0, (at - from) / (to - from)))

/** Requests a second, at a time since the first wave began. */
export function requestsAt({ most, waveMs }: LoadPlan, ms: number): number {
  const at = (ms % waveMs) / waveMs
  return most * (LEAST + (1 - LEAST) * (between(0, TOP, at) - between(FALLING, FALLEN, at)))
}

/** The definition of the pool. */
export const poolFor = ({ most }: LoadPlan): LocalPool => ({
  service: 'shop',
  minimum: 1,
  maximum: Math.ceil(most / PER_MACHINE) + 1,
  slowSeconds: 3,
  idleSeconds: 5,
  drainSeconds: 3
})
