/** The heartbeat: calls a monitor outside the cluster, which raises an alarm when the calls stop. */
import type { Context, Problem } from '@hivemind/role'
import { openMonitor, type Ping } from './channels.ts'
import type { Config } from './config.ts'
import { problem } from './problem-types.ts'

/** A monitor that expects a call each minute must get it in time, also after a late timer. */
const PERIOD_MS = 45_000
const RETRY_MS = 15_000

export class Heartbeat {
  /** Null if no heartbeat is set up; undefined while that is unknown. */
  #ping: Ping | null | undefined
  #mustReadSecret = true
  #dueMs = 0
  #failure = ''

  rereadSecret(): void {
    this.#mustReadSecret = true
  }

  /** @param nowMs - of a monotonic clock */
  async run(context: Context<Config>, nowMs: number): Promise<void> {
    if (context.degraded || nowMs < this.#dueMs || (this.#ping === null && !this.#mustReadSecret)) return
    // A node learns late that it is cut off, but this read succeeds only with a quorum.
    const hasQuorum = await context.refresh().then(
      () => true,
      () => false
    )
    if (!hasQuorum) return
    try {
      if (this.#mustReadSecret || this.#ping === undefined) {
        ;[this.#mustReadSecret, this.#ping] = [false, undefined]
        this.#ping = await openMonitor(context)
      }
      await this.#ping?.(context.signal)
      this.#failure = ''
      if (this.#ping !== null) this.#dueMs = nowMs + PERIOD_MS
    } catch (error) {
      context.signal.throwIfAborted()
      this.#failure = (error as Error).message
      this.#dueMs = nowMs + RETRY_MS
    }
  }

  problems(): readonly Problem[] {
    return this.#failure === '' ? [] : [problem('heartbeat-fails', 'channel/heartbeat', this.#failure)]
  }
}
