/** A join request gets one reply or a reset in time, and the number of pending requests is limited. */
import { clusterId, epoch, LIMITS, nodeId, wallMs } from '@hivemind/base'
import type { Input, JoinMessage } from '@hivemind/kernel'
import { decodeJoinReply, encodeJoin } from '@hivemind/wire'
import t from 'tap'
import { JoinProtocol } from '../../src/membership/join-protocol.ts'

const WHO = nodeId('12D3KooWGwvvyXyS24TqMeDYPmzSiUzZCp4yQ2sRaubMTQLz3VdC')
const SELF = nodeId('12D3KooWself')
const HELLO = encodeJoin({
  type: 'hello',
  cluster: clusterId('00112233aabbccdd'),
  lineage: 0,
  epoch: epoch(1),
  booting: true,
  version: '1'
} satisfies JoinMessage)
const UNUSED = async (): Promise<never> => {
  throw new Error('nobody asked for a dial-back')
}
const PENDING = { type: 'pending', request: 'J-1', clusterName: 'lab' } as const

t.test('each reply goes to its request', async t => {
  const heard: Input[] = []
  const protocol = new JoinProtocol(input => heard.push(input))
  const first = protocol.receive(WHO, HELLO, UNUSED, SELF)
  const second = protocol.receive(WHO, HELLO, UNUSED, SELF)
  t.match(heard, [
    { type: 'join-asked', id: 1, from: WHO },
    { type: 'join-asked', id: 2 }
  ])
  protocol.reply({ id: 2, reply: { ...PENDING, request: 'J-2' } })
  protocol.reply({ id: 1, reply: PENDING })
  protocol.reply({ id: 1, reply: PENDING })
  t.match(decodeJoinReply(await first), PENDING)
  t.match(decodeJoinReply(await second), { request: 'J-2' })
  t.equal(protocol.pending, 0)
})

t.test('a request without a reply times out', async t => {
  const protocol = new JoinProtocol(() => {}, 1)
  await t.rejects(protocol.receive(WHO, HELLO, UNUSED, SELF), { code: 'HIVE_TIMEOUT' })
  t.equal(protocol.pending, 0)
  protocol.reply({ id: 1, reply: PENDING }) // Too late, the request is gone.
})

t.test('the number of pending requests is limited', async t => {
  const protocol = new JoinProtocol(() => {})
  const waiting = Array.from({ length: LIMITS.joinRequestsMax }, () => protocol.receive(WHO, HELLO, UNUSED, SELF))
  await t.rejects(protocol.receive(WHO, HELLO, UNUSED, SELF), { code: 'HIVE_BUSY' })
  protocol.stop()
  t.ok(
    (await Promise.allSettled(waiting)).every(one => one.status === 'rejected'),
    'a stop lets all of them go'
  )
})

t.test('an invalid request is rejected before it reaches the kernel', async t => {
  const protocol = new JoinProtocol(() => t.fail('the node heard of it'))
  await t.rejects(protocol.receive(WHO, new Uint8Array([1, 2, 3]), UNUSED, SELF), { code: /^HIVE_WIRE_/ })
  t.equal(protocol.pending, 0)
})

t.test('a preflight gets the result of the dial-back if it asks for it', async t => {
  const protocol = new JoinProtocol(() => {})
  const claim = { id: WHO, name: 'b', addresses: ['127.0.0.1:7400'], version: '1' }
  const look = { type: 'look', cluster: clusterId(''), voter: false, token: null, claim } satisfies JoinMessage
  const shown = {
    type: 'shown',
    cluster: clusterId('00112233aabbccdd'),
    clusterName: 'lab',
    epoch: epoch(1),
    leader: null,
    degraded: '',
    version: '1',
    at: wallMs(0),
    error: null
  } as const
  const asked: Array<readonly string[]> = []
  const dialBack = async (addresses: readonly string[]) => {
    asked.push(addresses)
    return { result: 'unreached', reason: 'no answer' } as const
  }
  const replies = [look, { ...look, confirm: true }].map(message =>
    protocol.receive(WHO, encodeJoin(message), dialBack, SELF)
  )
  for (const id of [1, 2]) protocol.reply({ id, reply: shown })
  const [without, confirmed] = (await Promise.all(replies)).map(decodeJoinReply)
  t.notHas(without, { address: {} })
  t.match(confirmed, { address: { result: 'unreached', reason: 'no answer' } })
  t.same(asked, [['127.0.0.1:7400']])
})
