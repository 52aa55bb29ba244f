/** What holds a consumer up at present, and when it tries again. */
import { batchLimit, isRetried, type Narrowing, type Obstacle, retryDelayMs } from './decisions.ts'

const PAUSE_MS = 1_000
const POLL_MS = 100

/** An error of the role's code, and the session in which it was thrown. */
export interface Trace {
  readonly stack: string | undefined
  readonly session: number | null
}

export class Setbacks {
  readonly #nowMs: () => number
  readonly #warn: (message: string, stack?: string) => void
  #obstacle: Obstacle | null = null
  #narrowing: Narrowing | null = null
  #pause = ''
  /** The session in which a stack was logged last. */
  #tracedIn: number | null = null
  #failures = 0
  #retryAtMs = 0

  constructor(nowMs: () => number, warn: (message: string, stack?: string) => void) {
    this.#nowMs = nowMs
    this.#warn = warn
  }

  get obstacle(): Obstacle | null {
    return this.#obstacle
  }

  /** Why the consumer gets no batch, although nothing is wrong with it; otherwise empty. */
  get pause(): string {
    return this.#pause
  }

  get isDue(): boolean {
    return this.#nowMs() >= this.#retryAtMs
  }

  /** Whether only a move, or the role's next start, can end the obstacle. */
  get isStopped(): boolean {
    return this.#obstacle !== null && !isRetried(this.#obstacle)
  }

  batchLimit(after: number): number {
    return batchLimit(this.#narrowing, after)
  }

  narrow(narrowing: Narrowing): void {
    this.#narrowing = narrowing
  }

  /** @param reason - empty to end a pause */
  pauseFor(reason: string): void {
    this.#pause = reason
    if (reason !== '') this.#retryAtMs = this.#nowMs() + PAUSE_MS
  }

  record(obstacle: Obstacle, trace?: Trace): void {
    // A new process may have other code, so its first error is logged too.
    const isUntraced = trace?.stack !== undefined && trace.session !== this.#tracedIn
    if ((obstacle.state !== this.#obstacle?.state && obstacle.state !== 'pending') || isUntraced)
      this.#warn(`${obstacle.state}: ${obstacle.error}`, trace?.stack)
    if (isUntraced) this.#tracedIn = trace.session
    this.#obstacle = obstacle
  }

  /** To wait for a predecessor is no failure, so the delay does not grow. */
  backOff(): void {
    const delayMs = this.#obstacle?.state === 'pending' ? POLL_MS : retryDelayMs(++this.#failures)
    this.#retryAtMs = this.#nowMs() + delayMs
  }

  /** The consumer has got through that entry. */
  pass(scanned: number): void {
    if (scanned >= (this.#narrowing?.through ?? 0)) this.#narrowing = null
    this.clear()
  }

  clear(): void {
    this.#obstacle = null
    this.#pause = ''
    this.#failures = 0
    this.#retryAtMs = 0
  }
}
