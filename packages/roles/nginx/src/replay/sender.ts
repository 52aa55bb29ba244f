/** Sends requests without waiting for earlier answers, and counts how they end. */
import { Agent, type ClientRequest, type ClientRequestArgs, type IncomingMessage, request } from 'node:http'
import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import { type ConnectionOptions, connect as connectSecurely } from 'node:tls'
import { type RecordedRequest, SAFE_METHODS } from '@hivemind/contracts'
import type { Endpoint } from '@hivemind/system'
import { quantileOfCounts } from '../baselines/wait-reports.ts'

export interface Destination extends Endpoint {
  /** Null for plain HTTP. */
  readonly tls: Pick<ConnectionOptions, 'servername' | 'ca' | 'rejectUnauthorized'> | null
  /** Whether a connection must begin with the PROXY protocol. */
  readonly proxyProtocol?: boolean
}

export type Outgoing = Pick<RecordedRequest, 'method' | 'path' | 'headers' | 'body'>

/** A status and the time until the first byte of the answer, or why there is none. */
export type Outcome = { readonly status: number, readonly ms: number } | { readonly cause: string }

/** Instances can tell these requests from those of people. */
const MARK = { 'x-hivemind-replay': '1' }
const CAUSES: Readonly<Record<string, string>> = { ECONNREFUSED: 'refused', ECONNRESET: 'reset', EPIPE: 'reset' }
/** What only this node can lack. */
export const OWN_CAUSES: readonly string[] = ['EMFILE', 'ENFILE', 'EADDRNOTAVAIL', 'ENOBUFS', 'ENOMEM']
/** As nginx takes from instances. */
const HEADER_BYTES_MAX = 65_536
/** Of all open requests. Each is in memory until its answer has ended. */
const OPEN_CHARACTERS_MAX = 32 * 1_024 * 1_024

const charactersOf = ({ path, headers = {}, body = '' }: Outgoing): number =>
  Object.entries(headers).reduce((sum, [name, value]) => sum + name.length + value.length, path.length + body.length)

class Connections extends Agent {
  readonly #to: Destination

  constructor (to: Destination) {
    super({ keepAlive: true, maxFreeSockets: 1_024 })
    this.#to = to
  }

  override createConnection (_: ClientRequestArgs): Duplex {
    const { host, port, tls, proxyProtocol } = this.#to
    const socket = connect({ host, port, noDelay: true })
    if (proxyProtocol === true) socket.write('PROXY UNKNOWN\r\n')
    return tls === null ? socket : connectSecurely({ ...tls, host, socket })
  }
}

export class Sender {
  readonly #agent: Connections
  readonly #timeoutMs: number
  readonly #open = new Set<ClientRequest>()
  #openCharacters = 0
  #isClosed = false

  constructor (to: Destination, timeoutMs: number) {
    this.#agent = new Connections(to)
    this.#timeoutMs = timeoutMs
  }

  get open (): number { return this.#open.size }
  /** Whether the open requests take all the memory that they may. */
  get isFull (): boolean { return this.#openCharacters >= OPEN_CHARACTERS_MAX }

  /** Resolves when the answer has ended. It never rejects. */
  async send (outgoing: Outgoing): Promise<Outcome> {
    const { method, path, headers, body } = outgoing
    const content = body === undefined ? undefined : Buffer.from(body, 'base64')
    const [startedMs, characters] = [performance.now(), charactersOf(outgoing)]
    return await new Promise<Outcome>(resolve => {
      const asked = request({
        agent: this.#agent, method, path, maxHeaderSize: HEADER_BYTES_MAX,
        headers: { ...headers, ...MARK, ...content !== undefined && { 'content-length': content.length } }
      })
      let [outcome, begun]: [Outcome?, IncomingMessage?] = []
      // An answer that has begun may be a stream without an end.
      const timer = setTimeout(() => {
        outcome ??= { cause: 'timeout' }
        isTimedOut = true
        asked.destroy()
      }, this.#timeoutMs)
      let [mayRepeat, isTimedOut] = [false, false]
      this.#open.add(asked)
      this.#openCharacters += characters
      asked
        .on('response', answer => {
          outcome = { status: answer.statusCode ?? 0, ms: performance.now() - startedMs }
          begun = answer.on('error', () => {}).resume()
        })
        .on('error', ({ code = 'error' }: NodeJS.ErrnoException) => {
          // The server has closed an idle connection just then (RFC 9112, 9.3.1).
          mayRepeat =
            outcome === undefined && asked.reusedSocket && code === 'ECONNRESET' && SAFE_METHODS.includes(method)
          outcome ??= { cause: CAUSES[code] ?? code }
        })
        .on('close', () => {
          clearTimeout(timer)
          this.#open.delete(asked)
          this.#openCharacters -= characters
          if (begun?.complete === false && !isTimedOut) outcome = { cause: 'broken off' }
          resolve(mayRepeat && !this.#isClosed ? this.send(outgoing) : (outcome ?? { cause: 'reset' }))
        })
        .end(content)
    }).catch((error: NodeJS.ErrnoException) => ({ cause: error.code ?? 'error' }))
  }

  /** Ends the open requests too. */
  close (): void {
    this.#isClosed = true
    this.#agent.destroy()
  }
}

/** Statuses and times of any number of requests. */
export class Tally {
  /** By the status, or the cause. */
  readonly statuses: Record<string, number> = {}
  /** By class, as in waits.lua. */
  readonly #times = new Map<number, number>()
  #maxMs = 0

  add (outcome: Outcome): void {
    const name = 'cause' in outcome ? outcome.cause : outcome.status
    this.statuses[name] = (this.statuses[name] ?? 0) + 1
    if ('ms' in outcome) this.addTime(outcome.ms)
  }

  addTime (ms: number): void {
    const number = Math.ceil(Math.log(Math.max(0.1, ms)) / Math.log(1.05))
    this.#times.set(number, (this.#times.get(number) ?? 0) + 1)
    this.#maxMs = Math.max(this.#maxMs, Math.round(ms * 10) / 10)
  }

  /** @param part - 0.5 for the median, and 1 for the longest time @returns null for fewer than three answers */
  quantile (part: number): number | null {
    const ms = quantileOfCounts(this.#times, part)
    return ms === null ? null : part === 1 ? this.#maxMs : Math.min(ms, this.#maxMs)
  }
}
