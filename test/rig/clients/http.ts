/** The HTTP request on which the other clients build. */
import { once } from 'node:events'
import { type IncomingMessage, request as requestHttp } from 'node:http'
import { type RequestOptions, request as requestHttps } from 'node:https'
import { text } from 'node:stream/consumers'

export interface Answer {
  readonly status: number
  readonly body: string
}

/** It uses TLS if `ca` is given, and a connection of its own unless `agent` is. */
export async function send(options: RequestOptions): Promise<Answer> {
  const request = options.ca === undefined ? requestHttp : requestHttps
  // An error in the middle of the body also ends the answer, which reports it.
  const asked = request({ agent: false, ...options }).on('error', () => {})
  const [answer] = (await once(asked.end(), 'response').catch((cause: Error) => {
    throw asked.reusedSocket ? new Error(`${cause.message}, on a reused connection`, { cause }) : cause
  })) as [IncomingMessage]
  return { status: answer.statusCode ?? 0, body: await text(answer) }
}
