/** Appends of different clients share a request to the leader, but neither their results nor their refusals. */
import { Agent } from 'node:http'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { errorOf } from '@hivemind/api/internal'
import type { Draft } from '@hivemind/control'
import type { Answer, ProposeResult } from '@hivemind/kernel'
import t from 'tap'
import { AppendBatcher } from '../../../src/events/append-batcher.ts'
import { raw, startServer } from '../fixtures/server.ts'

const TICK_MS = 20
const BUSY = errorOf('HIVE_BUSY', 'the queue is full')

const resultFor = (txid: string): ProposeResult =>
  txid === 'bad'
    ? { type: 'refused', error: BUSY }
    : ({ type: 'applied', index: 1, term: 1, epoch: 1, txid } as ProposeResult)
const accepted = (txids: string): Answer => ({ type: 'proposed', results: txids.split(' ').map(resultFor) })

/** A batcher whose leader answers when the test says so. Its first append is in flight. */
function busyBatcher() {
  const requests: Array<{ txids: string; deadlineMs: number; answer: (answer: Answer) => void }> = []
  const batcher = new AppendBatcher(
    (request, deadlineMs) =>
      new Promise(answer => {
        const drafts = request.type === 'propose' ? request.drafts : []
        requests.push({ txids: drafts.map(({ txid }) => txid).join(' '), deadlineMs, answer })
      }),
    TICK_MS
  )
  const append = (txids: string, { bytes = 1, deadlineMs = 600_000 } = {}) =>
    batcher.append({ drafts: txids.split(' ').map(txid => ({ txid }) as Draft), bytes, deadlineMs })
  return { requests, append, first: append('first'), sent: () => requests.map(({ txids }) => txids) }
}

t.test('an append that finds no other in flight leaves at once', async t => {
  const { requests, append, first, sent } = busyBatcher()
  t.strictSame(sent(), ['first'])
  requests[0]?.answer(accepted('first'))
  await first
  void append('second')
  t.strictSame(sent(), ['first', 'second'])
})

t.test('appends of one turn share a request, and each gets its own results', async t => {
  const { requests, append, sent } = busyBatcher()
  const answers = Promise.all([append('a b'), append('bad'), append('c')])
  await nextTurn()
  t.strictSame(sent(), ['first', 'a b bad c'])
  requests[1]?.answer(accepted('a b bad c'))
  t.strictSame(await answers, ['a b', 'bad', 'c'].map(accepted))
})

t.test('another deadline or a limit begins a new request, and the order stays', async t => {
  const { requests, append, sent } = busyBatcher()
  const many = new Array(255).fill('m').join(' ')
  void append('a', { deadlineMs: 99 })
  void append('b', { deadlineMs: 100 })
  void append('c')
  void append('large', { bytes: 256 * 1024 })
  void append(many)
  void append('d')
  void append('e')
  await nextTurn()
  t.strictSame(sent(), ['first', 'a b', 'c', 'large', `${many} d`, 'e'])
  t.strictSame(
    requests.slice(1, 3).map(({ deadlineMs }) => deadlineMs),
    [100, 600_000]
  )
})

t.test('after a refusal of the whole request, each append gets the answer that it would have got alone', async t => {
  const { requests, append, sent } = busyBatcher()
  const refused: Answer = { type: 'refused', error: { ...BUSY, changed: 'no' } }
  const answers = Promise.all([append('repeated'), append('new')])
  await nextTurn()
  requests[1]?.answer(refused)
  await nextTurn()
  t.strictSame(sent(), ['first', 'repeated new', 'repeated', 'new'])
  requests[2]?.answer(accepted('repeated'))
  requests[3]?.answer(refused)
  t.strictSame(await answers, [accepted('repeated'), refused])
  t.equal(requests.length, 4)
})

t.test('appends whose outcome is unknown are not sent again', async t => {
  const { requests, append, sent } = busyBatcher()
  const unknown: Answer = { type: 'refused', error: { ...BUSY, changed: 'unknown' } }
  const answers = Promise.all([append('a'), append('b')])
  await nextTurn()
  requests[1]?.answer(unknown)
  await nextTurn()
  t.strictSame(sent(), ['first', 'a b'])
  t.strictSame(await answers, [unknown, unknown])
})

t.test('requests on different connections are combined, and each learns the index of its own event', async t => {
  const { node, socketPath } = await startServer(t)
  const target = { socketPath, agent: new Agent({ keepAlive: true }) }
  t.teardown(() => target.agent.destroy())
  const append = async (payload: number): Promise<number> =>
    JSON.parse(
      (await raw(target, 'POST', '/v1/log', { body: JSON.stringify({ events: [{ type: 'tick', payload }] }) })).text
    ).items[0].index
  const payloads = [1, 2, 3, 4, 5, 6, 7, 8]
  // A server accepts one connection in each turn, so they are opened beforehand.
  await Promise.all([0, ...payloads].map(append))
  await nextTurn()
  const arrived = Promise.withResolvers<void>()
  const leader = Promise.withResolvers<void>()
  node.before = async () => {
    node.before = async () => {}
    arrived.resolve()
    await leader.promise
  }
  const first = append(0)
  await arrived.promise
  node.asked.length = 0
  const indexes = await Promise.all(payloads.map(append))
  leader.resolve()
  await first
  t.strictSame(
    indexes.map(index => Object(node.rows[index - 1]?.envelope?.body).payload),
    payloads
  )
  t.ok(node.asked.some(request => request.type === 'propose' && request.drafts.length > 1))
})
