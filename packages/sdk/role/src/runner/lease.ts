/**
 * The lease of a role with a limited number of holders, in the role's process. The agent renews it. When it expires
 * while the role works, the process is killed, and the programs that it runs, also if the agent or this event loop is
 * blocked: the watchdog is a thread. It also reads the renewals itself, so a role that is busy keeps its lease.
 *
 * After a suspension of the machine the watchdog needs up to `POLL_MS`; `context.confirm()` notices at once.
 */
import { Worker } from 'node:worker_threads'
import { PROGRAMS_MAX } from '../context/programs.ts'
import { bootMs } from '../protocol/boot-clock.ts'

const POLL_MS = 250

/** CommonJS, because it runs from a string: the process may not be able to read files of the agent. */
const WATCHDOG = `
const { parentPort, workerData: { shared, renewals } } = require('node:worker_threads')
const { Socket } = require('node:net')
const { uptime } = require('node:os')
const expiry = new Float64Array(shared, 0, 1)
const programs = new Int32Array(shared, 8, ${PROGRAMS_MAX})
let renewed = 0
let unread = ''
let timer
if (renewals !== undefined) {
  new Socket({ fd: renewals, writable: false }).on('error', () => {}).on('data', chunk => {
    const lines = (unread + chunk).split('\\n')
    unread = lines.pop()
    for (const line of lines) if (Number(line) > renewed) renewed = Number(line)
  })
}
function check () {
  const left = Math.max(expiry[0], renewed) - uptime() * 1000
  if (left <= 0) {
    for (const pid of programs) if (pid > 1) try { process.kill(-pid, 'SIGKILL') } catch {}
    process.kill(process.pid, 'SIGKILL')
  }
  clearTimeout(timer)
  if (left < Infinity) timer = setTimeout(checkSoon, Math.min(left, ${POLL_MS}))
}
// If this thread was late, renewals may wait to be read.
const checkSoon = () => setImmediate(check)
parentPort.on('message', checkSoon)
checkSoon()`

export class Lease {
  readonly #shared = new SharedArrayBuffer(8 + 4 * PROGRAMS_MAX)
  readonly #expiry = new Float64Array(this.#shared, 0, 1)
  /** Process groups of running programs. */
  readonly #programs = new Int32Array(this.#shared, 8, PROGRAMS_MAX)
  readonly #places = new Map<string, number>()
  #watchdog: Worker | null = null
  /** Null for a role without a lease. */
  #untilMs: number | null = null
  readonly #waiting = new Set<() => void>()

  constructor () { this.#expiry[0] = Infinity }

  /**
   * The agent confirmed that this node holds the role.
   *
   * @param untilMs - by `bootMs`; null when it needs no lease
   * @param renewals - a file descriptor to which the agent writes each `untilMs` as a line as well
   */
  renew (untilMs: number | null, renewals?: number): void {
    this.#untilMs = untilMs
    this.#expire(untilMs ?? Infinity)
    if (untilMs !== null) this.#watchdog ??= startWatchdog(this.#shared, renewals)
    for (const notify of this.#waiting) notify()
  }

  /** Programs must not outlive the lease. @param pid - of the program's process; null when none runs */
  guard (program: string, pid: number | null): void {
    const place = this.#places.get(program) ?? this.#places.size
    this.#places.set(program, place)
    this.#programs[place] = pid ?? 0
  }

  /** The agent is gone, so nobody renews the lease. Without one, programs may go on. */
  abandon (): void {
    if (this.#untilMs === null) return
    for (const pid of this.#programs) {
      try { if (pid > 1) process.kill(-pid, 'SIGKILL') } catch { /* It has exited. */ }
    }
  }

  /** The role has stopped its work, so the process may outlive the lease, unless programs are still running. */
  release (): void { if (this.#programs.every(pid => pid === 0)) this.#expire(Infinity) }

  #expire (atMs: number): void {
    this.#expiry[0] = atMs
    this.#watchdog?.postMessage(null)
  }

  /** Time until it expires; 0 or less afterwards. */
  leftMs (): number { return this.#untilMs === null ? Infinity : this.#untilMs - bootMs() }

  /** Resolves when the lease lasts longer than that, or the signal is aborted. */
  async waitFor (ms: number, signal: AbortSignal): Promise<void> {
    while (this.leftMs() <= ms && !signal.aborted) {
      await new Promise<void>(resolve => {
        const finish = (): void => {
          this.#waiting.delete(finish)
          signal.removeEventListener('abort', finish)
          resolve()
        }
        this.#waiting.add(finish)
        signal.addEventListener('abort', finish)
      })
    }
  }
}

function startWatchdog (shared: SharedArrayBuffer, renewals: number | undefined): Worker {
  const watchdog = new Worker(WATCHDOG, {
    eval: true,
    workerData: { shared, renewals },
    execArgv: [],
    resourceLimits: { maxOldGenerationSizeMb: 8, maxYoungGenerationSizeMb: 2 }
  })
  watchdog.unref()
  return watchdog
}
