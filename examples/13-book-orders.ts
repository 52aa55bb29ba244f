/**
 * Book orders into SQLite exactly once, although the role that books them is killed twice. The role is in
 * roles/ledger.ts.
 *
 * Start a lab with `npx hivemind lab up`, then in another terminal:
 *   HIVEMIND_ADDR=unix://$HOME/.hivemind/lab/a/agent.sock npx node examples/13-book-orders.ts
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from '@hivemind/api'

const client = connect({ addr: process.env['HIVEMIND_ADDR'] ?? 'unix:///var/lib/hivemind/agent.sock' })
const directory = mkdtempSync(join(tmpdir(), 'book-orders-'))
const file = join(directory, 'ledger.db')
const params = { name: 'ledger' }
/** An empty store also gets the orders of earlier runs on this cluster, so each run marks its own. */
const run = crypto.randomUUID()

/** Wait until the consumer has applied an entry. @returns the ID of the role's process */
async function applied (index: number): Promise<number> {
  for (; ; await sleep(50)) {
    const { item: { here } } = await client.call('role-show', { params })
    if (here?.pid != null && (here.consumers?.[0]?.index ?? 0) >= index) return here.pid
  }
}

/** Append a hundred orders. @returns the index of the last one */
async function order (day: string): Promise<number> {
  const places = await Promise.all(Array.from({ length: 100 }, (_, at) =>
    client.log.append({ type: 'shop.ordered', payload: { id: `${run}-${day}-${at}`, cents: 250 } })))
  return Math.max(...places.map(({ index }) => index))
}

const { name: node } = await client.status()
const source = { type: 'path', at: join(import.meta.dirname, 'roles', 'ledger.ts') } as const
await client.call('role-enable', { body: { source, members: [node], config: { file } } })

for (const day of ['monday', 'tuesday']) {
  process.kill(await applied(await order(day)), 'SIGKILL')
  console.log(`killed the role after the orders of ${day}`)
}
await applied(await order('wednesday'))

const db = new DatabaseSync(file)
const totals = db.prepare(
  'SELECT count(*) AS rows, count(DISTINCT id) AS orders, sum(cents) AS cents FROM orders WHERE id LIKE ?'
)
console.log(JSON.stringify(totals.get(`${run}-%`)))
db.close()

await client.call('role-disable', { params })
client.close()
rmSync(directory, { recursive: true })
