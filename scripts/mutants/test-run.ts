/**
 * Runs the tests against one planted bug, one kind of test after another.
 *
 * Starts tests in scratch copies. A test finds the bug only if it fails with it and passes without it.
 */
import type { ChildResult } from './child-process.ts'
import { runNode } from './child-process.ts'
import type { Mutant } from './mutant.ts'
import type { Scratch } from './scratch-copy.ts'
import { KINDS, type Kind, simulationsOf, testsOf } from './test-kinds.ts'

export type Verdict =
  /** `by` is a test file or a simulation; `seeds` is the failing seed, 0 for a test file. */
  | { readonly type: 'found'; readonly by: string; readonly seeds: number }
  | { readonly type: 'missed'; readonly seeds: number }
  /** No test of this kind covers the package. */
  | { readonly type: 'none' }
  /** A cheaper kind found the bug, or this kind was not chosen. */
  | { readonly type: 'skipped' }

export interface MutantResult {
  readonly mutant: Mutant
  readonly verdicts: Readonly<Record<Kind, Verdict>>
  readonly ms: number
}

export interface TestOptions {
  /** The copy without any bug. */
  readonly sound: Scratch
  /** Seeds to try in each simulation. */
  readonly seeds: number
  readonly kinds: readonly Kind[]
  /** Run the remaining kinds after one has found the bug. */
  readonly all: boolean
  /** Print a line of progress. */
  readonly tell: (line: string) => void
}

/** A test file that prints nothing for this long hangs. Some files print only at their end. */
const FILE_MS = 240_000
const SEED_MS = 60_000

export const isFound = ({ verdicts }: MutantResult): boolean => KINDS.some(kind => verdicts[kind].type === 'found')

export async function testMutant(options: TestOptions, scratch: Scratch, mutant: Mutant): Promise<MutantResult> {
  const startedMs = performance.now()
  const verdicts: Record<Kind, Verdict> = {
    text: { type: 'skipped' },
    unit: { type: 'skipped' },
    property: { type: 'skipped' },
    simulation: { type: 'skipped' }
  }
  await scratch.while(mutant, async () => {
    for (const kind of KINDS) {
      if (!options.kinds.includes(kind)) continue
      verdicts[kind] = await (kind === 'simulation'
        ? runSimulations(options, scratch, mutant)
        : runTests(options, scratch, mutant, kind))
      if (verdicts[kind].type === 'found' && !options.all) return
    }
  })
  return { mutant, verdicts, ms: performance.now() - startedMs }
}

async function runTests(
  options: TestOptions,
  scratch: Scratch,
  mutant: Mutant,
  kind: Exclude<Kind, 'simulation'>
): Promise<Verdict> {
  const files = testsOf(scratch.root, mutant, kind)
  for (const file of files) {
    const { outcome } = await runNode(scratch.root, [file], FILE_MS)
    if (outcome !== 'passed' && (await passesSound(options, file))) return { type: 'found', by: file, seeds: 0 }
  }
  return files.length === 0 ? { type: 'none' } : { type: 'missed', seeds: 0 }
}

/** Results without any bug, by test file. */
const sound = new Map<string, Promise<ChildResult>>()

async function passesSound({ sound: { root }, tell }: TestOptions, file: string): Promise<boolean> {
  const running = sound.get(file) ?? runNode(root, [file], FILE_MS)
  sound.set(file, running)
  const { outcome } = await running
  if (outcome !== 'passed') tell(`${file} ${outcome} without any bug: ignored`)
  return outcome === 'passed'
}

async function runSimulations(options: TestOptions, scratch: Scratch, mutant: Mutant): Promise<Verdict> {
  const simulations = simulationsOf(mutant)
  for (const simulation of simulations) {
    for (let from = 1; from <= options.seeds;) {
      const seed = await firstFailingSeed(scratch.root, simulation, from, options.seeds)
      if (seed === null) break
      if ((await firstFailingSeed(options.sound.root, simulation, seed, seed)) === null)
        return { type: 'found', by: simulation, seeds: seed }
      options.tell(`${simulation} seed ${seed} fails without any bug: ignored`)
      from = seed + 1
    }
  }
  return simulations.length === 0 ? { type: 'none' } : { type: 'missed', seeds: options.seeds }
}

/** The first seed that fails, throws or hangs; null when none does. */
async function firstFailingSeed(
  root: string,
  simulation: string,
  from: number,
  through: number
): Promise<number | null> {
  const words = ['scripts/mutants/first-seed.ts', simulation, String(from), String(through)]
  const { outcome, lines } = await runNode(root, words, SEED_MS)
  const failed = /^failed (\d+)/.exec(lines.at(-1) ?? '')?.[1]
  if (failed !== undefined) return Number(failed)
  if (outcome === 'passed') return null
  return from + lines.filter(line => line.startsWith('passed')).length
}
