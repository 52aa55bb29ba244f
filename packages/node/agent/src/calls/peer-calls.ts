/**
 * Calls between agents: requests that only the agent of another node can answer, and the search for a voter that
 * answers one.
 *
 * A handler yields its answer as JSON values, and waits while the caller does not read. A call is answered where it
 * arrives and never forwarded, so there are no loops.
 */
import type { Duplex } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { type Claimant, errorFactory, HivemindError, type NodeId, SharedLimit, sharedErrors } from '@hivemind/base'
import { type BulkWriter, type Net, type NetEvents, netErrorOf } from '@hivemind/net'
import { decodeCall, decodeCallFrame, encodeCall, encodeCallFrame } from '@hivemind/wire'
import { PEER_SHARES } from './shares.ts'

/** @param signal - aborted when the caller does not want the answer any more */
export type CallHandler = (input: unknown, from: NodeId, signal: AbortSignal) => AsyncGenerator<unknown, void, void>

/** Calls of other agents that are answered at the same time. */
const SERVED_MAX = 512
/** An idle connection is closed after nine seconds. */
const IDLE_MS = 3_000
/** Most calls are short, so one that finds no room waits for it. */
const ROOM_WAIT = { tries: 20, pauseMs: 100 } as const

const sharedErrorOf = errorFactory(sharedErrors)

export class PeerCalls {
  readonly #handlers = new Map<string, CallHandler>()
  readonly #calls = new SharedLimit(PEER_SHARES.calls)
  readonly #tunnels = new SharedLimit(PEER_SHARES.tunnels)
  #net: Net | null = null
  #served = 0

  /** Answer calls of a name. */
  handle (name: string, handler: CallHandler): void { this.#handlers.set(name, handler) }

  /** Create the network, and answer the calls that it receives. */
  connect (makeNet: (events: NetEvents) => Net): (events: Omit<NetEvents, 'onCall'>) => Net {
    return events => {
      this.#net = makeNet({ ...events, onTunnel, onCall: async (...call) => await this.#receive(...call) })
      return this.#net
    }
  }

  /**
   * Call the agent of another node. Leaving the loop ends the call.
   *
   * @param large - the answer is large and must not delay other messages
   * @throws {HivemindError} the error of the other agent; HIVE_NET_*, with `changed: no` if it did not get the call
   */
  async * call (
    to: NodeId, name: string, input: unknown, signal: AbortSignal, large = false
  ): AsyncGenerator<unknown, void, void> {
    for await (const bytes of this.#runningNet().call(to, encodeCall({ name, input }), signal, large)) {
      const frame = decodeCallFrame(bytes)
      if (frame.type === 'error') throw new HivemindError(frame.error)
      if (frame.type === 'value') yield frame.value
    }
  }

  /** As `call`, within the share of a caller of the API. @throws {HivemindError} also HIVE_BUSY */
  async * callFor (
    claimant: Claimant, to: NodeId, name: string, input: unknown, signal: AbortSignal
  ): AsyncGenerator<unknown, void, void> {
    const release = await this.#awaitRoom(claimant, to, signal)
    signal.addEventListener('abort', release) // A caller that has left may never resume this generator.
    try {
      yield * this.call(to, name, input, signal)
    } finally {
      signal.removeEventListener('abort', release)
      release()
    }
  }

  async #awaitRoom (claimant: Claimant, to: NodeId, signal: AbortSignal): Promise<() => void> {
    for (let tries = 1; ; tries++) {
      signal.throwIfAborted()
      try {
        return this.#calls.take(claimant, `node ${to}`)
      } catch (error) { if (tries === ROOM_WAIT.tries) throw error }
      await delay(ROOM_WAIT.pauseMs)
    }
  }

  /** The first value of an answer. */
  async ask (to: NodeId, name: string, input: unknown, signal: AbortSignal): Promise<unknown> {
    for await (const value of this.call(to, name, input, signal)) return value
    throw new HivemindError(netErrorOf('HIVE_NET_REFUSED', `${to} ended the call "${name}" without an answer`))
  }

  /**
   * Connect to the role on another node that has issued a ticket.
   *
   * @throws {HivemindError} HIVE_NET_*, HIVE_BUSY
   */
  async tunnel (claimant: Claimant, to: NodeId, ticket: string, signal: AbortSignal): Promise<Duplex> {
    const release = this.#tunnels.take(claimant, `node ${to}`)
    try {
      return (await this.#runningNet().tunnel(to, Buffer.from(ticket), signal)).once('close', release)
    } catch (error) {
      release()
      throw error
    }
  }

  #runningNet (): Net {
    if (this.#net === null) throw new HivemindError(sharedErrorOf('HIVE_AGENT_STOPPING', 'the network is not running'))
    return this.#net
  }

  async #receive (from: NodeId, bytes: Uint8Array, stream: BulkWriter): Promise<void> {
    const { name, input } = decodeCall(bytes)
    this.#served++
    try {
      if (this.#served > SERVED_MAX)
        throw new HivemindError(sharedErrorOf('HIVE_BUSY', `${SERVED_MAX} calls of other agents are in progress`))
      const handler = this.#handlers.get(name)
      if (handler === undefined)
        throw new HivemindError(netErrorOf('HIVE_NET_UNSUPPORTED', `this agent knows no call "${name.slice(0, 40)}"`))
      await answer(handler(input, from, stream.signal), stream)
    } catch (error) {
      if (stream.signal.aborted || !(error instanceof HivemindError)) throw error
      await stream.write(encodeCallFrame({ type: 'error', error: error.details }))
    } finally {
      this.#served--
    }
  }
}

/** The ticket is all the permission that the other node needs. */
function onTunnel (ticket: Uint8Array, tunnel: Duplex): void {
  import('./tunnel-relay.ts')
    .then(({ connectToRole, relay }) => relay(tunnel, connectToRole(Buffer.from(ticket).toString())))
    .catch(() => tunnel.destroy())
}

/** Send what a handler yields, and a sign of life while it yields nothing. */
async function answer (values: AsyncGenerator<unknown, void, void>, stream: BulkWriter): Promise<void> {
  let idle = Promise.resolve()
  const timer = setInterval(() => {
    idle = stream.write(encodeCallFrame({ type: 'idle' })).catch(() => {}) // Then `stream.signal` is aborted.
  }, IDLE_MS)
  try {
    for await (const value of values) {
      await stream.write(encodeCallFrame({ type: 'value', value }))
      timer.refresh()
    }
  } finally {
    clearInterval(timer)
    await idle
  }
}

export interface VoterSearch {
  readonly voters: readonly NodeId[]
  /** The voters to ask first, in this order. */
  readonly first: ReadonlyArray<NodeId | null>
  /** The error when no voter can be reached. @param cause - why the last one was not; null without voters */
  readonly unreached: (cause: HivemindError | null) => HivemindError
  /** Error codes after which the next voter is tried. */
  readonly elsewhere?: ReadonlySet<string>
}

/**
 * Ask one voter after the other, until one is reached.
 *
 * @throws {HivemindError} the error of the voter that was asked last
 */
export async function askVoters <Answer> (
  { voters, first, unreached, elsewhere }: VoterSearch, ask: (voter: NodeId) => Promise<Answer>
): Promise<Answer> {
  const rank = (id: NodeId): number => first.includes(id) ? first.indexOf(id) : first.length
  let last = unreached(null)
  for (const id of [...voters].sort((one, other) => rank(one) - rank(other))) {
    try {
      return await ask(id)
    } catch (error) {
      if (!(error instanceof HivemindError)) throw error
      if (isUnreached(error)) last = unreached(error)
      else if (elsewhere?.has(error.code) === true) last = error
      else throw error
    }
  }
  throw last
}

/** Whether the other agent did not get the call, so that another one may carry it out. */
const isUnreached = ({ code, details }: HivemindError): boolean =>
  code.startsWith('HIVE_NET_') && details.changed === 'no'

/** How a part of the agent finds the voters, and calls them. */
export interface VoterAccess {
  readonly calls: Pick<PeerCalls, 'handle' | 'call' | 'callFor' | 'tunnel'>
  readonly voters: () => readonly NodeId[]
  readonly leader: () => NodeId | null
}
