/** The stream of `/v1/log/follow`: entries, the progress of a filter, and whether this node is cut off. */
import type { FollowProgress, FollowStatus } from '@hivemind/api'
import { API_TIMES } from '@hivemind/api/internal'
import { index as toIndex } from '@hivemind/base'
import type { Events } from '../../events/event-reader.ts'
import { metaOf, type StatusSource } from '../../status/status.ts'
import { type Follower, isNodeStale, type LiveFollowers } from './live-followers.ts'
import type { LogPages, PageForm } from './log-pages.ts'
import type { StalledReaders } from './stalled-readers.ts'
import { AutoResetEvent, type Connection, eventText, HEARTBEAT } from './streamed.ts'

/** A reader may store each report of progress, so there are few. */
const PROGRESS_MS = 1_000
const NO_CONNECTION: Connection = { close: () => {}, write: () => false }

/** The first index, and the position before it if the reader has asked for positions and that entry exists. */
export interface StreamStart {
  readonly next: number
  readonly position?: string
  /** Whether the reader has named no start, and so gets only new entries. */
  readonly isImplicit?: boolean
}

type Source = StatusSource & {
  readonly logPages: LogPages
  readonly liveFollowers: LiveFollowers
  readonly stalledReaders: StalledReaders
  readonly node: { readonly events: Pick<Events, 'positionAt'> }
}

export class LogStream {
  readonly #source: Source
  readonly #form: PageForm
  readonly #start: StreamStart
  /** The last entry that the filter has dropped, unless the reader has got it or a later one. */
  #unreported: FollowProgress | null = null
  #reportedAtMs = Number.NEGATIVE_INFINITY
  /** What the reader believes. One with positions is always told, since it may remember an earlier connection. */
  #isStale: boolean | null

  constructor(source: Source, form: PageForm, start: StreamStart) {
    this.#source = source
    this.#form = form
    this.#start = start
    this.#isStale = form.hasPositions ? null : false
  }

  /** If the connection is closed, the client resumes after the last whole event that it has got. */
  async *pieces(
    disconnected: AbortSignal,
    { close, write }: Connection = NO_CONNECTION
  ): AsyncGenerator<string | Uint8Array, void, void> {
    const { node, logPages, liveFollowers, stalledReaders } = this.#source
    const follower = this.#follower(write)
    const newEntries = new AutoResetEvent()
    const unsubscribe = node.onApplied(newEntries.set)
    disconnected.addEventListener('abort', newEntries.set)
    try {
      const { isImplicit, ...start } = this.#start
      // Without an ID, a client that reconnects before its first entry would start at the new end of the log.
      yield eventText('start', start, start.position ?? (isImplicit ? start.next - 1 : undefined))
      let { next } = start
      let owesPosition = this.#form.hasPositions && this.#start.position === undefined
      while (!disconnected.aborted) {
        const notices = this.#changedStatus() + this.#dueProgress()
        if (notices !== '') yield notices
        const end = node.readableIndex()
        if (owesPosition && next - 1 <= end) {
          owesPosition = false
          yield await this.#startPosition()
        }
        const page = next <= end ? await logPages.from(next, end, this.#form) : null
        if (page !== null && page.next > next) {
          for (const slice of stalledReaders.slices(page.bytes, close)) yield slice
          next = page.next
          this.#unreported = page.dropped
        } else if (next === node.readableIndex() + 1) {
          const departure = await liveFollowers.follow(follower, next, disconnected)
          next = departure.next
          if (departure.isIdle) yield this.#heartbeat()
        } else if (!(await newEntries.wait(follower.idleMs()))) {
          yield this.#heartbeat()
        }
      }
    } finally {
      unsubscribe()
      disconnected.removeEventListener('abort', newEntries.set)
    }
  }

  /** This stream as the shared loop sees it, while it is at the end of the log. */
  #follower(write: Connection['write']): Follower {
    return {
      form: this.#form,
      send: ({ bytes, dropped }) => {
        if (bytes.length > 0 && !write(bytes)) return false
        this.#unreported = dropped
        return true
      },
      hasNotice: isStale => isStale !== this.#isStale || this.#isProgressDue(),
      idleMs: () => (this.#unreported === null ? API_TIMES.heartbeatMs : PROGRESS_MS)
    }
  }

  /** A position contains the hash of its entry, so a stream that starts in the future can tell it only later. */
  async #startPosition(): Promise<string> {
    const index = toIndex(this.#start.next - 1)
    const position = await this.#source.node.events.positionAt(index)
    return eventText('progress', { index, position } satisfies FollowProgress, position)
  }

  #heartbeat(): string {
    return this.#isStale || this.#hasStatusChanged() ? this.#status() : HEARTBEAT
  }

  #hasStatusChanged(): boolean {
    return isNodeStale(this.#source.node) !== this.#isStale
  }

  #changedStatus(): string {
    return this.#hasStatusChanged() ? this.#status() : ''
  }

  #status(): string {
    this.#isStale = isNodeStale(this.#source.node)
    const { ageMs, behind } = metaOf(this.#source)
    return eventText('status', { stale: this.#isStale, ageMs, ...(behind && { behind }) } satisfies FollowStatus)
  }

  #isProgressDue(): boolean {
    return this.#unreported !== null && performance.now() >= this.#reportedAtMs + PROGRESS_MS
  }

  #dueProgress(): string {
    const progress = this.#unreported
    if (progress === null || !this.#isProgressDue()) return ''
    this.#unreported = null
    this.#reportedAtMs = performance.now()
    return eventText('progress', progress, this.#form.hasPositions ? progress.position : progress.index)
  }
}
