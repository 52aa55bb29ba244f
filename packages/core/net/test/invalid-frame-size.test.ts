/** A frame of an invalid size is rejected by its header alone. It is counted, and resets its stream only. */
import { LIMITS } from '@hivemind/base'
import t from 'tap'
import { closed, header, rawNode } from './fixtures/raw-node.ts'
import { testNetwork } from './fixtures/test-network.ts'

for (const [what, length] of [
  ['too large', LIMITS.frameBytesMax + 1],
  ['empty', 0],
  ['huge', 0xffffffff]
] as const) {
  t.test(`a frame that is ${what} resets its stream, on every protocol`, async t => {
    const network = testNetwork(t)
    const node = await network.start()
    const raw = await rawNode(t)
    node.net.setPeers([{ id: raw.id, addresses: [], admitted: true, keepConnected: false }])
    const connection = await raw.dial(node.net.addresses()[0] ?? '')
    const protocols = ['raft', 'ask', 'swim', 'feed', 'log', 'join']
    for (const protocol of protocols) {
      const stream = await connection.newStream(`/hivemind/${protocol}/1`)
      stream.send(header(length))
      await closed(stream)
    }
    t.equal(connection.status, 'open')
    t.match(node.net.peers(), [{ connected: true, counters: { framesRefused: protocols.length, framesReceived: 0 } }])
  })
}
