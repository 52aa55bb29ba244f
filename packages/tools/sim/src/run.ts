/**
 * Runs single seeds and sums up their results.
 *
 * Pure.
 */
import type { Checker, Failure } from './history.ts'
import {
  simulateEpochs,
  simulateForgeries,
  simulateJoins,
  simulateKernel,
  simulateLags,
  simulateLinks,
  simulateMoves,
  simulateRestores,
  simulateTasks
} from './kernel/run.ts'
import { simulateRaft } from './raft/run.ts'

/**
 * `tasks` is the kernel simulation with roles, tasks and cron jobs, `restores` the one with disks of the past, `moves`
 * the one with changed addresses, `joins` the one with nodes that die while they join, `forgeries` the one with a
 * member that forges messages, `epochs` the one with nodes that are shut out, `links` the one with broken links.
 */
export type SimulationName =
  'raft' | 'kernel' | 'tasks' | 'restores' | 'moves' | 'joins' | 'forgeries' | 'epochs' | 'links' | 'lags'
export const SIMULATIONS: readonly SimulationName[] = [
  'raft',
  'kernel',
  'tasks',
  'restores',
  'moves',
  'joins',
  'forgeries',
  'epochs',
  'links',
  'lags'
]

/** Default duration of the faults. */
export const FAULT_TICKS: Readonly<Record<SimulationName, number>> = {
  raft: 1_000,
  kernel: 2_000,
  tasks: 2_000,
  restores: 600,
  moves: 600,
  joins: 600,
  forgeries: 2_000,
  epochs: 2_000,
  links: 600,
  lags: 3_000
}

const RUNNERS = {
  raft: simulateRaft,
  kernel: simulateKernel,
  tasks: simulateTasks,
  restores: simulateRestores,
  moves: simulateMoves,
  joins: simulateJoins,
  forgeries: simulateForgeries,
  epochs: simulateEpochs,
  links: simulateLinks,
  lags: simulateLags
} as const

export interface RunOptions {
  readonly simulation: SimulationName
  readonly seed: number
  readonly ticks?: number
  readonly traced?: boolean
  readonly checkers?: readonly Checker[]
}

export interface Run {
  readonly simulation: SimulationName
  readonly seed: number
  /** Duration in ticks, including the phase without faults. */
  readonly ticks: number
  readonly failure: Failure | null
  /** How often each fault and each rare event occurred. */
  readonly counts: Readonly<Record<string, number>>
  /** The trace; empty unless `traced`. */
  readonly lines: readonly string[]
  readonly replay: string
}

export async function run({ simulation, seed, ticks, traced, checkers }: RunOptions): Promise<Run> {
  const live = RUNNERS[simulation]
  const choices = { seed, ticks: ticks ?? FAULT_TICKS[simulation], traced: traced ?? false }
  const { tick, history, counts } = await live(checkers === undefined ? choices : { ...choices, checkers })
  const length = ticks === undefined ? '' : ` --ticks ${ticks}`
  return {
    simulation,
    seed,
    ticks: tick,
    failure: history.failure,
    counts,
    lines: history.lines ?? [],
    replay: `npm run sim -- ${simulation} --seed ${seed}${length} --trace`
  }
}

export interface Summary {
  runs: number
  ticks: number
  readonly failures: Array<Pick<Run, 'simulation' | 'seed' | 'replay'> & { readonly failure: Failure }>
  readonly counts: Record<string, number>
}

export const newSummary = (): Summary => ({ runs: 0, ticks: 0, failures: [], counts: {} })

export function add(sum: Summary, { simulation, seed, ticks, failure, counts, replay }: Run): void {
  sum.runs++
  sum.ticks += ticks
  for (const [what, times] of Object.entries(counts)) sum.counts[what] = (sum.counts[what] ?? 0) + times
  if (failure !== null) sum.failures.push({ simulation, seed, replay, failure })
}

/** A violation as text: seed, tick, sentence, and the command that replays it. */
export const failureText = ({ simulation, seed, replay, failure }: Summary['failures'][number]): string =>
  `${simulation} seed ${seed}, tick ${failure.tick}: ${failure.checker}\n  ${failure.sentence}\n  replay: ${replay}`
