/** Answers on a connection that the HTTP server has given up: after invalid HTTP, or instead of an upgrade. */
import type { Duplex } from 'node:stream'
import type { Problem } from '@hivemind/api'

/** Not imported: importing reads all exports of `node:http`, which loads a WebSocket client (14 MB). */
const { STATUS_CODES } = process.getBuiltinModule('node:http')

export function endWithProblem(socket: Duplex, problem: Problem): void {
  const body = JSON.stringify(problem)
  const head = [
    `HTTP/1.1 ${problem.status} ${STATUS_CODES[problem.status]}`,
    'content-type: application/problem+json',
    `content-length: ${Buffer.byteLength(body)}`,
    'connection: close'
  ]
  socket.end(`${head.join('\r\n')}\r\n\r\n${body}`, () => socket.destroy())
}
