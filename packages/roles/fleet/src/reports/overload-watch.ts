/**
 * Remembers how large a pool was, and how much it answered, before most of its clients began to give up. The policy
 * estimates the need from that, and limits the growth by it. Pure.
 */
import { MINUTE_MS } from '../demand/load-history.ts'
import { type BeforeOverload, isOverloaded, isUnanswered, type Waits } from '../policy/wait-policy.ts'

/** Clients may wait for minutes before they give up, so the best rate of answers is kept for one or two periods. */
const PERIOD_MS = 3 * MINUTE_MS
/** A database that hangs again within this time continues the same overload, and gets no further machines. */
const REMEMBERED_MS = 60 * MINUTE_MS
/** If the answers have risen by this factor, the machines have helped, and their number is the new starting point. */
const PROVEN_FACTOR = 2
/** The rise must last, because a database that recovers answers its whole backlog at once. */
const PROVEN_MS = MINUTE_MS

export class OverloadWatch {
  /** The most answers a second in the present period, and in the one before. */
  #best = { period: 0, present: 0, previous: 0 }
  #before: BeforeOverload | undefined
  #overloadedAt = 0
  #risenSince: number | null = null

  get before(): BeforeOverload | undefined {
    return this.#before
  }

  /** @param machines - the weight of those that serve */
  observe(times: Pick<Waits, 'perSecond' | 'abandoned'>, machines: number, now: number): void {
    this.#noteAnswers(times.perSecond, now)
    const hasRisen = times.perSecond > PROVEN_FACTOR * (this.#before?.perSecond ?? Infinity) && !isUnanswered(times)
    this.#risenSince = hasRisen ? (this.#risenSince ?? now) : null
    if (this.#hasEnded(times, machines, now)) this.#before = undefined
    if (!isOverloaded(times)) return
    this.#overloadedAt = now
    this.#before ??= { machines: Math.max(1, machines), perSecond: Math.max(this.#best.present, this.#best.previous) }
  }

  /** Continue from a recorded decision, so that a new holder of the role does not raise the limit. */
  resume(waits: Waits, at: number): void {
    this.#before = waits.beforeOverload
    if (isOverloaded(waits)) this.#overloadedAt = at
  }

  #noteAnswers(perSecond: number, now: number): void {
    const period = Math.floor(now / PERIOD_MS)
    if (period !== this.#best.period) this.#best = { period, present: 0, previous: this.#best.present }
    this.#best.present = Math.max(this.#best.present, perSecond)
  }

  #hasEnded(times: Pick<Waits, 'perSecond' | 'abandoned'>, machines: number, now: number): boolean {
    if (now - (this.#risenSince ?? now) >= PROVEN_MS) return true
    const hasShrunk = machines < (this.#before?.machines ?? 0)
    return !isOverloaded(times) && (hasShrunk || now - this.#overloadedAt >= REMEMBERED_MS)
  }
}
