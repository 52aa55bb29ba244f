/** An idle connection is closed if neither end keeps it, and only then. */
import t from 'tap'
import { isOpen, peerOptions, testNetwork } from '../fixtures/test-network.ts'

const FRAME = new Uint8Array([1])
const neither = { keepConnected: false, peerKeepsConnected: false }

t.test('an idle connection that neither end keeps is closed', async t => {
  const network = testNetwork(t)
  const a = await network.start({ keepaliveMs: 50 })
  const b = await network.start({ keepaliveMs: 50 })
  a.net.setPeers([peerOptions(b)])
  b.net.setPeers([peerOptions(a, { keepConnected: false })])
  await network.until(() => isOpen(a, b) && isOpen(b, a))
  a.net.setPeers([peerOptions(b, neither)])
  b.net.setPeers([peerOptions(a, neither)])
  // It stays while frames are sent.
  for (let sent = 0; sent < 30; sent++) {
    t.ok(isOpen(a, b) && isOpen(b, a))
    a.net.send(b.id, 'swim', FRAME)
    await new Promise(resolve => setTimeout(resolve, 10))
  }
  await network.until(() => !isOpen(a, b) && !isOpen(b, a))
  a.net.setPeers([peerOptions(b, { peerKeepsConnected: false })])
  await network.until(() => isOpen(a, b) && isOpen(b, a))
})

t.test('a connection that one end keeps stays open', async t => {
  const network = testNetwork(t)
  const fast = { keepaliveMs: 25 }
  const a = await network.start(fast)
  const b = await network.start(fast)
  const c = await network.start()
  a.net.setPeers([peerOptions(b, { peerKeepsConnected: false }), peerOptions(c, { keepConnected: false })])
  b.net.setPeers([peerOptions(a, { keepConnected: false, peerKeepsConnected: true })])
  c.net.setPeers([peerOptions(a, { peerKeepsConnected: false })])
  await network.until(() => [b, c].every(one => isOpen(a, one) && isOpen(one, a)))
  await new Promise(resolve => setTimeout(resolve, 300))
  t.ok([b, c].every(one => isOpen(a, one) && isOpen(one, a)))
  t.same(a.connectionEvents.length, 2)
})
