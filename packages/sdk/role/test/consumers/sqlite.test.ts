/** Goal: the store for SQLite commits work and position together, and only for the holder whose turn it is. */
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import t from 'tap'
import { inSqlite } from '../../src/index.ts'
import { checkProtocol, EVENTS, holder } from './store-calls.ts'

t.test('it books each event once', async t => {
  const file = join(t.testdir(), 'usage.db')
  const open = (): DatabaseSync => new DatabaseSync(file)
  const store = inSqlite(open, EVENTS, ({ payload }, db) => db.prepare('INSERT INTO used VALUES (?)').run(payload.n), {
    setup: 'CREATE TABLE IF NOT EXISTS used (n int CHECK (n > 0))'
  })
  await checkProtocol(t, store, () => String(open().prepare('SELECT group_concat(n) AS n FROM used').get()?.['n']))
})

t.test('it takes over the position of a hand-written store once', async t => {
  const file = join(t.testdir(), 'usage.db')
  const { resume, apply } = holder(
    t,
    inSqlite(
      () => new DatabaseSync(file),
      EVENTS,
      () => {},
      { initialPosition: () => '7' }
    ),
    1
  )
  t.equal(await resume(), '7')
  await apply('7', 8)
  t.match(await resume(), { position: '8' })
})

t.test('it refuses a database in memory, and a handler that ends the transaction', async t => {
  const file = join(t.testdir(), 'usage.db')
  await t.rejects(
    holder(
      t,
      inSqlite(
        () => new DatabaseSync(':memory:'),
        EVENTS,
        () => {}
      ),
      1
    ).resume(),
    /in a file/
  )
  const { resume, apply } = holder(
    t,
    inSqlite(
      () => new DatabaseSync(file),
      EVENTS,
      (_event, db) => db.exec('ROLLBACK')
    ),
    1
  )
  await resume()
  await t.rejects(apply(null, 1), /ended inside the handler/)
  t.strictSame(await resume(), { position: null, followUp: null })
})
