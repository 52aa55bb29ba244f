/**
 * libp2p's TLS encryption, by Node's TLS on the TCP socket itself. Source: libp2p TLS specification 1.0.0.
 *
 * `@libp2p/tls` puts Node's TLS on a JavaScript stream, so that every record passes through JavaScript twice. The bytes
 * on the wire are the same. Two agents also agree, by ALPN, on a frame transport; other libp2p nodes choose the muxer.
 */
import type { Socket } from 'node:net'
import { connect, createSecureContext, type SecureContext, TLSSocket, type TLSSocketOptions } from 'node:tls'
import {
  type ConnectionEncrypter,
  InvalidCryptoExchangeError,
  type MessageStream,
  type PeerId,
  type PrivateKey,
  type SecureConnectionOptions,
  type SecuredConnection,
  type Upgrader
} from '@libp2p/interface'
import { createCertificate, verifyCertificate } from './certificate.ts'
import { FrameTransport } from './frame-transport.ts'
import { tcpSocketOf } from './libp2p-internals.ts'
import { SocketStream } from './socket-stream.ts'

/** The ALPN name of the frame transport. */
const FRAME_TRANSPORT = '/hivemind/bypass/2'

interface Components {
  readonly privateKey: PrivateKey
  readonly upgrader: Upgrader
}

/** Starts one end of the handshake. */
type Start = (socket: Socket, options: TLSSocketOptions) => TLSSocket

const startClient: Start = (socket, options) => connect({ ...options, socket })
const startServer: Start = (socket, options) => new TLSSocket(socket, { ...options, isServer: true })

/** For `connectionEncrypters` of libp2p. */
export function tls(components: Components): ConnectionEncrypter {
  const encrypter = new TlsEncrypter(components)
  return {
    protocol: '/tls/1.0.0',
    secureInbound: async (connection, options) => await encrypter.secure(connection, startServer, options),
    secureOutbound: async (connection, options) => await encrypter.secure(connection, startClient, options)
  }
}

class TlsEncrypter {
  readonly #components: Components
  /** One certificate for all connections of the process: a context takes 50 kB. */
  #context: Promise<SecureContext> | undefined

  constructor(components: Components) {
    this.#components = components
  }

  async secure(
    connection: MessageStream,
    start: Start,
    options: SecureConnectionOptions = {}
  ): Promise<SecuredConnection> {
    const { privateKey, upgrader } = this.#components
    const detachSocket = tcpSocketOf(connection)
    const muxers = options.skipStreamMuxerNegotiation === true ? [] : [...upgrader.getStreamMuxers()]
    const muxerNames = muxers.map(([name]) => name)
    this.#context ??= createContext(privateKey)
    const secureContext = await this.#context
    options.signal?.throwIfAborted()
    const tcpSocket = detachSocket()
    const socket = start(tcpSocket, {
      secureContext,
      requestCert: true,
      rejectUnauthorized: false, // Certificates are self-signed; `remotePeerOf` verifies them.
      ALPNProtocols: [...(muxers.length > 0 ? [FRAME_TRANSPORT] : []), ...muxerNames, 'libp2p']
    })
    closeTlsFirst(tcpSocket, socket)
    const remotePeer = await remotePeerOf(socket, connection, options)
    const hasFrames = socket.alpnProtocol === FRAME_TRANSPORT
    const muxer = muxers.find(([name]) => name === (hasFrames ? muxerNames[0] : socket.alpnProtocol))?.[1]
    return {
      connection: new SocketStream(connection, hasFrames ? new FrameTransport(connection, socket) : socket),
      remotePeer,
      ...(muxer === undefined ? {} : { streamMuxer: muxer })
    }
  }
}

const createContext = async (owner: PrivateKey): Promise<SecureContext> =>
  createSecureContext({ ...(await createCertificate(owner)), minVersion: 'TLSv1.3', maxVersion: 'TLSv1.3' })

/**
 * Node can crash with a segmentation fault when the TCP socket under a TLS socket is closed first. So
 * closing the TCP socket closes the TLS socket, which then closes the other. A reset becomes a normal close.
 *
 * To see whether a release of Node still needs this, run `test/contract-tls.test.ts` without it. 24.24 does.
 */
function closeTlsFirst(tcpSocket: Socket, socket: TLSSocket): void {
  const destroy = tcpSocket.destroy.bind(tcpSocket)
  tcpSocket.destroy = error => {
    if (socket.destroyed) return destroy(error)
    socket.destroy(error)
    return tcpSocket
  }
  tcpSocket.destroySoon = () => socket.destroySoon()
  tcpSocket.resetAndDestroy = () => tcpSocket.destroy()
}

/** Wait for the handshake. @returns the peer that the certificate of the other end belongs to */
async function remotePeerOf(
  socket: TLSSocket,
  connection: MessageStream,
  { signal, remotePeer }: SecureConnectionOptions
): Promise<PeerId> {
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const onAbort = (): void => reject(signal?.reason as Error)
  signal?.addEventListener('abort', onAbort, { once: true })
  socket.once('secure', resolve)
  socket.on('error', reject) // Never removed: an error without a listener would end the process.
  socket.once('close', () => reject(new Error('the connection was closed during the handshake')))
  try {
    await promise
    const certificate = socket.getPeerX509Certificate()
    if (certificate === undefined) throw new InvalidCryptoExchangeError('the peer sent no certificate')
    return await verifyCertificate(certificate.raw, remotePeer)
  } catch (error) {
    socket.destroy()
    connection.abort(error as Error)
    throw error
  } finally {
    signal?.removeEventListener('abort', onAbort)
  }
}
