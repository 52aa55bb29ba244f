/**
 * The clock of a node. It ticks every `tickMs` while the kernel has a deadline, and sleeps until the next deadline
 * while the node is idle. An input that arrives during an idle time first passes the idle ticks up to now to the
 * kernel.
 *
 * After a pause of the process, a due timer runs before the event loop has read the messages that arrived meanwhile. If
 * its tick counted at once, the node could take a leader for dead whose heartbeat waits in the socket. So a late tick,
 * and one that ends an idle time, lets the event loop read first. Missed ticks are reported and not made up for,
 * because a node that was not listening has no evidence about its peers (Lifeguard, Dadgar et al. 2018, IV-A).
 */
import { createHistogram } from 'node:perf_hooks'

/** Event loop turns between a late timer and its tick; a frame needs more than one from the socket to the kernel. */
const TURNS = 3
/** A timer that is later than this many ticks counts as a pause of the process. */
const SLACK_TICKS = 2
/** One minute. The memory of a histogram grows with its range. */
const DELAY_NS_MAX = 60e9

/**
 * Called for each tick.
 *
 * @param idle - ticks without a deadline that passed before this one
 * @param missed - ticks that passed while the process was paused
 */
export type Tick = (idle: number, missed: number) => void

export class Clock {
  readonly #tickMs: number
  readonly #tick: Tick
  readonly #delays = createHistogram({ highest: DELAY_NS_MAX, figures: 2 })
  #timer: NodeJS.Timeout | null = null
  #running = false
  /** When the current timer and the one before it were set, and when the current one fires. */
  #armedAt = 0
  #armedBefore = 0
  #firesAt = 0
  /** Ticks until this time were passed on; the next `#idleTicks` have no deadline. */
  #countedUntil = 0
  #idleTicks = 0

  constructor(tickMs: number, tick: Tick) {
    this.#tickMs = tickMs
    this.#tick = tick
  }

  /** 99th percentile of the timer delay since the start, in milliseconds. */
  get delayMs(): number {
    return this.#delays.count === 0 ? 0 : this.#delays.percentile(99) / 1e6
  }

  /** Ticks that have passed and that the kernel has not counted yet, because it is idle or the process was paused. */
  get uncountedTicks(): number {
    return this.#running ? Math.max(0, Math.floor((performance.now() - this.#countedUntil) / this.#tickMs)) : 0
  }

  start(): void {
    this.#running = true
    this.#countedUntil = performance.now()
    this.#arm()
  }

  stop(): void {
    this.#running = false
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = null
  }

  /** Set the number of ticks until the next deadline. The next input may change it. */
  setIdleTicks(ticks: number): void {
    this.#idleTicks = ticks
    if (this.#timer === null) return // A tick is running or about to run, and sets the timer afterwards.
    const laterMs = this.#dueAt - this.#firesAt
    if (laterMs < -this.#tickMs / 2) return this.#arm()
    // An early timer wakes the process for nothing, but resetting it after every input costs a busy process more. So
    // it moves at most once a tick.
    if (laterMs > this.#tickMs / 2 && performance.now() - this.#armedBefore >= this.#tickMs) this.#arm()
  }

  /**
   * Number of idle ticks that have passed, which the caller gives to the kernel. Those of a pause come with the timer.
   */
  takeIdleTicks(): number {
    if (!this.#running) return 0
    // A timer may fire early, so the last counted tick may be in the future.
    const elapsed = Math.max(0, Math.floor((performance.now() - this.#countedUntil) / this.#tickMs))
    return elapsed > this.#idleTicks + SLACK_TICKS ? 0 : this.#countIdle(Math.min(elapsed, this.#idleTicks))
  }

  get #dueAt(): number {
    return this.#countedUntil + (this.#idleTicks + 1) * this.#tickMs
  }

  #arm(): void {
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#armedBefore = this.#armedAt
    this.#armedAt = performance.now()
    this.#firesAt = this.#dueAt
    this.#timer = setTimeout(() => this.#onTimer(), Math.max(1, this.#firesAt - this.#armedAt))
  }

  #onTimer(): void {
    this.#timer = null
    const now = performance.now()
    const delayMs = Math.max(0, now - this.#firesAt)
    this.#delays.record(Math.min(DELAY_NS_MAX, Math.max(1, Math.round(delayMs * 1e6))))
    if (this.#elapsedTicks(now) <= this.#idleTicks) return this.#arm()
    if (this.#idleTicks === 0 && this.#elapsedTicks(now) === 1) return this.#runTick()
    this.#tickAfterTurns(TURNS)
  }

  #tickAfterTurns(turns: number): void {
    setImmediate(() => {
      if (turns > 1) return this.#tickAfterTurns(turns - 1)
      if (this.#running) this.#runTick()
    })
  }

  #runTick(): void {
    const elapsed = this.#elapsedTicks(performance.now())
    const missed = elapsed - this.#idleTicks - 1
    if (missed >= 0) {
      const idle = this.#countIdle(this.#idleTicks)
      this.#countedUntil += (missed + 1) * this.#tickMs
      this.#tick(idle, missed)
    }
    if (this.#running) this.#arm()
  }

  #elapsedTicks(now: number): number {
    return Math.round((now - this.#countedUntil) / this.#tickMs)
  }

  #countIdle(ticks: number): number {
    this.#countedUntil += ticks * this.#tickMs
    this.#idleTicks -= ticks
    return ticks
  }
}
