/** Puts the requests of files into the order of their times, while it reads them. Pure. */
import type { RecordedRequest } from '@hivemind/contracts'
import type { LogEntry } from './access-log.ts'

/** How far lines may be out of order. Servers write a line when its request ends, and each worker buffers its lines. */
const WINDOW_SECONDS = 60
/** Limits the memory for lines that are held back because earlier requests may still follow. */
const WAITING_BYTES_MAX = 32 * 1_024 * 1_024

interface Second {
  readonly entries: LogEntry[]
  bytes: number
}

export class TimeSorter {
  readonly #seconds = new Map<number, Second>()
  #bytes = 0
  /** The earliest second whose requests are held back. */
  #first = Infinity
  /** Requests before this second have been passed on. */
  #passed = -Infinity

  /**
   * @param bytes - the length of the entry's line
   * @returns the requests that can now be passed on in order; null if requests after this entry were passed on already
   */
  add(entry: LogEntry, bytes: number): readonly RecordedRequest[] | null {
    const number = Math.floor(entry.request.at / 1_000)
    if (number < this.#passed) return null
    const second = this.#seconds.getOrInsert(number, { entries: [], bytes: 0 })
    second.entries.push(entry)
    second.bytes += bytes
    this.#bytes += bytes
    this.#first = Math.min(this.#first, number)
    return this.#takeBefore(number - WINDOW_SECONDS)
  }

  /** The requests that still wait at the end of the file. */
  rest(): readonly RecordedRequest[] {
    return this.#takeBefore(Infinity)
  }

  #takeBefore(end: number): readonly RecordedRequest[] {
    const taken: Array<readonly RecordedRequest[]> = []
    if (this.#first >= end && this.#bytes <= WAITING_BYTES_MAX) return []
    for (const [number, second] of [...this.#seconds].sort(([one], [other]) => one - other)) {
      this.#first = number
      if (number >= end && this.#bytes <= WAITING_BYTES_MAX / 2) break
      taken.push(spread(second.entries))
      this.#seconds.delete(number)
      this.#bytes -= second.bytes
      this.#passed = number
    }
    if (this.#seconds.size === 0) this.#first = Infinity
    return taken.flat()
  }
}

/** Spread requests evenly over their second if the log has only whole seconds, so that a replay has no bursts. */
const spread = (entries: readonly LogEntry[]): readonly RecordedRequest[] =>
  entries
    .map(({ request, isRounded }, at) =>
      isRounded ? { ...request, at: request.at + (at * 1_000) / entries.length } : request
    )
    .sort((one, other) => one.at - other.at)

export interface Track {
  readonly requests: AsyncIterable<RecordedRequest>
  /** When its first request is due. */
  readonly startMs: number
}

/** Merge all tracks by time. In the result, `at` is the milliseconds since the start, at the given speed. */
export async function* overlay(tracks: readonly Track[], speed: number): AsyncGenerator<RecordedRequest> {
  const sources = tracks.map(track => fromStart(track, speed))
  try {
    const heads: Array<RecordedRequest | undefined> = []
    for (const source of sources) heads.push((await source.next()).value)
    for (;;) {
      const times = heads.map(head => head?.at ?? Infinity)
      const first = times.indexOf(Math.min(...times))
      const head = heads[first]
      if (head === undefined) return
      yield head
      heads[first] = (await sources[first]?.next())?.value
    }
  } finally {
    for (const source of sources) await source.return(undefined)
  }
}

async function* fromStart({ requests, startMs }: Track, speed: number): AsyncGenerator<RecordedRequest, undefined> {
  let firstAt = Number.NaN
  let latestAt = 0
  for await (const request of requests) {
    if (Number.isNaN(firstAt)) firstAt = request.at
    // A second with very many lines is passed on in pieces, which overlap.
    latestAt = Math.max(latestAt, request.at)
    yield { ...request, at: (startMs + latestAt - firstAt) / speed }
  }
}
