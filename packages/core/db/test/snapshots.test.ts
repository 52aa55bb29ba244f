/** Snapshots: the newest intact one is loaded, after restarts and damage. */
import { randomBytes } from 'node:crypto'
import { HivemindError, index, LIMITS, term } from '@hivemind/base'
import { Level } from 'level'
import { test } from 'tap'
import { openDb, type Snapshot } from '../src/index.ts'

const state = (at: number, bytes: Uint8Array): Snapshot => ({ index: index(at), term: term(1), bytes })

test('a new database has no snapshot', async t => {
  const db = await openDb({ directory: `${t.testdir()}/db` })
  t.equal(await db.loadSnapshot(), null)
  t.equal(db.snapshotIndex(), 0)
  t.same(db.notes(), [])
  await db.close()
})

test('a snapshot with several chunks is loaded after a restart', async t => {
  const directory = `${t.testdir()}/db`
  const bytes = [1, 1024 * 1024, 3 * 1024 * 1024 + 17].map(size => new Uint8Array(randomBytes(size)))
  let db = await openDb({ directory })
  for (const [at, one] of bytes.entries()) await db.saveSnapshot(state(at + 10, one))
  await db.close()
  db = await openDb({ directory })
  t.equal(db.snapshotIndex(), 12)
  t.same(db.notes(), [])
  const found = await db.loadSnapshot()
  t.same({ ...found, bytes: null }, { index: 12, term: 1, bytes: null })
  t.equal(Buffer.compare(found!.bytes, bytes[2]!), 0)
  t.same(db.notes(), [])
  await db.close()
})

test('only the last two snapshots remain in the store', async t => {
  const directory = `${t.testdir()}/db`
  const db = await openDb({ directory })
  for (const at of [1, 2, 3, 4]) await db.saveSnapshot(state(at, new Uint8Array(10)))
  await db.close()
  const level = new Level<string, Uint8Array>(directory, { keyEncoding: 'utf8', valueEncoding: 'view' })
  t.equal((await level.keys().all()).length, 4, 'two heads and two chunks')
  await level.close()
})

test('the snapshot saved last is loaded, even if its index is lower', async t => {
  const directory = `${t.testdir()}/db`
  let db = await openDb({ directory })
  await db.saveSnapshot(state(90, Buffer.from('before the log was fetched again')))
  await db.saveSnapshot(state(5, Buffer.from('after')))
  t.equal((await db.loadSnapshot())?.index, 5)
  await db.close()
  db = await openDb({ directory })
  t.equal((await db.loadSnapshot())?.index, 5)
  await db.close()
})

test('an empty snapshot can be saved', async t => {
  const db = await openDb({ directory: `${t.testdir()}/db` })
  await db.saveSnapshot(state(3, new Uint8Array(0)))
  t.strictSame(await db.loadSnapshot(), state(3, new Uint8Array(0)))
  await db.close()
})

test('a snapshot above the limit is rejected, and the previous one remains', async t => {
  const db = await openDb({ directory: `${t.testdir()}/db` })
  await db.saveSnapshot(state(3, Buffer.from('small')))
  // The memory is allocated, but never written.
  const huge = new Uint8Array(LIMITS.stateBytesMax + 1)
  const error = await db.saveSnapshot(state(4, huge)).catch((thrown: unknown) => thrown)
  t.ok(error instanceof HivemindError && error.code === 'HIVE_DB_TOO_LARGE')
  t.equal((await db.loadSnapshot())?.index, 3)
  await db.close()
})
