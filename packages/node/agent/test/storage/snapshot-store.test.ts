/** The saved snapshot is never older than one that came from a peer. Uses a real database. */
import { index, term } from '@hivemind/base'
import t from 'tap'
import { SnapshotStore } from '../../src/storage/snapshot-store.ts'
import { newDb } from '../fixtures/disk.ts'

const state = (at: number) => ({ index: index(at), term: term(1), bytes: new Uint8Array([at]) })

t.test('an older snapshot does not replace an installed one', async t => {
  const db = await newDb(t)
  const states = new SnapshotStore(db)
  const installing = states.install(state(50))
  t.equal(await states.save(state(20)), false)
  await installing
  t.equal((await db.loadSnapshot())?.index, 50)
  t.equal(await states.save(state(60)), true, 'later ones are')
  t.equal((await db.loadSnapshot())?.index, 60)
})

t.test('an installed snapshot replaces a newer one', async t => {
  const db = await newDb(t)
  const states = new SnapshotStore(db)
  t.equal(await states.save(state(90)), true)
  await states.install(state(5))
  t.equal(await states.save(state(7)), true)
  t.equal((await db.loadSnapshot())?.index, 7)
})
