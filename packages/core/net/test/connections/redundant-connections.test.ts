/**
 * Of several connections between two nodes one stays, and no frame is lost.
 *
 * Method: two nodes dial each other and send join requests at the same moment, through relays that count connections.
 */
import t from 'tap'
import { startRelay } from '../fixtures/relay.ts'
import { isOpen, peerOptions, testNetwork } from '../fixtures/test-network.ts'

t.test('one connection stays, and frames arrive in order meanwhile', async t => {
  const network = testNetwork(t)
  const a = await network.start({ keepaliveMs: 200 })
  const b = await network.start({ keepaliveMs: 200 })
  const toA = await startRelay(t, a.net.addresses()[0] ?? '')
  const toB = await startRelay(t, b.net.addresses()[0] ?? '')
  a.net.setPeers([peerOptions(b, { addresses: [toB.address] })])
  b.net.setPeers([peerOptions(a, { addresses: [toA.address] })])
  const request = async (from: typeof a, to: typeof toA): Promise<unknown> =>
    await from.net.requestJoin(to.address, new Uint8Array([1]), 5_000)
  await Promise.all([request(a, toB), request(b, toA), request(a, toB), request(b, toA)])
  await network.until(() => isOpen(a, b) && isOpen(b, a))
  t.ok(toA.connections() + toB.connections() > 2)
  let sent = 0
  while (toA.connections() + toB.connections() > 1) {
    for (const end = sent + 10; sent < end; sent++) {
      const frame = new Uint8Array([sent >> 8, sent & 255])
      t.ok(a.net.send(b.id, 'swim', frame) && b.net.send(a.id, 'raft', frame))
    }
    await network.until(() => a.received.length === sent && b.received.length === sent)
    await new Promise(resolve => setTimeout(resolve, 100)) // Connections are closed in a pause.
  }
  const expected = Array.from({ length: sent }, (_, number) => number)
  for (const { received: arrivals } of [a, b])
    t.same(
      arrivals.map(({ frame }) => ((frame[0] ?? 0) << 8) + (frame[1] ?? 0)),
      expected
    )
  t.same([a.connectionEvents.length, b.connectionEvents.length], [1, 1], 'the peers stay open')
})

t.test('a connection with a pull is not redundant', async t => {
  const network = testNetwork(t)
  const a = await network.start({ keepaliveMs: 100 })
  const b = await network.start({ keepaliveMs: 100 })
  a.net.setPeers([peerOptions(b)])
  b.net.setPeers([peerOptions(a, { keepConnected: false })])
  await network.until(() => isOpen(a, b) && isOpen(b, a))
  const resumed = Promise.withResolvers<void>()
  b.onPull = async (_request, stream) => {
    await stream.write(new Uint8Array([1]))
    await resumed.promise
    await stream.write(new Uint8Array([2]))
  }
  const marks: number[] = []
  for await (const [mark = 0] of a.net.pull(b.id, new Uint8Array([1]), new AbortController().signal)) {
    marks.push(mark)
    for (let frames = 0; mark === 1 && frames < 100; frames++) {
      t.ok(a.net.send(b.id, 'swim', new Uint8Array([1])) && b.net.send(a.id, 'swim', new Uint8Array([1])))
      await new Promise(resolve => setTimeout(resolve, 10))
    }
    resumed.resolve()
  }
  t.same(marks, [1, 2])
})
