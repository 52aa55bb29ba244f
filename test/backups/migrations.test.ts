/**
 * Goal: after a migration has destroyed data under load, the command that `apply` prints brings back every row that was
 * committed before the release, although the bucket was down, the release was retried, and the node was killed.
 * Method: one real agent with PostgreSQL and an S3 server. `SWEEP=all` adds MariaDB, six retries instead of one, a
 * migration that rewrites a large table, and one that needs the space of the snapshot.
 *
 * Roles: backup, deployer, hypervisor, nginx.
 */
import { writeFileSync } from 'node:fs'
import t from 'tap'
import { Backups } from '../rig/fixtures/database/backups.ts'
import {
  databaseService,
  ENGINES,
  type Engine,
  IS_SWEEP,
  importImage,
  queriesOf,
  sql,
  TESTED_ENGINES
} from '../rig/fixtures/database/engines.ts'
import { type CommandResult, enterOwnNetwork, expectOk, unavailable, until } from '../rig/index.ts'
import { s3Unavailable } from '../rig/programs/s3.ts'
import { appSite, appStatus, appsUnavailable, bringBack, loseNode } from '../rig/steps/applications.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs', 'psql') || s3Unavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const RETRIES = IS_SWEEP ? 6 : 1
const LARGE_ROWS = 500_000
/** Room for the large table, its rewritten copy and the logs of the database. */
const SWEEP_SIZES = { postgres: '640M', mariadb: '900M' } as const

const site = appSite({ t })
await site.init('a')
await site.run('role enable hypervisor --on a')
const { s3 } = await Backups.enable(site.cleanup, site)
const query = queriesOf(site)

async function apply(app: Engine, migration: string): Promise<CommandResult> {
  const { path, environment, random } = ENGINES[app]
  const base = { image: app, environment, storage_opt: { size: '64M' } }
  const client = { ...base, depends_on: { db: { condition: 'service_healthy' } }, stop_signal: 'SIGKILL' }
  const insert = sql(app, `INSERT INTO orders (amount) VALUES (${random} * 1000000)`)
  const volumes = [`data:${path}`]
  const services = {
    db: { ...base, ...databaseService(app) },
    load: { ...client, tmpfs: [path], command: ['sh', '-c', `while :; do ${insert}; sleep 0.1; done`] },
    migrate: { ...client, volumes, command: ['sh', '-c', migration], deploy: { mode: 'replicated-job' } }
  }
  const file = site.path('compose.yaml')
  const volume = { 'x-hivemind': { backup: 'daily', size: IS_SWEEP ? SWEEP_SIZES[app] : '128M' } }
  writeFileSync(file, JSON.stringify({ name: app, services, volumes: { data: volume } }))
  return await site.try('apply -f', file, '--yes', '--wait', '5m')
}

/** Apply a migration that fails after its work. @returns the commands that `apply` prints */
async function fail(app: Engine, release: number, migration: string): Promise<readonly string[]> {
  const applied = apply(app, `${migration}; exit 1`)
  const { at } = await until('the snapshot', async () =>
    (await appStatus(site, app)).snapshots?.find(one => one.release === release && one.state !== 'wanted')
  )
  t.comment(`${app}: release ${release} has waited at most ${Date.now() - Date.parse(at)} ms for its snapshot`)
  const { code, stdout } = await applied
  if (code !== 1 || !stdout.includes('the data may have changed')) throw new Error(`exit ${code}: ${stdout}`)
  return stdout.match(/(?<=hivemind )app restore .*/g) ?? []
}

/** @returns a query for the rows that are committed now, and its answer */
async function committed(app: Engine): Promise<readonly [string, string]> {
  const last = await until('some rows', async () => Number(await query(app, 'SELECT max(id) FROM orders')) || undefined)
  const statement = `SELECT count(*), sum(amount), sum(length(note)) FROM orders WHERE id <= ${last}`
  return [statement, await query(app, statement)]
}

const type = async (line = ''): Promise<CommandResult> => await site.try(line, '--yes')

for (const app of TESTED_ENGINES) {
  const options = { skip: unavailable(ENGINES[app].program) }
  const command = (release: number): string => `app restore ${app} --before-release ${release}`

  await t.test(`${app}: the printed command brings back a dropped table`, options, async t => {
    await importImage(site, app)
    expectOk(await apply(app, sql(app, 'CREATE TABLE orders (id serial PRIMARY KEY, amount int, note text)')))
    await site.run('app backup', app)
    await s3.kill()
    const [statement, rows] = await committed(app)
    const drop = sql(app, 'DROP TABLE orders')
    t.strictSame(await fail(app, 2, drop), [command(2)])
    for (let release = 3; release < 3 + RETRIES; release++)
      t.strictSame(await fail(app, release, drop), [command(2), command(release)])
    await t.rejects(query(app, statement), /exist/, 'data never goes back by itself')
    t.match(await type(`${command(2)} --undo`), { code: 2, stderr: /cannot be combined/ })

    await loseNode(site, 'a')
    await s3.start()
    await bringBack(site, 'a')
    expectOk(await type(command(2)))
    t.equal(await query(app, statement), rows)
  })
  if (!IS_SWEEP) continue

  await t.test(`${app}: the snapshot outlasts the rewrite of a large table`, options, async t => {
    const { random, numbers } = ENGINES[app]
    await query(
      app,
      `INSERT INTO orders (amount, note) SELECT ${random} * 1000, repeat('x', 200) FROM ${numbers(LARGE_ROWS)}`
    )
    const [statement, rows] = await committed(app)
    const printed = await fail(app, 3 + RETRIES, sql(app, "UPDATE orders SET amount = 0, note = repeat('y', 190)"))
    t.not(await query(app, statement), rows)
    expectOk(await type(printed.at(-1)))
    t.equal(await query(app, statement), rows)
  })

  await t.test(`${app}: a snapshot that gives way to the service is a problem, and is refused`, options, async t => {
    await site.run('app backup', app)
    await s3.kill()
    const filler = `${ENGINES[app].path}/filler`
    const isFull = `[ $$(df -Pm ${filler} | awk 'END { print $$4 }') -lt 100 ]`
    await fail(
      app,
      4 + RETRIES,
      `until head -c 20000000 /dev/zero >> ${filler}; sync; ${isFull}; do :; done; rm ${filler}`
    )
    const isReported = async (): Promise<boolean> =>
      (await site.try('problems -o json')).stdout.includes(`release ${4 + RETRIES} was dropped`)
    await until('the problem', isReported)
    t.match(await type(command(4 + RETRIES)), { stderr: /needed the space.*app restore \w+ --at app\./s })
    await s3.start()
    await site.run('app remove', app, '--yes')
  })
}
