/** Web requests whose answers prove what was asked for, and the check of these answers. */
import { createHash } from 'node:crypto'
import { type Agent as HttpAgent, type IncomingMessage, request } from 'node:http'
import { Agent, request as requestSecurely } from 'node:https'
import type { TLSSocket } from 'node:tls'
import { draw, type RandomSource } from '@hivemind/base'

export const HOST = 'torture.test'

export interface WebRequest {
  readonly service: string
  readonly method: 'GET' | 'POST'
  /** Below the path of the route. */
  readonly rest: string
  readonly body: Buffer
}
export interface WebAnswer {
  readonly status: number
  readonly text: string
  /** Serial number of the certificate of a new connection; null for HTTP, and when a session was resumed. */
  readonly certificate: string | null
}

/** Sizes around the buffers of nginx. */
const BODIES = [0, 1, 1_000, 8_192, 16_384, 100_000].map(size => Buffer.alloc(size, `${size} `))
const DIGESTS = new Map<Buffer, string>(BODIES.map(body => [body, createHash('sha256').update(body).digest('hex')]))
const NO_BODY = BODIES[0] as Buffer

export function randomRequest(chance: RandomSource, services: readonly string[], nth: number): WebRequest {
  const method = draw(chance, 4) === 0 ? 'POST' : 'GET'
  return {
    service: services[draw(chance, services.length)] ?? '',
    method,
    rest: `/${draw(chance, 10) === 0 ? 'slow' : 'quick'}/${draw(chance, 1_000)}?n=${nth}`,
    body: method === 'GET' ? NO_BODY : (BODIES[draw(chance, BODIES.length)] ?? NO_BODY)
  }
}

/**
 * Why an answer is not that to the request; null if it is.
 *
 * @param versions - of the route that nginx may have had: the path `/red` becomes `/red-VERSION`
 */
export function answerError(
  { service, method, rest, body }: WebRequest,
  text: string,
  versions: readonly [from: number, to: number]
): string | null {
  const expected = (version: number): string =>
    JSON.stringify({
      service,
      method,
      url: `/${service}-${version}${rest}`,
      host: HOST,
      body: DIGESTS.get(body)
    })
  for (let version = versions[0]; version <= versions[1]; version++) if (text === expected(version)) return null
  return `expected ${expected(versions[0])} to version ${versions[1]}, found ${text.slice(0, 300)}`
}

export interface WebServer {
  readonly host: string
  readonly port: number
  readonly httpsPort: number
}

/**
 * Send a request, by HTTPS with an agent for that.
 *
 * @throws when the connection ends; `isReused` tells whether it had been idle, so that clients ask again
 */
export async function send(
  { host, port, httpsPort }: WebServer,
  { service, method, rest, body }: WebRequest,
  agent: HttpAgent | Agent | false
): Promise<WebAnswer> {
  return await new Promise((resolve, reject) => {
    const headers = { host: HOST, 'content-length': body.length }
    const options = { host, method, path: `/${service}${rest}`, headers, agent }
    const answered = (answer: IncomingMessage): void => {
      let text = ''
      const certificate = (answer.socket as TLSSocket).getPeerCertificate?.().serialNumber ?? null
      answer
        .setEncoding('utf8')
        .on('data', part => {
          text += part
        })
        .on('error', reject)
        .on('end', () => resolve({ status: answer.statusCode ?? 0, text, certificate }))
    }
    const asked =
      agent instanceof Agent
        ? // Each answer is compared with the certificates that were imported.
          requestSecurely({ ...options, port: httpsPort, servername: HOST, rejectUnauthorized: false }, answered)
        : request({ ...options, port }, answered)
    asked.on('error', error => reject(Object.assign(error, { isReused: asked.reusedSocket }))).end(body)
  })
}
