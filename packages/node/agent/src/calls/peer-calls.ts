/**
 * Carries the calls of table.ts, and tunnels, between agents.
 *
 * An answer travels as JSON values, and its handler waits while the caller does not read. A call to a member that
 * cannot be dialled passes through one voter (forwarding.ts), and no further, so there are no loops.
 */
import type { Duplex } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import {
  type Claimant,
  errorFactory,
  HivemindError,
  invariant,
  type NodeId,
  SharedLimit,
  sharedErrors
} from '@hivemind/base'
import { type BulkWriter, type Net, type NetEvents, netErrorOf } from '@hivemind/net'
import { type CallMessage, decodeCall, decodeCallFrame, encodeCall, encodeCallFrame } from '@hivemind/wire'
import type { Audit } from '../audit/audit-log.ts'
import { Dispatcher, type Frames, readAnswer, unknownCall } from './dispatcher.ts'
import {
  acceptsOrigin,
  forwardersTo,
  forwardsTo,
  type Membership,
  unwrapTicket,
  withNodeNames,
  wrapTicket
} from './forwarding.ts'
import { PEER_SHARES } from './shares.ts'
import {
  type CallName,
  type CallsNamed,
  callNamed,
  type Handlers,
  type Input,
  isForwardable,
  type Output,
  type Values
} from './table.ts'
import { isUnreached } from './voters.ts'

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
  readonly #calls = new SharedLimit(PEER_SHARES.calls)
  readonly #tunnels = new SharedLimit(PEER_SHARES.tunnels)
  readonly #forwardedCalls = new SharedLimit(PEER_SHARES.forwardedCalls)
  readonly #forwardedTunnels = new SharedLimit(PEER_SHARES.forwardedTunnels)
  readonly #membership: Membership | undefined
  readonly #crossesNat: (to: NodeId) => boolean
  #dispatcher: Dispatcher | null = null
  #net: Net | null = null
  #served = 0
  #turn = 0

  /**
   * @param membership - without it, nothing is answered, and nothing passes through a voter
   * @param crossesNat - whether this node or the other one is behind NAT
   */
  constructor(membership?: Membership, crossesNat: (to: NodeId) => boolean = () => false) {
    this.#membership = membership
    this.#crossesNat = crossesNat
  }

  /** Answer calls. The compiler reports one that has no handler. */
  serve(handlers: Omit<Handlers, CallsNamed<'forward'>>, audit: Audit): void {
    invariant(this.#membership !== undefined, 'a node that answers calls knows the members')
    const all = { ...handlers, forward: this.#forward.bind(this), forwarded: this.#answerForwarded.bind(this) }
    this.#dispatcher = new Dispatcher({ kernel: this.#membership, handlers: all, audit })
  }

  /** Create the network, and answer the calls that it receives. */
  connect(makeNet: (events: NetEvents) => Net): (events: Omit<NetEvents, 'onCall'>) => Net {
    return events => {
      this.#net = makeNet({
        ...events,
        onCall: async (...call) => await this.#receive(...call),
        onTunnel: (from, frame, tunnel) => {
          this.#receiveTunnel(from, frame, tunnel).catch(() => tunnel.destroy())
        }
      })
      return this.#net
    }
  }

  /** The answer of a node, which may be this one. @throws {HivemindError} as `stream` */
  async ask<Name extends CallName>(
    to: NodeId,
    name: Name,
    input: Input<Name>,
    signal: AbortSignal
  ): Promise<Output<Name>> {
    for await (const value of this.stream(to, name, input, signal)) return value
    throw new HivemindError(netErrorOf('HIVE_NET_REFUSED', `${to} ended the call "${name}" without an answer`))
  }

  /**
   * The values that a node answers. Leaving the loop ends the call.
   *
   * @param claimant - the caller of the API whose share the call takes
   * @throws {HivemindError} the error of that agent; HIVE_BUSY; HIVE_NET_*, with `changed: no` if it got no call
   */
  async *stream<Name extends CallName>(
    to: NodeId,
    name: Name,
    input: Input<Name>,
    signal: AbortSignal,
    claimant?: Claimant
  ): Values<Name> {
    if (to === this.#membership?.self)
      return yield* this.#dispatcherFor(name).answer(name, input, to, signal) as Values<Name>
    try {
      const sender = claimant ?? claimantOfNode(this.#runningNet().self)
      const frames = this.#route(sender, to, { name, input }, signal, callNamed(name).large)
      yield* readAnswer(name, claimant === undefined ? frames : withinShare(this.#calls, claimant, to, signal, frames))
    } catch (error) {
      throw this.#named(error, to)
    }
  }

  /** Across NAT, an error may be about a voter that the user has never named. */
  #named(error: unknown, to: NodeId): unknown {
    return this.#membership !== undefined && this.#crossesNat(to) ? withNodeNames(this.#membership, error) : error
  }

  /** If no voter reaches the node either, the direct call has the error that says most. */
  async *#route(claimant: Claimant, to: NodeId, message: CallMessage, signal: AbortSignal, large = false): Frames {
    for (const voter of isForwardable(message) ? await this.#forwarders(to, signal) : []) {
      let isAnswered = false
      try {
        for await (const value of this.#sendThrough(voter, claimant, to, message, signal)) {
          isAnswered = true
          yield value
        }
        return
      } catch (error) {
        if (isAnswered || !(error instanceof HivemindError) || !isUnreached(error)) throw error
      }
    }
    yield* this.#send(to, message, signal, large)
  }

  /** The voters to try, which take turns at being the first; none if the node can be dialled. */
  async #forwarders(to: NodeId, signal: AbortSignal): Promise<readonly NodeId[]> {
    const voters = this.#membership === undefined ? [] : forwardersTo(this.#membership, to)
    if (voters.length === 0 || (await this.#runningNet().connectsPromptly(to, signal))) return []
    const first = this.#turn++ % voters.length
    return [...voters.slice(first), ...voters.slice(0, first)]
  }

  async *#send(to: NodeId, message: CallMessage, signal: AbortSignal, large = false): Frames {
    for await (const bytes of this.#runningNet().call(to, encodeCall(message), signal, large)) {
      const frame = decodeCallFrame(bytes)
      if (frame.type === 'error') throw new HivemindError(frame.error)
      if (frame.type === 'value') yield frame.value
    }
  }

  #sendThrough(voter: NodeId, claimant: Claimant, to: NodeId, message: CallMessage, signal: AbortSignal): Frames {
    const values = this.#send(voter, { name: 'forward', input: { ...message, node: to } }, signal)
    return withinShare(this.#calls, claimant, voter, signal, values)
  }

  /** On a voter. The origin is the peer of the connection, whatever the call says. */
  async *#forward({ node: to, name, input }: Input<'forward'>, origin: NodeId, signal: AbortSignal): Frames {
    this.#expectForwarding(to)
    const claimant = claimantOfNode(origin)
    const values = this.stream(to, 'forwarded', { name, input, node: origin }, signal, claimant)
    yield* withinShare(this.#forwardedCalls, claimant, to, signal, values)
  }

  #expectForwarding(to: NodeId): void {
    if (this.#membership !== undefined && forwardsTo(this.#membership, to)) return
    throw new HivemindError(
      netErrorOf('HIVE_NET_NOT_CONNECTED', 'this node is not a voter with a connection to the target node')
    )
  }

  /** The dispatcher sees the origin as the caller, and so checks the rights of that node. */
  async *#answerForwarded({ node: origin, name, input }: Input<'forwarded'>, _: NodeId, signal: AbortSignal): Frames {
    if (this.#membership === undefined || !acceptsOrigin(this.#membership, origin)) {
      const message = 'only a voter may forward a call, and only for another admitted member'
      throw new HivemindError(netErrorOf('HIVE_NET_REFUSED', message, { changed: 'no' }))
    }
    yield* this.#dispatcherFor(name).frames(name, input, origin, signal)
  }

  /**
   * Connect to the role on another node that has issued a ticket.
   *
   * @throws {HivemindError} HIVE_NET_*, HIVE_BUSY
   */
  async tunnel(claimant: Claimant, to: NodeId, ticket: string, signal: AbortSignal): Promise<Duplex> {
    try {
      return await this.#routeTunnel(claimant, to, ticket, signal)
    } catch (error) {
      throw this.#named(error, to)
    }
  }

  async #routeTunnel(claimant: Claimant, to: NodeId, ticket: string, signal: AbortSignal): Promise<Duplex> {
    for (const voter of await this.#forwarders(to, signal)) {
      const check = this.#sendThrough(voter, claimant, to, PATH_CHECK, signal)
      const isReached = await check.next().then(
        () => true,
        () => false
      )
      await check.return()
      if (isReached) return await this.#openTunnel(claimant, voter, wrapTicket(to, ticket), signal)
    }
    return await this.#openTunnel(claimant, to, ticket, signal)
  }

  async #openTunnel(claimant: Claimant, to: NodeId, ticket: string, signal: AbortSignal): Promise<Duplex> {
    const release = this.#tunnels.take(claimant, `node ${to}`)
    try {
      return (await this.#runningNet().tunnel(to, Buffer.from(ticket), signal)).once('close', release)
    } catch (error) {
      release()
      throw error
    }
  }

  /** The ticket is all the permission that the other node needs. */
  async #receiveTunnel(from: NodeId, frame: Uint8Array, tunnel: Duplex): Promise<void> {
    const { connectToRole, relay } = await import('./tunnel-relay.ts')
    if (tunnel.destroyed) return
    const text = Buffer.from(frame).toString()
    const wrapped = unwrapTicket(text)
    if (wrapped === null) return relay(tunnel, connectToRole(text))
    const { to, ticket } = wrapped
    const claimant = claimantOfNode(from)
    const closed = new AbortController()
    this.#expectForwarding(to)
    tunnel.once('close', this.#forwardedTunnels.take(claimant, `node ${to}`)).once('close', () => closed.abort())
    relay(tunnel, await this.#openTunnel(claimant, to, ticket, closed.signal))
  }

  #dispatcherFor(name: string): Dispatcher {
    if (this.#dispatcher === null) throw unknownCall(name)
    return this.#dispatcher
  }

  #runningNet(): Net {
    if (this.#net === null) throw new HivemindError(sharedErrorOf('HIVE_AGENT_STOPPING', 'the network is not running'))
    return this.#net
  }

  async #receive(from: NodeId, bytes: Uint8Array, stream: BulkWriter): Promise<void> {
    const { name, input } = decodeCall(bytes)
    this.#served++
    try {
      if (this.#served > SERVED_MAX)
        throw new HivemindError(
          sharedErrorOf('HIVE_BUSY', `${SERVED_MAX} calls from other agents are already in progress`)
        )
      await answer(this.#dispatcherFor(name).frames(name, input, from, stream.signal), stream)
    } catch (error) {
      if (stream.signal.aborted || !(error instanceof HivemindError)) throw error
      await stream.write(encodeCallFrame({ type: 'error', error: error.details }))
    } finally {
      this.#served--
    }
  }
}

/** Begin a call once its claimant has room for it. @throws {HivemindError} HIVE_BUSY */
async function* withinShare(
  limit: SharedLimit,
  claimant: Claimant,
  to: NodeId,
  signal: AbortSignal,
  call: Frames
): Frames {
  const release = await awaitRoom(limit, claimant, to, signal)
  signal.addEventListener('abort', release) // A caller that has left may never resume this generator.
  try {
    yield* call
  } finally {
    signal.removeEventListener('abort', release)
    release()
  }
}

async function awaitRoom(limit: SharedLimit, claimant: Claimant, to: NodeId, signal: AbortSignal): Promise<() => void> {
  for (let tries = 1; ; tries++) {
    signal.throwIfAborted()
    try {
      return limit.take(claimant, `node ${to}`)
    } catch (error) {
      if (tries === ROOM_WAIT.tries) throw error
    }
    await delay(ROOM_WAIT.pauseMs)
  }
}

/** Send what a handler yields, and a sign of life while it yields nothing. */
async function answer(values: Frames, stream: BulkWriter): Promise<void> {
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

/** How a part of the agent finds the voters, and calls them. */
export interface VoterAccess {
  readonly calls: Pick<PeerCalls, 'ask' | 'stream' | 'tunnel'>
  /** Without this node. */
  readonly voters: () => readonly NodeId[]
  readonly leader: () => NodeId | null
}
