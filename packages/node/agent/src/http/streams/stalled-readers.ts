/**
 * Limits the memory that is kept for clients that do not read. When their unsent answers together exceed the limit, the
 * connection that has stalled longest is closed. It is used only where a client can ask again or resume.
 */

const HELD_BYTES_MAX = 32 * 1024 * 1024
/** A client that has taken data more recently is only slower than the agent, and is left alone. */
const STALLED_MS = 500
/** Large answers are written in slices, so that the progress of a slow client shows. */
export const SLICE_BYTES = 64 * 1024

/** A large answer, whose parts were never joined. */
export interface Pieces {
  readonly pieces: readonly Uint8Array[]
  /** Of all together. */
  readonly length: number
}

type Answer = Uint8Array | Pieces

interface Reader {
  readonly bytes: Answer
  readonly close: () => void
  movedAtMs: number
}

export class StalledReaders {
  /** The one that has stalled longest comes first. */
  readonly #readers = new Set<Reader>()
  /** Followers at the same entry share a page, which counts once. */
  readonly #readersOf = new Map<Answer, number>()
  #heldBytes = 0
  #timer: NodeJS.Timeout | null = null

  /** Count an answer that is written as a whole. @returns a function to call when it has left */
  hold(bytes: Answer, close: () => void): () => void {
    const reader = this.#add(bytes, close)
    return () => this.#remove(reader)
  }

  /**
   * The slices of an answer. Take the next one only when the connection has accepted the previous one.
   *
   * @param close - closes the connection
   */
  *slices(bytes: Answer, close: () => void): Generator<Uint8Array, void, void> {
    const reader = this.#add(bytes, close)
    try {
      for (const piece of bytes instanceof Uint8Array ? [bytes] : bytes.pieces)
        for (let at = 0; at < piece.length; at += SLICE_BYTES) {
          yield piece.length <= SLICE_BYTES ? piece : piece.subarray(at, at + SLICE_BYTES)
          this.#noteProgress(reader)
        }
    } finally {
      this.#remove(reader)
    }
  }

  #add(bytes: Answer, close: () => void): Reader {
    const reader = { bytes, close, movedAtMs: performance.now() }
    const sharing = this.#readersOf.get(bytes) ?? 0
    this.#readers.add(reader)
    this.#readersOf.set(bytes, sharing + 1)
    if (sharing === 0) this.#heldBytes += bytes.length
    this.#enforceLimit()
    return reader
  }

  #noteProgress(reader: Reader): void {
    reader.movedAtMs = performance.now()
    if (this.#readers.delete(reader)) this.#readers.add(reader)
  }

  #remove(reader: Reader): void {
    if (!this.#readers.delete(reader)) return
    const { bytes } = reader
    const sharing = (this.#readersOf.get(bytes) ?? 1) - 1
    if (sharing > 0) return void this.#readersOf.set(bytes, sharing)
    this.#readersOf.delete(bytes)
    this.#heldBytes -= bytes.length
  }

  /** The last reader stays, because a single answer may be larger than the limit. */
  #enforceLimit(): void {
    if (this.#heldBytes <= HELD_BYTES_MAX) return
    for (const reader of this.#readers) {
      if (this.#heldBytes <= HELD_BYTES_MAX || this.#readers.size === 1) return
      const leftMs = reader.movedAtMs + STALLED_MS - performance.now()
      if (leftMs > 0) return this.#enforceLimitIn(leftMs)
      this.#remove(reader)
      reader.close()
    }
  }

  #enforceLimitIn(ms: number): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = null
      this.#enforceLimit()
    }, ms).unref()
  }
}
