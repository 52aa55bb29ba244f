/**
 * The log lane performs effects in order, each one when all log writes before it are durable.
 *
 * Writes go to the log immediately, so that several share one fdatasync. Only the effects behind them wait.
 */
import type { Index, Term } from '@hivemind/base'
import { type Effect, mayOvertake } from '@hivemind/kernel'
import type { Batch, Wal } from '@hivemind/wal'

interface QueueItem {
  readonly effect: Effect | null
  readonly whenDone: (() => void) | null
  ready: boolean
}

interface LogLaneOptions {
  readonly wal: Wal
  readonly perform: (effect: Effect) => void
  readonly onPersisted: (index: Index, term: Term) => void
  /** A write failed: the process must stop. */
  readonly onFailure: (error: unknown) => void
}

export class LogLane {
  readonly #options: LogLaneOptions
  readonly #queue: QueueItem[] = []
  #stopped = false

  constructor(options: LogLaneOptions) {
    this.#options = options
  }

  /** @param effect - an effect whose lane is `log` */
  push(effect: Effect): void {
    if (this.#stopped) return
    if (effect.type === 'persist') return this.#persist(effect)
    const last = this.#queue.findLastIndex(item => item.effect === null || !mayOvertake(effect, item.effect))
    if (last === -1) return this.#options.perform(effect)
    this.#queue.splice(last + 1, 0, { effect, whenDone: null, ready: true })
  }

  /** Write entries that are not an effect of the kernel. Resolves when they are durable. */
  write(batch: Batch): Promise<void> {
    return new Promise(resolve => {
      this.#append(batch, null, resolve)
    })
  }

  /** Call a function after the effects in the queue and before later ones. */
  afterWrites(perform: () => void): void {
    if (this.#queue.length === 0) perform()
    else this.#queue.push({ effect: null, whenDone: perform, ready: true })
  }

  /** Resolves when all effects in the queue are performed. */
  flushed(): Promise<void> {
    return new Promise(resolve => {
      this.afterWrites(resolve)
    })
  }

  stop(): void {
    this.#stopped = true
  }

  #persist(effect: Effect & { type: 'persist' }): void {
    this.#append(this.#isInGap(effect) ? { ...effect, truncateFrom: null } : effect, effect, null)
  }

  /**
   * After an interrupted log transfer the log may begin behind the entry where the kernel truncates. There is nothing
   * to truncate then; a snapshot will close the gap.
   */
  #isInGap({ entries, truncateFrom }: Effect & { type: 'persist' }): boolean {
    return entries.length === 0 && truncateFrom !== null && truncateFrom < this.#options.wal.first()
  }

  #append(batch: Batch, effect: Effect | null, whenDone: (() => void) | null): void {
    const item: QueueItem = { effect, whenDone, ready: false }
    this.#queue.push(item)
    this.#options.wal.append(batch).then(
      () => {
        item.ready = true
        this.#drain()
      },
      (error: unknown) => {
        if (this.#stopped) return
        this.stop()
        this.#options.onFailure(error)
      }
    )
  }

  #drain(): void {
    while (!this.#stopped && this.#queue[0]?.ready === true) {
      const item = this.#queue.shift()
      if (item === undefined) return
      this.#done(item)
    }
  }

  #done({ effect, whenDone }: QueueItem): void {
    whenDone?.()
    if (effect === null) return
    if (effect.type !== 'persist') return this.#options.perform(effect)
    const last = effect.entries.at(-1)
    if (last !== undefined) this.#options.onPersisted(last.index, last.term)
  }
}
