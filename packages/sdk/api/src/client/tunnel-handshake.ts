/**
 * Opens a tunnel over a WebSocket (RFC 6455). The client's first message is an ask, and the agent's first one is its
 * verdict. All further messages carry the bytes of the tunnel.
 */
import type { Duplex } from 'node:stream'
import { HivemindError } from '@hivemind/base'
import { createWebSocketStream, WebSocket } from 'ws'
import { errorOf } from '../errors.ts'
import { API_LIMITS, API_TIMES, TUNNEL_PATH } from '../limits.ts'
import { errorIn, malformed } from './response-errors.ts'
import type { RoleRequest } from './role-asks.ts'
import { mediaOf, type Transport } from './transport.ts'

export type TunnelRequest = Pick<RoleRequest, 'role' | 'ask' | 'input' | 'on' | 'signal' | 'deadlineMs'>

/** The node of the role, and a paused stream that carries the frames of the tunnel. */
export interface OpenedTunnel {
  readonly node: string
  readonly connection: Duplex
}

/** @throws {HivemindError} the error of the ask; HIVE_TUNNEL_UNSUPPORTED, HIVE_AGENT_UNREACHABLE, HIVE_TIMEOUT */
export async function openTunnel(
  transport: Transport,
  { signal: given, ...request }: TunnelRequest & { readonly deadlineMs: number },
  closing: AbortSignal
): Promise<OpenedTunnel> {
  const signal = AbortSignal.any([closing, ...(given === undefined ? [] : [given])])
  const socket = new WebSocket(`ws://agent${TUNNEL_PATH}`, {
    ...transport.upgradeOptions(),
    perMessageDeflate: false,
    maxPayload: API_LIMITS.bodyBytesMax,
    // A mask protects caches that see a connection in the clear (RFC 6455, 10.3), but this one is encrypted or local.
    // With zeros, neither end spends a pass over each byte.
    generateMask: mask => {
      mask.fill(0)
    }
  })
  const connection = createWebSocketStream(socket, { readableObjectMode: true })
  const cancel = (): void => socket.terminate()
  signal.addEventListener('abort', cancel)
  socket.once('close', () => signal.removeEventListener('abort', cancel))
  socket.once('open', () => socket.send(JSON.stringify(request)))
  if (signal.aborted) cancel()
  try {
    return { connection, node: nodeIn(await readVerdict(transport, socket, connection, request.deadlineMs)) }
  } catch (error) {
    connection.destroy()
    throw signal.aborted ? new HivemindError(errorOf('HIVE_CANCELLED', 'the tunnel was cancelled')) : error
  }
}

async function readVerdict(
  transport: Transport,
  socket: WebSocket,
  connection: Duplex,
  deadlineMs: number
): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>()
  const fail = (...error: Parameters<typeof errorOf>): void => reject(new HivemindError(errorOf(...error)))
  const late = (): void => fail('HIVE_TIMEOUT', `the agent did not open a tunnel within ${deadlineMs} ms`)
  const timer = setTimeout(late, deadlineMs + API_TIMES.graceMs)
  socket.once('unexpected-response', (_request, response) => {
    const unsupported = (): void =>
      fail('HIVE_TUNNEL_UNSUPPORTED', `the response to a WebSocket request has status ${response.statusCode}`)
    // Behind a proxy that drops the upgrade, the agent finds no such route.
    if (mediaOf(response) !== 'application/problem+json' || response.statusCode === 404) unsupported()
    else transport.errorIn(response).then(reject, unsupported)
  })
  connection.on('error', ({ message }) => fail('HIVE_AGENT_UNREACHABLE', `no tunnel was opened: ${message}`))
  connection.once('end', () => fail('HIVE_AGENT_UNREACHABLE', 'the agent closed the connection without an answer'))
  connection.once('data', (verdict: unknown) => {
    connection.pause()
    resolve(String(verdict))
  })
  return await promise.finally(() => clearTimeout(timer))
}

function nodeIn(verdict: string): string {
  try {
    const { node, problem } = JSON.parse(verdict) as Partial<Record<string, unknown>>
    if (typeof node === 'string') return node
    throw new HivemindError(errorIn(problem))
  } catch (error) {
    throw error instanceof HivemindError ? error : malformed('the first message is not JSON', error)
  }
}
