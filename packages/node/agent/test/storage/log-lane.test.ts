/**
 * Effects of the log lane keep their order, wait for the writes before them, and stop after a failed write. The test
 * decides when a write finishes.
 */
import { type Index, index, nodeId, type Term, term } from '@hivemind/base'
import type { Effect } from '@hivemind/kernel'
import type { Batch, Wal } from '@hivemind/wal'
import t from 'tap'
import { LogLane } from '../../src/storage/log-lane.ts'
import { append, eventEntries, newWal } from '../fixtures/disk.ts'

const note = (message: string): Effect => ({ type: 'note', lane: 'early', level: 'info', message, fields: {} })
const said = (effect: Effect): string => (effect.type === 'note' ? effect.message : effect.type)

function persist(at: number, over: Partial<Effect & { type: 'persist' }> = {}): Effect & { type: 'persist' } {
  const entries = [{ index: index(at), term: term(1), kind: 'noop' as const, payload: new Uint8Array(0) }]
  return { type: 'persist', lane: 'log', hard: null, truncateFrom: null, entries, commit: index(0), ...over }
}

/** A lane with a log that only records its calls. */
function scripted() {
  const writes: Array<{ batch: Batch; done: () => void; fail: (error: Error) => void }> = []
  const happened: string[] = []
  const wal = {
    last: () => ({ index: index(0), term: term(0), chain: new Uint8Array(32) }),
    append: (batch: Batch) => new Promise<void>((done, fail) => writes.push({ batch, done, fail }))
  } as unknown as Wal
  const lane = new LogLane({
    wal,
    perform: effect => {
      happened.push(said(effect))
    },
    onPersisted: (at: Index, inTerm: Term) => {
      happened.push(`persisted ${at} of ${inTerm}`)
    },
    onFailure: error => {
      happened.push(`failed: ${(error as Error).message}`)
    }
  })
  return { lane, writes, happened }
}

const turn = (): Promise<void> => new Promise(resolve => setImmediate(resolve))

t.test('without pending writes an effect is performed at once', async t => {
  const { lane, happened } = scripted()
  lane.push(note('a'))
  t.same(happened, ['a'])
})

t.test('an effect waits for all writes before it', async t => {
  const { lane, writes, happened } = scripted()
  lane.push(persist(1))
  lane.push(note('after 1'))
  lane.push(persist(2))
  lane.push(note('after 2'))
  t.equal(writes.length, 2, 'both writes are handed over at once, so that they can share a sync')
  writes[1]?.done()
  await turn()
  t.same(happened, [], 'the second write does not let the first be overtaken')
  writes[0]?.done()
  await turn()
  t.same(happened, ['persisted 1 of 1', 'after 1', 'persisted 2 of 1', 'after 2'])
})

t.test('applied entries wait for their own write and for each other, but not for later entries', async t => {
  const applied = (at: number) => ({ type: 'applied', lane: 'log', rows: [{ entry: persist(at).entries[0] }] }) as never
  const { lane, writes, happened } = scripted()
  for (const effect of [persist(1), persist(2), persist(3), applied(1), applied(2)]) lane.push(effect)
  t.same(happened, [])
  writes[0]?.done()
  await turn()
  t.same(happened.splice(0), ['persisted 1 of 1', 'applied'])
  writes[1]?.done()
  await turn()
  t.same(happened.splice(0), ['persisted 2 of 1', 'applied'])
  lane.push(applied(2))
  t.same(happened.splice(0), ['applied'], 'at once if its entries are durable')
  for (const effect of [persist(4, { truncateFrom: index(3) }), applied(2)]) lane.push(effect)
  t.same(happened, [], 'but not before a truncation')
})

t.test('a durable write does not acknowledge later ones', async t => {
  const { lane, writes, happened } = scripted()
  lane.push(persist(1))
  lane.push(persist(2))
  lane.push(note('after 2'))
  writes[0]?.done()
  await turn()
  t.same(happened, ['persisted 1 of 1'])
  writes[1]?.done()
  await turn()
  t.same(happened, ['persisted 1 of 1', 'persisted 2 of 1', 'after 2'])
})

t.test('a write without entries is not reported as persisted', async t => {
  const { lane, writes, happened } = scripted()
  lane.push(persist(1, { entries: [], hard: { term: term(2), votedFor: nodeId('x') } }))
  lane.push(note('vote'))
  writes[0]?.done()
  await turn()
  t.same(happened, ['vote'])
})

t.test('after a failed write no effect is performed', async t => {
  const { lane, writes, happened } = scripted()
  lane.push(persist(1))
  lane.push(note('answer'))
  lane.push(persist(2))
  writes[0]?.fail(new Error('EIO'))
  writes[1]?.done()
  await turn()
  lane.push(note('later'))
  t.same(happened, ['failed: EIO'])
})

t.test('flushed resolves when all earlier effects are performed', async t => {
  const { lane, writes, happened } = scripted()
  await lane.flushed()
  lane.push(persist(1))
  lane.push(note('a'))
  void lane.flushed().then(() => happened.push('flushed'))
  await turn()
  t.same(happened, [])
  writes[0]?.done()
  await turn()
  t.same(happened, ['persisted 1 of 1', 'a', 'flushed'])
})

t.test('a stopped lane performs nothing', async t => {
  const { lane, writes, happened } = scripted()
  lane.push(persist(1))
  lane.push(note('a'))
  lane.stop()
  writes[0]?.done()
  await turn()
  t.same(happened, [])
})

t.test('a truncation is performed, except in a gap that only a snapshot can close', async t => {
  const wal = await newWal(t)
  await append(wal, eventEntries(1, 9))
  const lane = new LogLane({
    wal,
    perform: () => {},
    onPersisted: () => {},
    onFailure: error => {
      throw error
    }
  })
  lane.push(persist(0, { entries: [], truncateFrom: index(5) }))
  t.equal(wal.last().index, 4)
  await wal.startAt({ index: index(20), term: term(1), chain: new Uint8Array(32) })
  lane.push(persist(0, { entries: [], truncateFrom: index(5) }))
  await lane.flushed()
  t.equal(wal.last().index, 20)
})

t.test('writing an existing entry fails', async t => {
  const wal = await newWal(t)
  await append(wal, eventEntries(1, 3))
  const { promise: failed, resolve } = Promise.withResolvers<unknown>()
  const lane = new LogLane({ wal, perform: () => {}, onPersisted: () => {}, onFailure: resolve })
  lane.push(persist(2))
  t.match(await failed, { code: 'HIVE_WAL_ORDER' })
  t.equal(wal.last().index, 3)
})
