/**
 * Goal: the store for PostgreSQL books each event once, and nobody waits long for a silent peer. Method: a real server.
 */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { index } from '@hivemind/base'
import pg from 'pg'
import t from 'tap'
import { rewindSql } from '../../packages/node/agent/src/roles/consumers/replay-sql.ts'
import { type EventHandler, inPostgres, type PostgresSql } from '../../packages/sdk/role/src/index.ts'
import { checkProtocol, EVENTS, holder } from '../../packages/sdk/role/test/consumers/store-calls.ts'
import { enterOwnNetwork, networkUnavailable } from '../rig/index.ts'
import { Postgres, postgresUnavailable, query } from '../rig/programs/postgres.ts'

const skip = networkUnavailable() || postgresUnavailable()
if (skip === false) enterOwnNetwork()

type Handler = EventHandler<PostgresSql<pg.Client>, typeof EVENTS>
const host = '127.0.0.1'
const setup = 'CREATE TABLE IF NOT EXISTS used (n int CHECK (n > 0))'
const psql = (statement: string) => query(host, 5_432, statement)
const booked = () => psql("SELECT string_agg(n::text, ',' ORDER BY n) FROM used")
const book: Handler = ({ payload }, sql) => sql.query('INSERT INTO used VALUES ($1)', [payload.n])
const storeOf = (handler = book, port = 5_432) =>
  inPostgres(() => new pg.Client({ host, port, user: 'postgres' }), EVENTS, handler, { setup })

t.test('the store keeps its promises against PostgreSQL', { skip }, async t => {
  execFileSync('ip', ['link', 'set', 'lo', 'up'])
  const postgres = new Postgres()
  t.teardown(() => postgres.stop())
  await postgres.start([host])
  t.beforeEach(() => psql('DROP TABLE IF EXISTS used, hivemind_consumers'))

  t.test('it books each event once', t => checkProtocol(t, storeOf(), booked))

  t.test('the SQL for a replay moves one row backwards or fails, whatever its schema is called', async t => {
    const schema = 'odd "$$" \\ é'
    const table = `"${schema.replaceAll('"', '""')}".hivemind_consumers`
    await psql(`CREATE SCHEMA "${schema.replaceAll('"', '""')}"; CREATE TABLE ${table} AS
      SELECT 'billing/usage' AS consumer, 'c1' AS cluster, '100-aaaaaaaaaaaa' AS position`)
    const rewind = (at: number, cluster = 'c1') => {
      const place = { index: index(at), position: `${at}-bbbbbbbbbbbb` }
      const terms = { table: { dialect: 'postgres', schema }, consumer: 'billing/usage', isInherited: false } as const
      return psql(rewindSql({ ...terms, cluster, place }))
    }
    await t.rejects(rewind(100), /ERROR: +billing\/usage is not past entry 100/)
    await t.rejects(rewind(99, 'another'), /ERROR: +billing\/usage is not past entry 99/)
    await rewind(99)
    t.equal(await psql(`SELECT position FROM ${table}`), '99-bbbbbbbbbbbb')
  })

  t.test('many consumers can create the tables at once', async t => {
    const found = await Promise.all([...'abcdef'].map(consumer => holder(t, storeOf(), 1, { consumer }).resume()))
    t.strictSame(found, Array(6).fill(null))
  })

  t.test('a successor takes over from a holder that is silent inside its transaction', async t => {
    const frozen = Promise.withResolvers<void>()
    const thawed = Promise.withResolvers<void>()
    const first = holder(
      t,
      storeOf(async (...given) => {
        await book(...given)
        frozen.resolve()
        await thawed.promise
      }),
      1
    )
    await first.resume()
    const late = first.apply(null, 1)
    await frozen.promise
    const second = holder(t, storeOf(), 2)
    await second.resume()
    await second.apply(null, 1)
    thawed.resolve()
    await t.rejects(late, /idle-in-transaction/)
    t.equal(await booked(), '1')
  })

  t.test('a server that does not answer is given up', async t => {
    const silent = createServer(socket => socket.resume()).listen(0, host)
    t.teardown(() => silent.close())
    await once(silent, 'listening')
    await t.rejects(holder(t, storeOf(book, (silent.address() as AddressInfo).port), 1).resume(), /has not answered/)
  })

  t.test('work cannot get outside the transaction', async t => {
    await t.rejects(
      holder(
        t,
        inPostgres(
          () => new pg.Pool(),
          EVENTS,
          () => {}
        ),
        1
      ).resume(),
      /new pg\.Client/
    )
    await holder(t, storeOf(), 1).resume()
    const after = (more: Handler) =>
      holder(
        t,
        storeOf(async (...given) => {
          await book(...given)
          await more(...given)
        }),
        1
      ).apply(null, 1)
    await t.rejects(
      after((_event, sql) => sql.query(' commit')),
      /only the store may end/
    )
    await t.rejects(
      after((_event, sql) => sql.query('SELECT 1 / 0').catch(() => {})),
      /transaction is aborted/
    )
    await after((_event, sql) => sql.query('SAVEPOINT s').then(() => sql.query('ROLLBACK TO SAVEPOINT s')))
    t.equal(await booked(), '1')
  })
})
