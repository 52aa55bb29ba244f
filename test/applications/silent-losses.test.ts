/**
 * Goal: `apply` loses no volume, no variable and no backup without saying so. Method: one real agent runs a service
 * with a marker file in its volume, and a key from `.env`.
 *
 * Roles: backup, deployer, hypervisor.
 */
import { mkdirSync, rmSync } from 'node:fs'
import t from 'tap'
import { enterOwnNetwork, expectOk, runSystem, unavailable, until } from '../rig/index.ts'
import { appSite, appsUnavailable } from '../rig/steps/applications.ts'
import { apply, inside, marker, plan, startShop, writeCompose } from './marked-shop.ts'

const skip = appsUnavailable() || unavailable('restic', 'btrfs')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })
const backupProblems = async (): Promise<string[]> =>
  (await site.living.problems())
    .filter(({ type }) => type === 'backups-stopped')
    .map(({ severity, cause }) => `${severity}: ${cause}`)

t.before(async () => {
  runSystem('env', ...site.network.prefix('a'), 'ip', 'route', 'add', 'blackhole', '10.208.0.0/16')
  await startShop(site)
})

t.test('a new network hides no route of the node unannounced', async t => {
  t.match(await site.run('network list'), /^shop\S* +10\.209\.0\.0\/22 /m)
  t.match(await site.try('network add lan 10.208.1.0/24 --dry-run'), {
    code: 0,
    stderr: /^warning: this .* in the route to 10\.208\.0\.0\/16 on /m
  })
})

t.test('a new key keeps the volume that it names', async t => {
  writeCompose(site, 'mysql', 'name: shop_dbdata, x-hivemind: { size: 64M }')
  t.match(await apply(site), { code: 0, stdout: /release 1: nothing changes/ })
  t.equal(await marker(site), 'orders\n')
})

t.test('a variable that had a value must be set, if only to nothing', async t => {
  rmSync(site.path('.env'))
  t.match(await plan(site), { code: 6, stdout: /^refused: .* not set: STRIPE_KEY\. .* STRIPE_KEY=$/m })
  t.match(await apply(site), { code: 6, stderr: /not set: STRIPE_KEY/ })
  t.equal(await inside(site, 'echo "$STRIPE_KEY"'), 'live\n')
  site.write('.env', 'STRIPE_KEY=\n')
  expectOk(await apply(site))
  t.equal(await inside(site, 'echo "$STRIPE_KEY"'), '\n')
  t.equal(await marker(site), 'orders\n', 'the new replica has the named volume')
  rmSync(site.path('.env'))
  t.equal((await plan(site)).code, 0)
})

t.test('a tmpfs that a link leads above a volume does not hide the volume', async t => {
  writeCompose(site, 'dbdata', 'x-hivemind: { size: 64M }', '/run/app', ['/var/run'])
  t.match(await apply(site), { code: 6, stderr: /shop_dbdata, which is now at \/run\/app/ })
  expectOk(await apply(site, '--accept', 'deletes:shop/db:/data'))
  t.equal(await inside(site, 'cat /run/app/marker'), 'orders\n')
})

t.test('a key that is renamed after a removal is refused, and the advice brings the data back', async t => {
  await site.run('app remove shop --yes')
  writeCompose(site, 'renamed', 'x-hivemind: { size: 64M }')
  t.match(await plan(site), { code: 6, stdout: /^refused: new volumes would start empty \(renamed\).* key: .*dbdata/m })
  t.match(await apply(site), { code: 6, stderr: /hivemind apply --empty renamed/ })
  writeCompose(site, 'dbdata', 'x-hivemind: { size: 64M }')
  expectOk(await apply(site))
  t.equal(await marker(site), 'orders\n')
})

t.test('a new volume takes the place of a used one only with --empty', async t => {
  writeCompose(site, 'fresh', 'x-hivemind: { size: 64M, backup: hourly }')
  t.match(await plan(site), { code: 6, stdout: /^refused: .*"name: shop_dbdata".* hivemind apply --empty fresh$/m })
  t.match(await apply(site), { code: 6, stderr: /would get the new, empty volume shop_fresh/ })
  t.equal(await marker(site), 'orders\n')
  expectOk(await apply(site, '--empty', 'fresh'))
  t.equal(await marker(site), '')
})

t.test('a backup schedule is a warning and a problem until backups are enabled', async t => {
  for (const result of [await plan(site), await apply(site)])
    t.match(result, { code: 0, stdout: /^warning: nothing backs up fresh: backups are not enabled/m })
  await until('the problem', async () => (await backupProblems()).length > 0)
  t.strictSame(await backupProblems(), [
    'warning: role hivemind-backup is disabled, so nobody serves 1 backup schedule: volume.shop_fresh'
  ])
  await site.run('role enable hivemind-backup')
  t.match(await apply(site), { code: 0, stdout: /^warning: nothing backs up fresh: .*there is no repository/m })
  const { recoveryKey } = (await site.json('secret rotate')).item
  const repository = site.path('repository')
  mkdirSync(repository)
  t.match(await site.a.try('backup enable', repository, { input: '' }), {
    code: 2,
    stderr: /no recovery key was given/
  })
  await site.a.run('backup enable', repository, '--recovery-key-file', '-', { input: recoveryKey })
  t.notMatch(expectOk(await apply(site)).stdout, /warning:/)
  await until('the end of the problem', async () => (await backupProblems()).length === 0)
  await site.run('role disable hivemind-backup --yes')
  t.match(await site.run('problems'), /backups-stopped/, 'the problem is back at once')
})
