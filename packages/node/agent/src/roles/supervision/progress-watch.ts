/**
 * Judges whether a role on this node gets anywhere: whether its `reconcile` has stalled, and whether it has been out of
 * work for so long that another node should try. A process that does not answer at all is for hang-detector.ts. Pure.
 */
import { type Phase, STALLED_MS } from '../process/local-status.ts'

/** Starting or waking takes a second, or some more if the code must be fetched. */
const START_MS_MAX = 60_000

export interface ProgressSample {
  readonly phase: Phase
  /** The step of the running `reconcile`; null if none runs. */
  readonly step: number | null
  /** A role may have to wait for a quorum, without which a new process would fare no better, or for its debugger. */
  readonly mayWait: boolean
}

const seconds = (ms: number): string => `${Math.round(ms / 1_000)} s`

export class ProgressWatch {
  /** The role's `stallMs`. */
  limitMs = Infinity
  #nowMs: number
  #step: number | null = null
  /** When the role was last seen to make progress, to be started, and not to fail. */
  #progressedAt: number
  #startedAt: number
  #succeededAt: number
  #isThrowing = false
  /** A restart is no evidence, so the stall remains a problem until a `reconcile` has ended. */
  #wasOverdue = false

  constructor(nowMs: number) {
    this.#nowMs = this.#progressedAt = this.#startedAt = this.#succeededAt = nowMs
  }

  observe(nowMs: number, { phase, step, mayWait }: ProgressSample): void {
    this.#nowMs = nowMs
    if (mayWait || phase !== 'working' || step === null || step !== this.#step) this.#progressedAt = nowMs
    if (mayWait || phase === 'working' || phase === 'asleep') this.#startedAt = nowMs
    if (mayWait || !this.#isThrowing) this.#succeededAt = nowMs
    this.#step = step
    this.#wasOverdue ||= this.isOverdue
  }

  /** A call of `reconcile` has ended. */
  ended(outcome: 'reconciled' | 'failed'): void {
    this.#progressedAt = this.#nowMs
    this.#isThrowing = outcome === 'failed'
    this.#wasOverdue = false
  }

  get stalledMs(): number {
    return this.#nowMs - this.#progressedAt
  }

  /** Whether its process must be restarted. */
  get isOverdue(): boolean {
    return this.stalledMs >= this.limitMs
  }

  /** Empty unless it has stalled. The text has no running time, because each change of a problem travels on a feed. */
  get problem(): string {
    if (!this.#wasOverdue && this.stalledMs < STALLED_MS) return ''
    return `its reconcile has made no progress for over ${seconds(this.#wasOverdue ? this.limitMs : STALLED_MS)}`
  }

  /** Why another node should try the role; empty if none should. */
  get failure(): string {
    if (this.#nowMs - this.#startedAt >= START_MS_MAX) return `it has not started in ${seconds(START_MS_MAX)}`
    return this.#nowMs - this.#succeededAt >= this.limitMs
      ? `its reconcile has failed for ${seconds(this.limitMs)}`
      : ''
  }
}
