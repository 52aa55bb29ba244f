/** Runs a role's own test files for `hivemind role test`, each in a process of its own, and says why one has failed. */
import { type SpawnSyncOptions, spawnSync } from 'node:child_process'
import { closeSync, globSync, openSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { basename, dirname, join, parse } from 'node:path'
import type { Finding } from './finding.ts'

/** Begins the report of each failed test in the output. */
export const FAILED_MARK = 'failed test: '
/** Time limit of one test file. */
const TEST_MS = 60_000
/** Characters of the output that are shown, and how many of them come before the first failure. */
const SHOWN = { all: 12_000, before: 2_000 } as const
/** The files that are run, if they are directly in the role's directory. */
const TEST_FILE = /^[^/]*\.test\.[jt]s$/
/** The names that other test runners accept, and near misses. */
const LIKE_TEST_FILE = /(?:^|[/._-])(?:test|spec)s?\.[cm]?[jt]sx?$/i

interface Outcome {
  /** Null if it has passed. */
  readonly end: string | null
  readonly output: string
}

export function runOwnTests(path: string): readonly Finding[] {
  if (!statSync(path).isDirectory()) return []
  const isSource = import.meta.url.endsWith('.ts')
  const sdk = import.meta.resolve(isSource ? '../provide-sdk.ts' : '../provide-sdk.js')
  const reporter = import.meta.resolve(isSource ? './test-reporter.ts' : './test-reporter.js')
  const options = [...process.execArgv, '--import', sdk, `--test-reporter=${reporter}`]
  return readdirSync(path)
    .filter(name => TEST_FILE.test(name))
    .map(name => findingOf(name, runToEnd([...options, join(path, name)])))
}

/** The files that look like tests, but that `runOwnTests` does not run. For a single file, these are its neighbours. */
export function ignoredTests(path: string): readonly string[] {
  if (!statSync(path).isDirectory())
    return readdirSync(dirname(path)).filter(
      name => name.startsWith(`${parse(path).name}.`) && LIKE_TEST_FILE.test(name)
    )
  return globSync('**/*', { cwd: path, exclude: name => ['node_modules', 'dist'].includes(basename(name)) })
    .filter(name => LIKE_TEST_FILE.test(name) && !TEST_FILE.test(name))
    .sort()
}

function findingOf(check: string, { end, output }: Outcome): Finding {
  if (end === null) return { check, sample: 0, ok: true, reason: '' }
  const at = output.indexOf(FAILED_MARK)
  const [reason = end] = at === -1 ? [] : output.slice(at + FAILED_MARK.length).split('\n', 1)
  const from = Math.max(0, at === -1 ? output.length - SHOWN.all : at - SHOWN.before)
  return { check, sample: 0, ok: false, reason, details: output.slice(from, from + SHOWN.all).trim() }
}

/**
 * Run Node, and end what it leaves behind. Its output goes to a file, since spawnSync would wait for all processes that
 * have a pipe open.
 */
function runToEnd(args: readonly string[]): Outcome {
  const file = openSync('test-output.log', 'w+')
  try {
    const { NODE_TEST_CONTEXT: _outerRun, ...env } = process.env // It would replace the reporter.
    const options = { env, stdio: ['ignore', file, file], detached: true, timeout: TEST_MS, killSignal: 'SIGKILL' }
    const { status, signal, error, pid } = spawnSync(process.execPath, args, options as SpawnSyncOptions)
    try {
      process.kill(-pid, 'SIGKILL')
    } catch {
      /* Nothing is left. */
    }
    const output = readFileSync('test-output.log', 'utf8')
    if (error !== undefined && 'code' in error && error.code === 'ETIMEDOUT')
      return { end: `it did not end within ${TEST_MS / 1_000} s`, output }
    if (status === 0) return { end: null, output }
    return { end: signal === null ? `it exited with code ${status}` : `it was ended by ${signal}`, output }
  } finally {
    closeSync(file)
  }
}
