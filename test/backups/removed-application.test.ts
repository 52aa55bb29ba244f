/**
 * Goal: the printed advice brings back a removed application whose node is gone. Method: a voter and a second node with
 * networks of their own, PostgreSQL, and restic with a repository in a folder.
 *
 * Roles: backup, deployer, hypervisor.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { commandsOf } from '../rig/clients/remedies.ts'
import { buildImage } from '../rig/fixtures/images/debian-images.ts'
import { enterOwnNetwork, expectOk, unavailable, until } from '../rig/index.ts'
import { applyFile, appSite, appsUnavailable, loseNode } from '../rig/steps/applications.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs', 'pgbench')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const FILE = `name: shop
services:
  db:
    image: postgres
    environment: { POSTGRES_PASSWORD: example }
    healthcheck: { test: [CMD, pg_isready, -h, 127.0.0.1], interval: 1s, retries: 120 }
    volumes: ["data:/var/lib/postgresql/data"]
    deploy: { placement: { constraints: [node.labels.data == yes] } }
volumes:
  data: { x-hivemind: { backup: hourly, size: 128M } }
`
const RESTORE = 'app restore shop --volume data'

const site = appSite({ t })
const file = site.path('compose.yaml')

const restoresIn = (text: string): readonly string[] =>
  text
    .split('\n')
    .flatMap(line => commandsOf(line))
    .filter(command => command.includes('restore'))

async function query(sql: string): Promise<string> {
  return (await site.a.run('app exec shop db -- psql -Upostgres -qAtc', sql)).trim()
}

t.before(async () => {
  const image = site.path('postgres.tar')
  const repository = site.path('repository')
  buildImage('postgres', image)
  mkdirSync(repository)
  writeFileSync(file, FILE)
  await site.init('a')
  await site.join('b', 'a')
  for (const line of ['role enable hypervisor', 'node tag b data=yes', `image import postgres ${image}`])
    await site.run(line)
  expectOk(await applyFile(site, file, ['--yes']))
  await query('CREATE TABLE orders AS SELECT generate_series(1, 1000) AS number')
  const { recoveryKey } = (await site.json('secret rotate')).item
  await site.a.run('backup enable', repository, '--recovery-key-file', '-', { input: recoveryKey })
  for (const line of ['app backup shop', 'app remove shop --yes', 'node tag a data=yes']) await site.run(line)
})

t.test('a restore leaves the intact volume of a removed application alone', async t => {
  t.match((await site.try('app restore shop --yes')).stderr, /still have newer data.*hivemind apply/s)
})

t.test('once its node is gone, all advice names one restore, after which apply serves the rows', async t => {
  await loseNode(site, 'b')
  await site.run('node remove b --force --reason burnt --yes')
  const { remedy } = await until('the problem of the volume', async () =>
    (await site.a.problems()).find(({ object }) => object === 'vm/volume.shop_data')
  )
  t.same(restoresIn(remedy), [RESTORE])
  for (const words of [
    ['apply', '-f', file],
    ['volume', 'restore', 'shop_data']
  ])
    t.same(restoresIn((await site.try(words, '--yes')).stderr), [RESTORE], words.join(' '))
  t.match(await site.run(`${RESTORE} --yes`), /the volumes of shop are restored, .*: hivemind apply\n$/)
  expectOk(await applyFile(site, file))
  t.equal(await query('SELECT count(*), sum(number) FROM orders'), '1000|500500')
})
