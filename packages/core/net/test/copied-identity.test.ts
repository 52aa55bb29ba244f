/** After a second process with the identity of a node has ended, frames of the node itself arrive again. */
import t from 'tap'
import { peerOptions, type TestNode, testNetwork } from './fixtures/test-network.ts'

t.test('a node reconnects after a copy of it has ended', async t => {
  const network = testNetwork(t)
  const receiver = await network.start()
  const original = await network.start()
  receiver.net.setPeers([{ id: original.id, addresses: [], admitted: true, keepConnected: false }])
  const send = async (from: TestNode, mark: number): Promise<void> => {
    from.net.send(receiver.id, 'swim', new Uint8Array([mark]))
    await network.until(() => receiver.received.some(({ frame }) => frame[0] === mark))
  }
  original.net.setPeers([peerOptions(receiver)])
  await network.until(() => original.connectionEvents.length === 1)
  await send(original, 1)
  const copy = await network.start({ identity: original.identity })
  copy.net.setPeers([peerOptions(receiver)])
  await network.until(() => copy.connectionEvents.length === 1)
  await send(copy, 2)
  await copy.net.stop()
  await network.until(() => original.connectionEvents.length === 3)
  await send(original, 3)
  const { id } = receiver
  t.same(original.connectionEvents, [`opened ${id}`, `closed ${id}`, `opened ${id}`])
})
