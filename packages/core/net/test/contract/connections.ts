/** Connections: kept open, reported once at each end, and never made with the wrong node. */
import { createIdentity, type NetOptions } from '@hivemind/net'
import type { Test } from 'tap'
import { connect, isOpen, peerOptions, testNetwork } from '../fixtures/test-network.ts'

export function testConnections(t: Test, options: Partial<NetOptions>): void {
  t.test('two admitted peers connect, and each reports it once', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    await connect(network, a, b)
    t.same([a.connectionEvents, b.connectionEvents], [[`opened ${b.id}`], [`opened ${a.id}`]])
    t.match(a.net.peers(), [{ id: b.id, connected: true, admitted: true, remoteAddress: b.net.addresses()[0] }])
  })

  t.test('a second start waits for the first', async t => {
    const node = await testNetwork(t, options).start()
    const addresses = node.net.addresses()
    await node.net.start()
    t.same(node.net.addresses(), addresses)
  })

  t.test('two nodes that dial each other at once can both send', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    a.net.setPeers([peerOptions(b)])
    b.net.setPeers([peerOptions(a)])
    await network.until(() => isOpen(a, b) && isOpen(b, a))
    a.net.send(b.id, 'raft', new Uint8Array([1]))
    b.net.send(a.id, 'raft', new Uint8Array([2]))
    await network.until(() => a.received.length === 1 && b.received.length === 1)
    t.same([a.connectionEvents.length, b.connectionEvents.length], [1, 1])
  })

  t.test('a node is found at an address only if its identity is proved there', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    const other = await network.start()
    await connect(network, a, b)
    t.equal(await a.net.findAddressError(b.id, b.net.addresses()), undefined)
    t.equal(await a.net.findAddressError(b.id, other.net.addresses()), 'another node or program answers there')
    const gone = other.net.addresses()
    await other.net.stop()
    t.equal(await a.net.findAddressError(b.id, gone), 'connection refused')
    a.net.send(b.id, 'raft', new Uint8Array([1]))
    await network.until(() => b.received.length === 1)
    t.same(a.connectionEvents, [`opened ${b.id}`], 'the connection in use stays')
  })

  t.test('a peer that restarts is connected again', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    await connect(network, a, b)
    const listen = b.net.addresses()
    await b.net.stop()
    await network.until(() => !isOpen(a, b))
    t.notOk(a.net.send(b.id, 'raft', new Uint8Array([1])), 'nothing is sent while it is away')
    const again = await network.create({ identity: b.identity, listen })
    again.net.setPeers([peerOptions(a, { keepConnected: false })])
    await again.net.start()
    await network.until(() => isOpen(a, again) && isOpen(again, a))
    a.net.send(b.id, 'raft', new Uint8Array([7]))
    await network.until(() => again.received.length === 1)
    t.same(a.connectionEvents, [`opened ${b.id}`, `closed ${b.id}`, `opened ${b.id}`])
    t.same(again.received[0]?.frame, new Uint8Array([7]))
  })

  t.test('a peer that stopped is reported as gone, a disconnected one is not', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    const c = await network.start()
    await connect(network, a, b)
    await connect(network, a, c)
    a.net.setPeers([peerOptions(b, { admitted: false }), peerOptions(c)])
    await network.until(() => !isOpen(a, b))
    a.net.setPeers([peerOptions(b), peerOptions(c)])
    await network.until(() => isOpen(a, b) && isOpen(b, a))
    await c.net.stop()
    await network.until(() => a.gone.length > 0)
    t.same(a.gone, [c.id])
  })

  t.test('a peer that stopped before it was ever connected is reported as gone', async t => {
    const network = testNetwork(t, options)
    const node = await network.start()
    const watched = await network.start()
    const other = await network.start()
    const choices = [peerOptions(watched), peerOptions(other, { watched: false })]
    await watched.net.stop()
    await other.net.stop()
    node.net.setPeers(choices)
    await network.until(() => node.gone.length > 0)
    t.same(new Set(node.gone), new Set([watched.id]))
    t.same(node.connectionEvents, [])
  })

  t.test('a node with another identity at the address of a peer is rejected', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const impostor = await network.start()
    const { id } = await createIdentity()
    impostor.net.setPeers([peerOptions(a, { keepConnected: false })])
    a.net.setPeers([{ id, addresses: impostor.net.addresses(), admitted: true, keepConnected: true }])
    await network.until(() => a.net.peers()[0]?.dialError !== undefined)
    t.match(a.net.peers(), [{ id, connected: false }])
    t.same(a.connectionEvents, [])
    t.ok(impostor.connectionEvents.every(event => event.endsWith(a.id)))
    t.notOk(a.net.send(id, 'raft', new Uint8Array([1])))
  })

  t.test('a node that stops reports each open peer as closed', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    await connect(network, a, b)
    await a.net.stop()
    t.same(a.connectionEvents, [`opened ${b.id}`, `closed ${b.id}`])
    await network.until(() => !isOpen(b, a))
    t.same(a.net.addresses(), [])
  })

  t.test('a node does not start on an address that is in use', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.create({ listen: a.net.addresses() })
    await t.rejects(b.net.start(), { code: 'HIVE_NET_LISTEN' })
  })
}
