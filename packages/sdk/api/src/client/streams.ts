/** Streams of the API: following and exporting the log, the progress of a join, broadcasts, and backups. */

import type { IncomingMessage } from 'node:http'
import { HivemindError } from '@hivemind/base'
import { errorOf } from '../errors.ts'
import { API_TIMES } from '../limits.ts'
import { PATHS } from '../paths.ts'
import type { Broadcast } from '../routes/cluster/broadcasts.ts'
import type { Joining } from '../routes/cluster/joining.ts'
import type { Consistency, FollowProgress, FollowStatus, LogRow } from '../routes/cluster/log.ts'
import { requestFor, unreachable } from './call.ts'
import { pause, retryDelayMs } from './deadline.ts'
import { readLines, type ServerEvent, serverEvents } from './event-stream.ts'
import { ConnectionFailed, malformed } from './response-errors.ts'
import { mediaOf, type Transport } from './transport.ts'

export interface StreamOptions {
  /** First index. */
  readonly from?: number | undefined
  readonly signal?: AbortSignal | undefined
}

export interface FollowOptions {
  /** First index; by default only new entries. */
  readonly from?: number
  /** Instead of `from`: continue after this `position` of an entry. Unlike an index, it is checked after a restore. */
  readonly after?: string
  /** Only entries of these types. */
  readonly types?: readonly string[]
  /** Called when `types` has dropped entries. Store the position, so that yours is not compacted. */
  readonly onProgress?: (progress: FollowProgress) => void
  /** Called when the node loses contact with the leader, so that entries may be late, and when it has contact again. */
  readonly onStatus?: (status: FollowStatus) => void
  readonly signal?: AbortSignal
}

/**
 * New log entries without gaps or duplicates, even if the agent restarts. Ends when a signal aborts.
 *
 * @throws {HivemindError} when a retry cannot help, or when the agent has never been reachable
 */
export async function* followLog(
  transport: Transport,
  options: FollowOptions,
  closing: AbortSignal
): AsyncGenerator<LogRow, void, void> {
  const stop = joined(options.signal, closing)
  const cursor = new LogCursor(options)
  for (let attempt = 0; !stop.aborted; attempt++) {
    let isInCursor = false
    try {
      for await (const event of eventsIn(await open(transport, cursor.path(), 'text/event-stream', stop))) {
        isInCursor = true
        const row = cursor.take(event)
        isInCursor = false
        if (row === 'gap') break
        if (row === null) continue
        attempt = 0
        yield row
      }
    } catch (fault) {
      await throwIfFinal(transport, fault, stop)
      if (isInCursor) throw fault // A function of the caller has failed, which no new connection mends.
    }
    if (!stop.aborted) await pause(retryDelayMs(attempt, API_TIMES.backoffMs, API_TIMES.backoffMsMax), stop)
  }
}

/** Where a follower of the log stands: what it asks for when it connects, and what it makes of each event. */
class LogCursor {
  readonly #options: FollowOptions
  #next: number | undefined
  #position: string | undefined
  #hasStarted = false
  #isStale = false

  constructor(options: FollowOptions) {
    this.#options = options
    this.#next = options.from
    this.#position = options.after
  }

  path(): string {
    const from = this.#hasStarted && this.#position !== undefined ? undefined : this.#next
    const query = { from, after: this.#position, positions: 'true', type: this.#options.types?.join() }
    return requestFor('log-follow', { query }).path
  }

  /** @returns the entry for the caller, if the event has one; `gap` if the connection has left entries out */
  take({ event, data }: ServerEvent): LogRow | 'gap' | null {
    if (event === 'entry') return this.#takeEntry(JSON.parse(data) as LogRow)
    if (event === 'start') this.#takeStart(JSON.parse(data))
    if (event === 'progress') this.#takeProgress(JSON.parse(data) as FollowProgress)
    if (event === 'status') this.#takeStatus(JSON.parse(data) as FollowStatus)
    return null
  }

  #takeEntry(row: LogRow): LogRow | 'gap' | null {
    const { types } = this.#options
    const expected = this.#next ?? row.index
    if (row.index < expected) return null
    if (row.index > expected && types === undefined) return 'gap'
    this.#next = row.index + 1
    this.#position = row.position
    return types === undefined || types.includes(row.type) ? row : null
  }

  #takeStart({ next, position }: { readonly next: number; readonly position?: string }): void {
    this.#hasStarted = true
    this.#next ??= next
    this.#position ??= position
  }

  #takeProgress(progress: FollowProgress): void {
    this.#next = progress.index + 1
    this.#position = progress.position
    this.#options.onProgress?.(progress)
  }

  #takeStatus(status: FollowStatus): void {
    if (status.stale === this.#isStale) return
    this.#isStale = status.stale
    this.#options.onStatus?.(status)
  }
}

/** Progress of a join; ends when the node is ready or rejected, or a signal aborts. */
export async function* followJoining(
  transport: Transport,
  signal: AbortSignal | undefined,
  closing: AbortSignal
): AsyncGenerator<Joining, void, void> {
  const stop = joined(signal, closing)
  for (let attempt = 0; !stop.aborted; attempt++) {
    try {
      for await (const { event, data } of events(transport, PATHS['joining-follow'].path, stop)) {
        if (event !== 'joining') continue
        const joining = JSON.parse(data) as Joining
        attempt = 0
        yield joining
        if (joining.step === 'ready' || joining.step === 'refused') return
      }
    } catch (fault) {
      await throwIfFinal(transport, fault, stop)
    }
    if (!stop.aborted) await pause(retryDelayMs(attempt, API_TIMES.backoffMs, API_TIMES.backoffMsMax), stop)
  }
}

/** Broadcasts that reach the agent. Those that come while the client reconnects are lost. Ends when a signal aborts. */
export async function* watchBroadcasts(
  transport: Transport,
  topic: string,
  signal: AbortSignal | undefined,
  closing: AbortSignal
): AsyncGenerator<Broadcast, void, void> {
  const stop = joined(signal, closing)
  const { path } = requestFor('broadcast-watch', { params: { topic } })
  for (let attempt = 0; !stop.aborted; attempt++) {
    try {
      for await (const { event, data } of events(transport, path, stop)) {
        attempt = 0
        if (event === 'broadcast') yield JSON.parse(data) as Broadcast
      }
    } catch (fault) {
      await throwIfFinal(transport, fault, stop)
    }
    if (!stop.aborted) await pause(retryDelayMs(attempt, API_TIMES.backoffMs, API_TIMES.backoffMsMax), stop)
  }
}

/**
 * All entries from an index to the one that was applied last when the request arrived.
 *
 * @throws {HivemindError} HIVE_AGENT_UNREACHABLE with the last index when the stream ends early
 */
export async function* exportLog(
  transport: Transport,
  options: StreamOptions & { readonly consistency?: Consistency | undefined },
  closing: AbortSignal
): AsyncGenerator<LogRow, void, void> {
  const stop = joined(options.signal, closing)
  const { from, consistency } = options
  const { path } = requestFor('log-read', { query: { from, consistency } })
  let last = 0
  try {
    const response = await open(transport, path, 'application/x-ndjson', stop)
    for await (const line of readLines(response as AsyncIterable<Buffer>)) {
      const row = JSON.parse(line) as LogRow
      last = row.index
      yield row
    }
  } catch (fault) {
    if (stop.aborted) {
      throw new HivemindError(
        errorOf('HIVE_CANCELLED', `the export was cancelled after index ${last}`, { changed: 'no' }),
        { cause: fault }
      )
    }
    if (fault instanceof ConnectionFailed) throw unreachable(fault)
    if (fault instanceof HivemindError) throw fault
    throw new HivemindError(errorOf('HIVE_AGENT_UNREACHABLE', `the export ended early after index ${last}`), {
      cause: fault
    })
  }
}

/**
 * The bytes of a backup, as the agent produces them. Only the backup's last section proves that it is complete.
 *
 *
 * @throws {HivemindError} HIVE_AGENT_UNREACHABLE when the stream ended early; HIVE_CANCELLED
 */
export async function* readBackup(
  transport: Transport,
  signal: AbortSignal | undefined,
  closing: AbortSignal
): AsyncGenerator<Uint8Array, void, void> {
  const stop = joined(signal, closing)
  try {
    const response = await open(transport, PATHS['backup-save'].path, 'application/octet-stream', stop)
    yield* response as AsyncIterable<Buffer>
  } catch (fault) {
    if (stop.aborted)
      throw new HivemindError(errorOf('HIVE_CANCELLED', 'backup cancelled', { changed: 'no' }), { cause: fault })
    if (fault instanceof ConnectionFailed) throw unreachable(fault)
    if (fault instanceof HivemindError) throw fault
    throw new HivemindError(errorOf('HIVE_AGENT_UNREACHABLE', 'the backup ended early'), { cause: fault })
  }
}

/** Server-sent events of a route, until the stream ends or is idle for too long. */
async function* events(transport: Transport, path: string, stop: AbortSignal): AsyncGenerator<ServerEvent, void, void> {
  yield* eventsIn(await open(transport, path, 'text/event-stream', stop))
}

async function* eventsIn(response: IncomingMessage): AsyncGenerator<ServerEvent, void, void> {
  const silence = setTimeout(
    () => response.destroy(new Error(`no data for ${API_TIMES.silenceMs} ms`)),
    API_TIMES.silenceMs
  )
  response.on('data', () => silence.refresh()).pause()
  // Not in `finally`, which is never reached if the caller only closes the client.
  response.once('close', () => clearTimeout(silence))
  try {
    yield* serverEvents(response as AsyncIterable<Buffer>)
  } finally {
    response.destroy()
  }
}

async function open(transport: Transport, path: string, accept: string, stop: AbortSignal): Promise<IncomingMessage> {
  const response = await transport.open({ method: 'GET', path, headers: { accept } }, stop)
  if (response.statusCode === 200 && mediaOf(response) === accept) return response
  throw await transport.errorIn(response)
}

/** Rethrow an error unless a retry may help. */
async function throwIfFinal(transport: Transport, fault: unknown, stop: AbortSignal): Promise<void> {
  if (stop.aborted) return
  if (fault instanceof SyntaxError) throw malformed('an event is not JSON', fault)
  if (fault instanceof HivemindError && fault.details.retry === 'no') throw fault
  if (fault instanceof ConnectionFailed && !transport.reached) throw unreachable(fault)
}

const joined = (signal: AbortSignal | undefined, closing: AbortSignal): AbortSignal =>
  signal === undefined ? closing : AbortSignal.any([signal, closing])
