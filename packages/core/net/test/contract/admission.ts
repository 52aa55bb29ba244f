/** Admission: strangers reach `join` only, and a peer that is no longer admitted is disconnected at once. */
import type { NetOptions } from '@hivemind/net'
import type { Test } from 'tap'
import { codeOf, connect, isOpen, peerOptions, readAll, testNetwork } from '../fixtures/test-network.ts'

export function testAdmission(t: Test, options: Partial<NetOptions>): void {
  t.test('frames of a peer that is not admitted are ignored and counted', async t => {
    const network = testNetwork(t, options)
    const stranger = await network.start()
    const b = await network.start()
    stranger.net.setPeers([peerOptions(b)])
    await network.until(() => isOpen(stranger, b))
    stranger.net.send(b.id, 'raft', new Uint8Array([1]))
    await network.until(() => b.net.strangers().streamsRefused > 0)
    t.same([b.connectionEvents, b.received], [[], []])
  })

  t.test('a stranger can send a join request', async t => {
    const network = testNetwork(t, options)
    const stranger = await network.start()
    const b = await network.start()
    b.onJoin = async frame => new Uint8Array([...frame, 9])
    const { from, reply } = await stranger.net.requestJoin(b.net.addresses()[0] ?? '', new Uint8Array([1, 2]), 5_000)
    t.same([from, reply], [b.id, new Uint8Array([1, 2, 9])])
    t.match(b.joinRequests, [{ from: stranger.id, frame: new Uint8Array([1, 2]) }])
    t.same([b.connectionEvents, stranger.connectionEvents], [[], []], 'a join request does not open a peer')
  })

  t.test('a stranger cannot pull', async t => {
    const network = testNetwork(t, options)
    const stranger = await network.start()
    const b = await network.start()
    stranger.net.setPeers([peerOptions(b)])
    await network.until(() => isOpen(stranger, b))
    const pulled = stranger.net.pull(b.id, new Uint8Array([1]), new AbortController().signal)
    t.equal(await codeOf(readAll(pulled)), 'HIVE_NET_CUT')
    t.equal(b.net.strangers().streamsRefused, 1)
  })

  t.test('a removed peer is disconnected before setPeers returns', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    await connect(network, a, b)
    b.net.setPeers([])
    t.same(b.connectionEvents, [`opened ${a.id}`, `closed ${a.id}`])
    t.notOk(b.net.send(a.id, 'raft', new Uint8Array([1])))
    await network.until(() => a.connectionEvents.includes(`closed ${b.id}`))
  })

  t.test('a connected stranger that becomes admitted is opened without a new dial', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    a.net.setPeers([peerOptions(b)])
    await network.until(() => isOpen(a, b))
    b.net.setPeers([peerOptions(a, { keepConnected: false, addresses: [] })])
    await network.until(() => isOpen(b, a))
    b.net.send(a.id, 'ask', new Uint8Array([3]))
    await network.until(() => a.received.length === 1)
    t.match(a.received, [{ from: b.id, protocol: 'ask' }])
  })

  t.test('a known peer that is not admitted is neither dialled nor opened', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    const c = await network.start()
    a.net.setPeers([peerOptions(b, { admitted: false }), peerOptions(c)])
    c.net.setPeers([peerOptions(a, { keepConnected: false })])
    await network.until(() => isOpen(a, c))
    t.match(a.net.peers(), [
      { id: b.id, admitted: false, connected: false },
      { id: c.id, connected: true }
    ])
    t.notOk(a.net.send(b.id, 'swim', new Uint8Array([1])))
  })
}
