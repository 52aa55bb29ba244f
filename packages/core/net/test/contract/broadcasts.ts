/** Broadcasts: to all admitted nodes, also through others, each one once. */
import type { NetOptions } from '@hivemind/net'
import type { Test } from 'tap'
import { connect, peerOptions, type TestNetwork, type TestNode, testNetwork } from '../fixtures/test-network.ts'

/** Send a text again and again until all these nodes got it: a node that has just joined may miss the first ones. */
async function reach({ until }: TestNetwork, from: TestNode, to: readonly TestNode[], text: string): Promise<void> {
  const got = (): boolean => to.every(({ broadcasts }) => broadcasts.some(one => one.text === text))
  const timer = setInterval(() => void from.net.broadcast(Buffer.from(text)), 200)
  await until(got)
  clearInterval(timer)
}

export function testBroadcasts(t: Test, options: Partial<NetOptions>): void {
  t.test('a broadcast reaches a node that is connected through others only', async t => {
    const network = testNetwork(t, options)
    const nodes = [await network.start(), await network.start(), await network.start()] as const
    const [a, b, c] = nodes
    for (const node of nodes)
      node.net.setPeers(nodes.filter(one => one !== node).map(one => peerOptions(one, { keepConnected: node === b })))
    await network.until(() => b.net.peers().every(({ connected }) => connected))
    await a.net.joinBroadcasts()
    await reach(network, c, [a, b], 'first')
    t.notOk(a.net.peers().find(({ id }) => id === c.id)?.connected)
    await a.net.broadcast(Buffer.from('second'))
    await reach(network, a, [b, c], 'last')
    for (const { broadcasts } of [b, c]) {
      const second = broadcasts.filter(({ text }) => text === 'second')
      t.same(second, [{ origin: a.id, text: 'second' }], 'it comes once, with its origin')
    }
    t.same(
      a.broadcasts.filter(({ text }) => text !== 'first'),
      [],
      'none comes back'
    )
  })

  t.test('nobody forwards or delivers the broadcasts of a node that is not admitted', async t => {
    const network = testNetwork(t, options)
    const nodes = [await network.start(), await network.start(), await network.start()] as const
    const [removed, b, c] = nodes
    // The first node is no member for the last one, but still one for the node between them.
    removed.net.setPeers([peerOptions(b)])
    b.net.setPeers([peerOptions(removed), peerOptions(c)])
    c.net.setPeers([peerOptions(b)])
    await reach(network, removed, [b], 'from the removed node')
    await reach(network, b, [c], 'from a member')
    await reach(network, removed, [b], 'from the removed node again')
    await reach(network, b, [c], 'from a member again')
    t.ok(c.broadcasts.every(({ origin }) => origin === b.id))
  })

  t.test('a broadcast without anybody to hear it is no error', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    t.equal(await a.net.broadcast(Buffer.from('alone')), 0)
    await connect(network, a, b)
    await reach(network, a, [b], 'together')
  })
}
