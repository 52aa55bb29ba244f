/**
 * ReadIndex batching: linearizable reads that arrive together share one read index.
 *
 * The index is requested after the last of them arrived, so it is valid for each. Source: Ongaro's thesis 6.4, where
 * one round of heartbeats serves any number of reads.
 */
import type { Index } from '@hivemind/base'

export class ReadIndexBatcher {
  readonly #request: (deadlineMs: number) => Promise<Index>
  /** Batches that more reads may join, by their deadline. */
  readonly #open = new Map<number, Promise<Index>>()

  /** @param request - gets a read index, and waits until it is applied here */
  constructor(request: (deadlineMs: number) => Promise<Index>) {
    this.#request = request
  }

  /** Wait until this node has applied everything that was committed before the call. @throws as the request does */
  read(deadlineMs: number): Promise<Index> {
    const open = this.#open.get(deadlineMs)
    if (open !== undefined) return open
    const batch = Promise.resolve().then(() => {
      this.#open.delete(deadlineMs)
      return this.#request(deadlineMs)
    })
    this.#open.set(deadlineMs, batch)
    return batch
  }
}
