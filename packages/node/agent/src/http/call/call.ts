/** What a handler works with: the validated call, the services of the agent, and the envelope of its response. */
import type { IncomingHttpHeaders } from 'node:http'
import type { Meta, Reply, RouteName } from '@hivemind/api'
import { API_VERSION, type Checked } from '@hivemind/api/internal'
import { type HivemindError, TIMES } from '@hivemind/base'
import type { VoterAccess } from '../../calls/peer-calls.ts'
import type { AppendBatcher } from '../../events/append-batcher.ts'
import type { AppendQueue } from '../../events/append-queue.ts'
import type { RoutesByNoun } from '../../generated/routes.ts'
import type { Log } from '../../os/logging.ts'
import type { LocalNode } from '../../status/local-node.ts'
import { metaOf } from '../../status/status.ts'
import type { Caller } from '../auth/authentication.ts'
import type { TokenAuthority } from '../auth/token-authority.ts'
import type { HttpsPort } from '../listeners/https-port.ts'
import type { ReadIndexBatcher } from '../read-index-batching.ts'
import type { ChangeWatcher } from '../streams/change-watcher.ts'
import type { LiveFollowers } from '../streams/live-followers.ts'
import type { LogPages } from '../streams/log-pages.ts'
import type { StalledReaders } from '../streams/stalled-readers.ts'
import type { Streamed } from '../streams/streamed.ts'
import type { DelegatedCall } from './delegation.ts'
import type { ForwardedReads } from './forwarded-reads.ts'

/** The node, and the objects that live as long as the server and that all calls share. */
export interface Service {
  readonly node: LocalNode
  readonly log: Log
  readonly tickMs: number
  readonly appends: AppendQueue
  readonly batcher: AppendBatcher
  readonly logPages: LogPages
  readonly liveFollowers: LiveFollowers
  readonly stalledReaders: StalledReaders
  readonly changes: ChangeWatcher
  readonly readIndex: ReadIndexBatcher
  readonly tokens: TokenAuthority
  readonly reads: ForwardedReads
  readonly https: HttpsPort
  readonly peers?: VoterAccess | undefined
  /** Have a voter carry out a call that this node may not. @throws {HivemindError} its error, or `denied` */
  readonly delegate: (caller: Caller, call: DelegatedCall, denied: HivemindError) => Promise<unknown>
  /** Aborted when the server starts to stop: streams end, and new calls are refused. */
  readonly stopping: AbortSignal
}

/** What every call has, whatever its route. */
export interface AnyCall extends Service {
  readonly caller: Caller
  /** How long the caller waits, in milliseconds. */
  readonly deadlineMs: number
  readonly request: RequestInfo
  readonly reply: ReplyHead
}

/** A call of one route, whose parts were validated against the schemas in the route's definition. */
export interface Call<Name extends RouteName> extends AnyCall {
  readonly params: Checked<Name, 'params'>
  readonly query: Checked<Name, 'query'>
  readonly body: Checked<Name, 'body'>
}

/** The rest of the request. An NDJSON RPC call has no headers. */
export interface RequestInfo {
  readonly id: string
  readonly headers: IncomingHttpHeaders
}

/** Status and headers of the answer. */
export interface ReplyHead {
  code(status: number): unknown
  header(name: string, value: string): unknown
}

/** Handles one route. A `Streamed` answer is sent piece by piece, every other one as JSON or text. */
type Handler<Name extends RouteName> = (call: Call<Name>) => Answered<Name> | Promise<Answered<Name>>
type Answered<Name extends RouteName> = Reply<Name> | Lazy<Reply<Name>> | Streamed
/** A list whose items are made later, in slices. They must come from one state, whatever is applied meanwhile. */
type Lazy<List> = List extends { readonly items: ReadonlyArray<infer Item> }
  ? Omit<List, 'items'> & { readonly items: IteratorObject<Item> }
  : never
export type Handlers = { readonly [Name in RouteName]: Handler<Name> }

/** The handlers for the file of one noun in `@hivemind/api`. The compiler reports each route that has no handler. */
export type HandlersOf<Noun extends keyof RoutesByNoun> = Pick<Handlers, RoutesByNoun[Noun]>

/** Whether the client can read a stream of this type. */
export const accepts = ({ request }: { readonly request: RequestInfo }, media: string): boolean =>
  (request.headers.accept ?? '').includes(media)

/** Deadline of calls that set none. */
export const defaultDeadlineMs = (tickMs: number): number => TIMES.requestTicks * tickMs

/** Envelope of one item. */
export const one = <Kind extends string, Item>(
  service: Service,
  kind: Kind,
  item: Item,
  consistency?: Meta['consistency']
) => ({ apiVersion: API_VERSION, kind, item, meta: metaOf(service, consistency) }) as const

/** Envelope of a list. */
export const list = <Kind extends string, Items extends unknown[] | IteratorObject<unknown>>(
  service: Service,
  kind: Kind,
  items: Items,
  consistency?: Meta['consistency']
) => ({ apiVersion: API_VERSION, kind, items, meta: metaOf(service, consistency) }) as const
