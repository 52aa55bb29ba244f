/** Frames: whole, in order, and limited in size and number. */
import { LIMITS } from '@hivemind/base'
import type { NetOptions } from '@hivemind/net'
import type { Test } from 'tap'
import { connect, testFrame, testNetwork } from '../fixtures/test-network.ts'

export function testFrames(t: Test, options: Partial<NetOptions>): void {
  t.test('frames of one protocol arrive whole and in order', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    await connect(network, a, b)
    const sizes = Array.from({ length: 2_000 }, (_, at) => 1 + ((at * 7_919) % 3_000))
    sizes.forEach((size, at) => {
      a.net.send(b.id, 'raft', testFrame(size, at))
      if (at % 3 === 0) a.net.send(b.id, 'swim', testFrame(1 + (at % 50), at))
    })
    await network.until(() => b.received.filter(({ protocol }) => protocol === 'raft').length === sizes.length)
    const arrived = b.received.filter(({ protocol }) => protocol === 'raft')
    t.ok(arrived.every(({ frame }, at) => Buffer.from(frame).equals(testFrame(sizes[at] ?? 0, at))))
    t.match(b.net.peers(), [{ counters: { framesDropped: 0, framesRefused: 0 } }])
  })

  t.test('a received frame does not keep a larger buffer alive', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    await connect(network, a, b)
    a.net.send(b.id, 'ask', new Uint8Array([1, 2, 3]))
    await network.until(() => b.received.length === 1)
    const frame = b.received[0]?.frame
    t.equal(frame?.buffer.byteLength === 3 || frame?.byteOffset === 4, true, 'it has its own memory')
    t.notOk(frame instanceof Buffer, 'it is not a Buffer, whose slice does not copy')
  })

  t.test('the largest frame is sent, a larger or empty one is dropped and counted', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    await connect(network, a, b)
    const largest = testFrame(LIMITS.frameBytesMax)
    t.ok(a.net.send(b.id, 'ask', largest))
    t.notOk(a.net.send(b.id, 'ask', new Uint8Array(LIMITS.frameBytesMax + 1)))
    t.notOk(a.net.send(b.id, 'ask', new Uint8Array(0)))
    await network.until(() => b.received.length === 1)
    t.ok(Buffer.from(b.received[0]?.frame ?? []).equals(largest))
    t.match(a.net.peers(), [{ counters: { framesDropped: 2, framesSent: 1 } }])
  })

  t.test('frames over the budget of a peer are dropped, the others arrive', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    await connect(network, a, b)
    const size = 1024 * 1024
    const sent = Array.from({ length: 24 }, () => a.net.send(b.id, 'raft', new Uint8Array(size)))
    const accepted = sent.filter(Boolean).length
    t.ok(accepted > 0 && accepted * size <= LIMITS.sendQueueBytesMax, `${accepted} MiB accepted in one turn`)
    t.ok(a.net.send(b.id, 'swim', new Uint8Array([1])), 'each protocol has its own budget')
    await network.until(() => b.received.length === accepted + 1)
    t.ok(a.net.send(b.id, 'raft', new Uint8Array([1])), 'the budget is free again')
    t.match(a.net.peers(), [{ counters: { framesDropped: 24 - accepted } }])
  })

  t.test('nothing is sent to a peer that is unknown or disconnected', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    t.notOk(a.net.send(b.id, 'raft', new Uint8Array([1])))
    a.net.setPeers([{ id: b.id, addresses: [], admitted: true, keepConnected: true }])
    t.notOk(a.net.send(b.id, 'raft', new Uint8Array([1])))
    t.match(a.net.peers(), [{ connected: false, counters: { framesDropped: 1 } }])
  })
}
