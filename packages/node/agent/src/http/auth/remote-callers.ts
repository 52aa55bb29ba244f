/**
 * Checks of callers over the network. An answer that takes long, such as a stream, ends when its caller loses the
 * permission with which it began.
 *
 * Answers to callers over the network who show no valid token: each one ends the connection, and the error comes after
 * the same time whatever is wrong with the token.
 */
import type { IncomingMessage } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { includesPermission } from '@hivemind/control'
import type { FastifyInstance } from 'fastify'
import type { Caller, Transport } from './authentication.ts'
import type { HttpsPort } from '../listeners/https-port.ts'

/** Longer than any check of a token takes. */
const ERROR_MS = 50
/** How often the token of a caller is checked again. */
const RECHECK_MS = 2_000

export interface StrangerNeeds {
  readonly callerOf: (request: IncomingMessage) => Caller
  readonly https: Pick<HttpsPort, 'recognise'>
  readonly transportOf: (request: IncomingMessage) => Transport
}

/** Call it after callers are authenticated, and before they are refused. */
export function limitStrangers (app: FastifyInstance, { https, transportOf, callerOf }: StrangerNeeds): void {
  app.addHook('onRequest', async ({ raw, caller }, reply) => {
    const [transport, { permission: had, isLocal }] = [transportOf(raw), caller]
    if (transport === 'https' && had === null) reply.header('connection', 'close')
    if (transport === 'unix' || had === null || isLocal === true) return
    if (transport === 'https') https.recognise(raw.socket)
    const recheck = setInterval(() => {
      const { permission, scope } = callerOf(raw)
      if (permission === null || !includesPermission(permission, had) || !isDeepStrictEqual(scope, caller.scope))
        raw.socket.destroy()
    }, RECHECK_MS).unref()
    reply.raw.once('close', () => clearInterval(recheck))
  })
  app.addHook('onSend', async ({ raw }, reply) => {
    if (reply.statusCode === 401 && transportOf(raw) === 'https') await sleep(ERROR_MS - reply.elapsedTime)
  })
}
