/**
 * Keepalives find a connection that lost one direction, and both ends close it.
 *
 * Method: the nodes connect through a relay that drops one direction and closes nothing. Over TLS keepalives use the
 * frame transport, over noise a stream.
 */
import t from 'tap'
import { startRelay } from '../fixtures/relay.ts'
import { isOpen, peerOptions, readAll, testNetwork } from '../fixtures/test-network.ts'

for (const encryption of ['tls', 'noise'] as const) {
  for (const end of ['client', 'server'] as const) {
    t.test(`both ends close a ${encryption} connection that drops what the ${end} sends`, async t => {
      const network = testNetwork(t, { keepaliveMs: 50, encryption: [encryption] })
      const a = await network.start()
      const b = await network.start()
      const relay = await startRelay(t, b.net.addresses()[0] ?? '')
      b.net.setPeers([peerOptions(a, { keepConnected: false })])
      a.net.setPeers([peerOptions(b, { addresses: [relay.address] })])
      await network.until(() => isOpen(a, b) && isOpen(b, a))
      const received = (): boolean => [a, b].every(({ net }) => net.peers()[0]?.rttMs !== undefined)
      while (!received()) await new Promise(setImmediate)
      relay.dropFrom(end)
      await network.until(() => !isOpen(a, b) && !isOpen(b, a))
      t.same([a.connectionEvents.length, b.connectionEvents.length], [2, 2])
    })
  }
}

t.test('a node that receives nothing but keepalives keeps its connection', async t => {
  const network = testNetwork(t)
  // The intervals differ, so that the timers fire in every possible order.
  const a = await network.start({ keepaliveMs: 20 })
  const b = await network.start({ keepaliveMs: 19 })
  b.net.setPeers([peerOptions(a, { keepConnected: false })])
  a.net.setPeers([peerOptions(b)])
  await network.until(() => isOpen(a, b) && isOpen(b, a))
  for (let sent = 0; sent < 400; sent++) {
    b.net.send(a.net.self, 'swim', new Uint8Array([1])) // So that a leaves out the keepalives that it may.
    await new Promise(resolve => setTimeout(resolve, 4))
  }
  t.same([a.connectionEvents, b.connectionEvents], [[`opened ${b.id}`], [`opened ${a.id}`]])
})

t.test('a transfer over a slow link ends, although the keepalives wait behind its data', async t => {
  const network = testNetwork(t, { keepaliveMs: 200 })
  const a = await network.start()
  const b = await network.start()
  const relay = await startRelay(t, b.net.addresses()[0] ?? '', 200)
  b.net.setPeers([peerOptions(a, { keepConnected: false })])
  a.net.setPeers([peerOptions(b, { addresses: [relay.address] })])
  await network.until(() => isOpen(a, b) && isOpen(b, a))
  b.onPull = async (_request, stream) => {
    for (let sent = 0; sent < 2; sent++) await stream.write(new Uint8Array(256 * 1024))
  }
  const frames = await readAll(a.net.pull(b.id, new Uint8Array([1]), new AbortController().signal))
  t.equal(frames.length, 2)
})
