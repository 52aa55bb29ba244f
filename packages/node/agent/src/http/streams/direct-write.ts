/**
 * Writes a piece of a streamed response straight to its socket, as a chunk of HTTP/1.1 (RFC 9112 7.1).
 *
 * `ServerResponse.write` would frame the same bytes again for each of a thousand followers, in four writes.
 */
import type { ServerResponse } from 'node:http'
import type { Readable } from 'node:stream'
import { SLICE_BYTES } from './stalled-readers.ts'

const LINE_END = Buffer.from('\r\n')
const chunks = new WeakMap<Uint8Array, Buffer>()

/**
 * Nothing is written while earlier bytes wait, so the order is kept, and a client that does not read holds one slice.
 *
 * @param body - the stream that is piped into the response
 * @param bytes - not empty, because an empty chunk ends the response
 * @returns whether the bytes were written
 */
export function writeDirectly(response: ServerResponse, body: Readable, bytes: Uint8Array): boolean {
  const { socket } = response
  if (socket === null || !socket.writable || !response.headersSent) return false
  if (bytes.length > SLICE_BYTES || body.readableLength > 0 || response.writableLength > 0) return false
  if (response.req.httpVersion === '1.1') socket.write(chunkOf(bytes))
  else response.write(bytes)
  return true
}

function chunkOf(bytes: Uint8Array): Buffer {
  const known = chunks.get(bytes)
  if (known !== undefined) return known
  const chunk = Buffer.concat([Buffer.from(bytes.length.toString(16)), LINE_END, bytes, LINE_END])
  chunks.set(bytes, chunk)
  return chunk
}
