/** Both roles, with the inventory in a real PostgreSQL. */
import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { NODE_FAILED, NODE_JOINED, NODE_LEFT, NODE_RETURNED } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import { role as hostSetup } from '../host-setup/index.ts'
import { role as inventory } from '../inventory/index.ts'
import { createDatabase } from './database.ts'

const a = { id: 'id-a', name: 'a', addresses: [], reachable: true }
const b = { ...a, id: 'id-b', name: 'b' }

/** Node a is older than the role, and node b joins later. */
async function start(t: TestContext) {
  const { sql, config, password } = await createDatabase(t)
  const cluster = harness(inventory, { config, secrets: { 'inventory-password': password } })
  await cluster
    .apply({ members: [a] })
    .grant()
    .deliver()
  cluster.append(NODE_JOINED, b)
  await cluster.apply({ members: [a, b] }).deliver()
  return { cluster, sql }
}

test('a node that joins is set up with its own number', async t => {
  const {
    cluster: { resources }
  } = await start(t)
  const folder = await mkdtemp(join(tmpdir(), 'host-setup-'))
  t.after(() => rm(folder, { recursive: true }))
  const file = join(folder, 'host.env')
  await harness(hostSetup, { self: b, config: { file } }).apply({ resources }).grant().settled()
  assert.equal(await readFile(file, 'utf8'), 'SERVER_ID=2\n')
})

test('a replay rebuilds the inventory, and does not bring back a node that has left', async t => {
  const { cluster, sql } = await start(t)
  for (const type of [NODE_FAILED, NODE_RETURNED, NODE_LEFT]) cluster.append(type, b)
  await cluster.apply({ members: [a] }).deliver()
  await sql.query('TRUNCATE nodes, node_history, hivemind_consumers')
  await cluster.deliver()

  const { rows: nodes } = await sql.query('SELECT name, state FROM nodes ORDER BY name')
  const { rows: history } = await sql.query('SELECT event FROM node_history ORDER BY id')
  assert.deepEqual(nodes, [
    { name: 'a', state: 'up' },
    { name: 'b', state: 'left' }
  ])
  assert.deepEqual(
    history.map(({ event }) => event),
    ['node:joined', 'node:failed', 'node:returned', 'node:left']
  )
  assert.deepEqual(
    cluster.resources.map(({ name }) => name),
    [a.id]
  )
})
