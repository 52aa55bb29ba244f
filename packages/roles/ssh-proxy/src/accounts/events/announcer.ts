/**
 * Decides when the holder appends usage events, and which totals they carry. Pure.
 *
 * A *round* compares all totals with those that this holder has announced. Its times come from a monotonic clock, so
 * a step of the system clock neither delays nor repeats a round.
 */
import type { SSH_USAGE } from '@hivemind/contracts'
import type { NewPayloadOf } from '@hivemind/role'

export type Total = NewPayloadOf<typeof SSH_USAGE>['totals'][number]
/** What each total of a month says once that month is final. */
export type Completion = Pick<Total, 'complete' | 'lostProxies'>

type Announced = Pick<Total, 'bytes' | 'complete'>

/** How long a new holder waits for the first report of each proxy. A proxy may be dead for good. */
export const REPORTS_WAIT_MS = 60_000
export const RETRY_MS = 5_000
export const BATCH_TOTALS_MAX = 1_000
export const BATCH_BYTES_MAX = 64 * 1_024

/** The state of one holder. The next holder starts with a new one, and so announces everything again. */
export class Announcer {
  /** The fencing token of the holder. */
  readonly fence: number
  readonly #startedMs: number
  #dueMs: number | null = null
  /** The last total in the log, by month and user. It is null if an append has an unknown outcome. */
  readonly #announced = new Map<string, Map<string, Announced | null>>()
  /** The error of the last round; null if it has succeeded. */
  failure: string | null = null

  constructor(fence: number, nowMs: number) {
    this.fence = fence
    this.#startedMs = nowMs
  }

  /** @param hasAllReports - whether each proxy has reported to this holder; otherwise the totals may be too low */
  isDue(nowMs: number, hasAllReports: boolean): boolean {
    if (this.#dueMs !== null) return nowMs >= this.#dueMs
    return hasAllReports || nowMs - this.#startedMs >= REPORTS_WAIT_MS
  }

  succeeded(beganMs: number, intervalMs: number): void {
    this.#dueMs = beganMs + intervalMs
    this.failure = null
  }

  failed(nowMs: number, failure: string): void {
    this.#dueMs = nowMs + RETRY_MS
    this.failure = failure
  }

  /**
   * The totals of a month that differ from the last event. Zero is announced only to correct an earlier total.
   *
   * @param totals - bytes by user, for the users with traffic
   * @param inherited - users for whom an earlier holder may have announced a total
   */
  changesIn(
    month: string,
    totals: ReadonlyMap<string, number>,
    inherited: readonly string[],
    completion: Completion
  ): readonly Total[] {
    const announced = this.#announced.get(month)
    return [...new Set([...totals.keys(), ...(announced?.keys() ?? []), ...inherited])]
      .map(user => ({ user, month, bytes: totals.get(user) ?? 0, ...completion }))
      .filter(({ user, bytes, complete }) => {
        const last = announced?.get(user)
        return last?.bytes !== bytes || last.complete !== complete
      })
  }

  /** Whether the last event about a user and month is known to say zero. */
  isZero(month: string, user: string): boolean {
    return this.#announced.get(month)?.get(user)?.bytes === 0
  }

  /** These totals may reach the log at any time from now on. */
  sending(batch: readonly Total[]): void {
    for (const { month, user } of batch) this.#usersOf(month).set(user, null)
  }

  appended(batch: readonly Total[]): void {
    for (const { month, user, bytes, complete } of batch) this.#usersOf(month).set(user, { bytes, complete })
  }

  /** Forget the months that are no longer kept. Their totals remain valid, and must not be corrected to zero. */
  keepOnly(months: readonly string[]): void {
    for (const month of this.#announced.keys()) if (!months.includes(month)) this.#announced.delete(month)
  }

  #usersOf(month: string): Map<string, Announced | null> {
    const users = this.#announced.getOrInsertComputed(month, () => new Map())
    return users
  }
}

/** Split totals into the payloads of events, in order. */
export function* batchesOf(totals: readonly Total[]): Generator<Total[]> {
  const emptyBytes = JSON.stringify({ totals: [] }).length
  let batch: Total[] = []
  let bytes = emptyBytes
  for (const total of totals) {
    const size = Buffer.byteLength(JSON.stringify(total)) + ','.length
    if (batch.length === BATCH_TOTALS_MAX || bytes + size > BATCH_BYTES_MAX) {
      yield batch
      batch = []
      bytes = emptyBytes
    }
    batch.push(total)
    bytes += size
  }
  if (batch.length > 0) yield batch
}
