/** Fails when a new release of libp2p changes a private detail that `transport/libp2p-internals.ts` depends on. */
import { Socket } from 'node:net'
import type { ConnectionEncrypter, MessageStream } from '@libp2p/interface'
import t from 'tap'
import { connectionKey } from '../../src/transport/libp2p-internals.ts'
import { noise, rawNode } from '../fixtures/raw-node.ts'
import { testNetwork } from '../fixtures/test-network.ts'

t.test('libp2p still has the private details that the frame transport needs', async t => {
  const seen: MessageStream[] = []
  const encrypter = (components: Parameters<ReturnType<typeof noise>>[0]): ConnectionEncrypter => {
    const inner = noise()(components)
    return {
      protocol: inner.protocol,
      secureInbound: async (connection, options) => await inner.secureInbound(connection, options),
      async secureOutbound(connection, options) {
        seen.push(connection)
        return await inner.secureOutbound(connection, options)
      }
    }
  }
  const node = await testNetwork(t).start()
  const connection = await (await rawNode(t, [encrypter])).dial(node.net.addresses()[0] ?? '')
  const [below = connection as unknown as MessageStream] = seen
  t.ok(
    'socket' in below && below.socket instanceof Socket,
    'a connection of @libp2p/tcp has its TCP socket in the field `socket` (tcpSocketOf)'
  )
  t.equal(
    connectionKey(below),
    connectionKey(connection),
    'a connection of libp2p has the `timeline` object of the TCP connection below it (connectionKey)'
  )
})
