/** A request whose stream does not open was not sent, so the caller may ask another node. */
import t from 'tap'
import { requestFrames } from '../src/protocols/bulk.ts'
import { closed, rawNode } from './fixtures/raw-node.ts'
import { testNetwork } from './fixtures/test-network.ts'

t.test('nothing was changed if the connection was lost before the request', async t => {
  const node = await testNetwork(t).start()
  const connection = await (await rawNode(t)).dial(node.net.addresses()[0] ?? '')
  connection.abort(new Error('lost'))
  await closed(connection)
  const counters = { framesReceived: 0, bytesReceived: 0, framesRefused: 0 } as never
  const answer = requestFrames(connection, 'call', new Uint8Array([1]), new AbortController().signal, counters)
  const { details } = await answer.next().then(
    () => t.fail('it was sent'),
    error => error
  )
  t.match(details, { code: 'HIVE_NET_CUT', changed: 'no' })
})
