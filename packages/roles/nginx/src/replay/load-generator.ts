/**
 * The client side of a load test: sends requests without waiting for earlier answers, and counts their statuses and
 * times.
 */
import { type RecordedRequest, SAFE_METHODS } from '@hivemind/contracts'
import { type Destination, LoadTestAgent, RequestTimeout, sendRequest } from '../http-sender.ts'
import { quantileOfCounts } from '../monitoring/wait-reports.ts'

export type Outgoing = Pick<RecordedRequest, 'method' | 'path' | 'headers' | 'body'>

/** A status and the time until the first byte of the answer, or why there is none. */
export type Outcome = { readonly status: number; readonly ms: number } | { readonly cause: string }

/** By this header, instances can tell a load test from the requests of users. */
const REPLAY_HEADERS = { 'x-hivemind-replay': '1' }
const CAUSES: Readonly<Record<string, string>> = { ECONNREFUSED: 'refused', ECONNRESET: 'reset', EPIPE: 'reset' }
/** These errors mean that this node has run out of something, so they are not the instance's fault. */
export const OWN_CAUSES: readonly string[] = ['EMFILE', 'ENFILE', 'EADDRNOTAVAIL', 'ENOBUFS', 'ENOMEM']
/** The limit for the headers of an answer. It is no lower than that of nginx. */
const HEADER_BYTES_MAX = 65_536
/** The limit for the size of all open requests, each of which stays in memory until its answer has ended. */
const OPEN_CHARACTERS_MAX = 32 * 1_024 * 1_024

const charactersOf = ({ path, headers = {}, body = '' }: Outgoing): number =>
  Object.entries(headers).reduce((sum, [name, value]) => sum + name.length + value.length, path.length + body.length)

export class LoadGenerator {
  readonly #agent: LoadTestAgent
  readonly #timeoutMs: number
  #open = 0
  #openCharacters = 0
  #isClosed = false

  constructor(to: Destination, timeoutMs: number) {
    this.#agent = new LoadTestAgent(to)
    this.#timeoutMs = timeoutMs
  }

  get open(): number {
    return this.#open
  }
  /** Whether the open requests take all the memory that they may. */
  get isFull(): boolean {
    return this.#openCharacters >= OPEN_CHARACTERS_MAX
  }

  /** Resolves when the answer has ended. It never rejects. */
  async send(outgoing: Outgoing): Promise<Outcome> {
    const characters = charactersOf(outgoing)
    this.#open++
    this.#openCharacters += characters
    try {
      return await this.#exchange(outgoing)
    } catch (error) {
      const { code = 'error' } = error as NodeJS.ErrnoException
      return { cause: error instanceof RequestTimeout ? 'timeout' : (CAUSES[code] ?? code) }
    } finally {
      this.#open--
      this.#openCharacters -= characters
    }
  }

  async #exchange({ method, path, headers: recorded, body: base64 }: Outgoing): Promise<Outcome> {
    const body = base64 === undefined ? undefined : Buffer.from(base64, 'base64')
    const headers = { ...recorded, ...REPLAY_HEADERS, ...(body !== undefined && { 'content-length': body.length }) }
    const transport = { agent: this.#agent }
    const { status, totalMs, message, ended } = await sendRequest(
      transport,
      { method, path, headers, body },
      {
        timeoutMs: this.#timeoutMs,
        headerBytesMax: HEADER_BYTES_MAX,
        retry: ({ code }) =>
          code === 'ECONNRESET' && SAFE_METHODS.includes(method) && !this.#isClosed ? transport : null
      }
    )
    message.resume()
    // An answer may be a stream without an end, so a timeout during its body is no failure.
    return (await ended) === 'broken off' ? { cause: 'broken off' } : { status, ms: totalMs }
  }

  /** Ends the open requests too. */
  close(): void {
    this.#isClosed = true
    this.#agent.destroy()
  }
}

/** Statuses and times of any number of requests. */
export class LoadTally {
  /** The number of requests for each status, or for each cause of a failure. */
  readonly statuses: Record<string, number> = {}
  /** A histogram of response times, with the same classes as in `lua/waits.lua`. */
  readonly #times = new Map<number, number>()
  #maxMs = 0

  add(outcome: Outcome): void {
    const name = 'cause' in outcome ? outcome.cause : outcome.status
    this.statuses[name] = (this.statuses[name] ?? 0) + 1
    if ('ms' in outcome) this.addTime(outcome.ms)
  }

  addTime(ms: number): void {
    const number = Math.ceil(Math.log(Math.max(0.1, ms)) / Math.log(1.05))
    this.#times.set(number, (this.#times.get(number) ?? 0) + 1)
    this.#maxMs = Math.max(this.#maxMs, Math.round(ms * 10) / 10)
  }

  /** @param part - 0.5 for the median, and 1 for the longest time @returns null for fewer than three answers */
  quantile(part: number): number | null {
    const ms = quantileOfCounts(this.#times, part)
    return ms === null ? null : part === 1 ? this.#maxMs : Math.min(ms, this.#maxMs)
  }
}
