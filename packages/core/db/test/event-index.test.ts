/** The event index finds events by type. */
import { index } from '@hivemind/base'
import * as fc from 'fast-check'
import { Level } from 'level'
import { test } from 'tap'
import { openDb } from '../src/index.ts'

const END = index(Number.MAX_SAFE_INTEGER)

const rows = (type: string, ...at: number[]): Array<{ type: string; index: ReturnType<typeof index> }> =>
  at.map(one => ({ type, index: index(one) }))

test('events are found by type, through an index, the latest first and up to a limit', async t => {
  const db = await openDb({ directory: `${t.testdir()}/db` })
  const first = [...rows('deploy', 1), ...rows('deploy:x', 2), ...rows('deplo', 3), ...rows('deploy', 300)]
  await db.indexEvents(first, index(400))
  await db.indexEvents(rows('deploy', 70_000), index(70_001))
  t.same(await db.latestEvents('deploy', END, 10), [70_000, 300, 1])
  t.same(await db.latestEvents('deploy', index(69_999), 1), [300])
  t.same(await db.latestEvents('deploy', index(0), 10), [])
  t.same(await db.latestEvents('nothing', END, 10), [])
  t.same(await db.latestEvents('deploy', END, 0), [])
  t.equal(db.indexedThrough(), 70_001)
  await db.close()
})

test('the index is complete after a restart, and ignores rows that are added again', async t => {
  const directory = `${t.testdir()}/db`
  let db = await openDb({ directory })
  // Concurrently, as the agent does.
  await Promise.all([1, 2, 3, 4].map(at => db.indexEvents(rows('tick', at), index(at))))
  await db.indexEvents([], index(9))
  await db.close()
  const level = new Level<string, Uint8Array>(directory, { keyEncoding: 'utf8', valueEncoding: 'view' })
  t.equal((await level.keys({ gte: 'leaf:', lt: 'leaf;' }).all()).length, 5, 'no batch replaced another')
  await level.close()
  db = await openDb({ directory })
  t.equal(db.indexedThrough(), 9)
  await db.indexEvents(rows('tick', 2, 3), index(3))
  t.equal(db.indexedThrough(), 9)
  t.same(await db.latestEvents('tick', END, 10), [4, 3, 2, 1])
  t.same(db.notes(), [])
  await db.close()
})

test('the index finds the same events as a list, for any types and batches', async t => {
  const db = await openDb({ directory: `${t.testdir()}/db` })
  const known: Array<{ type: string; index: ReturnType<typeof index> }> = []
  const type = fc.oneof(fc.constantFrom('a', 'ab', 'a:b', '', 'ü'), fc.string())
  let end = 0
  await fc.assert(
    fc.property(fc.array(fc.record({ type, gap: fc.nat(3) })), fc.nat(500), async (batch, last) => {
      const added = batch.map(({ type, gap }) => {
        end += 1 + gap
        return { type, index: index(end) }
      })
      // The last ones are added again, as after a crash.
      await db.indexEvents([...known.slice(-2), ...added], index(end))
      known.push(...added)
      for (const { type } of added) {
        const expected = known
          .filter(row => row.type === type && row.index <= last)
          .map(row => row.index)
          .reverse()
        t.same(await db.latestEvents(type, index(last), 1_000), expected)
        t.same(await db.latestEvents(type, index(last), 3), expected.slice(0, 3))
      }
    }),
    { numRuns: 30 }
  )
  await db.close()
})

test('an index with a lost batch is deleted, so that it is rebuilt', async t => {
  const directory = `${t.testdir()}/db`
  let db = await openDb({ directory })
  for (const at of [1, 2, 3]) await db.indexEvents(rows('tick', at), index(at))
  await db.close()
  const level = new Level<string, Uint8Array>(directory, { keyEncoding: 'utf8', valueEncoding: 'view' })
  await level.del('leaf:00000000000002')
  await level.close()
  db = await openDb({ directory })
  t.equal(db.indexedThrough(), 0)
  t.same(await db.latestEvents('tick', END, 10), [])
  t.match(db.notes()[0], /gap/)
  await db.close()
})
