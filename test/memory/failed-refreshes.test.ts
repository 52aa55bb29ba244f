/**
 * Goal: a staging copy that fails tells a lack of memory from bad data, and leaves no warning when it is removed.
 * Method: a real agent, and restic with a repository in a folder.
 *
 * Roles: backup, deployer, hypervisor.
 */
import t from 'tap'
import { enterOwnNetwork, expectOk, unavailable, until } from '../rig/index.ts'
import { appSite, appsUnavailable } from '../rig/steps/applications.ts'
import { importTools } from '../rig/steps/own-disk.ts'
import { deployProject, enableBackups, execInside, holding, offering, shellService } from '../rig/steps/small-server.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })

/** Two replicas leave less of the node's 256 MiB than the 128 MiB that a third needs to start. */
const USED_MIB = 75
const healthcheck = { test: '[ ! -e /data/poison ]', interval: '1s' }

t.before(async () => {
  await site.init('a')
  await site.run(`role enable hypervisor --set ${offering(256)}`)
  await importTools(site)
  expectOk(
    await deployProject(site, 'blog', {
      services: { web: shellService(`${holding(USED_MIB)} & wait`, { volumes: ['data:/data'], healthcheck }) },
      volumes: { data: { 'x-hivemind': { backup: 'daily', size: '64M' } } }
    })
  )
  await enableBackups(site)
  await site.run('app backup blog')
  await site.run('app restore blog --as staging --wait 3m')
})

t.test('a copy that only lacks memory does not blame its data', async t => {
  t.match(await site.try('app restore blog --as third --wait 3m'), {
    code: 1,
    stdout: /the data of third is in place, but a service lacks memory or a node/
  })
  await site.run('app remove third --yes')
})

t.test('a refresh with bad data fails soon, and its problem names --undo', async t => {
  await execInside(site, 'blog', 'web', 'touch /data/poison')
  await site.run('app stop blog --yes')
  await site.run('app backup blog')
  t.match(await site.try('app restore blog --as staging --replace --yes --wait 4m'), {
    code: 1,
    stdout: /staging does not work with that data.*--undo/
  })
  const { remedy } = await until('its problem', async () => (await site.living.problems('replicas-missing'))[0])
  t.match(remedy, 'hivemind app restore staging --undo')
})

t.test('the disk that a refresh has replaced is no warning after its volume is removed', async t => {
  await site.run('app remove staging --yes')
  await site.run('volume remove staging_data --yes')
  const { severity } = await until(
    'the disk without a successor',
    async () => (await site.living.problems('kept-disks')).find(({ cause }) => !cause.includes('has replaced')),
    120_000
  )
  t.equal(severity, 'info')
})
