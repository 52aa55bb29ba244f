/**
 * Sorts tapped requests by the time at which they ended, so that a clone gets the writes in their real order. Pure.
 *
 * A worker of nginx queues a request after the client has the answer, so another worker may queue the client's next
 * request first. Therefore each request draws a number, its turn, when it goes to its instance. It waits here until all
 * lower numbers have arrived.
 */
import type { TappedRequest } from '../../taps/tap-queue.ts'

/**
 * How long a missing request is waited for. After that it was either dropped, or runs so long that it overlaps the
 * others.
 */
const WAIT_MS = 2_000
/** Above these limits, all waiting requests are released. */
const WAITING_MAX = 5_000
const BODY_BYTES_MAX = 16 * 1_024 * 1_024

interface Waiting {
  readonly request: TappedRequest
  readonly turn: number
  readonly sinceMs: number
}

const bytesOf = ({ request: { body = '', answer } }: Waiting): number => body.length + (answer?.body?.length ?? 0)

export class EndOrder {
  readonly #tap: string
  #waiting: Waiting[] = []
  /** All turns up to this one have arrived or were given up. `#arrived` has the later turns that have arrived. */
  #settled = 0
  readonly #arrived = new Set<number>()

  constructor(tap: string) {
    this.#tap = tap
  }

  /** @returns the requests that no other one precedes any more */
  add(requests: readonly TappedRequest[], nowMs: number): readonly TappedRequest[] {
    const added = requests.map(request => ({ request, turn: request.turns[this.#tap] ?? 0, sinceMs: nowMs }))
    for (const { turn } of added) this.#arrived.add(turn)
    const all = [...this.#waiting, ...added].sort(
      (one, other) => one.request.endMs - other.request.endMs || one.turn - other.turn
    )
    const isFull = all.length > WAITING_MAX || all.reduce((sum, one) => sum + bytesOf(one), 0) > BODY_BYTES_MAX
    for (const { turn, sinceMs } of all)
      if (isFull || nowMs - sinceMs >= WAIT_MS) this.#settled = Math.max(this.#settled, turn)
    while (this.#arrived.has(this.#settled + 1)) this.#settled++
    for (const turn of this.#arrived) if (turn <= this.#settled) this.#arrived.delete(turn)
    const blocked = all.findIndex(({ turn }) => turn > this.#settled)
    this.#waiting = blocked < 0 ? [] : all.splice(blocked)
    return all.map(({ request }) => request)
  }

  /** Turns begin again after a restart of nginx. */
  restart(): void {
    this.#settled = 0
  }
}
