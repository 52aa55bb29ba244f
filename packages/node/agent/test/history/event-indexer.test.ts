/**
 * The event index never claims more than it contains, in whatever order its sources arrive. Uses a real log and
 * database.
 */
import { type Index, index } from '@hivemind/base'
import type { Db } from '@hivemind/db'
import type { AppliedRow } from '@hivemind/kernel'
import t from 'tap'
import { eventIndexer } from '../../src/history/entry-indexer.ts'
import { append, entriesOf, eventEnvelope, newDb, newWal, roleEvent, type Test } from '../fixtures/disk.ts'

const END = 300

/** Every third entry is a role's event of the type `third`. Clients append that type too. */
const ENVELOPES = Array.from(
  { length: END },
  (_, at) => [eventEnvelope('third'), roleEvent('clock', 'other'), roleEvent('clock', 'third')][at % 3]!
)
const ENTRIES = entriesOf(ENVELOPES)

/** Rows as the kernel returns them. */
function rowsOf(from: number, through: number): AppliedRow[] {
  return ENTRIES.slice(from - 1, through).map(entry => ({
    entry: entry as AppliedRow['entry'],
    envelope: ENVELOPES[entry.index - 1]!,
    outcome: { refusal: null, repeats: null, changes: [] } as unknown as AppliedRow['outcome']
  }))
}

async function made(t: Test) {
  const wal = await newWal(t)
  const db = await newDb(t)
  await append(wal, ENTRIES)
  const faults: unknown[] = []
  return { wal, db, faults, indexing: eventIndexer({ wal, db, onFailure: fault => faults.push(fault) }) }
}

const thirds = (from: number, through: number): number[] =>
  Array.from({ length: through - from + 1 }, (_, at) => from + at).filter(at => at % 3 === 0)

const found = async (db: Db): Promise<Index[]> => (await db.latestEvents('third', index(END), END)).reverse()

t.test('entries from before the start are indexed from the log', async t => {
  const { db, indexing } = await made(t)
  indexing.indexThrough(index(END))
  await indexing.settled()
  t.equal(db.indexedThrough(), END)
  t.same(await found(db), thirds(1, END))
})

t.test('rows that are applied while the log is read leave no gap', async t => {
  const { db, indexing } = await made(t)
  indexing.indexThrough(index(200))
  indexing.add(rowsOf(201, 202))
  t.ok(db.indexedThrough() < 200, 'the log has not been read yet')
  for (let at = 203; at <= END; at += 2) indexing.add(rowsOf(at, Math.min(at + 1, END)))
  await indexing.settled()
  t.equal(db.indexedThrough(), END)
  t.same(await found(db), thirds(1, END))
})

t.test('a gap before new rows is read from the log', async t => {
  const { db, indexing } = await made(t)
  indexing.add(rowsOf(1, 10))
  indexing.add(rowsOf(100, 120))
  await indexing.settled()
  t.same(await found(db), thirds(1, 120))
})

t.test('after a stop the index is consistent, and the next start continues', async t => {
  const { wal, db, indexing } = await made(t)
  indexing.add(rowsOf(1, 30))
  indexing.add(rowsOf(31, 60))
  await indexing.stop()
  const through = db.indexedThrough()
  t.ok(through < 60)
  t.same(await found(db), thirds(1, through))
  const again = eventIndexer({ wal, db, onFailure: () => {} })
  again.indexThrough(index(60))
  await again.settled()
  t.same(await found(db), thirds(1, 60))
})

t.test('a failed write is reported and repeated later', async t => {
  const { wal, db } = await made(t)
  const faults: unknown[] = []
  let broken = true
  const indexing = eventIndexer({
    wal,
    db: {
      indexedThrough: () => db.indexedThrough(),
      indexEvents: async (rows, through) => {
        if (broken) throw new Error('EIO')
        await db.indexEvents(rows, through)
      }
    },
    onFailure: fault => faults.push(fault)
  })
  indexing.add(rowsOf(1, 30))
  await indexing.settled()
  t.match(faults, [{ message: 'EIO' }])
  broken = false
  indexing.add(rowsOf(31, 40))
  await indexing.settled()
  t.same(await found(db), thirds(1, 40))
})
