/**
 * Runs SWIM scenarios with several seeds and summarizes the measurements.
 *
 * Pure.
 */
import { runScenario, SCENARIO_NAMES } from './scenarios.ts'

export interface Spread {
  readonly samples: number
  readonly mean: number
  readonly p50: number
  readonly p99: number
  readonly max: number
}

export interface ScenarioSummary {
  readonly scenario: string
  readonly members: number
  readonly seeds: number
  readonly figures: Readonly<Record<string, Spread>>
  /** Failed expectations, with the command that replays them. */
  readonly failures: ReadonlyArray<{ readonly seed: number; readonly sentence: string; readonly replay: string }>
}

export interface SwimOptions {
  readonly scenarios: readonly string[]
  readonly members: number
  readonly from: number
  readonly seeds: number
}

/** Run each scenario with each seed, and yield its summary. */
export function* runSwim({ scenarios, members, from, seeds }: SwimOptions): Generator<ScenarioSummary> {
  for (const scenario of scenarios) {
    const samples: Record<string, number[]> = {}
    const failures: Array<ScenarioSummary['failures'][number]> = []
    for (let seed = from; seed < from + seeds; seed++) {
      const outcome = runScenario(scenario, seed, members)
      for (const [name, some] of Object.entries(outcome.figures)) samples[name] = [...(samples[name] ?? []), ...some]
      const replay = `npm run sim -- swim --scenario ${scenario} --members ${members} --seed ${seed}`
      if (outcome.failure !== null) failures.push({ seed, sentence: outcome.failure, replay })
    }
    const figures = Object.fromEntries(Object.entries(samples).map(([name, some]) => [name, spread(some)]))
    yield { scenario, members, seeds, figures, failures }
  }
}

function spread(samples: readonly number[]): Spread {
  const sorted = [...samples].sort((a, b) => a - b)
  const at = (share: number): number => sorted[Math.max(0, Math.ceil(sorted.length * share) - 1)] ?? 0
  const mean = rounded(samples.reduce((sum, one) => sum + one, 0) / Math.max(1, samples.length))
  return { samples: samples.length, mean, p50: rounded(at(0.5)), p99: rounded(at(0.99)), max: rounded(at(1)) }
}

const rounded = (value: number): number => Math.round(value * 1_000) / 1_000

/** The summary of a scenario as text. */
export function swimText({ scenario, members, seeds, figures, failures }: ScenarioSummary): string {
  const width = Math.max(...Object.keys(figures).map(({ length }) => length))
  const cells = (all: readonly unknown[]): string => all.map(one => String(one).padStart(9)).join(' ')
  const rows = Object.entries(figures).map(
    ([name, { samples, mean, p50, p99, max }]) => `  ${name.padEnd(width)} ${cells([samples, mean, p50, p99, max])}`
  )
  return [
    `${scenario}: ${members} members, ${seeds} seeds, ${failures.length} failed`,
    `  ${''.padEnd(width)} ${cells(['samples', 'mean', 'p50', 'p99', 'max'])}`,
    ...rows,
    ...failures.map(({ seed, sentence, replay }) => `  seed ${seed}, ${sentence}\n    replay: ${replay}`)
  ].join('\n')
}

/** @returns the scenario with this name, all scenarios without a name, none for an unknown name */
export const scenariosOf = (name: string | undefined): readonly string[] =>
  name === undefined ? SCENARIO_NAMES : SCENARIO_NAMES.filter(one => one === name)
