/**
 * `npm run sim`: runs seeds and prints the properties that were violated.
 *
 * Reads the arguments, writes to the terminal, sets the exit code.
 */
import { HELP, type Options, parseOptions } from './options.ts'
import { add, failureText, newSummary, run, type Summary } from './run.ts'
import { runSize, type StepResult } from './size/run.ts'
import { runSwim, type ScenarioSummary, swimText } from './swim/run.ts'

/** Time between two lines of progress. */
const PROGRESS_MS = 10_000

const say = (text: string): void => {
  process.stdout.write(`${text}\n`)
}

async function simulate({ simulations, from, seeds, ticks, trace, json }: Options): Promise<Summary> {
  const sum = newSummary()
  let saidMs = performance.now()
  for (const sim of simulations) {
    for (let seed = from; seed < from + seeds; seed++) {
      const one = await run({ simulation: sim, seed, traced: trace, ...(ticks === undefined ? {} : { ticks }) })
      if (trace) say(one.lines.join('\n'))
      add(sum, one)
      const { failure } = one
      if (failure !== null && !json) say(failureText({ ...one, failure }))
      if (performance.now() - saidMs < PROGRESS_MS) continue
      saidMs = performance.now()
      const broken = `${sum.failures.length} failed`
      process.stderr.write(`${sim} seed ${seed}, ${sum.runs} of ${simulations.length * seeds} seeds, ${broken}\n`)
    }
  }
  return sum
}

function show(sum: Summary, seconds: number): void {
  const width = Math.max(0, ...Object.keys(sum.counts).map(what => what.length))
  for (const [what, times] of Object.entries(sum.counts).sort(([one], [other]) => (one < other ? -1 : 1)))
    say(`  ${what.padEnd(width)} ${String(times).padStart(9)}`)
  say(
    `${sum.runs} seeds, ${sum.ticks} ticks, ${sum.failures.length} failed; ` +
      `${Math.round((sum.runs / seconds) * 60)} seeds a minute`
  )
}

/** Print each SWIM scenario when it is over. @returns the number of violations */
function simulateSwim({ swim, from, seeds, json }: Options): number {
  const all: ScenarioSummary[] = []
  for (const one of runSwim({ members: 128, scenarios: [], ...swim, from, seeds })) {
    all.push(one)
    if (!json) say(swimText(one))
  }
  if (json) say(JSON.stringify(all, null, 2))
  return all.reduce((sum, { failures: broken }) => sum + broken.length, 0)
}

/** Print each step of a large cluster when it is over. @returns whether all kept their limits */
function simulateSize({ from, seeds, json }: Options, members: number): boolean {
  const all: Array<StepResult & { readonly seed: number }> = []
  for (let seed = from; seed < from + seeds; seed++) {
    if (!json) say(`${members} members, seed ${seed}`)
    for (const one of runSize(seed, members)) {
      all.push({ seed, ...one })
      if (!json) say(`  ${one.step}: ${one.isMet ? `${one.ms} ms` : 'FAILED'} (limit ${one.limitMs} ms)`)
    }
  }
  if (json) say(JSON.stringify(all, null, 2))
  return all.every(({ isMet }) => isMet)
}

async function main(words: readonly string[]): Promise<number> {
  let wanted: Options
  try {
    wanted = parseOptions(words)
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\nRun "npm run sim -- --help" for the options.\n`)
    return 2
  }
  if (wanted.help) {
    say(HELP)
    return 0
  }
  if (wanted.swim !== null) return simulateSwim(wanted) > 0 ? 1 : 0
  if (wanted.size !== null) return simulateSize(wanted, wanted.size) ? 0 : 1
  const startedMs = performance.now()
  const sum = await simulate(wanted)
  if (wanted.json) say(JSON.stringify(sum, null, 2))
  else show(sum, (performance.now() - startedMs) / 1_000)
  return sum.failures.length > 0 ? 1 : 0
}

process.exitCode = await main(process.argv.slice(2))
