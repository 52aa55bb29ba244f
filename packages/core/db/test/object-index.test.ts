/** The object index finds the latest entries of an object, and shrinks with the log. */
import { index } from '@hivemind/base'
import * as fc from 'fast-check'
import { test } from 'tap'
import { openDb } from '../src/index.ts'

test('it finds the same entries as a list, for any batches', async t => {
  const db = await openDb({ directory: `${t.testdir()}/db` })
  const batches = fc.array(fc.array(fc.constantFrom('a', 'ab', 'a:b'), { maxLength: 6 }), { maxLength: 5 })
  const all: Array<{ key: string; index: ReturnType<typeof index> }> = []
  await fc.assert(
    fc.property(batches, fc.nat(20), fc.nat(8), async (added, back, limit) => {
      for (const keys of added) {
        const rows = keys.map((key, at) => ({ key, index: index(all.length + at + 1) }))
        all.push(...rows)
        await db.indexObjects(rows, index(all.length))
      }
      const through = index(Math.max(0, all.length - back))
      const expected = all
        .filter(row => row.key === 'a' && row.index <= through)
        .map(row => row.index)
        .reverse()
      return String(await db.entriesAbout('a', through, limit)) === String(expected.slice(0, limit))
    }),
    { seed: 52 }
  )
  t.same(db.notes(), [])
  await db.close()
})

test('a few entries without an object cost no write, and are read again after a start', async t => {
  const directory = `${t.testdir()}/db`
  let db = await openDb({ directory })
  await db.indexObjects([], index(5_000))
  await db.indexObjects([], index(5_010))
  t.equal(db.objectsIndexedThrough(), 5_010)
  await db.close()
  db = await openDb({ directory })
  t.same([db.objectsIndexedThrough(), db.indexedThrough()], [5_000, 0])
  await db.close()
})

test('a compaction deletes the records that end before the first entry of the log', async t => {
  const db = await openDb({ directory: `${t.testdir()}/db` })
  const rows = (...at: number[]) => at.map(one => ({ key: 'a', index: index(one) }))
  for (const batch of [[1, 2], [3, 16], [17]]) await db.indexObjects(rows(...batch), index(Math.max(...batch)))
  await db.compactObjectIndex(index(16))
  t.same(await db.entriesAbout('a', index(99), 10), [17, 16, 3])
  await db.close()
})
