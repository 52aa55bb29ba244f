/** The two ends of a tunnel over a pair of streams, with a clock that the tests advance. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { duplexPair } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { mock } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import * as fc from 'fast-check'
import t from 'tap'
import { BODY_BYTES_MAX, encodeFrame, FRAME, FrameReader } from '../src/tunnel/frames.ts'
import { WINDOW_BYTES } from '../src/tunnel/lane.ts'
import { Tunnel } from '../src/tunnel/tunnel.ts'

mock.timers.enable({ apis: ['setInterval'] })

async function pass(seconds: number): Promise<void> {
  for (let second = 0; second < seconds; second++) {
    mock.timers.tick(1_000)
    await turn()
  }
}

/** One end, and the connection of the other. */
function openEnd() {
  const [near, far] = duplexPair()
  return { client: new Tunnel(near, 'b'), far }
}

function openBoth() {
  const { client, far } = openEnd()
  return { client, role: new Tunnel(far, 'the client') }
}

t.test('frames are read as they were written, wherever the chunks end', async () => {
  const frame = fc.record({ type: fc.nat(255), lane: fc.nat(255), body: fc.uint8Array({ size: 'large' }) })
  await fc.assert(
    fc.property(fc.array(frame), fc.integer({ min: 1, max: 600 }), (frames, size) => {
      const sent = frames.map(({ type, lane, body }) => ({ type, lane, body: Buffer.from(body) }))
      const bytes = Buffer.concat(sent.map(({ type, lane, body }) => encodeFrame(type, lane, body)))
      const reader = new FrameReader()
      const read = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) => at * size).flatMap(at =>
        reader.take(bytes.subarray(at, at + size))
      )
      return JSON.stringify(read) === JSON.stringify(sent)
    }),
    { seed: 1 }
  )
})

t.test('a frame that is too long is refused by its header', async t => {
  t.throws(() => new FrameReader().take(Buffer.of(FRAME.data, 0, 1, 0, 1)), /a frame has 65537 bytes/)
})

t.test('the role answers after a half-close, and its output can be read after its result', async t => {
  const { client, role } = openBoth()
  client.data.end('question')
  role.data.pipe(role.stderr)
  t.equal(await text(client.stderr), 'question')
  role.data.write('answer')
  void role.finish({ exit: 3 })
  t.same([await client.result, await text(client.data)], [{ exit: 3 }, 'answer'])
})

t.test('a reader that pauses for ten minutes holds the writer back, and is not taken for lost', async t => {
  const { client, role } = openBoth()
  const bytes = randomBytes(2 * WINDOW_BYTES)
  role.data.end(bytes)
  await pass(600)
  t.same([role.data.writableFinished, role.signal.aborted, client.signal.aborted], [false, false, false])
  t.ok(bytes.equals(await buffer(client.data)))
})

t.test('a silent end is lost after 45 seconds', async t => {
  const { client } = openEnd()
  await pass(44)
  t.equal(client.signal.aborted, false)
  await pass(1)
  await t.rejects(client.result, /b has been silent for 45 seconds/)
})

t.test('a connection that ends does not look like the end of the data', async t => {
  const { client, far } = openEnd()
  far.end(encodeFrame(FRAME.data, 0, Buffer.from('half')))
  await t.rejects(text(client.data), { code: 'HIVE_TUNNEL_CUT' })
})

t.test('an end that exceeds its window is cut off, also with tiny frames', async t => {
  for (const [size, count] of [
    [BODY_BYTES_MAX, 65],
    [1, 20_000]
  ] as const) {
    const { client, far } = openEnd()
    far.write(Buffer.concat(Array(count).fill(encodeFrame(FRAME.data, 0, Buffer.alloc(size)))))
    await t.rejects(client.result, /exceeded its flow-control window/)
  }
})

t.test('an error of the other end cannot claim success', async t => {
  const { client, far } = openEnd()
  far.write(encodeFrame(FRAME.failure, 0, Buffer.from('{"code":"HIVE_BUSY","message":"full","exit":0}')))
  await t.rejects(client.result, { code: 'HIVE_BUSY', message: 'full', details: { exit: 1 } })
})

t.test('an end that sends on and never reads its credits is cut off', async t => {
  const [near, far] = duplexPair()
  const client = new Tunnel(near, 'b')
  near.cork() // Like a socket whose buffer is full.
  const frames = Buffer.concat(Array(32).fill(encodeFrame(FRAME.data, 0, Buffer.alloc(BODY_BYTES_MAX))))
  client.data.resume()
  for (let round = 0; round < 200 && !client.signal.aborted; round++) {
    far.write(frames)
    await turn()
  }
  client.close()
  await t.rejects(client.result, /b is not reading from its connection/)
})

t.test('an unread byte does not keep the chunk in which it came', async t => {
  const { client, far } = openEnd()
  const padding = encodeFrame(FRAME.heartbeat, 0, Buffer.alloc(60_000))
  far.write(Buffer.concat([encodeFrame(FRAME.data, 0, Buffer.of(1)), padding]))
  const [byte] = (await once(client.data, 'data')) as [Buffer]
  t.equal(byte.buffer.byteLength, 1)
})
