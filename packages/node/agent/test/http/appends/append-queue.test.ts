/** An agent sends only a window of events to the leader at a time. Uses the real server over a fake node. */
import { errorOf } from '@hivemind/api/internal'
import { HivemindError, LIMITS } from '@hivemind/base'
import t from 'tap'
import { AppendQueue } from '../../../src/events/append-queue.ts'
import { raw, startServer } from '../fixtures/server.ts'

const FULL = { events: LIMITS.eventWindowEntries, bytes: 0 }

t.test('requests start in the order of their arrival, as far as the window allows', async t => {
  const queue = new AppendQueue()
  const releases = new Map<string, () => void>()
  const add = (name: string, size = { events: 1, bytes: 1 }) =>
    void queue.run(size, 60_000, async (_leftMs, release) => releases.set(name, release))
  add('many', FULL)
  add('large', { events: 1, bytes: LIMITS.eventWindowBytes })
  add('small')
  add('last')
  t.strictSame([...releases.keys()], ['many'])
  releases.get('many')?.()
  t.strictSame([...releases.keys()], ['many', 'large'])
  releases.get('large')?.()
  t.strictSame([...releases.keys()], ['many', 'large', 'small', 'last'])
})

t.test('events wait at the agent without being written, while other writes pass them', async t => {
  const { node, client, socketPath } = await startServer(t)
  const append = (count: number, deadlineMs: number) =>
    raw({ socketPath }, 'POST', '/v1/log', {
      body: JSON.stringify({ events: Array.from({ length: count }, () => ({ type: 'tick', payload: 1 })) }),
      headers: { 'hivemind-deadline-ms': String(deadlineMs) }
    })
  const arrived = Promise.withResolvers<void>()
  const leader = Promise.withResolvers<void>()
  node.before = async request => {
    if (request.type !== 'propose' || request.drafts.length < FULL.events) return
    arrived.resolve()
    await leader.promise
  }
  const bulk = append(FULL.events, 60_000)
  await arrived.promise
  const end = node.end
  t.match(JSON.parse((await append(1, 20)).text), { code: 'HIVE_BUSY', changed: 'no' })
  t.equal(node.end, end)
  await client.call('config-set', { params: { name: 'tasks.keep' }, body: { value: '1h' } })
  const waiting = append(1, 60_000)
  leader.reject(new HivemindError(errorOf('HIVE_TIMEOUT', 'the leader did not answer')))
  t.not((await bulk).status, 200)
  t.equal((await waiting).status, 200, 'a failed request gives its part of the window back')
})
