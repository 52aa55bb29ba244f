/**
 * `npm run mutants`: plants one bug at a time and reports which kind of test finds it (scripts/mutants/README.md).
 *
 * Runs tests in temporary copies of the repository; changes the checkout only with --write.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { endChildren } from './mutants/child-process.ts'
import type { Mutant } from './mutants/mutant.ts'
import { PAGE, resultText, updatePage } from './mutants/page.ts'
import { MUTANTS } from './mutants/planted/all-mutants.ts'
import { makeScratch } from './mutants/scratch-copy.ts'
import { KINDS } from './mutants/test-kinds.ts'
import { isFound, type MutantResult, type TestOptions, testMutant } from './mutants/test-run.ts'
import { typeErrors } from './mutants/type-check.ts'
import { bundleLibraries } from './testing/libraries.ts'

const USAGE = `usage: npm run mutants -- [--only TEXT] [--kind KIND] [--seeds N] [--all] [--jobs N] [--json] [--write]
                              [--untyped] [--list]
  --only TEXT   only bugs of the class TEXT, or whose id begins with TEXT; may be repeated
  --kind KIND   only tests of this kind: ${KINDS.join(', ')}; may be repeated
  --seeds N     seeds to try in each simulation (default 300)
  --all         run all kinds of tests, even after one has found the bug
  --jobs N      bugs to test at the same time (default: one for each core)
  --json        print the results as JSON
  --write       write the results to ${PAGE}; tests that did not run keep their results
  --untyped     skip the type check of all bugs at the beginning
  --list        list the bugs and exit
exit code 0: all bugs were found; 1: some were not; 2: wrong usage, or a bug does not type-check
examples:
  npm run mutants -- --only RF4
  npm run mutants -- --only wal- --jobs 1
  npm run mutants -- --all --write
`
const SEEDS = 300
const root = join(import.meta.dirname, '..')

const { values } = parseArgs({
  options: {
    only: { type: 'string', multiple: true, default: [] },
    seeds: { type: 'string' },
    jobs: { type: 'string' },
    all: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
    kind: { type: 'string', multiple: true, default: [] },
    write: { type: 'boolean', default: false },
    list: { type: 'boolean', default: false },
    untyped: { type: 'boolean', default: false },
    help: { type: 'boolean' }
  }
})
const tell = (line: string): void => {
  process.stderr.write(`${line}\n`)
}

const isChosen = ({ id, rows }: Mutant): boolean =>
  values.only.length === 0 || values.only.some(text => id.startsWith(text) || rows.some(row => row === text))

/** Written after each result, so that an interrupted run loses nothing. */
function write(one: MutantResult): void {
  const path = join(root, PAGE)
  writeFileSync(path, updatePage(readFileSync(path, 'utf8'), MUTANTS, [one]))
}

/** Test all mutants; each worker has its own copy of the repository. */
async function testAll(mutants: readonly Mutant[], jobs: number, seeds: number): Promise<MutantResult[]> {
  await bundleLibraries()
  const sound = makeScratch(root)
  const copies = Array.from({ length: jobs }, () => makeScratch(root))
  const remove = (): void => {
    for (const { remove } of [sound, ...copies]) remove()
  }
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => {
      endChildren()
      remove()
      process.exit(1)
    })
  }
  const kinds = values.kind.length === 0 ? KINDS : KINDS.filter(kind => values.kind.includes(kind))
  const hunting: TestOptions = { sound, seeds, kinds, all: values.all, tell }
  const waiting = [...mutants]
  const results: MutantResult[] = []
  try {
    await Promise.all(
      copies.map(async scratch => {
        for (let mutant = waiting.shift(); mutant !== undefined; mutant = waiting.shift()) {
          const one = await testMutant(hunting, scratch, mutant)
          results.push(one)
          tell(resultText(one))
          if (values.write) write(one)
        }
      })
    )
  } finally {
    remove()
  }
  return results
}

function whole(text: string | undefined, standard: number): number {
  const value = Number(text ?? standard)
  if (!Number.isSafeInteger(value) || value < 1) throw new Error(`found ${text}, expected a whole number above 0`)
  return value
}

async function main(): Promise<number> {
  const chosen = MUTANTS.filter(isChosen)
  if (chosen.length === 0) throw new Error(`no bug matches ${values.only.join(' or ')}; --list shows all`)
  const unknown = values.kind.filter(kind => !KINDS.some(one => one === kind))
  if (unknown.length > 0) throw new Error(`--kind is ${unknown.join(', ')}, expected ${KINDS.join(', ')}`)
  const jobs = whole(values.jobs, availableParallelism())
  const seeds = whole(values.seeds, SEEDS)
  if (values.list) {
    for (const { id, rows, bug } of chosen) console.log(`${id}  ${rows.join(' ')}  ${bug}`)
    return 0
  }
  const errors = values.untyped ? [] : typeErrors(root, chosen)
  if (errors.length > 0) throw new Error(`these bugs do not type-check:\n${errors.join('\n')}`)
  const startedMs = performance.now()
  const results = await testAll(chosen, Math.min(jobs, chosen.length), seeds)
  const survived = results.filter(one => !isFound(one))
  if (values.json) {
    console.log(
      JSON.stringify(
        results.map(({ mutant: { id, rows }, verdicts, ms }) => ({ id, rows, verdicts, ms })),
        null,
        2
      )
    )
  }
  const minutes = ((performance.now() - startedMs) / 60_000).toFixed(1)
  tell(
    `${results.length} bugs planted, ${results.length - survived.length} found, ${survived.length} not found; ${minutes} minutes`
  )
  return survived.length > 0 ? 1 : 0
}

if (values.help === true) process.stdout.write(USAGE)
else {
  process.exitCode = await main().catch((error: unknown) => {
    process.stderr.write(`${(error as Error).message}\n${USAGE}`)
    return 2
  })
}
