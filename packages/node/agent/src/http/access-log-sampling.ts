/**
 * Access log sampling for NDJSON RPC: a connection that appends many times a second logs the first append at once, and
 * then one line a second for all that succeeded. Every other call has a line of its own.
 *
 * Request ids of a connection are numbered, so a line covers the ids since the previous one. What each append wrote is
 * in the cluster's log.
 */
import { type CallRecord, logCall } from './access-log.ts'
import type { Log } from '../os/logging.ts'

const INTERVAL_MS = 1_000

export class AccessLogSampler {
  readonly #log: Log
  /** The last append, with the duration of the slowest one and the number of those not logged; null for none. */
  #appends: CallRecord & { readonly calls: number } | null = null
  #timer: NodeJS.Timeout | undefined

  constructor (log: Log) { this.#log = log }

  /** @param whole - whether the answer was sent completely */
  log (call: CallRecord, whole: boolean): void {
    const before = this.#appends
    const isSampled = whole && call.status === 200 && call.route === 'log-append'
    if (isSampled && before !== null) {
      this.#appends = { ...call, ms: Math.max(before.ms, call.ms), calls: before.calls + 1 }
      return
    }
    logCall(this.#log, call, whole)
    if (!isSampled) return
    this.#appends = { ...call, ms: 0, calls: 0 }
    this.#timer = setTimeout(() => this.flush(), INTERVAL_MS).unref()
  }

  flush (): void {
    clearTimeout(this.#timer)
    if (this.#appends !== null && this.#appends.calls > 0) logCall(this.#log, this.#appends, true)
    this.#appends = null
  }
}
