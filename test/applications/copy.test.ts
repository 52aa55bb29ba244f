/**
 * Goal: `app cp` sees the mounts of a replica as the replica does, and has no more rights than it. Method: one real
 * agent with runc, and an image without a shell or tar.
 *
 * Roles: deployer, hypervisor.
 */
import { randomBytes } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { enterOwnNetwork, expectOk, until } from '../rig/index.ts'
import { applyFile, appSite, appsUnavailable } from '../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })

const photo = randomBytes(30_000_001)
const service = {
  image: 'box',
  command: ['/sleep', '600'],
  mem_limit: '32M',
  read_only: true,
  cap_drop: ['ALL'],
  stop_signal: 'SIGKILL',
  volumes: ['data:/app/data', './site:/site:ro'],
  tmpfs: ['/app/cache']
}
const home = t.testdir({
  'box.tar': dockerArchive({}, [[{ type: 'file', name: 'sleep', text: readFileSync('/bin/busybox') }]]),
  'compose.yaml': JSON.stringify({ services: { my_web: service }, volumes: { data: {} } }),
  site: { page: 'hello' },
  app: { data: { photo }, cache: { note: 'a note', away: t.fixture('symlink', '../../site/page') } }
})
const copy = async (...words: readonly string[]) => await site.try('app cp My_Shop', ...words)

t.before(async () => {
  await site.init('a')
  await site.run('role enable hypervisor')
  await site.run('image import box', `${home}/box.tar`)
  expectOk(await applyFile(site, `${home}/compose.yaml`, ['--yes', '-p', 'My_Shop']))
})

t.test('a folder goes into a volume and a tmpfs, and comes back without its link to the outside', async t => {
  t.match(await copy(`${home}/app`, 'my_web:/'), { code: 0, stdout: /copied 2 files with .* to my-shop\.my-web\.1\.1/ })
  t.match(await copy('my_web:app', `${home}/back`), { code: 10, stdout: /left out app\/cache\/away: it is a link/ })
  t.ok(readFileSync(`${home}/back/data/photo`).equals(photo))
  t.strictSame(readdirSync(`${home}/back/cache`), ['note'])
  expectOk(await copy('-L', 'my_web:/app/cache/away', home))
  t.equal(readFileSync(`${home}/away`, 'utf8'), 'hello')
})

t.test('read-only mounts and dropped capabilities hold for a copy', async t => {
  t.match(await copy(`${home}/app/data/photo`, 'my_web:/site/page'), {
    code: 1,
    stderr: /\/site\/page: read-only file/
  })
  writeFileSync(`${home}/private`, '', { mode: 0o600 })
  expectOk(await copy('-u', '33', `${home}/private`, 'my_web:/dev/shm'))
  t.match(await copy('my_web:/dev/shm/private', home), { code: 1, stderr: /permission denied for user 0/ })
})

t.test('wrong paths are named', async t => {
  t.match(await copy('my_web:/none', home), { code: 5, stderr: /\/none: no such file/ })
  t.match(await copy('my_web:/app', `${home}/site/page`), { code: 1, stderr: /page exists, and is no folder/ })
  t.match(await copy('my_web:/app', 'my_web:/site'), { code: 2, stderr: /exactly one/ })
})

t.test('the audit log has the application, the direction and the whole path', async t => {
  const audited = (): string => readFileSync(`${site.living.dataDir}/audit.log`, 'utf8')
  t.match(audited(), / of application my-shop\) out \/app\/cache\/away/)
  const padding = '/.'.repeat(130) + '/app/..'.repeat(400)
  await copy(`my_web:${padding}/hidden`, `${home}/hidden`)
  await until('the record', async () => audited().includes(' out /././'))
  t.match(audited(), ` out ${padding}/hidden"`)
})

t.test('other commands also take the name that apply was given', async t => {
  await site.run('app history My_Shop')
  t.match(await site.run('app remove My_Shop --yes'), /my-shop is removed/)
})
