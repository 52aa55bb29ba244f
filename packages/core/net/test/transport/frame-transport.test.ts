/**
 * Two agents send frames on the frame transport, with the same checks as on streams.
 *
 * Method: a plain libp2p node with our TLS encrypter sends what our own network would not.
 */
import { Socket } from 'node:net'
import type { Connection } from '@libp2p/interface'
import t from 'tap'
import { NET_LIMITS } from '../../src/limits.ts'
import { type FrameTransport, frameTransport, tls } from '../../src/transport/index.ts'
import { closed, type RawNode, rawNode } from '../fixtures/raw-node.ts'
import { connect, type TestNode, testNetwork } from '../fixtures/test-network.ts'

interface Client {
  readonly connection: Connection
  readonly transport: FrameTransport
}

async function dial(raw: RawNode, node: TestNode): Promise<Client> {
  const connection = await raw.dial(node.net.addresses()[0] ?? '')
  const transport = frameTransport(connection)
  if (transport === undefined) throw new Error('the connection has no frame transport')
  transport.listen({ accepts: () => false, onFrame: () => undefined, onInvalid: () => undefined })
  return { connection, transport }
}

const admit = (node: TestNode, raw: RawNode): void =>
  node.net.setPeers([{ id: raw.id, addresses: [], admitted: true, keepConnected: false }])

const bytes = (...values: readonly number[]): Uint8Array => Uint8Array.from(values)

t.test('agents send frames without opening a stream', async t => {
  const network = testNetwork(t)
  const a = await network.start()
  const b = await network.start()
  const written: number[] = []
  const write = Socket.prototype.write
  t.teardown(() => {
    Socket.prototype.write = write
  })
  await connect(network, a, b)
  Socket.prototype.write = function (this: Socket, chunk: Uint8Array, ...more: []) {
    written.push(chunk.byteLength)
    return write.call(this, chunk, ...more)
  } as typeof write
  a.net.send(b.id, 'raft', new Uint8Array(1_000))
  await network.until(() => b.received.length === 1)
  t.ok(written.includes(1_004), 'header and frame are one write')
  t.notOk(
    written.some(size => size > 1_004),
    'nothing is negotiated'
  )
})

t.test('a libp2p node without frame transport gets frames on streams', async t => {
  const network = testNetwork(t)
  const node = await network.start()
  const raw = await rawNode(t)
  const { promise, resolve } = Promise.withResolvers<Uint8Array>()
  await raw.node.handle('/hivemind/swim/1', stream => {
    stream.addEventListener('message', ({ data }) => resolve(data.subarray()))
  })
  admit(node, raw)
  await raw.dial(node.net.addresses()[0] ?? '')
  await network.until(() => node.connectionEvents.length === 1)
  node.net.send(raw.id, 'swim', bytes(7))
  t.same(await promise, bytes(1, 0, 0, 0, 7))
})

t.test('a frame of an invalid size closes the connection and is counted', async t => {
  const network = testNetwork(t)
  const node = await network.start()
  const raw = await rawNode(t, [tls])
  admit(node, raw)
  const { connection, transport } = await dial(raw, node)
  await network.until(() => node.connectionEvents.length === 1)
  transport.socket.write(bytes(0, 0, 0, 1)) // An empty frame of `raft`.
  await closed(connection)
  await network.until(() => node.connectionEvents.includes(`closed ${raw.id}`))
  t.match(node.net.peers(), [{ connected: false, counters: { framesRefused: 1, framesReceived: 0 } }])
})

t.test('frames are ignored before admission and received after it', async t => {
  const network = testNetwork(t)
  const node = await network.start()
  const raw = await rawNode(t, [tls])
  const { connection, transport } = await dial(raw, node)
  transport.send('raft', [bytes(1), bytes(2)])
  await network.until(() => node.net.strangers().streamsRefused === 2)
  admit(node, raw)
  transport.send('raft', [bytes(3)])
  await network.until(() => node.received.length === 1)
  t.match(node.received, [{ from: raw.id, protocol: 'raft', frame: bytes(3) }])
  t.equal(connection.status, 'open')
})

t.test('a stranger that keeps sending frames is disconnected', async t => {
  const node = await testNetwork(t).start({ strangerTimeoutMs: 2 ** 30 })
  const { connection, transport } = await dial(await rawNode(t, [tls]), node)
  transport.send(
    'raft',
    Array.from({ length: NET_LIMITS.unadmittedFramesMax + 1 }, () => bytes(1))
  )
  await closed(connection)
  t.equal(node.received.length, 0)
})

t.test('frames on an older transport or stream are ignored after a newer one has delivered', async t => {
  const network = testNetwork(t)
  const node = await network.start()
  const raw = await rawNode(t, [tls])
  admit(node, raw)
  const older = await dial(raw, node)
  const stream = await older.connection.newStream('/hivemind/raft/1')
  stream.send(bytes(1, 0, 0, 0, 1))
  await network.until(() => node.received.length === 1)
  older.transport.send('raft', [bytes(2)])
  await closed(stream)
  const newer = await dial(raw, node)
  newer.transport.send('raft', [bytes(3)])
  await network.until(() => node.received.length === 3)
  older.transport.send('raft', [bytes(4)])
  older.transport.send('swim', [bytes(5)]) // This protocol was not replaced.
  await network.until(() => node.received.some(({ protocol }) => protocol === 'swim'))
  newer.transport.send('raft', [bytes(6)])
  await network.until(() => node.received.length === 5)
  t.same(
    node.received.map(({ protocol, frame }) => [protocol, ...frame]),
    [
      ['raft', 1],
      ['raft', 2],
      ['raft', 3],
      ['swim', 5],
      ['raft', 6]
    ]
  )
})
