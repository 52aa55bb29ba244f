/** Goal: the store for SQLite commits work and position together, and only for the holder whose turn it is. */
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import t, { type Test } from 'tap'
import { inSqlite } from '../../src/index.ts'
import { checkProtocol, checkSuccession, EVENTS, holder } from './store-calls.ts'

for (const [title, check] of [
  ['it books each event once', checkProtocol],
  ['a successor takes the row of its predecessor, and a missing row is not created again', checkSuccession]
] as const) {
  t.test(title, async t => {
    const file = join(t.testdir(), 'usage.db')
    const open = (): DatabaseSync => new DatabaseSync(file)
    const store = inSqlite(
      open,
      EVENTS,
      ({ payload }, db) => db.prepare('INSERT INTO used VALUES (?)').run(payload.n),
      {
        setup: 'CREATE TABLE IF NOT EXISTS used (n int CHECK (n > 0))'
      }
    )
    await check(t, store, () => String(open().prepare('SELECT group_concat(n) AS n FROM used').get()?.['n']))
  })
}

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
    /file-backed/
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
  await t.rejects(apply(null, 1), /only the store may end/)
  t.strictSame(await resume(), { position: null, followUp: null })
})

/** A store whose handler books its event, and then does more. */
async function booking(t: Test, more: (db: DatabaseSync) => void, { hasAuthorizer = true } = {}) {
  const file = join(t.testdir(), 'usage.db')
  const open = (): DatabaseSync =>
    Object.assign(new DatabaseSync(file), hasAuthorizer ? {} : { setAuthorizer: undefined })
  const store = inSqlite(
    open,
    EVENTS,
    ({ payload }, db) => {
      db.prepare('INSERT INTO used VALUES (?)').run(payload.n)
      more(db)
    },
    { setup: 'CREATE TABLE IF NOT EXISTS used (n int CHECK (n > 0))' }
  )
  let flushes = 0
  const { resume, apply } = holder(t, store, 1, { flush: async () => String(++flushes) })
  await resume()
  const admin = open()
  t.teardown(() => admin.close())
  const stored = 'SELECT (SELECT group_concat(n) FROM used) AS booked, position FROM hivemind_consumers'
  return { apply, admin, outcome: () => ({ ...admin.prepare(stored).get(), flushes }) }
}

const NOTHING = { booked: null, position: null, flushes: 0 }

for (const statement of ['COMMIT', '/* undo */ ROLLBACK', 'END; BEGIN', '-- book\nBEGIN; SELECT 1; COMMIT']) {
  t.test(`a handler that sends ${JSON.stringify(statement)} stores nothing, even if it catches the error`, async t => {
    const { apply, outcome } = await booking(t, db => {
      t.throws(() => db.exec(statement), /not authorized/)
      t.throws(() => db.exec('INSERT INTO used VALUES (7)'), /not authorized/)
    })
    await t.rejects(apply(null, 1), /only the store may end/)
    t.strictSame(outcome(), NOTHING)
  })
}

t.test('a handler cannot go on after SQLite has rolled back by itself', async t => {
  const { apply, outcome } = await booking(t, db => {
    t.throws(() => db.exec('INSERT OR ROLLBACK INTO used VALUES (-1)'), /constraint/)
    t.throws(() => db.exec('INSERT INTO used VALUES (7)'), /not authorized/)
  })
  await t.rejects(apply(null, 1), /SQLite rolled the batch back/)
  t.strictSame(outcome(), NOTHING)
})

for (const hasAuthorizer of [true, false]) {
  t.test(`savepoints work ${hasAuthorizer ? 'with' : 'without'} an authorizer`, async t => {
    const undo = 'SAVEPOINT s; INSERT INTO used VALUES (7); ROLLBACK TO s; RELEASE s'
    const { apply, outcome } = await booking(t, db => db.exec(undo), { hasAuthorizer })
    await apply(null, 1, 2)
    t.strictSame(outcome(), { booked: '1,2', position: '2', flushes: 1 })
  })
}

t.test('a driver without an authorizer stores no position after the transaction has ended', async t => {
  const { apply, outcome } = await booking(t, db => db.exec('ROLLBACK; BEGIN'), { hasAuthorizer: false })
  await t.rejects(apply(null, 1), /ended inside the handler.*no setAuthorizer/)
  t.strictSame(outcome(), NOTHING)
})

t.test('work is not stored if a trigger discards its position', async t => {
  const { apply, admin, outcome } = await booking(t, () => {})
  admin.exec('CREATE TRIGGER discard BEFORE UPDATE ON hivemind_consumers BEGIN SELECT RAISE(IGNORE); END')
  await t.rejects(apply(null, 1), /changed 0 rows instead of one/)
  t.strictSame(outcome(), { ...NOTHING, flushes: 1 })
})

t.test('a rename needs no right to delete', async t => {
  const file = join(t.testdir(), 'usage.db')
  const store = inSqlite(
    () => new DatabaseSync(file),
    EVENTS,
    () => {}
  )
  const former = holder(t, store, 1)
  await former.resume()
  await former.apply(null, 1)
  using admin = new DatabaseSync(file)
  admin.exec("CREATE TRIGGER denied BEFORE DELETE ON hivemind_consumers BEGIN SELECT raise(ABORT, 'denied'); END")
  const successor = holder(t, store, 2, { consumer: 'billing/renamed', formerKeys: ['billing/usage'] })
  t.hasStrict(await successor.resume(), { position: '1' })
})
