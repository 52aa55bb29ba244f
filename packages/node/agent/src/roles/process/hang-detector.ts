/**
 * Tells a role process that hangs from one that is silent because it computes, or waits for a processor or a disk of an
 * overloaded node. The kernel knows which it is (proc_pid_stat(5)); without /proc, all silence counts as a hang.
 */
import { readFileSync } from 'node:fs'

const SILENCE_LIMITS = {
  /** How long a silent process may be blocked, as in a deadlock or a synchronous call that does not return. */
  blockedMs: 10_000,
  /** The same before its first message, while it loads its code. */
  startMs: 30_000,
  /** Processor time without an answer, as in an endless loop. */
  cpuMs: 30_000,
  /** How long a process may be silent for any reason. */
  totalMs: 300_000
} as const

/** The main thread of a process. */
export interface ThreadState {
  readonly cpuMs: number
  /** Whether it runs, or waits for a processor or a disk. */
  readonly isActive: boolean
}

/** Linux counts in hundredths of a second on all architectures that Node supports. */
const TICK_MS = 10
/** Less processor time between two checks is a thread that only wakes up now and then. */
const WORK_MS = 50

export function threadStateOf(pid: number): ThreadState {
  try {
    const text = readFileSync(`/proc/${pid}/task/${pid}/stat`, 'latin1')
    const [state, ...numbers] = text.slice(text.lastIndexOf(')') + 2).split(' ')
    return { cpuMs: (Number(numbers[10]) + Number(numbers[11])) * TICK_MS, isActive: state === 'R' || state === 'D' }
  } catch {
    return { cpuMs: 0, isActive: false }
  }
}

export class HangDetector {
  #hasStarted = false
  #heardAt = 0
  #activeAt = 0
  /** Its processor time at the first check of this silence, and at the last one. */
  #firstCpuMs: number | null = null
  #cpuMs = 0

  heard(nowMs: number): void {
    this.#hasStarted = true
    this.#heardAt = nowMs
    this.#activeAt = nowMs
    this.#firstCpuMs = null
  }

  /** Call it every few seconds. @returns why the process counts as hanging, or null */
  check(nowMs: number, { cpuMs, isActive }: ThreadState): string | null {
    if (isActive || (this.#firstCpuMs !== null && cpuMs - this.#cpuMs >= WORK_MS)) this.#activeAt = nowMs
    this.#cpuMs = cpuMs
    this.#firstCpuMs ??= cpuMs
    const silent = `it did not respond for ${Math.round((nowMs - this.#heardAt) / 1_000)} s`
    const { blockedMs, startMs, cpuMs: cpuMsMax, totalMs } = SILENCE_LIMITS
    if (nowMs - this.#activeAt > (this.#hasStarted ? blockedMs : startMs)) return `${silent}, and was blocked`
    if (cpuMs - this.#firstCpuMs > cpuMsMax) return `${silent}, and used more than ${cpuMsMax / 1_000} s of CPU time`
    return nowMs - this.#heardAt > totalMs ? `${silent}, and was waiting for CPU or disk` : null
  }
}

const SAMPLE_MS = 1_000

/**
 * A timeout that counts the time in which a process computes or is blocked, but not the time in which it waits for a
 * processor or a disk: on an overloaded node, that says nothing about its code.
 *
 * @returns a timer for `clearInterval`
 */
export function setProcessTimeout(readState: () => ThreadState, limitMs: number, expired: () => void): NodeJS.Timeout {
  let blockedMs = 0
  const timer = setInterval(() => {
    const { cpuMs, isActive } = readState()
    if (!isActive) blockedMs += SAMPLE_MS
    if (cpuMs + blockedMs < limitMs) return
    clearInterval(timer)
    expired()
  }, SAMPLE_MS)
  return timer.unref()
}
