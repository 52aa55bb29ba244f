/** Calls: a request to any admitted peer, connected or not, and its answer. The stream itself is tested in pulls.ts. */
import type { NetOptions } from '@hivemind/net'
import type { Test } from 'tap'
import { codeOf, peerOptions, readAll, type TestNode, testNetwork } from '../fixtures/test-network.ts'

const never = new AbortController().signal

/** Let a node admit another one, without keeping a connection. */
const admit = (node: TestNode, ...others: readonly TestNode[]): void =>
  node.net.setPeers(others.map(other => peerOptions(other, { keepConnected: false, peerKeepsConnected: false })))

export function testCalls(t: Test, options: Partial<NetOptions>): void {
  t.test('a call connects the peer, and yields what it answers', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    admit(a, b)
    admit(b, a)
    b.onCall = async ([first = 0], stream) => {
      await stream.write(new Uint8Array([first + 1]))
      await stream.write(new Uint8Array([first + 2]))
    }
    t.same(a.connectionEvents, [])
    t.same(await readAll(a.net.call(b.id, new Uint8Array([5]), never)), [new Uint8Array([6]), new Uint8Array([7])])
  })

  t.test('a call is refused by a node that does not admit the caller', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    b.onCall = async (_request, stream) => await stream.write(new Uint8Array([1]))
    t.equal(await codeOf(readAll(a.net.call(b.id, new Uint8Array([1]), never))), 'HIVE_NET_NOT_CONNECTED')
    admit(a, b)
    t.equal(await codeOf(readAll(a.net.call(b.id, new Uint8Array([1]), never))), 'HIVE_NET_CUT')
  })

  t.test('a call to a stopped peer fails without effect', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    admit(a, b)
    await b.net.stop()
    const error = await readAll(a.net.call(b.id, new Uint8Array([1]), never)).catch((error: unknown) => error)
    t.match(error, { details: { code: 'HIVE_NET_UNREACHABLE', changed: 'no' } })
  })
}
