/**
 * Runs one `route replay`. The client uploads the recorded requests in parts, and each request is sent at its recorded
 * time, without waiting for earlier answers.
 */
import { randomUUID } from 'node:crypto'
import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises'
import type { RecordedRequest, ReplayProgress } from '@hivemind/contracts'
import { type LoadGenerator, LoadTally, type Outcome } from './load-generator.ts'
import type { RouteRequests } from './outgoing.ts'

/** This many parts are buffered, so that the replay does not stall while the client uploads the next one. */
const PARTS_AHEAD = 4
const PROGRESS_MS = 1_000
const POLL_MS = 10
/**
 * If the sender falls further behind, the schedule is shifted. Catching up would make a peak that was never recorded.
 */
const LATE_MS_MAX = 250
/** After this many requests the loop yields, so that the role's other work can run. */
const BURST = 20

export interface ReplayOptions {
  readonly route: string
  readonly requests: RouteRequests
  /** Null for a dry run, which only counts. */
  readonly sender: LoadGenerator | null
  readonly maxOpen: number
}

/** An access log lacks the headers that led to 304 or 206, so 200 matches those. 499 means that the client had left. */
const isSameStatus = (recorded: number, status: number): boolean =>
  recorded === status || recorded === 499 || (status === 200 && (recorded === 304 || recorded === 206))

/**
 * Whether a request that once succeeded is refused. A new redirect counts too, because it usually leads to the login.
 */
const isRefusal = (recorded: number, status: number): boolean =>
  status < 500 && (status >= 400 ? recorded < 400 : status >= 300 && status !== 304 && recorded < 300)

export class Replay {
  readonly id = randomUUID()
  readonly #options: ReplayOptions
  readonly #parts: Array<readonly RecordedRequest[]> = []
  readonly #tally = new LoadTally()
  readonly #skipped: Record<string, number> = {}
  readonly #counts = { sent: 0, failed: 0, refused: 0, changed: 0, dropped: 0 }
  #isPartAwaited = false
  #hasAll = false
  /** When the replay began, plus the time that the sender has lost since. */
  #startMs: number | null = null
  #behindMs = 0
  #firstDueMs: number | null = null
  #lastDueMs = 0

  constructor(options: ReplayOptions) {
    this.#options = options
  }

  /** Add the next part of the requests. @throws when the replay has not asked for a part */
  add(requests: readonly RecordedRequest[], isLast: boolean): void {
    if (!this.#isPartAwaited) throw new Error('the replay has not asked for more requests')
    this.#parts.push(requests)
    this.#isPartAwaited = false
    this.#hasAll = isLast
  }

  /** Send all requests, and yield the progress. If the caller stops early, the open requests are aborted. */
  async *run(signal: AbortSignal): AsyncGenerator<ReplayProgress> {
    const ended = new AbortController()
    const sent = this.#sendAll(AbortSignal.any([signal, ended.signal]))
    sent.catch(() => {}).finally(() => ended.abort())
    try {
      for (let toldMs = -Infinity; !ended.signal.aborted; await delay(POLL_MS)) {
        const wantsPart = !this.#isPartAwaited && !this.#hasAll && this.#parts.length < PARTS_AHEAD
        if (!wantsPart && performance.now() - toldMs < PROGRESS_MS) continue
        this.#isPartAwaited ||= wantsPart
        toldMs = performance.now()
        yield this.#progress(wantsPart, false)
      }
      await sent
      yield this.#progress(false, true)
    } finally {
      ended.abort()
      this.#options.sender?.close()
    }
  }

  async #sendAll(signal: AbortSignal): Promise<void> {
    const { requests, sender } = this.#options
    while (this.#parts.length > 0 || !this.#hasAll) {
      const part = this.#parts.shift()
      if (part === undefined) await delay(POLL_MS, undefined, { signal })
      for (const [index, request] of part?.entries() ?? []) {
        if (index % BURST === 0) await nextTurn(undefined, { signal })
        const outgoing = requests.toBalancer(request)
        if (typeof outgoing === 'string') {
          this.#skipped[outgoing] = (this.#skipped[outgoing] ?? 0) + 1
          continue
        }
        if (sender !== null) await this.#waitUntil(request.at, signal)
        this.#firstDueMs ??= request.at
        this.#lastDueMs = request.at
        const isDropped = sender !== null && (sender.open >= this.#options.maxOpen || sender.isFull)
        this.#counts[isDropped ? 'dropped' : 'sent']++
        if (!isDropped) void sender?.send(outgoing).then(outcome => this.#count(outcome, request.status))
      }
    }
    while (sender !== null && sender.open > 0) await delay(POLL_MS, undefined, { signal })
  }

  async #waitUntil(dueMs: number, signal: AbortSignal): Promise<void> {
    this.#startMs ??= performance.now() - dueMs
    for (;;) {
      signal.throwIfAborted()
      const lateMs: number = performance.now() - this.#startMs - dueMs
      if (lateMs > LATE_MS_MAX) {
        this.#startMs += lateMs
        this.#behindMs += lateMs
      }
      if (lateMs > -1) return
      await delay(Math.min(-lateMs, PROGRESS_MS))
    }
  }

  #count(outcome: Outcome, recorded: number | undefined): void {
    this.#tally.add(outcome)
    if ('cause' in outcome || outcome.status >= 500) this.#counts.failed++
    if (!('status' in outcome) || recorded === undefined) return
    if (!isSameStatus(recorded, outcome.status)) this.#counts.changed++
    if (isRefusal(recorded, outcome.status)) this.#counts.refused++
  }

  #progress(wantsPart: boolean, isDone: boolean): ReplayProgress {
    const tally = this.#tally
    const tenths = (value: number): number => Math.round(value * 10) / 10
    const seconds = (this.#lastDueMs - (this.#firstDueMs ?? 0) + this.#behindMs) / 1_000
    const summary = {
      route: this.#options.route,
      seconds: tenths(seconds),
      ...this.#counts,
      perSecond: tenths(this.#counts.sent / Math.max(1, seconds)),
      statuses: { ...tally.statuses },
      medianMs: tally.quantile(0.5),
      p90Ms: tally.quantile(0.9),
      p99Ms: tally.quantile(0.99),
      maxMs: tally.quantile(1),
      skipped: { ...this.#skipped },
      behindSeconds: tenths(this.#behindMs / 1_000)
    }
    return { id: this.id, wantsPart, isDone, summary }
  }
}
