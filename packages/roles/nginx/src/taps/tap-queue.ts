/**
 * A tap is a subscription to the requests of a route, for a shadow or a recording. nginx puts each tapped request into
 * a queue when it has ended (`lua/taps.lua`). This file tells nginx the open taps, and polls that queue while there are
 * any.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { askNginx } from '../control/client.ts'
import type { Route } from '../routes/route.ts'

const POLL_MS = 100

export interface Tap {
  /** An ID that nobody outside the cluster can guess. */
  readonly id: string
  readonly route: Route
  /** The sample of GET and HEAD requests that the tap gets: a share, and a limit for each second. */
  readonly percent: number
  readonly perSecond?: number
  /** Whether the tap also gets all requests with other methods. */
  readonly writes: boolean
  /** Whether the tap also gets requests that reached no instance, such as hits of the cache. */
  readonly unsent: boolean
  /** Whether its requests are numbered as they go to their instances. */
  readonly ordered?: boolean
  /** Whether the tap gets a `RequestHead` for each request that reaches an instance and is not in its sample. */
  readonly skipped?: boolean
  /** Variables of nginx whose values it gets. */
  readonly variables: readonly string[]
}

/** A finished request, as nginx has captured it. Its strings are latin1, so that each character is one byte. */
export interface TappedRequest {
  readonly method: string
  readonly isRead: boolean
  /** Method and path without what looks like an ID. */
  readonly name: string
  readonly host: string
  /** `target` is the path and query that the client sent. `path` is what `instance` got, if the request reached one. */
  readonly target: string
  readonly path?: string
  readonly instance?: string
  /** The sequence number of the request, by the ID of each ordered tap. */
  readonly turns: Readonly<Record<string, number>>
  /** Whether a write other than itself ran at the same time. Only taps that are ordered find that out. */
  readonly overlapsWrite?: boolean
  /** The headers of the client, by their names in lower case. */
  readonly headers: Readonly<Record<string, string | readonly string[]>>
  /** Absent if it was too large. */
  readonly body?: string
  readonly variables: Readonly<Record<string, string>>
  readonly status: number
  readonly startMs: number
  readonly endMs: number
  /** Present if the client got the answer of an instance. A large or incomplete body is left out. */
  readonly answer?: { readonly body?: string; readonly cookies?: string | readonly string[] }
}

export type RequestHead = Pick<TappedRequest, 'isRead' | 'name' | 'target'>
/** A line of the queue. One without taps has only its head. */
interface Line extends TappedRequest {
  readonly taps?: readonly string[]
  readonly skippedBy?: readonly string[]
}

export interface Dropped {
  readonly reads: number
  readonly writes: number
}

export interface TapBatch {
  /** The version of the tap that nginx has just confirmed. */
  readonly tap: Tap
  /** The requests, roughly in the order in which they ended. */
  readonly requests: readonly TappedRequest[]
  readonly skipped: readonly RequestHead[]
  readonly dropped: Dropped
  /** Whether an unknown number of requests is missing, as after a restart of nginx. */
  readonly hasGap: boolean
}

interface Head {
  readonly hadTaps: boolean
  readonly hasMore: boolean
  readonly dropped: Readonly<Record<string, Dropped>>
}

interface OpenTap {
  readonly tap: Tap
  readonly receive: (batch: TapBatch) => void
}

export class TapQueue {
  readonly #open = new Map<string, OpenTap>()
  /** Ids of the taps that nginx has confirmed last. */
  #confirmed: ReadonlySet<string> = new Set()
  #hasFailed = false
  #isPolling = false

  /** Open a tap, or replace the one with its id. */
  open(tap: Tap, receive: OpenTap['receive']): void {
    this.#open.set(tap.id, { tap, receive })
    if (!this.#isPolling) void this.#poll()
  }

  close(id: string): void {
    this.#open.delete(id)
  }

  async #poll(): Promise<void> {
    this.#isPolling = true
    for (let isLast = false; !isLast || this.#open.size > 0;) {
      isLast = this.#open.size === 0
      const hasMore = await this.#exchange([...this.#open.values()].map(({ tap }) => tap))
      if (!hasMore && !isLast) await delay(POLL_MS, undefined, { ref: false })
    }
    this.#isPolling = false
  }

  /** @returns whether more requests wait */
  async #exchange(taps: readonly Tap[]): Promise<boolean> {
    const taken = await takeRequests(taps).catch(() => null)
    const hasGap = this.#hasFailed || taken?.head.hadTaps === false
    this.#hasFailed = taken === null
    if (taken === null) return false
    for (const tap of taps)
      this.#open.get(tap.id)?.receive({
        tap,
        requests: taken.requests.filter(request => request.taps?.includes(tap.id)),
        skipped: taken.requests.filter(request => request.skippedBy?.includes(tap.id)),
        dropped: taken.head.dropped[tap.id] ?? { reads: 0, writes: 0 },
        hasGap: hasGap && this.#confirmed.has(tap.id)
      })
    this.#confirmed = new Set(taps.map(({ id }) => id))
    return taken.head.hasMore
  }
}

/** Whether nginx reads the whole body of a request before it asks an instance. */
const buffers = ({ streaming, directives }: Route): boolean =>
  !streaming && !directives.some(([name]) => name === 'proxy_request_buffering')

async function takeRequests(taps: readonly Tap[]): Promise<{ head: Head; requests: readonly Line[] }> {
  const sent = taps.map(({ route, ...rest }) => ({ ...rest, route: route.name, buffers: buffers(route) }))
  const { status, text } = await askNginx('PUT', '/taps', JSON.stringify(sent), 'latin1')
  if (status !== 200) throw new Error(`nginx answers with status ${status}`)
  const [head, ...requests] = text.split('\n').map(line => JSON.parse(line) as unknown)
  return { head: head as Head, requests: requests as Line[] }
}
