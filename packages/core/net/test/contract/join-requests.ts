/** Join requests: one frame each way, or an error that says why not. */
import { LIMITS } from '@hivemind/base'
import type { NetOptions } from '@hivemind/net'
import type { Test } from 'tap'
import { codeOf, type TestNode, testFrame, testNetwork } from '../fixtures/test-network.ts'

export function testJoinRequests(t: Test, options: Partial<NetOptions>): void {
  t.test('an address that refuses connections is unreachable', async t => {
    const a = await testNetwork(t, options).start()
    t.equal(await codeOf(a.net.requestJoin('127.0.0.1:1', new Uint8Array([1]), 5_000)), 'HIVE_NET_UNREACHABLE')
  })

  t.test('a request without an answer fails at the deadline', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    const answer = Promise.withResolvers<Uint8Array>()
    b.onJoin = async () => await answer.promise
    const asked = codeOf(a.net.requestJoin(b.net.addresses()[0] ?? '', new Uint8Array([1]), 3_000))
    await network.until(() => b.joinRequests.length === 1)
    t.equal(await asked, 'HIVE_NET_TIMEOUT')
    answer.resolve(new Uint8Array([1]))
  })

  t.test('a request that the peer fails to handle is refused', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    b.onJoin = async () => {
      throw new Error('no')
    }
    t.equal(await codeOf(a.net.requestJoin(b.net.addresses()[0] ?? '', new Uint8Array([1]), 5_000)), 'HIVE_NET_REFUSED')
  })

  t.test('the largest frames are sent both ways, larger ones are not', async t => {
    const network = testNetwork(t, options)
    const a = await network.start()
    const b = await network.start()
    const [address = ''] = b.net.addresses()
    const largest = testFrame(LIMITS.joinFrameBytesMax)
    t.ok(Buffer.from((await a.net.requestJoin(address, largest, 5_000)).reply).equals(largest))
    const tooLarge = new Uint8Array(LIMITS.joinFrameBytesMax + 1)
    t.equal(await codeOf(a.net.requestJoin(address, tooLarge, 5_000)), 'HIVE_NET_FRAME_SIZE')
    b.onJoin = async () => tooLarge
    t.equal(await codeOf(a.net.requestJoin(address, largest, 5_000)), 'HIVE_NET_REFUSED')
  })

  t.test('several nodes can send requests at once', async t => {
    const network = testNetwork(t, options)
    const b = await network.start()
    const [address = ''] = b.net.addresses()
    const askers = await Promise.all(Array.from({ length: 8 }, async () => await network.start()))
    const ask = async ({ net }: TestNode, at: number) => await net.requestJoin(address, new Uint8Array([at]), 5_000)
    const answers = await Promise.all(askers.map(ask))
    t.same(
      answers.map(({ reply }) => [...reply]),
      askers.map((_, at) => [at])
    )
  })
}
