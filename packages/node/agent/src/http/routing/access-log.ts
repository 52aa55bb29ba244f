/**
 * The access log: one line for each call, with the caller, the route, the status and the duration.
 *
 * Writes are logged at the level info, reads and probes at debug, and internal errors at error.
 */
import { randomBytes } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { RouteName } from '@hivemind/api'
import { PATHS, REQUEST_ID_HEADER } from '@hivemind/api/internal'
import { NAMES } from '@hivemind/base'
import type { FastifyInstance } from 'fastify'
import type { Log } from '../../os/logging.ts'

/** The request id that the caller sent, if it is valid; otherwise a new one. */
export function requestIdOf(request: Pick<IncomingMessage, 'headers'>): string {
  const given = request.headers[REQUEST_ID_HEADER]
  return typeof given === 'string' && NAMES.identifier.pattern.test(given) ? given : randomBytes(8).toString('hex')
}

export function logAccess(app: FastifyInstance, log: Log): void {
  app.addHook('onRequest', async (request, reply) => {
    const began = performance.now()
    reply.header(REQUEST_ID_HEADER, request.id)
    reply.raw.once('close', () => {
      const { route } = request.routeOptions.config
      const { statusCode: status, writableFinished } = reply.raw
      const {
        id: req,
        method,
        caller: { name: who }
      } = request
      const ms = Math.round(performance.now() - began)
      logCall(log, { req, method, route: route ?? 'none', status, ms, who }, writableFinished)
    })
  })
}

export interface CallRecord {
  readonly req: string
  readonly method: string
  readonly route: RouteName | 'none'
  readonly status: number
  readonly ms: number
  readonly who: string
  /** Number of calls that the line stands for; one when absent. */
  readonly calls?: number
}

/** @param isComplete - whether the answer was sent completely */
export function logCall(log: Log, fields: CallRecord, isComplete: boolean): void {
  const { route, status } = fields
  const failed = status >= 500 && status !== 503
  const level = failed ? 'error' : route !== 'none' && PATHS[route].access === 'write' ? 'info' : 'debug'
  log[level](fields, isComplete ? 'api call' : 'api call interrupted')
}

const INTERVAL_MS = 1_000

/**
 * Samples the access log of an NDJSON RPC connection, which may append thousands of events a second. The first append
 * is logged at once, and the successful appends of the next second share one line. Every other call has its own line.
 *
 * The request IDs of a connection are numbered, so a shared line covers all IDs since the previous line.
 */
export class AccessLogSampler {
  readonly #log: Log
  /** The last append, with the duration of the slowest one and the number of those not logged; null for none. */
  #appends: (CallRecord & { readonly calls: number }) | null = null
  #timer: NodeJS.Timeout | undefined

  constructor(log: Log) {
    this.#log = log
  }

  /** @param isComplete - whether the answer was sent completely */
  log(call: CallRecord, isComplete: boolean): void {
    const before = this.#appends
    const isSampled = isComplete && call.status === 200 && call.route === 'log-append'
    if (isSampled && before !== null) {
      this.#appends = { ...call, ms: Math.max(before.ms, call.ms), calls: before.calls + 1 }
      return
    }
    logCall(this.#log, call, isComplete)
    if (!isSampled) return
    this.#appends = { ...call, ms: 0, calls: 0 }
    this.#timer = setTimeout(() => this.flush(), INTERVAL_MS).unref()
  }

  flush(): void {
    clearTimeout(this.#timer)
    if (this.#appends !== null && this.#appends.calls > 0) logCall(this.#log, this.#appends, true)
    this.#appends = null
  }
}
