/** The bills, in a real PostgreSQL. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { harness } from '@hivemind/role/harness'
import { SSH_USAGE } from '@hivemind/role/ssh'
import { role } from '../ssh-billing/index.ts'
import { createDatabase } from './database.ts'

const GB = 1e9

async function start(t: TestContext) {
  const { sql, url } = await createDatabase(t)
  const cluster = harness(role, { secrets: { 'ssh-billing-url': url } }).grant()
  const text = 'SELECT name, month, bytes::float8, cents::int FROM bills ORDER BY name, month'
  return { sql, cluster, bills: async () => (await sql.query({ text, rowMode: 'array' })).rows }
}

test('the latest total of a user and month counts, also after a crash and after a loss of data', async t => {
  const { sql, cluster, bills } = await start(t)
  const january = { user: 'ada', month: '2030-01', bytes: 3 * GB }
  cluster.append(SSH_USAGE, { totals: [{ ...january, bytes: GB }] })
  cluster.append(SSH_USAGE, { totals: [january, { user: 'ada', month: '2030-02', bytes: 0.26 * GB }] })
  await cluster.deliver()
  cluster.append(SSH_USAGE, { totals: [january] })
  await cluster.restart().deliver()
  const expected = [
    ['ada', '2030-01', 3 * GB, 30],
    ['ada', '2030-02', 0.26 * GB, 3]
  ]
  assert.deepEqual(await bills(), expected)

  await sql.query('TRUNCATE bills, hivemind_consumers')
  await cluster.deliver()
  assert.deepEqual(await bills(), expected)
})

test('only the first complete total of a user and month makes an invoice, also with a lost proxy', async t => {
  const { sql, cluster } = await start(t)
  const invoices = async () => (await sql.query('SELECT name, cents::int, lost_proxies FROM invoices')).rows
  const january = { user: 'ada', month: '2030-01', bytes: GB }
  cluster.append(SSH_USAGE, { totals: [january] })
  await cluster.deliver()
  assert.deepEqual(await invoices(), [])
  for (const bytes of [2 * GB, 2 * GB, 3 * GB])
    cluster.append(SSH_USAGE, { totals: [{ ...january, bytes, complete: true, lostProxies: ['b'] }] })
  cluster.append(SSH_USAGE, { totals: [{ ...january, user: 'eve', bytes: 0, complete: true, lostProxies: ['b'] }] })
  await cluster.deliver()
  assert.deepEqual(await invoices(), [{ name: 'ada', cents: 20, lost_proxies: ['b'] }])
})

test('an erased bill does not return', async t => {
  const { sql, cluster, bills } = await start(t)
  await cluster.deliver()
  await sql.query("INSERT INTO erased VALUES (sha256('bob'), '2030-01')")
  cluster.append(SSH_USAGE, { totals: ['ada', 'bob'].map(user => ({ user, month: '2030-01', bytes: GB })) })
  await cluster.deliver()
  assert.deepEqual(await bills(), [['ada', '2030-01', GB, 10]])
})

test('a bill keeps the price with which it began', async t => {
  const { sql, cluster, bills } = await start(t)
  await cluster.deliver()
  await sql.query("INSERT INTO bills VALUES ('ada', '2030-01', 0, 7)")
  cluster.append(SSH_USAGE, { totals: [{ user: 'ada', month: '2030-01', bytes: 2 * GB }] })
  await cluster.deliver()
  assert.deepEqual(await bills(), [['ada', '2030-01', 2 * GB, 14]])
})

test('an event with a thousand totals makes a thousand bills', async t => {
  const { cluster, bills } = await start(t)
  const totals = Array.from({ length: 1_000 }, (_, n) => ({ user: `user${n}`, month: '2030-01', bytes: n * GB }))
  cluster.append(SSH_USAGE, { totals })
  await cluster.deliver()
  assert.equal((await bills()).length, 1_000)
})
