/**
 * `npm test` and `npm run test:long`: run the tests of one suite; the last line is `N passed, N failed`.
 *
 * Starts the files; reads the file tree.
 */
import { existsSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join, relative, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { installLine, LONG_PACKAGES, missingPackages, QUICK_PACKAGES } from './setup/debian.js'
import { buildPackages } from './testing/build.ts'
import { changedPaths, reachedTests } from './testing/changes.ts'
import { findTests, missingPaths, REPOSITORY_TEST, usesAgents } from './testing/files.ts'
import { Report } from './testing/report.ts'
import { runFiles, type Worker } from './testing/run-files.ts'
import { isLong, longestFirst } from './testing/suites.ts'
import type { TapEvent } from './testing/tap-stream.ts'

const USAGE = `usage: npm test -- [PATH... | --changed [REF]] [--fast] [--rewrite] [--list]
       npm run test:long -- [PATH... | --changed [REF]] [--list]
  PATH        the test files there, of both suites
  --changed   only files that the changes since REF can reach (default: HEAD)
  --fast      no tests with real agents, and no checks of the repository
  --rewrite   as --fast, and text tests write their expected output anew; read the diff
  --list      print the files instead of running them`

const root = join(import.meta.dirname, '..')
/** Workers that may run real agents: `test/support/ports.ts` has so many ranges. */
const AGENT_WORKERS = 4
const SPARE_WORKERS = 3
const EXIT_INTERRUPTED = 130

const flag = { type: 'boolean', default: false } as const
const OPTIONS = { long: flag, changed: flag, fast: flag, rewrite: flag, list: flag }
type Options = Readonly<Record<keyof typeof OPTIONS, boolean>>

interface Selection {
  readonly files: readonly string[]
  readonly advice: readonly string[]
}

/** @throws {Error} for wrong arguments */
function select ({ long, changed, fast, rewrite }: Options, words: readonly string[]): Selection {
  const isWanted = (file: string): boolean => !(fast || rewrite) || !(usesAgents(file) || file === REPOSITORY_TEST)
  if (words.length > 0 && !changed) {
    const paths = words.map(fromRoot)
    const absent = missingPaths(root, paths)
    if (absent.length > 0) throw new Error(`no such file or folder: ${absent.join(', ')}`)
    const files = findTests(root, paths).filter(isWanted)
    if (files.length === 0) throw new Error(`no test file (*.test.ts) in ${words.join(', ')}`)
    return { files, advice: [] }
  }
  if (words.length > 1) throw new Error(`--changed takes one commit, found ${words.join(' ')}`)
  const all = findTests(root, []).filter(isWanted)
  const paths = changed ? changedPaths(root, words[0] ?? 'HEAD') : []
  const reached = changed ? reachedTests(root, all, paths) : all
  const files = reached.filter(file => long ? isLong(file) : !isLong(file) || isOfChangedRole(file, paths))
  const command = ['npm run test:long', ...changed ? ['-- --changed', ...words] : []].join(' ')
  const left = long ? 0 : reached.length - files.length
  return { files, advice: left === 0 ? [] : [`to run the ${left} files of long tests too:\n  ${command}`] }
}

/** npm runs this in the root, and says in which folder it was called. A path may begin in either. */
function fromRoot (path: string): string {
  const typed = resolve(process.env['INIT_CWD'] ?? root, path)
  return existsSync(typed) ? relative(root, typed) || '.' : path
}

/** The tests of a role with its real program are long, but a change to that role should not go without them. */
function isOfChangedRole (file: string, changed: readonly string[]): boolean {
  const [folder] = /^packages\/roles\/[^/]+\//.exec(file) ?? []
  return folder !== undefined && changed.some(path => path.startsWith(folder))
}

/** One worker more than there are cores, since files also wait. A worker that has finished its own helps the others. */
function workersFor (files: readonly string[]): Worker[] {
  const [agents, others] = [files.filter(usesAgents), files.filter(file => !usesAgents(file))]
  const steady = availableParallelism() + 1
  return Array.from({ length: steady + SPARE_WORKERS }, (_, at) => ({
    queues: at === 0 ? [others, agents] : at < AGENT_WORKERS ? [agents, others] : [others], isSpare: at >= steady
  }))
}

async function run ({ files, advice }: Selection, { rewrite }: Options): Promise<number> {
  const report = new Report(files.length, console.log)
  if (files.some(usesAgents)) buildPackages(root)
  const env = rewrite ? { REWRITE: '1' } : {}
  const interruption = new AbortController()
  const stop = interruption.signal
  // npm passes Ctrl-C on, so it may arrive twice.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interruption.abort())
  const tell = (event: TapEvent): void => { if (!stop.aborted) report.add(event) }
  await runFiles({ root, workers: workersFor(longestFirst(files)), env, stop, tell })
  if (stop.aborted) {
    console.error('interrupted; the processes and files of the running tests were removed')
    return EXIT_INTERRUPTED
  }
  const missing =
    report.totals.skipped === 0 ? [] : missingPackages(files.some(isLong) ? LONG_PACKAGES : QUICK_PACKAGES)
  report.end([
    ...(missing.length > 0 ? [`to install the missing packages:\n  ${installLine(missing)}`] : []),
    ...advice
  ])
  return report.totals.failed > 0 ? 1 : 0
}

/** @returns null after it has printed what is wrong */
function readArguments (): { readonly options: Options, readonly selection: Selection } | null {
  try {
    const { values, positionals } = parseArgs({ allowPositionals: true, options: OPTIONS })
    return { options: values, selection: select(values, positionals) }
  } catch (error) {
    console.error(`${(error as Error).message.trim()}\n${USAGE}`)
    return null
  }
}

const given = readArguments()
if (given === null) process.exitCode = 2
else if (given.options.list) for (const file of given.selection.files) console.log(file)
else process.exitCode = await run(given.selection, given.options)
