/** The balancer's side of `route record`: taps a route, and streams its requests to the caller. */
import { randomUUID } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import {
  RECORDED_BODY_BYTES_MAX,
  type RecordedRequest,
  type RecordingValue,
  recordedRequest
} from '@hivemind/contracts'
import type { Route } from '../routes/route.ts'
import { headersOfClient, withMaskedQuery, withoutCredentials } from './credentials.ts'
import type { TapBatch, TappedRequest, TapQueue } from './tap-queue.ts'

const WAIT_MS = 100
/** The limit for requests that the caller has not read yet. Further requests are counted as dropped. */
const WAITING_CHARACTERS_MAX = 16 * 1_024 * 1_024
/** One value of a streamed answer may have at most 300,000 characters. */
const REQUEST_CHARACTERS_MAX = 280_000

interface RecordingOptions {
  readonly percent: number
  readonly credentials: boolean
  /** Names of the parameters whose values are recorded also without credentials. */
  readonly keepQuery: readonly string[]
}

const masked = (tapped: TappedRequest, keepQuery: readonly string[]): TappedRequest =>
  withoutCredentials({ ...tapped, target: withMaskedQuery(tapped.target, keepQuery) })

/** @returns null for a request that the format cannot express */
function recordedOf(tapped: TappedRequest): RecordedRequest | null {
  const { startMs, endMs, method, host, target: path, status, body } = tapped
  const { host: _host, ...headers } = headersOfClient(tapped)
  const head = { at: startMs, method, host, path, headers, status, ms: endMs - startMs }
  const fits = body !== undefined && body.length <= RECORDED_BODY_BYTES_MAX
  const whole = body === '' || !fits ? head : { ...head, body: Buffer.from(body, 'latin1').toString('base64') }
  const isWhole = fits && JSON.stringify(whole).length <= REQUEST_CHARACTERS_MAX
  const { data } = recordedRequest.safeParse(isWhole ? whole : { ...head, lacksBody: true })
  return data !== undefined && JSON.stringify(data).length <= REQUEST_CHARACTERS_MAX ? data : null
}

export async function* recordRequests(
  queue: TapQueue,
  route: Route,
  { percent, credentials, keepQuery }: RecordingOptions,
  signal: AbortSignal
): AsyncGenerator<RecordingValue, void, void> {
  let [waiting, characters, isOpen]: [RecordingValue[], number, boolean] = [[], 0, false]
  const receive = ({ requests, dropped: { reads, writes } }: TapBatch): void => {
    let dropped = reads + writes
    // nginx samples only reads, so writes are sampled here.
    for (const tapped of requests.filter(({ isRead }) => isRead || Math.random() * 100 < percent)) {
      const hasRoom = characters < WAITING_CHARACTERS_MAX
      const request = hasRoom ? recordedOf(credentials ? tapped : masked(tapped, keepQuery)) : null
      if (request === null) dropped++
      else waiting.push({ request })
      characters += JSON.stringify(request).length
    }
    if (dropped > 0 || !isOpen) waiting.push({ dropped })
    isOpen = true
  }
  const id = randomUUID()
  queue.open({ id, route, percent, writes: true, unsent: true, variables: [] }, receive)
  try {
    while (!signal.aborted) {
      const ready = waiting
      waiting = []
      characters = 0
      yield* ready
      await delay(WAIT_MS)
    }
  } finally {
    queue.close(id)
  }
}
