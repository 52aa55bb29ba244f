/**
 * The two private details of libp2p that we depend on. `test/transport/libp2p-internals.test.ts` fails when a release
 * of libp2p changes one of them.
 */
import { Socket } from 'node:net'
import type { Connection, MessageStream } from '@libp2p/interface'

/**
 * A connection of `@libp2p/tcp` keeps its socket in the field `socket`.
 *
 * @returns a function that detaches the socket, with all bytes that the connection had read ahead
 */
export function tcpSocketOf(connection: MessageStream): () => Socket {
  const socket = 'socket' in connection ? connection.socket : undefined
  if (!(socket instanceof Socket))
    throw new Error('this release of @libp2p/tcp keeps no socket in its connections; see libp2p-internals.ts')
  connection.pause()
  return () => {
    const readAhead: Uint8Array[] = []
    const onMessage = ({ data }: { readonly data: { subarray(): Uint8Array } }): void => {
      readAhead.push(data.subarray())
    }
    connection.addEventListener('message', onMessage)
    connection.resume()
    connection.removeEventListener('message', onMessage)
    socket.removeAllListeners('data')
    socket.pause()
    if (readAhead.length > 0) socket.unshift(Buffer.concat(readAhead))
    return socket
  }
}

/**
 * libp2p hands an encrypter the TCP connection, and later reports another object, the `Connection`. Both have the same
 * `timeline` object, which identifies them.
 */
export const connectionKey = ({ timeline }: Pick<Connection | MessageStream, 'timeline'>): WeakKey => timeline
