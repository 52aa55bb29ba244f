/**
 * Goal: a server with 38 GiB holds ten sites with a backed-up volume each, or twenty where ext4 grows in use. It
 * refuses the next one at once, and can still update. A writer without end harms no neighbour. Method: one real agent
 * on a sparse disk, with the defaults of a new cluster.
 *
 * Roles: deployer, hypervisor.
 */
import { writeFileSync } from 'node:fs'
import t from 'tap'
import { canGrowMounted } from '../../packages/roles/hypervisor/src/hypervisor/volumes/formats/ext4.ts'
import { enterOwnNetwork, expectOk, unavailable, until } from '../rig/index.ts'
import { applyFile, appSite, appsUnavailable } from '../rig/steps/applications.ts'
import { freeMiBOf, importTools, initOnDisk } from '../rig/steps/own-disk.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const SITES = Array.from({ length: canGrowMounted() ? 20 : 10 }, (_, index) => `site-${index + 1}`)
const SITE_SIZE = canGrowMounted() ? '1.5 GiB' : '3.0 GiB'
/** A tenth of what ext4 leaves of the disk, less the entries that the log has written meanwhile. */
const FLOOR_MIB = 3_750

const SITE = `x-base: &base
  image: tools
  command: ["sh", "-c", "trap exit TERM; echo started >> /starts; httpd -f -h / & wait"]
services:
  web: *base
  store: { <<: *base, volumes: ["data:/data"] }
volumes:
  data: { x-hivemind: { backup: daily } }
`

const site = appSite({ t })
const file = site.path('compose.yaml')

async function inside(app: string, service: string, line: string): Promise<string> {
  return (await site.run(`app exec ${app} ${service} -- sh -c`, `exec 2>&1; ${line}`)).trim()
}

t.before(async () => {
  await initOnDisk(site, '38G', 5)
  for (const role of ['hypervisor', 'hivemind-deployer']) await site.run('role enable', role)
  await importTools(site)
  writeFileSync(file, SITE)
})

t.test('the plan shows the disk that a site takes', async t => {
  t.match(await site.run('plan -f', file, '-p', 'site-1'), `disk: reserves at least ${SITE_SIZE} more`)
})

t.test(`${SITES.length} sites serve, and leave the floor free`, async t => {
  for (const app of SITES) expectOk(await applyFile(site, file, ['-p', app]))
  for (const app of SITES) t.equal(await inside(app, 'web', 'wget -qO- http://store/starts'), 'started')
  t.ok(freeMiBOf(site) >= FLOOR_MIB, `${freeMiBOf(site)} MiB are free`)
})

t.test('a writer without end gets the space above the floor, and harms neither a neighbour nor the log', async t => {
  await until('the end of its growth', async () => {
    await inside('site-1', 'store', 'cat /dev/zero >> /data/endless; sync -f /data')
    const { items } = await site.living.client.call('problem-list', {})
    return items.some(({ object, cause }) => object === 'vm/volume.site-1_data' && /cannot grow/.test(cause))
  })
  const freeMiB = freeMiBOf(site)
  t.ok(freeMiB >= FLOOR_MIB && freeMiB < FLOOR_MIB + 384, `${freeMiB} MiB are the floor, within one step`)
  const write = 'dd if=/dev/zero of=/data/rows bs=1M count=150 conv=fsync 2> /dev/null && cat /starts'
  t.equal(await inside('site-2', 'store', write), 'started')
  t.match(await site.run('volume define later'), /defined/)
})

t.test('one more site is refused with the numbers, and nothing of it is created', async t => {
  const { code, stderr } = await site.try('apply -f', file, '-p', 'extra')
  t.equal(code, 6)
  t.match(stderr, new RegExp(`needs ${SITE_SIZE} of disk for store, web, but a has \\S+ GiB free and keeps 3.7 GiB`))
  t.notMatch((await site.run('app list')) + (await site.run('volume list')), 'extra')
})

t.test('a command, an entry point and a health check of over 4,096 characters run', async t => {
  const long = (script: string): string => `: ${'x'.repeat(4_200)}; ${script}`
  const web = {
    image: 'tools',
    entrypoint: ['sh', '-c', long('echo entered > /steps; eval "$$0"')],
    command: [long('trap exit TERM; echo started >> /steps; sleep 3600 & wait')],
    healthcheck: { test: long('grep started /steps'), interval: '1s' }
  }
  const other = site.path('long.yaml')
  writeFileSync(other, JSON.stringify({ services: { web } }))
  expectOk(await applyFile(site, other, ['-p', 'site-3', '--yes']))
  t.equal(await inside('site-3', 'web', 'cat /steps'), 'entered\nstarted')
})

t.test('an update may use the floor', async t => {
  writeFileSync(file, SITE.replace('started', 'updated'))
  expectOk(await applyFile(site, file, ['-p', 'site-2', '--yes']))
  t.equal(await inside('site-2', 'web', 'wget -qO- http://store/starts'), 'updated')
})
