/**
 * Goal: PostgreSQL on a host path loses no committed row, and never leaves its node unasked. Method: two real agents,
 * and a client that inserts rows through a balancer during 20 updates. Both nodes see the same folder, so the test
 * compares nodes instead of looking for an empty database.
 *
 * Roles: deployer, hypervisor, nginx.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { run } from '@hivemind/system'
import t from 'tap'
import { clientProgram } from '../rig/fixtures/database/bank.ts'
import { importImage } from '../rig/fixtures/database/engines.ts'
import { enterOwnNetwork, expectOk, unavailable, until } from '../rig/index.ts'
import { appSite, appStatus, appsUnavailable, containersOf } from '../rig/steps/applications.ts'

const skip = appsUnavailable() || unavailable('pgbench')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const UPDATES = 20
const site = appSite({ t })
let image = ''
const folder = site.path('srv/pg')

async function apply(version: number, node?: string, ...words: readonly string[]) {
  const db = {
    image,
    environment: { POSTGRES_PASSWORD: 'example', VERSION: String(version) },
    healthcheck: { test: 'pg_isready -h 127.0.0.1', interval: '1s', start_period: '3m' },
    ports: ['5432:5432'],
    'x-hivemind': { public: true },
    volumes: [`${folder}:/var/lib/postgresql/data`],
    ...(node && { deploy: { placement: { constraints: [`node.labels.name == ${node}`] } } })
  }
  const file = site.write('shop/compose.yaml', JSON.stringify({ services: { db } }))
  return await site.a.try('apply -f', file, ...words)
}

async function query(sql: string): Promise<string> {
  const env = { PGHOST: site.network.ip('a'), PGUSER: 'postgres', PGPASSWORD: 'example', PGCONNECT_TIMEOUT: '5' }
  return (await run(clientProgram('psql'), ['-qAtc', sql], { env })).stdout.trim()
}

const nodes = async (): Promise<string[]> => [
  ...new Set((await appStatus(site, 'shop')).replicas.map(({ node }) => node))
]

const committed: number[] = []

async function lostRows(): Promise<number[]> {
  const rows = await until('the rows', async () => await query('SELECT number FROM rows'))
  const stored = new Set(rows.split('\n').map(Number))
  return committed.filter(number => !stored.has(number))
}

t.before(async () => {
  await site.init('a')
  await site.join('b', 'a')
  for (const line of ['role enable hypervisor', 'node tag a name=a', 'node tag b name=b']) await site.run(line)
  await importImage(site, 'postgres')
  image = `postgres@sha256:${(await site.json('image show postgres')).item.sha256}`
  expectOk(await apply(0, 'b', '--yes'))
  await query('CREATE TABLE rows (number int PRIMARY KEY)')
})

t.test(`${UPDATES} updates under writes lose no committed row, and never run two servers`, async t => {
  let isOver = false
  let serversMax = 0
  async function insertRows(): Promise<void> {
    for (let number = 1; !isOver; number++, await delay(100)) {
      serversMax = Math.max(serversMax, containersOf(site).length)
      await query(`INSERT INTO rows VALUES (${number})`).then(
        () => committed.push(number),
        () => {} // The database is down during each update.
      )
    }
  }
  const writer = insertRows()
  const used = new Set<string>()
  try {
    for (let version = 1; version <= UPDATES; version++) {
      const { length } = committed
      expectOk(await apply(version))
      for (const node of await nodes()) used.add(node)
      await until('another row', async () => committed.length > length)
    }
  } finally {
    isOver = true
    await writer
  }
  t.comment(`${committed.length} rows were committed`)
  t.strictSame([await lostRows(), serversMax, [...used]], [[], 1, ['b']])
})

t.test('a drain names the service and fails, and the service keeps running', async t => {
  t.match(await site.a.try('node drain b --wait-guests 1h'), {
    code: 10,
    stderr: new RegExp(`the service db of shop stays on b, because it has data in ${folder} there`)
  })
  t.strictSame([await lostRows(), await nodes()], [[], ['b']])
  await site.a.run('node drain b --undo')
})

t.test('the service returns to its node after a removal', async t => {
  await site.a.run('app remove shop --yes')
  expectOk(await apply(0))
  t.strictSame([await lostRows(), await nodes()], [[], ['b']])
})

t.test('a constraint for another node moves the service only with --accept', async t => {
  const loss = `deletes:shop/db:${folder}`
  t.match(await apply(0, 'a'), { code: 6, stderr: `--accept ${loss}` })
  t.strictSame(await nodes(), ['b'])
  expectOk(await apply(0, 'a', '--accept', loss))
  expectOk(await apply(1))
  t.strictSame([await lostRows(), await nodes()], [[], ['a']])
})
