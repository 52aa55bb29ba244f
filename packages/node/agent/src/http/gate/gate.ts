/**
 * The gate, which every way into the API passes: HTTP, NDJSON RPC, tunnels, and calls that another node delegates. It
 * decides who the caller is before any input is parsed, gives each token one share of the agent for all ways together,
 * and ends what is open when its token or its port ends.
 *
 * `json-input.ts` then reads the input, and `../../admission/` decides what may be written, also for roles.
 */
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import type { RouteName } from '@hivemind/api'
import { API_LIMITS, errorOf, PATHS } from '@hivemind/api/internal'
import { HivemindError, isTokenActor, LIMITS, SharedLimit } from '@hivemind/base'
import { mapInSlices } from '../../os/slices.ts'
import type { LocalNode } from '../../status/local-node.ts'
import { asViewer, type Caller, claimantOf, hasLostRights, type Listener, tokenHolder } from '../auth/authentication.ts'
import { checkAccess } from '../auth/authorisation.ts'
import type { TokenAuthority } from '../auth/token-authority.ts'
import type { HttpsPort } from '../listeners/https-port.ts'
import { Admission, type Release } from './admission.ts'

/** What may be in progress at once. One token gets half of each. */
export interface LoadLimits {
  readonly calls: number
  readonly bodyBytes: number
  readonly streams: number
}
export const LOAD_LIMITS: LoadLimits = {
  calls: LIMITS.requestsPendingMax,
  bodyBytes: API_LIMITS.bodyBytesPendingMax,
  streams: API_LIMITS.streamsMax
}

/** What the HTTPS port has left beside the connections of strangers. */
const TOKEN_CONNECTIONS_MAX = 1_792
/** How often the tokens and ports of everything that is open are checked again. */
export const RECHECK_MS = 2_000
/** How long a call in progress then gets for its answer. It may be the one that has revoked the token. */
export const GRACE_MS = 2_000
/** The fixed duration of a 401 over HTTPS, so that the timing does not reveal what is wrong with a token. */
export const UNAUTHENTICATED_MS = 50
const HERE = 'this agent'

export interface GateOptions {
  readonly node: Pick<LocalNode, 'control' | 'now'>
  readonly tokens: Pick<TokenAuthority, 'isRevoked'>
  readonly https: Pick<HttpsPort, 'recognise'>
  readonly callerOf: (request: IncomingMessage) => Caller
  readonly listenerOf: (request: IncomingMessage) => Listener
  readonly limits: LoadLimits
  readonly stopping: AbortSignal
}

/** A call whose input has not been parsed. */
export interface Arrival {
  readonly caller: Caller
  /** Undefined for a path that no route has. */
  readonly route: RouteName | undefined
  /** The size of its input, or the most that may still arrive. */
  readonly bytes: number
  /** The request that has opened its connection. A delegated call has none. */
  readonly request?: IncomingMessage
}

interface Watch {
  holder: Caller
  readonly request: IncomingMessage | undefined
  readonly end: () => void
}

const NOTHING: Release = () => {}
const halved = (all: number, unit: string): SharedLimit => new SharedLimit({ unit, all, each: all / 2 })

export class Gate {
  readonly callerOf: GateOptions['callerOf']
  readonly listenerOf: GateOptions['listenerOf']
  readonly #options: GateOptions
  readonly #connections = halved(TOKEN_CONNECTIONS_MAX, 'connections')
  readonly #upgraded = halved(API_LIMITS.streamsMax, 'upgraded connections')
  readonly #calls: SharedLimit
  readonly #input: SharedLimit
  readonly #streams: SharedLimit
  readonly #admitted = new WeakSet<Socket>()
  readonly #watches = new Set<Watch>()
  #timer: NodeJS.Timeout | null = null

  constructor(options: GateOptions) {
    const { callerOf, listenerOf, limits } = options
    this.callerOf = callerOf
    this.listenerOf = listenerOf
    this.#options = options
    this.#calls = halved(limits.calls, 'calls in progress')
    this.#input = halved(limits.bodyBytes, 'bytes of request bodies')
    this.#streams = halved(limits.streams, 'open streams')
  }

  get isIdle(): boolean {
    return this.#calls.isIdle
  }

  /** Count a connection, until it closes, for the first token that uses it. @throws {HivemindError} HIVE_BUSY */
  admitConnection(caller: Caller, request: IncomingMessage): void {
    const { socket } = request
    if (!isTokenActor(caller.actor) || socket.destroyed || this.#admitted.has(socket)) return
    socket.once('close', this.#connections.take(claimantOf(caller), HERE))
    this.#admitted.add(socket)
    if (this.listenerOf(request).transport === 'https') this.#options.https.recognise(socket)
  }

  /** @throws {HivemindError} HIVE_AGENT_STOPPING, HIVE_AGENT_UNREACHABLE */
  checkOpen(request: IncomingMessage | undefined): void {
    if (this.#options.stopping.aborted)
      throw new HivemindError(errorOf('HIVE_AGENT_STOPPING', 'the agent is shutting down'))
    if (!this.#isPortClosed(request)) return
    const hint = 'Use another node, or open the port with: hivemind agent https on.'
    throw new HivemindError(errorOf('HIVE_AGENT_UNREACHABLE', 'the HTTPS port of this agent was closed', { hint }))
  }

  /**
   * Let a call in, and count it with its input. Call this before the input is parsed.
   *
   * @throws {HivemindError} HIVE_API_UNAUTHENTICATED, HIVE_API_FORBIDDEN, HIVE_BUSY; as `checkOpen`
   */
  admitCall({ caller, route, bytes, request }: Arrival): Admission {
    const isProbe = route !== undefined && PATHS[route].access === 'probe'
    if (!isProbe) this.checkOpen(request)
    checkAccess(caller, route)
    // Anonymous callers must not use up the limits of others. They need none of their own: they sign in with a small
    // body, over one of a few connections.
    if (isProbe || caller.permission === null) return new Admission(NOTHING, () => NOTHING)
    const admission = new Admission(this.#calls.take(claimantOf(caller), HERE), more => this.holdInput(caller, more))
    try {
      admission.hold(bytes)
      return admission
    } catch (error) {
      admission.end()
      throw error
    }
  }

  /** Count input that is in memory, but is no call yet. @throws {HivemindError} HIVE_BUSY */
  holdInput(caller: Caller, bytes: number): Release {
    return this.#input.take(claimantOf(caller), HERE, bytes)
  }

  /** Count a connection of NDJSON RPC. A client that gets none uses HTTP. @throws {HivemindError} HIVE_BUSY */
  openUpgraded(caller: Caller): Release {
    return this.#upgraded.take(claimantOf(caller), HERE)
  }

  /** @throws {HivemindError} HIVE_BUSY */
  openStream(caller: Caller): Release {
    return this.#streams.take(claimantOf(caller), HERE)
  }

  /**
   * Call `end` once the caller's token is revoked, has expired or permits less, or the port of its request is closed.
   * A caller on this machine depends on neither.
   */
  watch(holder: Caller, request: IncomingMessage | undefined, end: () => void): Release {
    if (holder.shown === undefined) return NOTHING
    const watch = { holder, request, end }
    this.#watches.add(watch)
    this.#timer ??= setInterval(() => this.#recheckAll(), RECHECK_MS).unref()
    return () => void this.#watches.delete(watch)
  }

  #recheckAll(): void {
    if (this.#watches.size > 0) return void mapInSlices([...this.#watches], watch => void this.#recheck(watch))
    clearInterval(this.#timer ?? undefined)
    this.#timer = null
  }

  async #recheck(watch: Watch): Promise<void> {
    const { node, tokens } = this.#options
    const { holder, request, end } = watch
    const owner = tokenHolder(holder.shown?.token ?? '', node.control(), node.now(), holder.shown?.address)
    const present = holder.readsOnly === true ? asViewer(owner) : owner
    // This node may learn of a new token later than the voter that has accepted it.
    if (holder.permission === null && present.permission !== null) watch.holder = present
    const isOver = this.#isPortClosed(request) || hasLostRights(holder, present) || (await tokens.isRevoked(holder))
    if (isOver && this.#watches.delete(watch)) end()
  }

  #isPortClosed(request: IncomingMessage | undefined): boolean {
    return request !== undefined && this.listenerOf(request).closed?.aborted === true
  }
}
