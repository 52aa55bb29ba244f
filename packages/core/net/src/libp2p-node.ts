/**
 * Creates the libp2p node.
 *
 * Identify, ping and the connection monitor are left out: strangers must reach `join` and nothing else, addresses of
 * peers come from the replicated log, and `keepalive.ts` finds dead connections.
 */
import { LIMITS } from '@hivemind/base'
import type { ConnectionGater } from '@libp2p/interface'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { createLibp2p, type Libp2p } from 'libp2p'
import { toMultiaddr } from './addresses.ts'
import { privateKeyOf } from './identity.ts'
import { NET_LIMITS } from './limits.ts'
import type { Encryption, NetOptions } from './net.ts'
import { noise, tls } from './transport/index.ts'

const ENCRYPTERS = { tls, noise } as const
const ENCRYPTION_DEFAULT: readonly Encryption[] = ['tls', 'noise']

/**
 * Create the node. It does not listen before `start()`.
 *
 * @throws {HivemindError} HIVE_NET_ADDRESS, HIVE_NET_IDENTITY
 */
export async function createNode(options: NetOptions, connectionGater: ConnectionGater): Promise<Libp2p> {
  const strangerTimeoutMs = options.strangerTimeoutMs ?? NET_LIMITS.strangerTimeoutMs
  return await createLibp2p({
    start: false,
    privateKey: privateKeyOf(options.identity.privateKeyBytes),
    addresses: { listen: options.listen.map(text => toMultiaddr(text).toString()) },
    transports: [
      tcp({ dialOpts: { noDelay: true }, listenOpts: { noDelay: true }, backlog: NET_LIMITS.listenBacklog })
    ],
    connectionEncrypters: (options.encryption ?? ENCRYPTION_DEFAULT).map(name => ENCRYPTERS[name]),
    streamMuxers: [
      yamux({
        enableKeepAlive: true, // Its first ping measures the round trip, from which yamux sizes its windows.
        keepAliveInterval: NET_LIMITS.muxerPingMs,
        maxInboundStreams: NET_LIMITS.streamsMax,
        maxOutboundStreams: NET_LIMITS.streamsMax,
        streamOptions: {
          maxStreamWindowSize: NET_LIMITS.windowBytes,
          maxReadBufferLength: 2 * NET_LIMITS.windowBytes,
          maxWriteBufferLength: LIMITS.sendQueueBytesMax
        }
      })
    ],
    connectionGater,
    connectionMonitor: { enabled: false, abortConnectionOnPingFailure: false },
    connectionManager: {
      maxConnections: NET_LIMITS.connectionsMax,
      // These two refuse the newest connection, even that of a member. `handshake-queue.ts` has fair limits.
      inboundConnectionThreshold: Infinity,
      maxIncomingPendingConnections: Infinity,
      inboundUpgradeTimeout: strangerTimeoutMs,
      inboundStreamProtocolNegotiationTimeout: NET_LIMITS.strangerTimeoutMs,
      outboundStreamProtocolNegotiationTimeout: NET_LIMITS.streamOpenTimeoutMs,
      dialTimeout: NET_LIMITS.joinTimeoutMsMax,
      addressDialTimeout: NET_LIMITS.dialTimeoutMs,
      reconnectRetries: 0,
      addressSorter: () => 0 // Keep the order of `PeerOptions.addresses`.
    }
  })
}
