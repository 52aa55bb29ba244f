/**
 * Goal: neither a handler nor a database admin can make the store for PostgreSQL lose or double an event. Method: a
 * real server, directly and through PgBouncer, with an account that is no superuser.
 */
import { execFileSync } from 'node:child_process'
import pg from 'pg'
import t, { type Test } from 'tap'
import { inPostgres, type PostgresSql, type StoreOptions } from '../../packages/sdk/role/src/index.ts'
import { checkProtocol, checkSuccession, EVENTS, holder } from '../../packages/sdk/role/test/consumers/store-calls.ts'
import { enterOwnNetwork, networkUnavailable } from '../rig/index.ts'
import { openSession, Postgres, postgresUnavailable, query } from '../rig/programs/postgres.ts'
import { POOLER_PORT, pgbouncerUnavailable, startPgbouncer } from './pgbouncer.ts'

const skip = networkUnavailable() || postgresUnavailable() || pgbouncerUnavailable()
if (skip === false) enterOwnNetwork()

type Sql = PostgresSql<pg.Client>

interface Variant extends StoreOptions<Sql> {
  readonly port?: number
  /** What the handler does after it has booked its event. */
  readonly more?: (sql: Sql) => unknown
  /** What an admin commits after the store has checked its tables, and before `setup` runs. */
  readonly beforeSetup?: string
}

const host = '127.0.0.1'
const SETUP = 'CREATE TABLE IF NOT EXISTS used (n int CHECK (n > 0))'
const AT_1 = { position: '1', followUp: 'follow-up' }
const REFUSAL = /only the store may end its transaction, so the batch was rolled back/
const RESET = `DROP SCHEMA IF EXISTS public, billing, "Odd ""one""" CASCADE; ALTER ROLE billing RESET search_path;
  CREATE SCHEMA public; GRANT ALL ON SCHEMA public TO PUBLIC`
const OWN_SCHEMA = 'CREATE SCHEMA billing AUTHORIZATION billing'

const psql = (statement: string) => query(host, 5_432, statement)
const booked = (table = 'used') => psql(`SELECT string_agg(n::text, ',' ORDER BY n) FROM ${table}`)
const tablesIn = (schema: string) => psql(`SELECT tablename FROM pg_tables WHERE schemaname = '${schema}' ORDER BY 1`)
const misplaced = (message: RegExp) => ({ name: 'MisplacedPosition', message })

function clientOf(port: number, beforeSetup: string | undefined): pg.Client {
  const client = new pg.Client({ host, port, user: 'billing', database: 'postgres' })
  if (beforeSetup === undefined) return client
  const send = client.query.bind(client)
  return Object.assign(client, {
    async query(text: string, values?: unknown[]) {
      if (text === SETUP) await psql(beforeSetup)
      return await send(text, values)
    }
  })
}

const storeOf = ({ port = 5_432, more, beforeSetup, ...options }: Variant = {}) =>
  inPostgres(
    () => clientOf(port, beforeSetup),
    EVENTS,
    async ({ payload }, sql) => {
      await sql.query('INSERT INTO used VALUES ($1)', [payload.n])
      await more?.(sql)
    },
    { setup: SETUP, ...options }
  )

/** A consumer that has booked the first event, and keeps its connection. */
async function veteran(t: Test, variant?: Variant) {
  const store = storeOf(variant)
  await holder(t, store, 1).resume()
  const consumer = holder(t, store, 1, { hasApplied: true })
  await consumer.apply(null, 1)
  return consumer
}

function testHandlers(t: Test, port: number): void {
  const expectNothingStored = async (t: Test, more: (sql: Sql) => unknown, error = REFUSAL): Promise<void> => {
    const flush = async () => String(t.fail('follow-ups were appended'))
    const { resume, apply } = holder(t, storeOf({ port, more }), 1, { flush })
    await resume()
    await t.rejects(apply(null, 1), error)
    t.strictSame([await booked(), await resume()], ['', { position: null, followUp: null }])
  }

  t.test('it books each event once', t => checkProtocol(t, storeOf({ port }), booked))
  t.test('a successor takes the row', t => checkSuccession(t, storeOf({ port }), booked))

  for (const statement of [
    'COMMIT',
    '-- book\nBEGIN; INSERT INTO used VALUES (7); COMMIT;',
    '/* undo */ ROLLBACK',
    '/**/ COMMIT AND CHAIN',
    '/**/ ROLLBACK AND CHAIN',
    'SELECT 1; ABORT; SELECT 1 / 0'
  ]) {
    t.test(`a handler that sends ${JSON.stringify(statement)} stores nothing, even if it catches the error`, t =>
      expectNothingStored(t, async sql => {
        await t.rejects(sql.query(statement), REFUSAL)
        await t.rejects(sql.query('INSERT INTO used VALUES (8)'), REFUSAL)
      })
    )
  }

  t.test('a query that was sent along with a rollback is refused', t =>
    expectNothingStored(t, sql =>
      Promise.allSettled([sql.query('/**/ ROLLBACK'), sql.query('INSERT INTO used VALUES (8)')])
    )
  )

  t.test('a rollback with a callback is noticed', t =>
    expectNothingStored(t, sql => sql.query('/**/ ROLLBACK', () => {}))
  )

  t.test('a handler that swallows an error appends no follow-ups', t =>
    expectNothingStored(t, sql => sql.query('SELECT 1 / 0').catch(() => {}), /transaction is aborted/)
  )

  t.test('savepoints and several statements in one string work', async t => {
    await veteran(t, {
      port,
      async more(sql) {
        await sql.query('INSERT INTO used VALUES (7); SAVEPOINT s; INSERT INTO used VALUES (8)')
        await t.rejects(sql.query('INSERT INTO used VALUES (-1)'), { code: '23514' })
        await sql.query('/* undo */ ROLLBACK TO s; INSERT INTO used VALUES (9)')
      }
    })
    t.equal(await booked(), '1,7,9')
  })

  for (const set of ['SET', 'SET LOCAL']) {
    t.test(`a handler's ${set} search_path redirects neither this transaction nor a later one`, async t => {
      await psql(`CREATE SCHEMA "Odd ""one""" AUTHORIZATION billing`)
      const { apply } = await veteran(t, { port, more: sql => sql.query(`${set} search_path = "Odd ""one"""`) })
      await apply('1', 2)
      t.match(await holder(t, storeOf({ port }), 2).resume(), { position: '2' })
      t.strictSame([await booked(), await tablesIn('Odd "one"')], ['1,2', ''])
    })
  }

  t.test('a schema that the account may no longer use stops the consumer until it may again', async t => {
    const { resume, apply } = await veteran(t, { port })
    await psql(`${OWN_SCHEMA}; REVOKE ALL ON SCHEMA public FROM PUBLIC`)
    const error = misplaced(/may be in the schema "public", but the account lacks the USAGE privilege/)
    await t.rejects(apply('1', 2), error)
    await t.rejects(resume(), error)
    const variant = { port, setup: `BEGIN; ${SETUP}; COMMIT`, initialPosition: () => String(t.fail('it was read')) }
    await t.rejects(holder(t, storeOf(variant), 1, { hasApplied: true }).resume(), error)
    t.equal(await tablesIn('billing'), '')
    await psql('GRANT ALL ON SCHEMA public TO PUBLIC')
    await t.rejects(resume(), /setup would create the empty table billing.used, which hides public.used/)
    t.equal(await tablesIn('billing'), '')
    await psql('ALTER TABLE used SET SCHEMA billing')
    t.strictSame(await resume(), AT_1)
  })
}

function testSchemas(t: Test): void {
  const MOVE = `CREATE SCHEMA "Odd ""one""" AUTHORIZATION billing;
    ALTER TABLE hivemind_consumers SET SCHEMA "Odd ""one"""; ALTER TABLE used SET SCHEMA "Odd ""one"""`

  t.test('moved tables are not used until the search path follows them', async t => {
    const { resume, apply } = await veteran(t)
    await psql(MOVE)
    await t.rejects(resume(), misplaced(/is in the schema "Odd ""one""", but that schema is not in .* search path/))
    t.equal(await tablesIn('public'), '')
    await psql('ALTER ROLE billing SET search_path = "Odd ""one"""')
    await apply('1', 2)
    t.equal(await booked('"Odd ""one""".used'), '1,2')
  })

  t.test('tables that move together with the search path cause no error', async t => {
    const { apply } = await veteran(t)
    await psql(`${MOVE}; ALTER ROLE billing SET search_path = "Odd ""one"""`)
    await apply('1', 2)
    const tables: unknown[] = []
    await holder(t, storeOf(), 1, { reportStore: ({ table }) => tables.push(table) }).resume()
    t.strictSame(tables, [{ dialect: 'postgres', schema: 'Odd "one"' }])
  })

  t.test('the lost schema is named also if the account has no other', async t => {
    const { resume } = await veteran(t)
    await psql('REVOKE ALL ON SCHEMA public FROM PUBLIC')
    await t.rejects(resume(), misplaced(/schema "public"/))
    await t.rejects(holder(t, storeOf(), 1).resume(), /no schema has been selected.*grant USAGE on a schema/)
  })

  const [GRANT, REVOKE] = ['GRANT ALL ON SCHEMA public TO PUBLIC', 'REVOKE ALL ON SCHEMA public FROM PUBLIC']
  for (const [change, earlier, beforeSetup] of [
    ['returns', `${OWN_SCHEMA}; ${REVOKE}`, GRANT],
    ['ends', OWN_SCHEMA, REVOKE]
  ] as const) {
    t.test(`no empty copy of a table stays if access ${change} during setup`, async t => {
      await veteran(t)
      await psql(earlier)
      // The account's own schema comes first, so `setup` creates the table there.
      const { resume } = holder(t, storeOf({ beforeSetup }), 1, { hasApplied: true })
      await t.rejects(resume(), /setup would create the empty table billing.used, which hides public.used/)
      t.equal(await tablesIn('billing'), '')
    })
  }

  t.test('a new consumer does not wait, and its table does not make another one start again', async t => {
    const { resume } = await veteran(t)
    await psql(`${OWN_SCHEMA}; REVOKE ALL ON SCHEMA public FROM PUBLIC`)
    t.equal(await holder(t, storeOf(), 1, { consumer: 'billing/new' }).resume(), null)
    await psql('GRANT ALL ON SCHEMA public TO PUBLIC')
    await t.rejects(resume(), misplaced(/schema "public", but "billing".hivemind_consumers comes first/))
  })

  t.test('a deleted row or a dropped table causes no replay, also beside the row of another cluster', async t => {
    const { resume } = await veteran(t)
    await psql(`${MOVE}; UPDATE "Odd ""one""".hivemind_consumers SET cluster = 'production'`)
    await t.rejects(resume(), { name: 'MissingPosition' })
    await holder(t, storeOf(), 1).resume()
    await psql('DELETE FROM hivemind_consumers')
    await t.rejects(resume(), { name: 'MissingPosition' })
    t.equal(await tablesIn('public'), 'hivemind_consumers\nused')
  })

  for (const [change, cause] of [
    ['REVOKE ALL ON TABLE % FROM billing', /lacks the SELECT privilege/],
    ['ALTER TABLE % ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY', /row-level security may hide/]
  ] as const) {
    t.test(`a table in another schema counts as unreadable after ${change}`, async t => {
      const { resume } = await veteran(t)
      await psql(`${MOVE}; ${change.replace('%', '"Odd ""one""".hivemind_consumers')}`)
      await t.rejects(resume(), misplaced(cause))
    })
  }

  t.test("a deferred trigger runs with the handler's search path", async t => {
    await psql(`${SETUP}; CREATE TABLE paths (path text); GRANT ALL ON used, paths TO billing;
      CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
        AS $$ BEGIN INSERT INTO paths VALUES (current_setting('search_path')); RETURN NULL; END $$;
      CREATE CONSTRAINT TRIGGER note AFTER INSERT ON used INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note()`)
    await veteran(t, { more: sql => sql.query('SET LOCAL search_path = tenant, public') })
    t.equal(await psql('TABLE paths'), 'tenant, public')
  })

  t.test('a setup that sets the search path finds its position there', async t => {
    await veteran(t)
    await psql(MOVE)
    const store = storeOf({ setup: `SET search_path = "Odd ""one"""; ${SETUP}` })
    const { resume, apply } = holder(t, store, 1, { hasApplied: true })
    t.strictSame(await resume(), AT_1)
    await apply('1', 2)
    t.equal(await booked('"Odd ""one""".used'), '1,2')
  })
}

function testWrites(t: Test): void {
  t.test('a row that row-level security hides causes no replay', async t => {
    const { resume } = await veteran(t)
    await psql(`ALTER TABLE hivemind_consumers ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
      CREATE POLICY inserts ON hivemind_consumers FOR INSERT WITH CHECK (true);
      CREATE POLICY reads ON hivemind_consumers FOR SELECT USING (true)`)
    await t.rejects(resume(), /has no row for billing\/usage, or row-level security hides it/)
    await t.rejects(holder(t, storeOf(), 1).resume(), /changed 0 rows instead of one.*row-level security/)
  })

  for (const [returned, error] of [
    ['NULL', /changed 0 rows instead of one/],
    ['OLD', /stored another position/]
  ] as const) {
    t.test(`work is not stored if a trigger on the position returns ${returned}`, async t => {
      const { apply } = await veteran(t)
      await psql(`CREATE FUNCTION discard() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN ${returned}; END';
        CREATE TRIGGER discard BEFORE UPDATE ON hivemind_consumers FOR EACH ROW EXECUTE FUNCTION discard()`)
      await t.rejects(apply('1', 2), error)
      t.equal(await booked(), '1')
    })
  }
}

function testSetup(t: Test): void {
  t.test('an account without CREATE works once an admin has followed the advice', async t => {
    await psql(`REVOKE CREATE ON SCHEMA public FROM PUBLIC; ${SETUP}; GRANT INSERT ON used TO billing`)
    const logged: string[] = []
    const { resume, apply } = holder(t, storeOf(), 1, { log: (level, text) => logged.push(`${level} ${text}`) })
    await psql(await resume().then(String, ({ message }) => message.split('can run: ')[1]))
    await resume()
    await apply(null, 1)
    t.equal(await booked(), '1')
    t.match(logged.join('\n'), /^warn billing\/usage: all of setup was skipped[^\n]*outside the role$/)
  })

  t.test('an account with CREATE does not skip a setup that is denied', async t => {
    await psql(SETUP)
    const { resume } = holder(t, storeOf({ setup: 'ALTER TABLE used ADD IF NOT EXISTS note text' }), 1)
    await t.rejects(resume(), /setup failed: must be owner.*outside the role/)
  })

  t.test('setup does not wait long for a lock', async t => {
    await veteran(t)
    const reader = openSession(host, 5_432)
    t.teardown(reader.close)
    await reader.ask('BEGIN')
    await reader.ask('SELECT count(*) FROM used')
    const { resume } = holder(t, storeOf({ setup: 'ALTER TABLE used ADD IF NOT EXISTS note text' }), 1)
    await t.rejects(resume(), /setup failed: .*lock timeout.*outside the role/)
  })

  t.test('a slow setup is logged', async t => {
    const logged: string[] = []
    await holder(t, storeOf({ setup: 'SELECT pg_sleep(2)' }), 1, { log: (_level, text) => logged.push(text) }).resume()
    t.match(logged.join(), /setup took \d+ s, and runs again on each new connection/)
  })

  t.test('a setup that was cancelled gets little time until it is quick', async t => {
    await psql('CREATE TABLE migration AS SELECT true AS cancels, 20 AS seconds; GRANT ALL ON migration TO billing')
    const setup =
      'SELECT CASE WHEN cancels THEN pg_cancel_backend(pg_backend_pid()) END, pg_sleep(seconds) FROM migration'
    const { resume } = holder(t, storeOf({ setup }), 1)
    await t.rejects(resume(), /user request.*30 s on the first attempt, and then 2 s.*outside the role/)
    await psql('UPDATE migration SET cancels = false')
    await t.rejects(resume(), /statement timeout/)
    await psql('DELETE FROM migration')
    t.equal(await resume(), null)
  })
}

t.test('the store is not fooled by a handler or an admin', { skip }, async t => {
  execFileSync('ip', ['link', 'set', 'lo', 'up'])
  const postgres = new Postgres()
  t.teardown(() => postgres.stop())
  await postgres.start([host])
  await psql('CREATE ROLE billing LOGIN')
  t.teardown(await startPgbouncer(host, 'billing'))
  t.beforeEach(() => psql(RESET))

  t.test('on a direct connection', async t => testHandlers(t, 5_432))
  t.test('through PgBouncer', async t => testHandlers(t, POOLER_PORT))
  t.test('when schemas change', async t => testSchemas(t))
  t.test('when its writes are discarded', async t => testWrites(t))
  t.test('in setup', async t => testSetup(t))
})
