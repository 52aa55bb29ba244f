/**
 * The typed client of an agent, for programs that read and write the cluster.
 *
 * A call succeeds, fails without any effect (`changed` is `no`), or has an unknown outcome (`changed` is `unknown`).
 */

import { resolveAddress } from '../address.ts'
import { API_TIMES } from '../limits.ts'
import type { RouteName } from '../paths.ts'
import type { Broadcast } from '../routes/cluster/broadcasts.ts'
import type { ControlPlanePeer } from '../routes/cluster/control-plane.ts'
import type { Joining } from '../routes/cluster/joining.ts'
import type { Consistency, LogPage, LogRow } from '../routes/cluster/log.ts'
import type { Member } from '../routes/cluster/members.ts'
import type { Status } from '../routes/monitoring/status.ts'
import type { CallArguments, CallOptions, Reply } from '../types.ts'
import { type Appended, Appender, type AppendOptions } from './append.ts'
import { type AnyArgs, callRoute } from './call.ts'
import { endpointOf } from './endpoint.ts'
import { askRole, fitsInQuery, type RoleReply, type RoleRequest } from './role-asks.ts'
import { exportLog, type FollowOptions, followJoining, followLog, readBackup, watchBroadcasts } from './streams.ts'
import { Transport } from './transport.ts'
import type { OpenedTunnel, TunnelRequest } from './tunnel-handshake.ts'
import { type Vms, vmsOf } from './vms.ts'

export type { Appended, AppendOptions, OpenedTunnel, RoleReply, RoleRequest, TunnelRequest }

export interface ConnectOptions {
  /** `unix:///path/agent.sock`, `https://host:port` or `http://127.0.0.1:port`; HIVEMIND_ADDR by default. */
  readonly addr?: string
  /** Data directory of a local agent, which contains its socket; HIVEMIND_DATA_DIR by default. */
  readonly dataDirectory?: string
  /** Bearer token, required over TCP; HIVEMIND_TOKEN by default. */
  readonly token?: string
  /** PEM of the certificate that the agent made for itself, for HTTPS; by default an authority must vouch for it. */
  readonly certificate?: string
  /** URL of an HTTP proxy through which to reach an `https://` address; by default none. */
  readonly proxy?: string
  /** Default deadline of a call in milliseconds; 10,000 by default. */
  readonly deadlineMs?: number
}

export interface ReadOptions extends CallOptions {
  readonly from?: number
  /** Instead of `from`: the number of entries at the end of the log. */
  readonly tail?: number
  readonly limit?: number
  readonly type?: string
  readonly consistency?: Consistency
}

export type { FollowOptions }

export interface ExportOptions {
  /** First index; by default the first one on disk. */
  readonly from?: number
  /** Stale by default: the entries on the disk of this agent, with or without a quorum. */
  readonly consistency?: Consistency
  readonly signal?: AbortSignal
}

/** A type from `defineEvent` of `@hivemind/role`. Its schema tells the type of the payload, as a Standard Schema. */
export interface TypedEvent<Payload> {
  readonly type: string
  readonly schema: { readonly '~standard': { readonly types?: { readonly input: Payload } | undefined } }
}

export interface LogClient {
  /** Append one event of a type from `defineEvent`, exactly once. The compiler checks the payload. */
  append<Payload>(type: TypedEvent<Payload>, payload: NoInfer<Payload>, options?: AppendOptions): Promise<Appended>
  /**
   * Append one event, exactly once. Concurrent calls share requests; await each call to guarantee the order.
   *
   * @throws {HivemindError} with `changed`: `no` if the event was not appended, `unknown` if it may have been
   */
  append(event: { readonly type: string; readonly payload: unknown }, options?: AppendOptions): Promise<Appended>
  /** A page of the log, in index order. */
  read(options?: ReadOptions): Promise<LogPage>
  /** One entry. */
  show(index: number, options?: CallOptions & { readonly consistency?: Consistency }): Promise<LogRow>
  /**
   * New entries without gaps or duplicates, even if the agent restarts. Ends when `signal` aborts. An entry with an
   * `outcome` has not, or not surely, taken effect.
   *
   * @throws {HivemindError} HIVE_LOG_HISTORY_LOST if a restore has dropped what was read; HIVE_LOG_COMPACTED
   */
  follow(options?: FollowOptions): AsyncIterableIterator<LogRow>
  /** All entries from an index to the last applied one. Throws when the stream ends early. */
  export(options?: ExportOptions): AsyncIterableIterator<LogRow>
}

export interface Client {
  readonly addr: string
  /** Call any route of the contract; returns the whole envelope. */
  call<Name extends RouteName>(name: Name, ...args: CallArguments<Name>): Promise<Reply<Name>>
  status(options?: CallOptions): Promise<Status>
  members(options?: CallOptions): Promise<readonly Member[]>
  controlPlane(options?: CallOptions): Promise<readonly ControlPlanePeer[]>
  /** Progress of a join; ends when the node is ready or rejected, or when `signal` aborts. */
  joining(options?: { readonly signal?: AbortSignal }): AsyncIterableIterator<Joining>
  /** Broadcasts of a topic that reach this agent from now on, until `signal` aborts. Some may be lost. */
  broadcasts(topic: string, options?: { readonly signal?: AbortSignal }): AsyncIterableIterator<Broadcast>
  readonly log: LogClient
  /** Send a request to a role. Its answer may be a stream, which ends when `signal` aborts. */
  askRole(request: RoleRequest): Promise<RoleReply>
  /** Send a request that a role answers with a stream in both directions. It is closed when `signal` aborts. */
  openTunnel(request: TunnelRequest): Promise<OpenedTunnel>
  /** Virtual machines and containers. */
  readonly vms: Vms
  /** The bytes of a backup of this agent. Throws when the stream ends early. */
  backup(options?: { readonly signal?: AbortSignal }): AsyncIterableIterator<Uint8Array>
  /** Cancel pending calls and close all connections. */
  close(): void
}

/**
 * Create a client. Nothing is sent until the first call.
 *
 * @throws {HivemindError} HIVE_API_ADDRESS when the address is missing or invalid
 */
export function connect(options: ConnectOptions = {}): Client {
  const addr = resolveAddress(options)
  const endpoint = endpointOf(addr, options.certificate, options.proxy)
  const transport = new Transport(endpoint, options.token ?? process.env['HIVEMIND_TOKEN'])
  const closing = new AbortController()
  const { signal: closed } = closing
  const defaultDeadlineMs = options.deadlineMs ?? API_TIMES.deadlineMs

  const call = async <Name extends RouteName>(name: Name, ...given: CallArguments<Name>): Promise<Reply<Name>> => {
    const [args, overrides] = given as [args?: AnyArgs, options?: CallOptions]
    const callOptions = { deadlineMs: defaultDeadlineMs, ...overrides }
    return (await callRoute(transport, name, args ?? {}, callOptions, closed)) as Reply<Name>
  }

  const ask = async (request: RoleRequest): Promise<RoleReply> => {
    const reads = request.reads === true && fitsInQuery(addr, request)
    return await askRole(transport, { deadlineMs: defaultDeadlineMs, ...request, reads }, closed)
  }

  return {
    addr,
    call,
    vms: vmsOf(ask),
    status: async overrides => (await call('status', {}, overrides)).item,
    members: async overrides => (await call('member-list', {}, overrides)).items,
    controlPlane: async overrides => (await call('control-plane-list', {}, overrides)).items,
    joining: overrides => followJoining(transport, overrides?.signal, closed),
    broadcasts: (topic, overrides) => watchBroadcasts(transport, topic, overrides?.signal, closed),
    askRole: ask,
    async openTunnel(request) {
      const { openTunnel } = await import('./tunnel-handshake.ts')
      return await openTunnel(transport, { deadlineMs: defaultDeadlineMs, ...request }, closed)
    },
    log: logClient(transport, call, defaultDeadlineMs, closed),
    backup: overrides => readBackup(transport, overrides?.signal, closed),
    close() {
      closing.abort()
      transport.close()
    }
  }
}

type TypedAppend = [type: TypedEvent<unknown>, payload: unknown, options?: AppendOptions | undefined]
type PlainAppend = Parameters<LogClient['append']>

const isTyped = (given: TypedAppend | PlainAppend): given is TypedAppend =>
  'schema' in given[0] && !('payload' in given[0])

function logClient(
  transport: Transport,
  call: Client['call'],
  defaultDeadlineMs: number,
  closed: AbortSignal
): LogClient {
  let appender: Appender | null = null
  return {
    append(...given: TypedAppend | PlainAppend) {
      const [event, options] = isTyped(given) ? [{ type: given[0].type, payload: given[1] }, given[2]] : given
      appender ??= new Appender(transport, closed)
      return appender.append(event, { deadlineMs: defaultDeadlineMs, ...options })
    },
    read: (options = {}) => {
      const { from, tail, limit, type, consistency, ...overrides } = options
      return call('log-read', { query: { from, tail, limit, type, consistency } }, overrides)
    },
    show: async (index, options = {}) => {
      const { consistency, ...overrides } = options
      return (await call('log-show', { params: { index }, query: { consistency } }, overrides)).item
    },
    follow: (options = {}) => followLog(transport, options, closed),
    export: (options = {}) => exportLog(transport, options, closed)
  }
}
