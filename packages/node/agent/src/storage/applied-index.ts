/** The applied index of this node, and the readers that wait for it to advance. */
import { type Index, index } from '@hivemind/base'
import type { AppliedRow } from '@hivemind/kernel'

export class AppliedIndex {
  readonly #listeners = new Set<(index: Index) => void>()
  readonly #stateListeners = new Set<() => void>()
  #value: Index

  constructor(applied: Index) {
    this.#value = applied
  }

  get value(): Index {
    return this.#value
  }

  /**
   * The value never decreases, although a snapshot may be reported after the entries that follow it.
   *
   * @param onlyEvents - whether the new entries are events, which leave the state as it was
   */
  advance(applied: Index, onlyEvents = false): void {
    this.#value = index(Math.max(this.#value, applied))
    for (const listener of [...this.#listeners]) listener(this.#value)
    if (!onlyEvents) for (const listener of this.#stateListeners) listener()
  }

  add(rows: readonly AppliedRow[]): void {
    const last = rows.at(-1)
    if (last !== undefined)
      this.advance(
        last.entry.index,
        rows.every(row => row.envelope?.type === 'event-appended')
      )
  }

  /** Call a function, for the life of the agent, after entries that may have changed the state. */
  onStateChanged(listener: () => void): void {
    this.#stateListeners.add(listener)
  }

  subscribe(listener: (index: Index) => void): () => void {
    this.#listeners.add(listener)
    return () => {
      this.#listeners.delete(listener)
    }
  }

  /** @returns true when the index is reached, false after `ms` or when the signal aborts */
  waitFor(wanted: Index, ms: number, signal?: AbortSignal): Promise<boolean> {
    if (this.#value >= wanted) return Promise.resolve(true)
    if (signal?.aborted === true) return Promise.resolve(false)
    return new Promise(resolve => {
      const finish = (reached: boolean): void => {
        clearTimeout(timer)
        unsubscribe()
        signal?.removeEventListener('abort', aborted)
        resolve(reached)
      }
      const aborted = (): void => finish(false)
      const timer = setTimeout(finish, ms, false)
      const unsubscribe = this.subscribe(applied => {
        if (applied >= wanted) finish(true)
      })
      signal?.addEventListener('abort', aborted)
    })
  }
}
