/**
 * Appends events exactly once. Concurrent calls share a batch. A batch without a response is sent again with the same
 * session and sequence numbers until its deadline. Source: Raft thesis 6.3.
 *
 * The log shows the session, so others can use up its numbers. Events that have no number yet then get a new session.
 * The others keep theirs, because in a new session they could be appended twice.
 */
import { type ErrorDetails, HivemindError } from '@hivemind/base'
import { randomBytes } from '../credentials/crypto.ts'
import { errorOf } from '../errors.ts'
import { eventJson, spoilsSession, unverifiedError } from '../event.ts'
import { API_LIMITS, API_TIMES, DEADLINE_HEADER } from '../limits.ts'
import { PATHS } from '../paths.ts'
import type { AppendResult } from '../routes/cluster/log.ts'
import type { CallOptions } from '../types.ts'
import { unreachable } from './call.ts'
import { Deadline, pause, retryDelayMs } from './deadline.ts'
import { ConnectionFailed, errorIn, malformed } from './response-errors.ts'
import type { Transport } from './transport.ts'

/** The log position of an event. */
export interface Appended {
  readonly index: number
  readonly term: number
  readonly epoch: number
  readonly txid: string
}

export interface AppendOptions extends CallOptions {
  /** Without a quorum: `fail` immediately with HIVE_DEGRADED (default), or `wait` until the deadline. */
  readonly whileDegraded?: 'fail' | 'wait'
}

/** An event without a final outcome. */
interface PendingEvent {
  readonly json: string
  readonly deadlineMs: number
  readonly deadlineAt: number
  readonly waitsForQuorum: boolean
  /** Empty until it is first sent, and constant from then on. */
  session: string
  /** Its number in the session; 0 until it is first sent, and constant from then on. */
  sequence: number
  /** Whether a request with the event is in progress. */
  inFlight: boolean
  /** Whether an earlier request may have appended the event. */
  ambiguous: boolean
  last: ErrorDetails | null
  settled: boolean
  readonly settle: (outcome: Appended | HivemindError) => void
}

/** Events of one session with consecutive sequence numbers. */
type Run = readonly [PendingEvent, ...PendingEvent[]]

const newSession = (): string => randomBytes(16).toString('hex')

export class Appender {
  readonly #transport: Transport
  readonly #closing: AbortSignal
  #session = newSession()
  /** A new session continues the numbers, so one window covers all batches in flight. */
  #sequence = 0
  #queue: PendingEvent[] = []
  #scheduled = false
  /** When the last batch was sent. */
  #sentAt = 0
  #gathering: NodeJS.Timeout | null = null
  /** The earliest deadline that the timer covers. */
  #watchedAt = Number.POSITIVE_INFINITY
  #watching: NodeJS.Timeout | null = null
  /** Batches in flight, oldest first. */
  readonly #batches = new Set<readonly PendingEvent[]>()

  constructor(transport: Transport, closing: AbortSignal) {
    this.#transport = transport
    this.#closing = closing
    closing.addEventListener('abort', () => {
      if (this.#gathering !== null) clearTimeout(this.#gathering)
      if (this.#watching !== null) clearTimeout(this.#watching)
      for (const event of [...this.#queue, ...[...this.#batches].flat()]) this.#giveUp(event, 'cancelled')
    })
  }

  async append(
    { type, payload }: { readonly type: string; readonly payload: unknown },
    options: AppendOptions & { readonly deadlineMs: number }
  ): Promise<Appended> {
    const { promise, resolve, reject } = Promise.withResolvers<Appended>()
    const json = `{"type":${JSON.stringify(type)},"payload":${eventJson(type, payload)}}`
    const { deadlineMs, signal } = options
    const cancel = (): void => this.#giveUp(event, 'cancelled')
    const settle = (outcome: Appended | HivemindError): void => {
      if (event.settled) return
      event.settled = true
      signal?.removeEventListener('abort', cancel)
      if (outcome instanceof HivemindError) reject(outcome)
      else resolve(outcome)
    }
    const event: PendingEvent = {
      json,
      deadlineMs,
      deadlineAt: performance.now() + deadlineMs,
      waitsForQuorum: options.whileDegraded === 'wait',
      session: '',
      sequence: 0,
      inFlight: false,
      ambiguous: false,
      last: null,
      settled: false,
      settle
    }
    if (signal?.aborted || this.#closing.aborted) cancel()
    else signal?.addEventListener('abort', cancel)
    this.#queue.push(event)
    this.#watch(event.deadlineAt + API_TIMES.graceMs)
    this.#schedule()
    return await promise
  }

  /** A single timer covers all deadlines. It is only reset for an earlier one, which is rare. */
  #watch(giveUpAt: number): void {
    if (giveUpAt >= this.#watchedAt) return
    if (this.#watching !== null) clearTimeout(this.#watching)
    this.#watchedAt = giveUpAt
    this.#watching = setTimeout(
      () => {
        this.#watchedAt = Number.POSITIVE_INFINITY
        this.#watching = null
        for (const event of [...this.#queue, ...[...this.#batches].flat()].filter(({ settled }) => !settled)) {
          const at = event.deadlineAt + API_TIMES.graceMs
          if (at <= performance.now()) this.#giveUp(event, 'deadline')
          else this.#watch(at)
        }
      },
      Math.ceil(Math.max(0, giveUpAt - performance.now()))
    )
    this.#watching.unref() // A pending event keeps the process alive through its connection.
  }

  /** Dispatch after the current turn of the event loop, so that its calls share a batch. */
  #schedule(): void {
    if (this.#scheduled) return
    this.#scheduled = true
    setImmediate(() => {
      this.#scheduled = false
      while (this.#mayDispatch()) void this.#deliver(this.#take())
    })
  }

  /**
   * Send immediately if nothing is in flight. Otherwise, wait until the batch is full or a short time has passed, as in
   * Nagle's algorithm (RFC 896). The cost of a batch hardly depends on its size, so this is faster under load.
   */
  #mayDispatch(): boolean {
    if (this.#batches.size >= API_LIMITS.appendsInFlightMax) return false
    this.#queue = this.#queue.filter(event => !event.settled)
    if (this.#queue.length === 0) return false
    if (this.#batches.size > 0 && this.#queue.length < API_LIMITS.batchEventsMax && this.#isCollecting()) return false
    const [oldest] = this.#batches
    const first = oldest?.[0]?.sequence ?? this.#sequence
    return this.#sequence + API_LIMITS.batchEventsMax - first <= API_LIMITS.sequenceWindow
  }

  /** Whether to keep collecting events, because the last batch was sent a moment ago. Schedules the next check. */
  #isCollecting(): boolean {
    const leftMs = this.#sentAt + API_TIMES.gatherMs - performance.now()
    if (leftMs <= 0) return false
    this.#gathering ??= setTimeout(() => {
      this.#gathering = null
      this.#schedule()
    }, leftMs)
    return true
  }

  /** Take a batch from the queue and number its events. */
  #take(): readonly PendingEvent[] {
    this.#sentAt = performance.now()
    let bytes = 0
    let count = 0
    for (const { json } of this.#queue) {
      bytes += json.length
      if (count > 0 && (count === API_LIMITS.batchEventsMax || bytes > API_LIMITS.batchBytesMax)) break
      count++
    }
    const batch = this.#queue.splice(0, count)
    for (const event of batch) {
      event.session = this.#session
      event.sequence = ++this.#sequence
    }
    this.#batches.add(batch)
    return batch
  }

  /** Send a batch until all of its events have an outcome. */
  async #deliver(batch: readonly PendingEvent[]): Promise<void> {
    for (let attempt = 0; ; attempt++) {
      for (const run of contiguous(batch.filter(event => !event.settled))) await this.#attempt(run)
      if (batch.every(event => event.settled)) break
      await pause(retryDelayMs(attempt, API_TIMES.backoffMs, API_TIMES.backoffMsMax), this.#closing)
    }
    this.#batches.delete(batch)
    this.#schedule()
  }

  async #attempt(run: Run): Promise<void> {
    for (const event of run) event.inFlight = true
    try {
      const results = await this.#send(run)
      for (const [at, event] of run.entries()) this.#resolve(event, results[at])
    } catch (fault) {
      for (const event of run) this.#failed(event, fault)
    }
    for (const event of run) event.inFlight = false
  }

  async #send(run: Run): Promise<readonly AppendResult[]> {
    const head = `"session":"${run[0].session}","sequence":${run[0].sequence}`
    const body = [`{${head},"events":[`, ...run.map(({ json }, at) => (at === 0 ? json : `,${json}`)), ']}']
    const leftMs = Math.max(1, Math.ceil(Math.max(...run.map(event => event.deadlineAt)) - performance.now()))
    const deadline = new Deadline(leftMs, API_TIMES.graceMs, this.#closing)
    const answer = await this.#ask(body, leftMs, deadline.signal).finally(() => deadline.clear())
    const results = (answer as { items?: unknown } | null)?.items
    if (!Array.isArray(results) || results.length !== run.length) {
      throw malformed(`${run.length} events were sent, but the number of results differs`)
    }
    return results as AppendResult[]
  }

  #ask(body: readonly string[], deadlineMs: number, signal: AbortSignal): Promise<unknown> {
    const answer = this.#transport.callRpc({ name: 'log-append', body, deadlineMs }, signal)
    if (answer !== null) return answer
    const { method, path } = PATHS['log-append']
    const headers = { [DEADLINE_HEADER]: String(deadlineMs) }
    return this.#transport.request({ method, path, body: body.join(''), headers }, signal)
  }

  #resolve(event: PendingEvent, result: AppendResult | undefined): void {
    if (result === undefined) return
    if (result.type === 'refused') return this.#rejected(event, errorIn(result.problem), true)
    if (result.unverified === true && !event.ambiguous)
      return this.#rejected(event, unverifiedError(result.index), true)
    const { index, term, epoch, txid } = result
    event.settle({ index, term, epoch, txid })
  }

  #failed(event: PendingEvent, fault: unknown): void {
    if (fault instanceof HivemindError) return this.#rejected(event, fault.details, false)
    if (!(fault instanceof ConnectionFailed)) {
      const error = errorOf('HIVE_UNKNOWN_OUTCOME', `the client failed: ${String(fault)}`)
      return event.settle(new HivemindError(error, { cause: fault }))
    }
    // The timer of the request may fire before that of the event, and must not give another error.
    if (fault.sent && performance.now() >= event.deadlineAt) return this.#giveUp(event, 'deadline')
    if (fault.sent) event.ambiguous = true
    else event.last = unreachable(fault).details
    if (!this.#transport.reached && !fault.sent) event.settle(unreachable(fault))
  }

  /**
   * Fail an event, unless the error allows another attempt.
   *
   * @param applied - whether the error is about this event and not about the whole request. A final `no` then also
   *   resolves an ambiguous earlier attempt: if that had been appended, the session would have returned its result.
   */
  #rejected(event: PendingEvent, error: ErrorDetails, applied: boolean): void {
    event.last = error
    if (spoilsSession(error) && event.session === this.#session) this.#session = newSession()
    if (error.changed === 'unknown') event.ambiguous = true
    const degraded = error.code === 'HIVE_DEGRADED'
    const again = degraded ? event.waitsForQuorum : error.retry === 'yes'
    if (again) return
    const sure = applied && error.changed === 'no' && error.retry === 'no'
    event.settle(new HivemindError(event.ambiguous && !sure ? { ...error, changed: 'unknown' } : error))
  }

  /** Fail an event whose caller no longer waits. The error says whether the event may have been appended. */
  #giveUp(event: PendingEvent, why: 'deadline' | 'cancelled'): void {
    const unsure = event.ambiguous || event.inFlight
    const { last, deadlineMs } = event
    const told = last === null ? '' : `; last error: ${last.message}`
    const end = (error: ErrorDetails): void => event.settle(new HivemindError(error))
    const changed = unsure ? 'unknown' : 'no'
    if (why === 'cancelled') {
      return end(errorOf('HIVE_CANCELLED', `the caller cancelled the append${told}`, { changed }))
    }
    if (event.ambiguous) {
      return end(
        errorOf(
          'HIVE_UNKNOWN_OUTCOME',
          `a response was lost, and no retry within ${deadlineMs} ms could determine ` + `the outcome${told}`
        )
      )
    }
    if (!unsure && last !== null) return end(last)
    end(errorOf('HIVE_TIMEOUT', `no response to the append within ${deadlineMs} ms${told}`, { changed }))
  }
}

/** Split events into runs with consecutive sequence numbers. */
function contiguous(events: readonly PendingEvent[]): readonly Run[] {
  const runs: Array<[PendingEvent, ...PendingEvent[]]> = []
  for (const event of events) {
    const run = runs.at(-1)
    if (run?.at(-1)?.sequence === event.sequence - 1) run.push(event)
    else runs.push([event])
  }
  return runs
}
