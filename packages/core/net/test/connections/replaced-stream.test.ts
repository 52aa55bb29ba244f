/** A newer stream of a protocol replaces the older one, so that frames stay in order. */
import t from 'tap'
import { encodeFrames } from '../../src/framing.ts'
import { closed, rawNode } from '../fixtures/raw-node.ts'
import { testNetwork } from '../fixtures/test-network.ts'

t.test('a newer stream resets the older one', async t => {
  const network = testNetwork(t)
  const node = await network.start()
  const raw = await rawNode(t)
  node.net.setPeers([{ id: raw.id, addresses: [], admitted: true, keepConnected: false }])
  const connection = await raw.dial(node.net.addresses()[0] ?? '')
  const older = await connection.newStream('/hivemind/raft/1')
  older.send(encodeFrames([new Uint8Array([1])], 10))
  await network.until(() => node.received.length === 1)
  const newer = await connection.newStream('/hivemind/raft/1')
  newer.send(encodeFrames([new Uint8Array([2])], 10))
  await closed(older)
  await network.until(() => node.received.length === 2)
  t.same(
    node.received.map(({ frame }) => [...frame]),
    [[1], [2]]
  )
  t.equal(newer.status, 'open')
})
