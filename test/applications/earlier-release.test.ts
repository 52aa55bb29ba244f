/**
 * Goal: today's `apply` works with a deployer of release 0.1.3, and after the upgrade it protects the volumes and
 * variables of a release that this deployer has made. Method: one real agent, which is upgraded.
 *
 * Roles: deployer, hypervisor.
 */
import { rmSync } from 'node:fs'
import t from 'tap'
import { enterOwnNetwork, run } from '../rig/index.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'
import { appSite, appsUnavailable } from '../rig/steps/applications.ts'
import { apply, inside, marker, startShop, writeCompose } from './marked-shop.ts'

const old = oldRelease(RELEASES['0.1.3'])
const skip = appsUnavailable() || (old === null && 'the history does not have release 0.1.3')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t, hivemind: old?.hivemind })

t.test('a deployer of 0.1.3 takes a file, unless it would drop the volume that a new key names', async t => {
  await startShop(site)
  writeCompose(site, 'mysql', 'name: shop_dbdata, x-hivemind: { size: 64M }')
  t.match(await apply(site), { code: 6, stderr: /release 0\.1\.3 ignores the "name" of a volume/ })
  t.equal(await marker(site), 'orders\n')
})

t.test('its release is protected as soon as the node is upgraded', async t => {
  await site.a.restart()
  t.match(await apply(site), { code: 0, stdout: /release 1: nothing changes/ })
  writeCompose(site, 'mysql', 'x-hivemind: { size: 64M }')
  t.match(await apply(site), { code: 6, stderr: /would get the new, empty volume shop_mysql/ })
  t.equal(await marker(site), 'orders\n')
  writeCompose(site, 'dbdata', 'x-hivemind: { size: 64M }')
  rmSync(site.path('.env'))
  t.match(await apply(site), { code: 6, stderr: /not set: STRIPE_KEY/ })
  t.equal(await inside(site, 'echo "$STRIPE_KEY"'), 'live\n')
})

t.test('a release that records its variables can be ordered before the upgrade is finished', async t => {
  site.write('.env', 'STRIPE_KEY=rotated\n')
  t.match(await apply(site), { code: 0, stdout: /release 2 of shop serves/ })
})

t.test(
  'variables are stored after the upgrade, reach the release with one apply, and shut older clients out',
  async t => {
    const store = async () => await site.try('app env set shop --file', site.path('.env'))
    t.match(await store(), { code: 6, stderr: /hivemind upgrade finish/ })
    await site.run('upgrade finish')
    t.match(await apply(site), { code: 0, stdout: /release 2: nothing changes/ })
    t.match(await store(), { code: 0, stdout: /run hivemind apply once/ })
    const older = ['apply', '-f', site.path('compose.yaml'), '--data-dir', site.living.dataDir]
    t.match(await run(older, old?.hivemind), { code: 6, stderr: /has stored variables/ })
    rmSync(site.path('.env'))
    t.match(await apply(site), { code: 0, stdout: /^db +keep .*release 3 of shop serves/ms })
  }
)
