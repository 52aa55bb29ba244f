/**
 * Goal: the upgrade from 0.1.8 restarts no replica, and protects what one has written at a `VOLUME` without a volume.
 * Method: one real agent of 0.1.8, which is upgraded.
 *
 * Roles: deployer, hypervisor.
 */
import t from 'tap'
import { enterOwnNetwork, expectOk, HIVEMIND, until } from '../rig/index.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'
import { appSite, appsUnavailable } from '../rig/steps/applications.ts'
import { applyWeb, importImage, inWeb } from './writing-service.ts'

const old = oldRelease(RELEASES['0.1.8'])
const skip = appsUnavailable() || (old === null && 'the history does not have release 0.1.8')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t, hivemind: old?.hivemind })
const WEB = { image: 'declaring', volumes: ['data:/other'] }
const UPDATED = { ...WEB, environment: { VERSION: 2 } }

/** The start time of its first process, and the file system of its volume. */
const identity = async (): Promise<string> =>
  await until('the replica', async () => await inWeb(site, 'blog', 'cut -d" " -f22 /proc/1/stat; stat -f -c %T /other'))

t.test('the upgrade restarts no replica, converts no volume, and adds none', async t => {
  await site.init('a')
  await site.run('role enable hypervisor')
  await importImage(site, 'declaring', ['/data'])
  expectOk(await applyWeb(site, 'blog', WEB))
  await inWeb(site, 'blog', 'echo photo > /data/upload')
  const before = await identity()
  await site.a.restart()
  site.a.hivemind = HIVEMIND
  t.equal(await identity(), before)
  t.match(await applyWeb(site, 'blog', UPDATED), { code: 6, stderr: /hivemind upgrade finish/ })
  await site.run('upgrade finish')
  t.match(await applyWeb(site, 'blog', WEB), { code: 0, stdout: /release 1: nothing changes/ })
  t.equal(await identity(), before)
})

t.test('the next update is refused, and the printed line keeps the data', async t => {
  const { code, stderr } = await applyWeb(site, 'blog', UPDATED)
  t.equal(code, 6, stderr)
  const [, line = ''] = /add "- (\S+)" at the end of the "volumes:" of web/.exec(stderr) ?? []
  expectOk(await applyWeb(site, 'blog', { ...UPDATED, volumes: [...WEB.volumes, line] }))
  await site.run('app restart blog')
  t.equal(await inWeb(site, 'blog', 'cat /data/seed /data/upload'), 'of the image\nphoto\n')
})
