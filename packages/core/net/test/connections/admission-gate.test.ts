/** Limits of strangers: one protocol, one small join request at a time, a short connection, few connections. */
import { LIMITS } from '@hivemind/base'
import t from 'tap'
import { closed, header, PROTOCOLS, rawNode, readUntilClosed } from '../fixtures/raw-node.ts'
import { testNetwork } from '../fixtures/test-network.ts'

t.test('a stranger reaches no protocol but join', async t => {
  const node = await testNetwork(t).start()
  const connection = await (await rawNode(t)).dial(node.net.addresses()[0] ?? '')
  const others = PROTOCOLS.filter(protocol => !protocol.includes('join'))
  for (const protocol of others) {
    // If the reset arrives while libp2p opens the stream, that fails.
    const stream = await connection.newStream(protocol).catch(() => undefined)
    if (stream !== undefined) await closed(stream)
  }
  t.equal(node.net.strangers().streamsRefused, others.length)
  await t.rejects(connection.newStream('/ipfs/id/1.0.0'), { name: 'UnsupportedProtocolError' })
  await t.rejects(connection.newStream('/ipfs/ping/1.0.0'), { name: 'UnsupportedProtocolError' })
  t.equal(node.connectionEvents.length, 0)
})

t.test('a second join stream on a connection is reset while the first is open', async t => {
  const node = await testNetwork(t).start()
  const connection = await (await rawNode(t)).dial(node.net.addresses()[0] ?? '')
  const first = await connection.newStream('/hivemind/join/1')
  const second = await connection.newStream('/hivemind/join/1').catch(() => undefined)
  if (second !== undefined) await closed(second)
  first.send(new Uint8Array([...header(2), 7, 8]))
  t.same(await readUntilClosed(first), Buffer.from([...header(2), 7, 8]), 'the first one is answered')
})

t.test('a stranger without a request is disconnected', async t => {
  const node = await testNetwork(t).start()
  const connection = await (await rawNode(t)).dial(node.net.addresses()[0] ?? '')
  const stream = await connection.newStream('/hivemind/join/1')
  stream.send(header(LIMITS.joinFrameBytesMax)) // Announced, never sent.
  await closed(connection)
  t.equal(node.joinRequests.length, 0)
})

t.test('64 strangers keep out another from their address, but no admitted peer and no other address', async t => {
  const network = testNetwork(t)
  const node = await network.start({ strangerTimeoutMs: 2 ** 30 })
  const [address = ''] = node.net.addresses()
  const peer = await rawNode(t)
  node.net.setPeers([{ id: peer.id, addresses: [], admitted: true, keepConnected: false }])
  const strangers = await Promise.all(Array.from({ length: 64 }, async () => await rawNode(t)))
  // One after another: this process does both ends of each handshake, which has a deadline.
  const connections = []
  for (const stranger of strangers) connections.push(await stranger.dial(address))
  await (await rawNode(t)).dial(address).then(closed, () => undefined) // Refused in the handshake or right after.
  t.ok(
    connections.every(({ status }) => status === 'open'),
    'the others stay connected'
  )
  await peer.dial(address)
  await network.until(() => node.connectionEvents.includes(`opened ${peer.id}`))
  const joining = await (await rawNode(t, undefined, '127.0.0.2')).dial(address)
  const stream = await joining.newStream('/hivemind/join/1')
  stream.send(new Uint8Array([...header(1), 7]))
  t.same(await readUntilClosed(stream), Buffer.from([...header(1), 7]))
  await Promise.race(connections.map(closed))
  t.equal(connections.filter(({ status }) => status === 'open').length, 63, 'one of them has made room')
})

t.test('a peer cannot have more than 8 connections', async t => {
  const network = testNetwork(t)
  const node = await network.start()
  const peer = await rawNode(t)
  node.net.setPeers([{ id: peer.id, addresses: [], admitted: true, keepConnected: false }])
  const connections = []
  for (let count = 0; count < 9; count++) connections.push(await peer.dial(node.net.addresses()[0] ?? ''))
  await Promise.race(connections.map(closed))
  t.equal(connections.filter(({ status }) => status === 'open').length, 8)
})
