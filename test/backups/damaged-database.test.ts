/**
 * Goal: damage that only a restore has met becomes a lasting problem, and after its remedy a database comes back with
 * every row. Method: PostgreSQL on one node, and a real S3 server.
 *
 * Roles: backup, deployer, hypervisor, nginx.
 */
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { Backups } from '../database/backups.ts'
import { CACHE } from '../docker/debian-packages.ts'
import { buildImage } from '../docker/stacks/images.ts'
import { AppHosts, appsUnavailable } from '../support/app-hosts.ts'
import { Cleanup, unavailable } from '../support/cleanup.ts'
import { damage } from '../support/damage.ts'
import { expectOk, run, until } from '../support/fleet.ts'
import { enterOwnNetwork } from '../support/host-network.ts'
import { s3Unavailable } from '../support/s3.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs', 'pgbench') || s3Unavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
const IMAGE = join(CACHE, 'images/postgres.tar')
if (!existsSync(IMAGE)) buildImage('postgres', IMAGE)
enterOwnNetwork()

const FILE = `name: bank
services:
  db:
    image: postgres
    environment: { POSTGRES_PASSWORD: example }
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck: { test: pg_isready -h 127.0.0.1 -U postgres, interval: 1s, start_period: 2m }
volumes:
  data: { x-hivemind: { backup: daily, size: 256M } }
`

const cleanup = new Cleanup()
t.teardown(() => cleanup.run())
const cluster = new AppHosts(cleanup)
const type = async (line: string): Promise<string> => await cluster.hivemind(...line.split(' '))
const query = async (sql: string): Promise<string> => expectOk(await run([
  'app', 'exec', 'bank', 'db', '--data-dir', cluster.living.dataDir, '--timeout', '60s',
  '--', 'psql', '-U', 'postgres', '-qAtc', sql
])).stdout
const digest = async (): Promise<string> => await query("SELECT md5(string_agg(n || x, ',' ORDER BY n)) FROM deposits")
const problems = async (): Promise<string> => (await cluster.run(['problems', '-o', 'json'])).stdout

await cluster.fleet.init('a')
await type('role enable hypervisor')
await type(`image import postgres ${IMAGE}`)
const file = join(cluster.fleet.directory, 'compose.yaml')
writeFileSync(file, FILE)
expectOk(await cluster.apply(file, ['--yes']))
await query('CREATE TABLE deposits AS SELECT n, md5(random()::text) AS x FROM generate_series(1, 10000) n')
const backups = await Backups.enable(cleanup, cluster)
await backups.take()

t.test('damage that backup verify meets is a problem, also for the next holder', async t => {
  t.match(await type('volume list'), /\d min ago +not yet/)
  await damage(await backups.access(), 'data', 'changed', Infinity)
  t.match(await cluster.run(['backup', 'verify', '--app', 'bank']), { stdout: /has not passed: .*is damaged/ })
  await until('the verdict in the log', async () => /ago +damaged/.test(await type('volume list')))
  await type('role restart hivemind-backup')
  await until('the problem', async () => (await problems()).includes('hivemind backup repair app/bank'))
})

t.test('after the remedy, the new backup restores every row', async t => {
  const before = await digest()
  await type('backup repair app/bank')
  t.equal(await type('backup verify --read-back --app bank'), 'app/bank is whole\n')
  t.match(await type('volume list'), /\d min ago +\d min ago/)
  await query('DROP TABLE deposits')
  await type('app restore bank --yes')
  t.equal(await digest(), before)
  await until('the end of the problem', async () => !(await problems()).includes('backup-damaged'))
})
