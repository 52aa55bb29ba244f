/**
 * Extra rules for callers that connect over the network:
 *
 * - A long response, such as a stream, is cut off when its token is revoked, expires or loses rights.
 * - Over HTTPS, a caller without a valid token gets only one response on each connection.
 * - Over HTTPS, every 401 takes the same time, so that the timing does not reveal what is wrong with a token.
 */
import type { IncomingMessage } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { includesPermission } from '@hivemind/control'
import type { FastifyInstance } from 'fastify'
import type { HttpsPort } from '../listeners/https-port.ts'
import type { Caller, Transport } from './authentication.ts'

/** The fixed duration of a 401, which is longer than any check of a token takes. */
export const ERROR_MS = 50
/** How often the token of a caller is checked again. */
export const RECHECK_MS = 2_000

export interface RemoteCallerOptions {
  readonly callerOf: (request: IncomingMessage) => Caller
  readonly isRevoked: (caller: Caller) => Promise<boolean>
  readonly https: Pick<HttpsPort, 'recognise'>
  readonly transportOf: (request: IncomingMessage) => Transport
}

export const hasLostRights = (before: Caller, { permission, scope }: Caller): boolean =>
  before.permission !== null &&
  (permission === null || !includesPermission(permission, before.permission) || !isDeepStrictEqual(scope, before.scope))

/** Add the hooks. They must run after authentication and before authorisation. */
export function guardRemoteCallers(app: FastifyInstance, options: RemoteCallerOptions): void {
  const { https, transportOf, callerOf, isRevoked } = options
  app.addHook('onRequest', async ({ raw, caller }, reply) => {
    const transport = transportOf(raw)
    const { permission: had, isLocal } = caller
    if (transport === 'https' && had === null) reply.header('connection', 'close')
    if (transport === 'unix' || had === null || isLocal === true) return
    if (transport === 'https') https.recognise(raw.socket)
    const cutIfLost = async (): Promise<void> => {
      if (hasLostRights(caller, callerOf(raw)) || (await isRevoked(caller))) raw.socket.destroy()
    }
    const recheck = setInterval(() => void cutIfLost(), RECHECK_MS).unref()
    reply.raw.once('close', () => clearInterval(recheck))
  })
  app.addHook('onSend', async ({ raw }, reply) => {
    if (reply.statusCode === 401 && transportOf(raw) === 'https') await sleep(ERROR_MS - reply.elapsedTime)
  })
}
