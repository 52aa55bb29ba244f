/**
 * Runs test files side by side, each with a temporary folder of its own.
 *
 * Starts their processes itself. tap's runner would load a library for coverage into every process that a test starts,
 * agents and commands included: that costs as much CPU time as a short test.
 */
import { chmodSync, existsSync, mkdtempSync, readFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { cpus, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { declarationFaults } from './declared-roles.ts'
import { removeLeftovers } from './leftovers.ts'
import { bundleLibraries } from './libraries.ts'
import { sharesProcess } from './processes/sharing.ts'
import { CLEAN_END, WorkerProcesses } from './processes/test-process.ts'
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

const GRACE_MS = 20_000
/** A spare worker watches the processor for so long, and begins a file if this share of its time was idle. */
const WATCH_MS = 1_000
const IDLE_SHARE = 0.2

export async function runFiles(options: RunOptions): Promise<void> {
  await bundleLibraries()
  await Promise.all(
    options.workers.map(async ({ queues, isSpare = false }, worker) => {
      await using processes = new WorkerProcesses(options.root, { ...options.env, TAP_JOB_ID: String(worker) })
      while (queues.some(queue => queue.length > 0) && !options.stop?.aborted) {
        if (isSpare && ((await idleShare()) < IDLE_SHARE || options.stop?.aborted)) continue
        const file = queues.find(queue => queue.length > 0)?.shift()
        if (file !== undefined) for (const event of await runFile(options, file, processes)) options.tell(event)
      }
    })
  )
}

async function idleShare(): Promise<number> {
  const idleMs = (): number => cpus().reduce((sum, { times }) => sum + times.idle, 0)
  const before = idleMs()
  await delay(WATCH_MS)
  return (idleMs() - before) / (WATCH_MS * cpus().length)
}

async function runFile(options: RunOptions, file: string, processes: WorkerProcesses): Promise<TapEvent[]> {
  const { root, stop, graceMs = GRACE_MS } = options
  const startedMs = performance.now()
  const temporary = mkdtempSync(join(tmpdir(), 't')) // The paths of sockets below it have at most 107 bytes.
  chmodSync(temporary, 0o1777)
  const usedRoles = join(temporary, 'used-roles')
  const testdir = join(root, '.tap', 'fixtures', file.replace(/[^\w.-]+/g, '-'))
  const job = { file, testdir, env: { TMPDIR: temporary, TEST_USED_ROLES: usedRoles } }
  const text = readFileSync(join(root, file), 'utf8')
  const child = sharesProcess(file, text) ? processes.shared(job) : processes.own(job)
  const end = await child.endOfFile(stop)
  const owner = { pid: child.pid, paths: [temporary, testdir] }
  const leftovers = await removeLeftovers(owner, stop?.aborted ? 0 : graceMs)
  const used = existsSync(usedRoles) ? readFileSync(usedRoles, 'utf8').split('\n') : []
  await rm(temporary, { recursive: true, force: true, maxRetries: 10 })
  const faults = [...leftovers.map(text => `left behind: ${text}`), ...declarationFaults(file, text, used)]
  return eventsOf(file, { lines: await child.output, end, faults, ms: performance.now() - startedMs })
}

interface Outcome {
  readonly lines: readonly string[]
  readonly end: string
  /** What the runner has found wrong with the file. */
  readonly faults: readonly string[]
  readonly ms: number
}

/** Reads the output of a file as that of a subtest, with a failed assertion for each fault. */
function eventsOf(file: string, { lines, end, faults, ms }: Outcome): TapEvent[] {
  const isPlanned = lines.some(line => /^1\.\.[1-9]/.test(line))
  const inner = [...lines, ...faults.map(fault => `not ok 0 - ${fault}`)]
  const isOk = end === CLEAN_END && isPlanned && !inner.some(line => /^not ok (?!.* # (SKIP|TODO)\b)/.test(line))
  const reader = tapReader()
  const events = [
    `# Subtest: ${file}`,
    ...inner.map(line => `    ${line}`),
    `${isOk ? '' : 'not '}ok 1 - ${file} # time=${ms}ms`,
    ...(isOk ? [] : ['  ---', `  end: ${end}${isPlanned ? '' : ', before the last test'}`, '  ...'])
  ].flatMap(line => readLine(reader, line))
  return [...events, ...readEnd(reader)]
}
