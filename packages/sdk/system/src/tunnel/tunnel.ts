/**
 * A tunnel: bytes in both directions between a client and a role. See packages/sdk/system/src/tunnel/README.md.
 *
 * Agents only relay its connection. Windows and heartbeats go from end to end, and both ends always read, so a
 * heartbeat never waits behind a slow reader.
 */
import { hash } from 'node:crypto'
import { EventEmitter, setMaxListeners } from 'node:events'
import type { Duplex } from 'node:stream'
import { finished } from 'node:stream/promises'
import { type ErrorDetails, EXIT, errorFactory, HivemindError, sharedErrors } from '@hivemind/base'
import { encodeFrame, FRAME, type Frame, FrameReader } from './frames.ts'
import { Lane } from './lane.ts'

/** Agents close a connection between them that is idle for nine seconds. */
const HEARTBEAT_MS = 3_000
/** After this silence, the other end counts as lost. */
export const SILENCE_MS = 45_000
/** Both ends always read, so only a few frames wait for the connection: credits, heartbeats and notes. */
const UNSENT_FRAMES_MAX = 1_024

/** What an ask answers to offer a tunnel. The ticket is secret, and opens the tunnel once. */
export interface TunnelOffer {
  readonly ticket: string
}

/** The abstract Unix socket on which a role waits for a ticket. Every account can list these names, hence the hash. */
export const socketOf = (ticket: string): string => `\0hivemind-tunnel-${hash('sha256', ticket)}`

const errorOf = errorFactory(sharedErrors)
const cut = (message: string): HivemindError => new HivemindError(errorOf('HIVE_TUNNEL_CUT', message))
const jsonOf = (value: unknown): Buffer => Buffer.from(JSON.stringify(value ?? null))

/** One end. It emits the notes of the other end, which are small values that overtake unread bytes. */
export class Tunnel extends EventEmitter<{ note: [value: unknown] }> {
  readonly #connection: Duplex
  readonly #lanes = [this.#newLane(0), this.#newLane(1)] as const
  readonly #reader = new FrameReader()
  readonly #closed = new AbortController()
  readonly #outcome = Promise.withResolvers<unknown>()
  readonly #heartbeat = setInterval(() => this.#beat(), HEARTBEAT_MS).unref()
  /** Counted in beats, so that a process that was suspended itself does not blame the other end. */
  #silentMs = 0
  #unsentFrames = 0

  /** The other end, as errors name it. */
  readonly peer: string
  /** `end()` closes only this direction. It is destroyed with the error of `result`. */
  readonly data: Duplex = this.#lanes[0]
  readonly stderr: Duplex = this.#lanes[1]
  /** What the role has passed to `finish` or `fail`. It may settle before all bytes have been read. */
  readonly result = this.#outcome.promise
  /** Aborted when the connection has closed, for whatever reason. */
  readonly signal: AbortSignal = this.#closed.signal

  constructor(connection: Duplex, peer: string) {
    super()
    this.#connection = connection
    this.peer = peer
    setMaxListeners(0, this.signal) // Each frame listens until the connection has taken it.
    this.result.catch(() => {}) // A role does not wait for it.
    for (const event of ['end', 'error', 'close'])
      connection.on(event, () => this.close(cut(`the connection to ${peer} has ended`)))
    connection.on('data', (chunk: Buffer) => this.#read(chunk)).resume()
  }

  note(value: unknown): void {
    void this.#send(FRAME.note, 0, jsonOf(value))
  }

  /** For the role: send the result behind all output. The client then closes, so no relay drops what is under way. */
  async finish(result: unknown): Promise<void> {
    await Promise.allSettled(this.#lanes.map(async lane => await finished(lane.end().resume(), { readable: false })))
    await this.#send(FRAME.result, 0, jsonOf(result))
  }

  /** For the role: end with an error. */
  fail({ message, ...details }: ErrorDetails): void {
    void this.#send(FRAME.failure, 0, jsonOf({ ...details, message: message.slice(0, 4_000) }))
  }

  /** Give up, unless the result has come. */
  close(reason: Error = cut(`the tunnel to ${this.peer} was closed`)): void {
    if (this.signal.aborted) return
    this.#outcome.reject(reason)
    for (const lane of this.#lanes) lane.destroy(reason)
    this.#disconnect()
  }

  #newLane(number: number): Lane {
    return new Lane(async (type, body) => await this.#send(type, number, body))
  }

  async #send(...frame: Parameters<typeof encodeFrame>): Promise<void> {
    if (this.signal.aborted) return
    if (++this.#unsentFrames > UNSENT_FRAMES_MAX)
      return this.close(cut(`${this.peer} is not reading from its connection`))
    const { promise, resolve } = Promise.withResolvers<unknown>()
    this.#connection.write(encodeFrame(...frame), resolve)
    this.signal.addEventListener('abort', resolve)
    await promise
    this.#unsentFrames--
    this.signal.removeEventListener('abort', resolve)
  }

  #read(chunk: Buffer): void {
    this.#silentMs = 0
    try {
      for (const frame of this.#reader.take(chunk)) this.#receive(frame)
    } catch (cause) {
      this.close(cut(`${this.peer} has broken the protocol: ${(cause as Error).message}`))
    }
  }

  /** Frames of an unknown type or lane are ignored, so that a later release can add some. */
  #receive(frame: Frame): void {
    const value = (): unknown => JSON.parse(frame.body.toString())
    if (frame.type === FRAME.note) this.emit('note', value())
    else if (frame.type === FRAME.failure) this.close(failureIn(value()))
    else if (frame.type === FRAME.result) {
      this.#outcome.resolve(value())
      this.#disconnect()
      for (const lane of this.#lanes) lane.conclude()
    } else this.#lanes[frame.lane]?.receive(frame)
  }

  #beat(): void {
    this.#silentMs += HEARTBEAT_MS
    if (this.#silentMs < SILENCE_MS) void this.#send(FRAME.heartbeat)
    else this.close(cut(`${this.peer} has been silent for ${this.#silentMs / 1_000} seconds`))
  }

  #disconnect(): void {
    clearInterval(this.#heartbeat)
    this.#connection.destroy()
    this.#closed.abort()
  }
}

/** The other end is a stranger, so its error can be neither a success nor anything but text. */
function failureIn(value: unknown): HivemindError {
  const { code, message, hint, exit, changed } = Object(value) as Partial<Record<string, unknown>>
  if (typeof code !== 'string' || !/^HIVE_\w+$/.test(code)) throw new Error('its error has no code')
  return new HivemindError({
    code: code as ErrorDetails['code'],
    message: String(message),
    hint: String(hint),
    status: 502,
    retry: 'no',
    exit: Object.values(EXIT).find(known => known === exit) || EXIT.failure,
    changed: changed === 'no' ? 'no' : 'unknown'
  })
}
