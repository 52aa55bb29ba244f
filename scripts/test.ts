/**
 * `npm test`, `test:gate` and `test:long`: run one suite; the last line is `N passed, N failed`.
 *
 * Starts the files; reads the file tree.
 */
import { existsSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { installLine, LONG_PACKAGES, missingPackages, QUICK_PACKAGES } from './setup/debian.js'
import { buildPackages } from './testing/build.ts'
import { changedPaths, reachedTests, recentChanges } from './testing/changes.ts'
import { readDurations, recordDurations } from './testing/durations.ts'
import { blockExtraPrograms } from './testing/extra-programs.ts'
import { findTests, missingPaths, REPOSITORY_TEST, usesAgents } from './testing/files.ts'
import { PassedFiles } from './testing/passed-files.ts'
import { Report } from './testing/report.ts'
import { runSuite } from './testing/run-suite.ts'
import { chooseGate, longestFirst, shardOf } from './testing/schedule.ts'
import { isExpectedSkip, isLong } from './testing/suites.ts'

const USAGE = `usage: npm test -- [PATH... | --changed [REF]] [--fast] [--rewrite] [--list] [--record]
       npm run test:long -- [PATH... | --changed [REF]] [--shard N/M] [--resume] [--list] [--record]
       npm run test:gate -- [--shard N/M] [--resume] [--list]
  PATH        the test files there, of any suite
  --changed   only files that the changes since REF can reach (default: HEAD)
  --fast      no tests with real agents, and no checks of the repository
  --rewrite   as --fast, and text tests write their expected output anew; read the diff
  --shard     only one of several parts that take equally long, such as 2/4
  --resume    leave out the files that have passed without a skip on the same working tree
  --record    note how long each file took, for the order of later runs and the size of the gate
  --list      print the files instead of running them`

const root = join(import.meta.dirname, '..')
const durations = readDurations()
const EXIT_INTERRUPTED = 130
const IS_CI = process.env['CI'] === 'true'

const flag = { type: 'boolean', default: false } as const
const FLAGS = {
  long: flag,
  gate: flag,
  changed: flag,
  fast: flag,
  rewrite: flag,
  resume: flag,
  list: flag,
  record: flag
}
type Options = Readonly<Record<keyof typeof FLAGS, boolean>>

interface Selection {
  readonly files: readonly string[]
  /** Printed before the run. */
  readonly reasons?: string
  /** Printed after it. */
  readonly advice: readonly string[]
  /** Somebody who names files works on them, and wants a failure at once. */
  readonly isNamed?: true
  /** Gets the results of a long run. */
  readonly passed?: PassedFiles | undefined
}

/** @throws {Error} for wrong arguments */
function select({ long, changed, fast, rewrite }: Options, words: readonly string[]): Selection {
  const isWanted = (file: string): boolean => !(fast || rewrite) || !(usesAgents(file) || file === REPOSITORY_TEST)
  if (words.length > 0 && !changed) {
    const paths = words.map(fromRoot)
    const absent = missingPaths(root, paths)
    if (absent.length > 0) throw new Error(`no such file or folder: ${absent.join(', ')}`)
    const files = findTests(root, paths).filter(isWanted)
    if (files.length === 0) throw new Error(`no test file (*.test.ts) in ${words.join(', ')}`)
    return { files, advice: [], isNamed: true }
  }
  if (words.length > 1) throw new Error(`--changed takes one commit, found ${words.join(' ')}`)
  const all = findTests(root, []).filter(isWanted)
  const paths = changed ? changedPaths(root, words[0] ?? 'HEAD') : []
  const reached = changed ? reachedTests(root, all, paths) : all.filter(file => file !== REPOSITORY_TEST)
  const files = reached.filter(file => isLong(file) === long || (!long && isOfChangedRole(file, paths)))
  const command = ['npm run test:long', ...(changed ? ['-- --changed', ...words] : [])].join(' ')
  const left = long ? 0 : reached.filter(file => isLong(file) && !files.includes(file)).length
  return { files, advice: left === 0 ? [] : [`to run the ${left} files of long tests too:\n  ${command}`] }
}

function selectGate({ changed, fast, rewrite }: Options, words: readonly string[]): Selection {
  if (words.length > 0 || changed || fast || rewrite) throw new Error('the gate chooses its files itself')
  const long = findTests(root, []).filter(isLong)
  const { day, paths } = recentChanges(root)
  const gate = chooseGate({ files: long, reached: reachedTests(root, long, paths), day, durations })
  const files = Object.values(gate).flat()
  const reasons = [
    ['always in the gate:', ...gate.always],
    ['reached by recently changed packages:', ...gate.changed],
    [`drawn for ${day}:`, ...gate.drawn]
  ]
    .filter(lines => lines.length > 1)
    .map(lines => `${lines.join('\n  ')}\n`)
    .join('\n')
  return {
    files,
    reasons,
    advice: [`to run the other ${long.length - files.length} long files too:\n  npm run test:long`]
  }
}

/** @throws {Error} if this run cannot resume another one */
function withoutPassed(selection: Selection): Selection {
  const { passed, advice } = selection
  if (IS_CI) throw new Error('CI never resumes, and CI=true is set')
  if (passed === undefined) throw new Error('--resume works only for the long tests, in a checkout of git')
  const files = selection.files.filter(file => !passed.has(file))
  const count = `${selection.files.length - files.length} of ${selection.files.length}`
  const note = `left out, because they have passed on this working tree: ${count} files`
  return { ...selection, files, reasons: `${selection.reasons ?? ''}${note}\n`, advice: [note, ...advice] }
}

/** npm runs this in the root, and says in which folder it was called. A path may begin in either. */
function fromRoot(path: string): string {
  const typed = resolve(process.env['INIT_CWD'] ?? root, path)
  return existsSync(typed) ? relative(root, typed) || '.' : path
}

/** The tests of a role with its real program are long, but a change to that role should not go without them. */
function isOfChangedRole(file: string, changed: readonly string[]): boolean {
  const [folder] = /^packages\/roles\/[^/]+\//.exec(file) ?? []
  return folder !== undefined && changed.some(path => path.startsWith(folder))
}

async function run(selection: Selection, { rewrite, record }: Options): Promise<number> {
  const { files, reasons, advice, isNamed, passed } = selection
  if (reasons !== undefined) console.log(reasons)
  const report = new Report(files.length, console.log, reason => !IS_CI || isExpectedSkip(reason))
  if (files.some(usesAgents)) buildPackages(root)
  const env = rewrite ? { REWRITE: '1' } : {}
  const interruption = new AbortController()
  const stop = interruption.signal
  // npm passes Ctrl-C on, so it may arrive twice.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interruption.abort())
  using _blocked = files.some(isLong) ? undefined : blockExtraPrograms()
  await runSuite(longestFirst(files, durations), report, { root, env, stop, passed, repeatsFailures: isNamed !== true })
  if (stop.aborted) {
    console.error('interrupted; the processes and files of the running tests were removed')
    if (passed !== undefined) console.error('to go on from here, repeat the command with --resume')
    return EXIT_INTERRUPTED
  }
  if (record) recordDurations(findTests(root, []), report.durations)
  const missing =
    report.totals.skipped === 0 ? [] : missingPackages(files.some(isLong) ? LONG_PACKAGES : QUICK_PACKAGES)
  report.end([
    ...(missing.length > 0 ? [`to install the missing packages:\n  ${installLine(missing)}`] : []),
    ...advice
  ])
  return report.totals.failed > 0 ? 1 : 0
}

/** @returns null after it has printed what is wrong */
function readArguments(): { readonly options: Options; readonly selection: Selection } | null {
  try {
    const {
      values: { shard = '1/1', ...options },
      positionals
    } = parseArgs({ allowPositionals: true, options: { ...FLAGS, shard: { type: 'string' } } })
    const whole = (options.gate ? selectGate : select)(options, positionals)
    const passed = options.long && !IS_CI ? PassedFiles.open(root) : undefined
    // A shard is cut from all files, so that it keeps its files when it is resumed.
    const selection = { ...whole, passed, files: shardOf(shard, whole.files, durations).sort() }
    return { options, selection: options.resume ? withoutPassed(selection) : selection }
  } catch (error) {
    console.error(`${(error as Error).message.trim()}\n${USAGE}`)
    return null
  }
}

const given = readArguments()
if (given === null) process.exitCode = 2
else if (given.options.list) for (const file of given.selection.files) console.log(file)
else process.exitCode = await run(given.selection, given.options)
