/**
 * Notices a role that writes to the log without end. The amount says nothing, because honest work may write thousands
 * of resources. A loop either writes the same thing again and again, or never reaches a `reconcile` that has nothing to
 * write. Pure.
 */
import { subjectOf } from '@hivemind/role/protocol'

/** A loop repeats itself at least once a second, in each part of a minute. */
const WINDOW_MS = 10_000
const REPEATS_MIN = 10
const WINDOWS_MIN = 6
/** Counted like a subject of writes. */
const EVERY_CALL = 'in every reconcile'

export class WriteWatch {
  #windowAt = 0
  #writingCalls = 0
  /** The writes of this window, by subject. */
  readonly #counts = new Map<string, number>()
  /** In how many windows in a row each subject was repeated. */
  #streaks = new Map<string, number>()

  /** The role has written this by itself. Events are no state, so a second event does not repeat the first. */
  wrote(fact: { readonly type: string; readonly body: object }): void {
    if (fact.type !== 'event-appended') this.#count(subjectOf(fact), 1)
  }

  /** @param writingCalls - how many calls of `reconcile` in a row have written */
  observe(nowMs: number, writingCalls: number): void {
    if (writingCalls < this.#writingCalls) this.#streaks.delete(EVERY_CALL)
    else this.#count(EVERY_CALL, writingCalls - this.#writingCalls)
    this.#writingCalls = writingCalls
    if (nowMs - this.#windowAt < WINDOW_MS) return
    const repeated = [...this.#counts].filter(([, count]) => count >= REPEATS_MIN)
    this.#streaks = new Map(repeated.map(([subject]) => [subject, (this.#streaks.get(subject) ?? 0) + 1]))
    this.#counts.clear()
    this.#windowAt = nowMs
  }

  /** What the role keeps doing; empty if it does not loop. */
  get loop(): string {
    const subjects = [...this.#streaks]
      .flatMap(([subject, windows]) => (windows >= WINDOWS_MIN ? [subject] : []))
      .sort()
    const subject = subjects.find(one => one !== EVERY_CALL) ?? subjects[0]
    return subject === undefined ? '' : `it has written ${subject}, at least once a second for a minute`
  }

  #count(subject: string, writes: number): void {
    this.#counts.set(subject, (this.#counts.get(subject) ?? 0) + writes)
  }
}
