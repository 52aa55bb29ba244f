/** Tracks which agents know of an event, and how long it takes until all of them do. */

/** An event and its subject, such as `failed n7`. */
export type TrackedEvent = `${'failed' | 'left' | 'joined' | 'event'} ${string}`

export interface Delivery {
  /** Time until the last agent knew of the event; null when an agent missed it. */
  readonly ms: number | null
  /** Agents that did not know of it at the deadline. */
  readonly missing: readonly string[]
}

export interface PendingDelivery {
  wait(deadlineMs: number): Promise<Delivery>
}

interface Pending {
  readonly missing: Set<string>
  lastAt: number
  readonly resolve: () => void
}

export class EventTracker {
  readonly #pending = new Map<TrackedEvent, Pending>()

  /** An agent knows of an event. */
  received(agent: string, event: TrackedEvent): void {
    const pending = this.#pending.get(event)
    if (pending === undefined || !pending.missing.delete(agent)) return
    pending.lastAt = performance.now()
    if (pending.missing.size === 0) pending.resolve()
  }

  /** Start the time, just before the event happens. */
  expect(event: TrackedEvent, agents: Iterable<string>): PendingDelivery {
    const startedAt = performance.now()
    const { promise, resolve } = Promise.withResolvers<void>()
    const pending: Pending = { missing: new Set(agents), lastAt: startedAt, resolve }
    if (pending.missing.size === 0) throw new Error(`no agent is expected to get "${event}"`)
    this.#pending.set(event, pending)
    return {
      wait: async deadlineMs => {
        const timer = setTimeout(resolve, deadlineMs)
        await promise
        clearTimeout(timer)
        this.#pending.delete(event)
        const missing = [...pending.missing]
        return { ms: missing.length > 0 ? null : pending.lastAt - startedAt, missing }
      }
    }
  }
}
