/** Bulk transfers: whole, in order, at the speed of the reader, and an end that differs from a lost connection. */
import type { NetOptions } from '@hivemind/net'
import type { Test } from 'tap'
import { codeOf, connect, readAll, testFrame, testNetwork } from '../fixtures/test-network.ts'

const never = new AbortController().signal

export function testPulls(t: Test, options: Partial<NetOptions>): void {
  t.test('a pull yields what the peer writes and ends when it does', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    await connect(network, a, b)
    b.onPull = async (request, stream) => {
      for (let at = 0; at < 50; at++) await stream.write(testFrame(1 + at * 4_000, (request[0] ?? 0) + at))
    }
    const pulled = await readAll(a.net.pull(b.id, new Uint8Array([5]), never))
    t.equal(pulled.length, 50)
    t.ok(pulled.every((frame, at) => Buffer.from(frame).equals(testFrame(1 + at * 4_000, 5 + at))))
  })

  t.test('a writer waits for a slow reader, and continues when it reads', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    await connect(network, a, b)
    const [size, count] = [256 * 1024, 160] // 40 MiB
    let written = 0
    b.onPull = async (_request, stream) => {
      for (; written < count; written++) await stream.write(testFrame(size, written))
    }
    let taken = 0
    for await (const frame of a.net.pull(b.id, new Uint8Array([1]), never)) {
      if (taken % 40 === 0) {
        await unchanged(() => written)
        t.ok((written - taken) * size < 10 * 1024 * 1024, `${(written - taken) / 4} MiB in flight`)
      }
      if (!Buffer.from(frame).equals(testFrame(size, taken))) break
      taken++
    }
    t.equal(taken, count, 'every frame arrives in order')
  })

  t.test('a reader that leaves the loop ends the stream', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    await connect(network, a, b)
    const ended = Promise.withResolvers<string>()
    b.onPull = async (_request, stream) => {
      const writing = async (): Promise<void> => {
        while (true) await stream.write(new Uint8Array(100_000))
      }
      ended.resolve(await codeOf(writing()))
      t.ok(stream.signal.aborted)
    }
    for await (const frame of a.net.pull(b.id, new Uint8Array([1]), never)) {
      t.equal(frame.byteLength, 100_000)
      break
    }
    t.equal(await ended.promise, 'HIVE_NET_CUT')
  })

  t.test('an aborted pull rejects with the reason', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    await connect(network, a, b)
    const abort = new AbortController()
    b.onPull = async (_request, stream) => {
      abort.abort(new Error('enough'))
      await new Promise(resolve => stream.signal.addEventListener('abort', resolve))
    }
    await t.rejects(readAll(a.net.pull(b.id, new Uint8Array([1]), abort.signal)), { message: 'enough' })
  })

  t.test('a writer that fails ends the stream after whole frames', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    await connect(network, a, b)
    const read = Promise.withResolvers<void>()
    b.onPull = async (_request, stream) => {
      await stream.write(new Uint8Array([1, 2]))
      await read.promise
      throw new Error('the disk failed')
    }
    const frames: Uint8Array[] = []
    const pulling = async (): Promise<void> => {
      for await (const frame of a.net.pull(b.id, new Uint8Array([1]), never)) {
        frames.push(frame)
        read.resolve()
      }
    }
    t.equal(await codeOf(pulling()), 'HIVE_NET_CUT')
    t.same(frames, [new Uint8Array([1, 2])])
  })

  t.test('a pull fails when the peer stops, and while it is disconnected', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    await connect(network, a, b)
    b.onPull = async (_request, stream) => {
      await stream.write(new Uint8Array([1]))
      await new Promise(resolve => stream.signal.addEventListener('abort', resolve))
    }
    const pulling = async (): Promise<void> => {
      for await (const _frame of a.net.pull(b.id, new Uint8Array([1]), never)) void b.net.stop()
    }
    t.equal(await codeOf(pulling()), 'HIVE_NET_CUT')
    await network.until(() => a.connectionEvents.length === 2)
    t.equal(await codeOf(readAll(a.net.pull(b.id, new Uint8Array([1]), never))), 'HIVE_NET_NOT_CONNECTED')
  })
}

/** Wait until a number has not changed for 500 turns of the event loop. */
async function unchanged(read: () => number): Promise<void> {
  for (let turns = 0, last = read(); turns < 500; turns = read() === last ? turns + 1 : 0) {
    last = read()
    await new Promise(resolve => setImmediate(resolve))
  }
}
