/**
 * Queues that run asynchronous work one at a time, in the order of the calls. `p-queue` can do more, but loading it
 * would slow the start of every command and role.
 */

export class SerialQueue {
  #last: Promise<void> = Promise.resolve()

  /** The work never starts during this call. Only its caller gets its error, and the work behind it still runs. */
  async run<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#last.then(work)
    this.#last = result.then(ignore, ignore)
    return await result
  }

  /** Resolves when the work that is queued now has ended. Never rejects. */
  settled(): Promise<void> {
    return this.#last
  }
}

/** A `SerialQueue` for each key. It is forgotten when it has no more work. */
export class KeyedQueue {
  readonly #queues = new Map<string, SerialQueue>()

  /** Whether work for the key runs or waits. */
  has(key: string): boolean {
    return this.#queues.has(key)
  }

  async run<Result>(key: string, work: () => Promise<Result>): Promise<Result> {
    const queue = this.#queues.getOrInsertComputed(key, () => new SerialQueue())
    const result = queue.run(work)
    const own = queue.settled()
    try {
      return await result
    } finally {
      if (queue.settled() === own) this.#queues.delete(key)
    }
  }
}

function ignore(): void {}
