/**
 * Calls between agents: requests that only the agent of another node can answer, and the search for a voter that
 * answers one.
 *
 * A handler yields its answer as JSON values, and waits while the caller does not read. A call to a member that cannot
 * be dialled passes through one voter (forwarding.ts), and no further, so there are no loops.
 */
import type { Duplex } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { type Claimant, errorFactory, HivemindError, type NodeId, SharedLimit, sharedErrors } from '@hivemind/base'
import { type BulkWriter, type Net, type NetEvents, netErrorOf } from '@hivemind/net'
import { type CallMessage, decodeCall, decodeCallFrame, encodeCall, encodeCallFrame } from '@hivemind/wire'
import {
  acceptsForwarded, FORWARD, FORWARDED, forwardersTo, forwardsTo, isForwardable, type Membership, readWrappedCall,
  unwrapTicket, withNodeNames, wrapTicket
} from './forwarding.ts'
import { PEER_SHARES } from './shares.ts'

/** @param signal - aborted when the caller does not want the answer any more */
export type CallHandler = (input: unknown, from: NodeId, signal: AbortSignal) => AsyncGenerator<unknown, void, void>

type Values = ReturnType<CallHandler>

/** Calls of other agents that are answered at the same time. */
const SERVED_MAX = 512
/** An idle connection is closed after nine seconds. */
const IDLE_MS = 3_000
/** Most calls are short, so one that finds no room waits for it. */
const ROOM_WAIT = { tries: 20, pauseMs: 100 } as const

/** Every agent answers it, so it shows whether a voter reaches a node. */
const PATH_CHECK: CallMessage = { name: 'roll-call', input: null }

/** A node counts as no admin, so that what passes through a voter leaves room for other calls. */
const claimantOfNode = (id: NodeId): Claimant => ({ actor: `node ${id}`, isAdmin: false })

const sharedErrorOf = errorFactory(sharedErrors)

export class PeerCalls {
  readonly #handlers = new Map<string, CallHandler>()
  readonly #calls = new SharedLimit(PEER_SHARES.calls)
  readonly #tunnels = new SharedLimit(PEER_SHARES.tunnels)
  readonly #forwardedCalls = new SharedLimit(PEER_SHARES.forwardedCalls)
  readonly #forwardedTunnels = new SharedLimit(PEER_SHARES.forwardedTunnels)
  readonly #membership: Membership | undefined
  readonly #crossesNat: (to: NodeId) => boolean
  #net: Net | null = null
  #served = 0
  #turn = 0

  /**
   * @param membership - without it, nothing passes through a voter
   * @param crossesNat - whether this node or the other one is behind NAT
   */
  constructor (membership?: Membership, crossesNat: (to: NodeId) => boolean = () => false) {
    this.#membership = membership
    this.#crossesNat = crossesNat
    this.handle(FORWARD, (...call) => this.#forward(...call))
    this.handle(FORWARDED, (...call) => this.#answerForwarded(...call))
  }

  /** Answer calls of a name. */
  handle (name: string, handler: CallHandler): void { this.#handlers.set(name, handler) }

  /** Create the network, and answer the calls that it receives. */
  connect (makeNet: (events: NetEvents) => Net): (events: Omit<NetEvents, 'onCall'>) => Net {
    return events => {
      this.#net = makeNet({
        ...events,
        onCall: async (...call) => await this.#receive(...call),
        onTunnel: (from, frame, tunnel) => { this.#receiveTunnel(from, frame, tunnel).catch(() => tunnel.destroy()) }
      })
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
    try {
      yield * this.#route(claimantOfNode(this.#runningNet().self), to, { name, input }, signal, large)
    } catch (error) { throw this.#named(error, to) }
  }

  /** As `call`, within the share of a caller of the API. @throws {HivemindError} also HIVE_BUSY */
  async * callFor (
    claimant: Claimant, to: NodeId, name: string, input: unknown, signal: AbortSignal
  ): AsyncGenerator<unknown, void, void> {
    try {
      yield * withinShare(this.#calls, claimant, to, signal, this.#route(claimant, to, { name, input }, signal))
    } catch (error) { throw this.#named(error, to) }
  }

  /** Across NAT, an error may be about a voter that the user has never named. */
  #named (error: unknown, to: NodeId): unknown {
    return this.#membership !== undefined && this.#crossesNat(to) ? withNodeNames(this.#membership, error) : error
  }

  /** If no voter reaches the node either, the direct call has the error that says most. */
  async * #route (claimant: Claimant, to: NodeId, message: CallMessage, signal: AbortSignal, large = false): Values {
    for (const voter of isForwardable(message) ? await this.#forwarders(to, signal) : []) {
      let isAnswered = false
      try {
        for await (const value of this.#sendThrough(voter, claimant, to, message, signal)) {
          isAnswered = true
          yield value
        }
        return
      } catch (error) { if (isAnswered || !(error instanceof HivemindError) || !isUnreached(error)) throw error }
    }
    yield * this.#send(to, message, signal, large)
  }

  /** The voters to try, which take turns at being the first; none if the node can be dialled. */
  async #forwarders (to: NodeId, signal: AbortSignal): Promise<readonly NodeId[]> {
    const voters = this.#membership === undefined ? [] : forwardersTo(this.#membership, to)
    if (voters.length === 0 || await this.#runningNet().connectsPromptly(to, signal)) return []
    const first = this.#turn++ % voters.length
    return [...voters.slice(first), ...voters.slice(0, first)]
  }

  async * #send (to: NodeId, message: CallMessage, signal: AbortSignal, large = false): Values {
    for await (const bytes of this.#runningNet().call(to, encodeCall(message), signal, large)) {
      const frame = decodeCallFrame(bytes)
      if (frame.type === 'error') throw new HivemindError(frame.error)
      if (frame.type === 'value') yield frame.value
    }
  }

  #sendThrough (voter: NodeId, claimant: Claimant, to: NodeId, message: CallMessage, signal: AbortSignal): Values {
    const values = this.#send(voter, { name: FORWARD, input: { ...message, node: to } }, signal)
    return withinShare(this.#calls, claimant, voter, signal, values)
  }

  /** On a voter. The origin is the peer of the connection, whatever the call says. */
  async * #forward (given: unknown, origin: NodeId, signal: AbortSignal): Values {
    const { node: to, ...message } = readWrappedCall(given)
    this.#expectForwarding(to)
    const claimant = claimantOfNode(origin)
    const values = this.callFor(claimant, to, FORWARDED, { ...message, node: origin }, signal)
    yield * withinShare(this.#forwardedCalls, claimant, to, signal, values)
  }

  #expectForwarding (to: NodeId): void {
    if (this.#membership !== undefined && forwardsTo(this.#membership, to)) return
    throw new HivemindError(netErrorOf('HIVE_NET_NOT_CONNECTED', 'this node is no voter with a connection to that one'))
  }

  /** The handler sees the origin as its caller, and so checks the rights of that node. */
  async * #answerForwarded (given: unknown, peer: NodeId, signal: AbortSignal): Values {
    const { node: origin, name, input } = readWrappedCall(given)
    if (this.#membership === undefined || !acceptsForwarded(this.#membership, peer, origin)) {
      const message = 'only a voter may forward a call, and only that of another admitted member'
      throw new HivemindError(netErrorOf('HIVE_NET_REFUSED', message, { changed: 'no' }))
    }
    yield * this.#handlerOf(name)(input, origin, signal)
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
    try {
      return await this.#routeTunnel(claimant, to, ticket, signal)
    } catch (error) { throw this.#named(error, to) }
  }

  async #routeTunnel (claimant: Claimant, to: NodeId, ticket: string, signal: AbortSignal): Promise<Duplex> {
    for (const voter of await this.#forwarders(to, signal)) {
      const check = this.#sendThrough(voter, claimant, to, PATH_CHECK, signal)
      const isReached = await check.next().then(() => true, () => false)
      await check.return()
      if (isReached) return await this.#openTunnel(claimant, voter, wrapTicket(to, ticket), signal)
    }
    return await this.#openTunnel(claimant, to, ticket, signal)
  }

  async #openTunnel (claimant: Claimant, to: NodeId, ticket: string, signal: AbortSignal): Promise<Duplex> {
    const release = this.#tunnels.take(claimant, `node ${to}`)
    try {
      return (await this.#runningNet().tunnel(to, Buffer.from(ticket), signal)).once('close', release)
    } catch (error) {
      release()
      throw error
    }
  }

  /** The ticket is all the permission that the other node needs. */
  async #receiveTunnel (from: NodeId, frame: Uint8Array, tunnel: Duplex): Promise<void> {
    const { connectToRole, relay } = await import('./tunnel-relay.ts')
    if (tunnel.destroyed) return
    const text = Buffer.from(frame).toString()
    const wrapped = unwrapTicket(text)
    if (wrapped === null) return relay(tunnel, connectToRole(text))
    const [{ to, ticket }, claimant, closed] = [wrapped, claimantOfNode(from), new AbortController()]
    this.#expectForwarding(to)
    tunnel.once('close', this.#forwardedTunnels.take(claimant, `node ${to}`)).once('close', () => closed.abort())
    relay(tunnel, await this.#openTunnel(claimant, to, ticket, closed.signal))
  }

  #handlerOf (name: string): CallHandler {
    const handler = this.#handlers.get(name)
    if (handler !== undefined) return handler
    throw new HivemindError(netErrorOf('HIVE_NET_UNSUPPORTED', `this agent knows no call "${name.slice(0, 40)}"`))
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
      await answer(this.#handlerOf(name)(input, from, stream.signal), stream)
    } catch (error) {
      if (stream.signal.aborted || !(error instanceof HivemindError)) throw error
      await stream.write(encodeCallFrame({ type: 'error', error: error.details }))
    } finally {
      this.#served--
    }
  }
}

/** Begin a call once its claimant has room for it. @throws {HivemindError} HIVE_BUSY */
async function * withinShare (
  limit: SharedLimit, claimant: Claimant, to: NodeId, signal: AbortSignal, call: Values
): Values {
  const release = await awaitRoom(limit, claimant, to, signal)
  signal.addEventListener('abort', release) // A caller that has left may never resume this generator.
  try {
    yield * call
  } finally {
    signal.removeEventListener('abort', release)
    release()
  }
}

async function awaitRoom (
  limit: SharedLimit,
  claimant: Claimant,
  to: NodeId,
  signal: AbortSignal
): Promise<() => void> {
  for (let tries = 1; ; tries++) {
    signal.throwIfAborted()
    try {
      return limit.take(claimant, `node ${to}`)
    } catch (error) { if (tries === ROOM_WAIT.tries) throw error }
    await delay(ROOM_WAIT.pauseMs)
  }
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
