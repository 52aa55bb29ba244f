/**
 * The access log: one line for each call, with the caller, the route, the status and the duration.
 *
 * Writes are logged at info, reads and probes at debug, internal errors at error.
 */
import { randomBytes } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { PATHS, REQUEST_ID_HEADER, type RouteName } from '@hivemind/api'
import { NAMES } from '@hivemind/base'
import type { FastifyInstance } from 'fastify'
import type { Log } from '../os/logging.ts'

/** The request id that the caller sent, if it is valid; otherwise a new one. */
export function requestIdOf (request: Pick<IncomingMessage, 'headers'>): string {
  const given = request.headers[REQUEST_ID_HEADER]
  return typeof given === 'string' && NAMES.identifier.pattern.test(given) ? given : randomBytes(8).toString('hex')
}

export function logAccess (app: FastifyInstance, log: Log): void {
  app.addHook('onRequest', async (request, reply) => {
    const began = performance.now()
    reply.header(REQUEST_ID_HEADER, request.id)
    reply.raw.once('close', () => {
      const { route } = request.routeOptions.config
      const { statusCode: status, writableFinished } = reply.raw
      const { id: req, method, caller: { name: who } } = request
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

/** @param whole - whether the answer was sent completely */
export function logCall (log: Log, fields: CallRecord, whole: boolean): void {
  const { route, status } = fields
  const failed = status >= 500 && status !== 503
  const level = failed ? 'error' : route !== 'none' && PATHS[route].access === 'write' ? 'info' : 'debug'
  log[level](fields, whole ? 'api call' : 'api call interrupted')
}
