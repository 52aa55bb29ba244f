/** Billing against a real PostgreSQL. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { INVOICED, USAGE } from '@hivemind/example-metering'
import { harness } from '@hivemind/role/harness'
import { role } from '../billing/index.ts'
import { createDatabase } from './database.ts'

test('each report has one charge and one invoice, after a lost answer and after a loss of data', async t => {
  const { sql, config, password } = await createDatabase(t)
  const cluster = harness(role, { config, secrets: { 'billing-password': password } }).grant()
  const first = cluster.append(USAGE, { node: 'a', connections: 3, total: 3 })
  const second = cluster.append(USAGE, { node: 'b', connections: 5, total: 5 })
  const expected = [
    { usage: first.index, node: 'a', cents: 6 },
    { usage: second.index, node: 'b', cents: 10 }
  ]
  const charges = async () => (await sql.query('SELECT usage::int, node, cents::int FROM charges ORDER BY id')).rows

  await assert.rejects(cluster.refuseWith({ code: 'HIVE_TIMEOUT', message: 'no answer' }, true).deliver(), /no answer/)
  await cluster.refuseWith(null).restart().deliver()
  assert.deepEqual(await charges(), expected)

  await sql.query('TRUNCATE charges, hivemind_consumers')
  await cluster.deliver()
  assert.deepEqual(await charges(), expected)
  assert.deepEqual(cluster.appended(INVOICED), expected)
})
