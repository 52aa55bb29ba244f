/** A peer stays open as long as it has a connection, and frames use the one that is left. */
import t from 'tap'
import { closed, rawNode } from '../fixtures/raw-node.ts'
import { testNetwork } from '../fixtures/test-network.ts'

t.test('frames use the second connection after the first is lost', async t => {
  const network = testNetwork(t)
  const node = await network.start()
  const raw = await rawNode(t)
  let arrived = Promise.withResolvers<Uint8Array>()
  await raw.node.handle('/hivemind/raft/1', stream => {
    stream.addEventListener('message', ({ data }) => arrived.resolve(data.subarray()))
  })
  node.net.setPeers([{ id: raw.id, addresses: [], admitted: true, keepConnected: false }])
  const [address = ''] = node.net.addresses()
  const first = await raw.dial(address)
  const second = await raw.dial(address)
  await second.newStream('/hivemind/join/1') // Now the node knows the second connection, too.
  await network.until(() => node.connectionEvents.length === 1)

  for (const [mark, connection] of [
    [1, first],
    [2, second]
  ] as const) {
    while (!node.net.send(raw.id, 'raft', new Uint8Array([mark]))) await new Promise(setImmediate)
    t.same((await sendUntil(mark))?.at(-1), mark)
    t.equal(connection.streams.filter(({ protocol }) => protocol === '/hivemind/raft/1').length, 1)
    connection.abort(new Error('lost'))
    await closed(connection)
    arrived = Promise.withResolvers()
  }
  await network.until(() => node.connectionEvents.length === 2)
  t.same(node.connectionEvents, [`opened ${raw.id}`, `closed ${raw.id}`])

  /** Frames of a lost stream are lost, so send until one arrives. */
  async function sendUntil(mark: number): Promise<Uint8Array | undefined> {
    for (let answer: Uint8Array | undefined; ;) {
      const turn = new Promise<undefined>(resolve => setImmediate(() => resolve(undefined)))
      answer = await Promise.race([arrived.promise, turn])
      if (answer !== undefined) return answer
      node.net.send(raw.id, 'raft', new Uint8Array([mark]))
    }
  }
})
