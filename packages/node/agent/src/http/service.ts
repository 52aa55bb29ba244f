/** What handlers work with: the node, the checked call, and the envelope of the answer. */

import type { IncomingHttpHeaders } from 'node:http'
import { API_VERSION, type Checked, type Meta, type Reply, type RouteName } from '@hivemind/api'
import { type HivemindError, TIMES } from '@hivemind/base'
import type { Caller } from './authentication.ts'
import type { ChangeWatcher } from './change-watcher.ts'
import type { DelegatedCall } from './delegation.ts'
import type { HttpsPort } from './https/port.ts'
import type { LocalNode } from './local-node.ts'
import type { LogPages } from './log-pages.ts'
import type { ReadIndexBatcher } from './read-index-batching.ts'
import { Streamed } from './streamed.ts'
import type { TokenAuthority } from './token-authority.ts'

/** The part of pino that the server uses. */
export interface Log {
  debug (fields: object, message: string): void
  info (fields: object, message: string): void
  warn (fields: object, message: string): void
  error (fields: object, message: string): void
}

/** What all calls share. */
export interface Service {
  readonly node: LocalNode
  readonly log: Log
  readonly tickMs: number
  readonly logPages: LogPages
  readonly changes: ChangeWatcher
  readonly readIndex: ReadIndexBatcher
  readonly tokens: TokenAuthority
  readonly https: HttpsPort
  /** Have a voter carry out a call that this node may not. @throws {HivemindError} its error, or `denied` */
  readonly delegate: (call: DelegatedCall, denied: HivemindError) => Promise<unknown>
  /** Aborted when the server starts to stop: streams end, and new calls are refused. */
  readonly stopping: AbortSignal
}

/** One call of one route, checked against the contract. */
export interface Call<Name extends RouteName> extends Service {
  readonly params: Checked<Name, 'params'>
  readonly query: Checked<Name, 'query'>
  readonly body: Checked<Name, 'body'>
  readonly caller: Caller
  /** How long the caller waits, in milliseconds. */
  readonly deadlineMs: number
  readonly request: RequestInfo
  readonly reply: ReplyHead
}

/** The rest of the request. An NDJSON RPC call has no headers. */
export interface RequestInfo { readonly id: string, readonly headers: IncomingHttpHeaders }

/** Status and headers of the answer. */
export interface ReplyHead {
  code (status: number): unknown
  header (name: string, value: string): unknown
}

/** Handles one route. A `Streamed` answer is sent piece by piece, every other one as JSON or text. */
export type Handler<Name extends RouteName> = (call: Call<Name>) => Answered<Name> | Promise<Answered<Name>>
type Answered<Name extends RouteName> = Reply<Name> | Streamed
export type Handlers = { readonly [Name in RouteName]: Handler<Name> }

export { Streamed }

/** Whether the client can read a stream of this type. */
export const accepts = ({ request }: { readonly request: RequestInfo }, media: string): boolean =>
  (request.headers.accept ?? '').includes(media)

/** Deadline of calls that set none. */
export const defaultDeadlineMs = (tickMs: number): number => TIMES.requestTicks * tickMs

/** Metadata of an answer: how recent and how reliable it is. */
export function metaOf (
  { node, tickMs }: Pick<Service, 'node' | 'tickMs'>,
  consistency: Meta['consistency'] = 'stale'
): Meta {
  const { epoch, appliedIndex, ageTicks, leader, degraded, phase } = node.clusterStatus()
  const stale = consistency === 'stale' && (degraded || leader === null || phase !== 'member')
  return {
    epoch,
    index: appliedIndex,
    consistency,
    stale,
    ageMs: ageTicks * tickMs,
    leader: leader?.name ?? null,
    degraded
  }
}

/** Envelope of one item. */
export const one = <Kind extends string, Item>(
  service: Service, kind: Kind, item: Item, consistency?: Meta['consistency']
) => ({ apiVersion: API_VERSION, kind, item, meta: metaOf(service, consistency) } as const)

/** Envelope of a list. */
export const list = <Kind extends string, Item>(
  service: Service, kind: Kind, items: Item[], consistency?: Meta['consistency']
) => ({ apiVersion: API_VERSION, kind, items, meta: metaOf(service, consistency) } as const)

/** The last millisecond that RFC 3339 can write. */
const TIME_MS_MAX = Date.UTC(9999, 11, 31, 23, 59, 59, 999)

/** A time in RFC 3339. Times out of its range, which only a broken clock gives, become its first or last one. */
export const timeText = (ms: number): string => new Date(Math.min(Math.max(ms, 0), TIME_MS_MAX) || 0).toISOString()
