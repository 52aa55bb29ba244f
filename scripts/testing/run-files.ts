/**
 * Runs test files side by side, each with a temporary folder of its own.
 *
 * Starts each file as a program of its own. tap's runner would load a library for coverage into every process that a
 * test starts, agents and commands included: that costs as much CPU time as a short test.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { addAbortListener, once } from 'node:events'
import { chmodSync, existsSync, mkdtempSync, readFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { cpus, tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { declarationFaults } from './declared-roles.ts'
import { removeLeftovers } from './leftovers.ts'
import { bundleLibraries } from './libraries.ts'
import { readEnd, readLine, type TapEvent, tapReader } from './tap-stream.ts'

/** Files that wait for a worker, in their order. */
export type Queue = string[]

export interface Worker {
  /** It takes from the first queue that has any file. */
  readonly queues: readonly Queue[]
  /** It begins a file only while the processor has time left, because the running ones mostly wait. */
  readonly isSpare?: boolean
}

export interface RunOptions {
  readonly root: string
  readonly workers: readonly Worker[]
  readonly env?: Readonly<Record<string, string>>
  /** How long the processes of a file may outlive it. */
  readonly graceMs?: number
  /** Ends the files that run, removes what they leave, and begins no more. */
  readonly stop?: AbortSignal
  /** Gets the failures of a file and its result, when it has ended. */
  readonly tell: (event: TapEvent) => void
}

/**
 * The only time limit of a file; tests set none of their own. It ends files that hang, and is several times what the
 * longest takes. The file then prints what it waits for, and is killed if it does not end.
 */
const FILE_SECONDS = 1_800
const LAST_WORDS_MS = 10_000
const GRACE_MS = 20_000
/** A spare worker watches the processor for so long, and begins a file if this share of its time was idle. */
const WATCH_MS = 1_000
const IDLE_SHARE = 0.2
/** All tests, commands and agents share their compiled code; each new agent would compile its own otherwise. */
const COMPILED = join(import.meta.dirname, '..', '..', 'node_modules', '.cache', 'compiled')
/** Other files need the other cores, so threads that collect garbage only wait for each other. */
const NODE_OPTIONS = [
  '--conditions=hivemind-src', '--single-threaded-gc', '--min-semi-space-size=32',
  `--import=${import.meta.resolve('./loader.ts')}`
]

export async function runFiles (options: RunOptions): Promise<void> {
  await bundleLibraries()
  await Promise.all(options.workers.map(async ({ queues, isSpare = false }, worker) => {
    while (queues.some(queue => queue.length > 0) && !options.stop?.aborted) {
      if (isSpare && (await idleShare() < IDLE_SHARE || options.stop?.aborted)) continue
      const file = queues.find(queue => queue.length > 0)?.shift()
      if (file !== undefined) for (const event of await runFile(options, file, worker)) options.tell(event)
    }
  }))
}

async function idleShare (): Promise<number> {
  const idleMs = (): number => cpus().reduce((sum, { times }) => sum + times.idle, 0)
  const before = idleMs()
  await delay(WATCH_MS)
  return (idleMs() - before) / (WATCH_MS * cpus().length)
}

async function runFile (options: RunOptions, file: string, worker: number): Promise<TapEvent[]> {
  const { root, env, stop, graceMs = GRACE_MS } = options
  const startedMs = performance.now()
  const temporary = mkdtempSync(join(tmpdir(), 't')) // The paths of sockets below it have at most 107 bytes.
  chmodSync(temporary, 0o1777)
  const usedRoles = join(temporary, 'used-roles')
  const own = { TAP_JOB_ID: String(worker), TMPDIR: temporary, TEST_USED_ROLES: usedRoles }
  // Linux shares the processor between sessions first (sched(7), "autogroup"), and each agent has its own. In one
  // session, all files together would get no more than one agent, and a role with a low priority almost nothing.
  const child = spawn(process.execPath, [...NODE_OPTIONS, file], {
    cwd: root, env: { ...environment(), ...env, ...own }, stdio: ['ignore', 'pipe', 'inherit'], detached: true
  })
  // The output ends only with the leftovers, if they have inherited it.
  const output = linesOf(child.stdout)
  const end = await endOf(child, stop)
  const testdir = join(root, '.tap', 'fixtures', file.replace(/[^\w.-]+/g, '-'))
  const owner = { pid: child.pid ?? 0, paths: [temporary, testdir] }
  const leftovers = await removeLeftovers(owner, stop?.aborted ? 0 : graceMs)
  const used = existsSync(usedRoles) ? readFileSync(usedRoles, 'utf8').split('\n') : []
  await rm(temporary, { recursive: true, force: true, maxRetries: 10 })
  const faults = [
    ...leftovers.map(text => `left behind: ${text}`),
    ...declarationFaults(file, readFileSync(join(root, file), 'utf8'), used)
  ]
  return eventsOf(file, { lines: await output, end, faults, ms: performance.now() - startedMs })
}

async function linesOf (input: Readable): Promise<string[]> {
  const lines: string[] = []
  for await (const line of createInterface({ input })) lines.push(line)
  return lines
}

/** @returns its signal or exit code, as text */
async function endOf (child: ChildProcess, stop: AbortSignal | undefined): Promise<string> {
  using _listener = stop && addAbortListener(stop, () => child.kill('SIGKILL'))
  const limits = [
    setTimeout(() => child.kill('SIGALRM'), FILE_SECONDS * 1_000),
    setTimeout(() => child.kill('SIGKILL'), FILE_SECONDS * 1_000 + LAST_WORDS_MS)
  ]
  const [code, signal] = await once(child, 'exit') as [number | null, string | null]
  for (const limit of limits) clearTimeout(limit)
  return signal ?? `exit code ${code}`
}

interface Outcome {
  readonly lines: readonly string[]
  readonly end: string
  /** What the runner has found wrong with the file. */
  readonly faults: readonly string[]
  readonly ms: number
}

/** Reads the output of a file as that of a subtest, with a failed assertion for each fault. */
function eventsOf (file: string, { lines, end, faults, ms }: Outcome): TapEvent[] {
  const isPlanned = lines.some(line => /^1\.\.[1-9]/.test(line))
  const inner = [...lines, ...faults.map(fault => `not ok 0 - ${fault}`)]
  const isOk = end === 'exit code 0' && isPlanned && !inner.some(line => /^not ok (?!.* # (SKIP|TODO)\b)/.test(line))
  const reader = tapReader()
  const events = [
    `# Subtest: ${file}`,
    ...inner.map(line => `    ${line}`),
    `${isOk ? '' : 'not '}ok 1 - ${file} # time=${ms}ms`,
    ...isOk ? [] : ['  ---', `  end: ${end}${isPlanned ? '' : ', before the last test'}`, '  ...']
  ].flatMap(line => readLine(reader, line))
  return [...events, ...readEnd(reader)]
}

/**
 * The Node of this process comes first on the PATH, for scripts that begin with `#!/usr/bin/env node`. Debian gives
 * only root the folders with nginx, sshd and the like.
 */
function environment (): NodeJS.ProcessEnv {
  const path = [dirname(process.execPath), process.env['PATH'] ?? '', '/usr/sbin', '/sbin'].join(':')
  return { ...process.env, PATH: path, TAP_TIMEOUT: '0', NODE_COMPILE_CACHE: COMPILED }
}
