/**
 * Goal: damage that only a restore has met becomes a lasting problem, and after its remedy a database comes back with
 * every row. Method: PostgreSQL on one node, and a real S3 server. `SWEEP=all` adds MariaDB.
 *
 * Roles: backup, deployer, hypervisor, nginx.
 */
import { writeFileSync } from 'node:fs'
import t from 'tap'
import { Backups } from '../rig/fixtures/database/backups.ts'
import { databaseService, ENGINES, importImage, queriesOf, TESTED_ENGINES } from '../rig/fixtures/database/engines.ts'
import { enterOwnNetwork, expectOk, unavailable, until } from '../rig/index.ts'
import { damage } from '../rig/programs/damage.ts'
import { s3Unavailable } from '../rig/programs/s3.ts'
import { applyFile, appSite, appsUnavailable } from '../rig/steps/applications.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs', 'pgbench') || s3Unavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const ALL_ROWS = 'SELECT * FROM deposits ORDER BY seq'

const site = appSite({ t })
const query = queriesOf(site)
const problems = async (): Promise<string> => (await site.try('problems -o json')).stdout

await site.init('a')
await site.run('role enable hypervisor')
const backups = await Backups.enable(site.cleanup, site)

for (const app of TESTED_ENGINES) {
  const { program, random, numbers } = ENGINES[app]
  const options = { skip: unavailable(program) }
  const volume = async (): Promise<string> =>
    (await site.run('volume list'))
      .split('\n')
      .filter(line => line.includes(app))
      .join('\n')

  await t.test(`${app}: damage that backup verify meets is a problem, also for the next holder`, options, async t => {
    await importImage(site, app)
    const file = site.path('compose.yaml')
    const volumes = { data: { 'x-hivemind': { backup: 'daily', size: '256M' } } }
    writeFileSync(file, JSON.stringify({ name: app, services: { db: databaseService(app) }, volumes }))
    expectOk(await applyFile(site, file, ['--yes']))
    await query(app, `CREATE TABLE deposits AS SELECT seq, md5(concat(${random})) AS x FROM ${numbers(10_000)}`)
    await site.run(`app backup ${app}`)
    t.match(await volume(), /\d min ago +not yet/)
    await damage(await backups.access(app), 'data', 'changed', Infinity)
    t.match(await site.try('backup verify --app', app), { stdout: /has not passed: .*is damaged/ })
    await until('the verdict in the log', async () => /ago +damaged/.test(await volume()))
    await site.run('role restart hivemind-backup')
    await until('the problem', async () => (await problems()).includes(`hivemind backup repair app/${app}`))
  })

  await t.test(`${app}: after the remedy, the new backup restores every row`, options, async t => {
    const before = await query(app, ALL_ROWS)
    await site.run(`backup repair app/${app}`)
    t.equal(await site.run(`backup verify --read-back --app ${app}`), `app/${app} is whole\n`)
    t.match(await volume(), /\d min ago +\d min ago/)
    await query(app, 'DROP TABLE deposits')
    await site.run(`app restore ${app} --yes`)
    t.equal(await query(app, ALL_ROWS), before)
    await until('the end of the problem', async () => !(await problems()).includes('backup-damaged'))
  })
}
