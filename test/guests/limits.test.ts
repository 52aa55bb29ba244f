/**
 * Goal: a service that fills its memory, and one that fills a growing volume, harm neither the agent nor the data of
 * their neighbour, and each is a problem. Method: one real agent whose data directory is a loop disk, and whose reserve
 * leaves little memory for guests.
 *
 * Roles: deployer, hypervisor.
 */

import { statSync, truncateSync } from 'node:fs'
import { totalmem } from 'node:os'
import t from 'tap'
import { description } from '../../packages/roles/hypervisor/src/shared/archive.ts'
import { enterOwnNetwork, runSystem, until } from '../rig/index.ts'
import { applyFile, appSite, appsUnavailable } from '../rig/steps/applications.ts'
import { freeMiBOf, importTools, initOnDisk } from '../rig/steps/own-disk.ts'
import { execInside } from '../rig/steps/small-server.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const MIB = 1_048_576
const GUESTS_MIB = 320
const FLOOR_MIB = 2_048

const COMPOSE = `name: shop
x-base: &base
  image: tools
  network_mode: none
  command: ["sh", "-c", "trap exit TERM; echo started >> /starts; sleep 3600 & wait"]
  storage_opt: { size: 16M }
services:
  db: { <<: *base, mem_limit: 64M, volumes: ["rows:/data"] }
  hog: *base
  filler: { <<: *base, volumes: ["files:/data"] }
volumes:
  rows: { x-hivemind: { size: 64M } }
  files: {}
`

const site = appSite({ t })

async function inside(service: string, line: string): Promise<string> {
  return await execInside(site, 'shop', service, `exec 2>&1; ${line}`)
}

const findProblem = async (cause: RegExp) => (await site.living.problems()).find(one => cause.test(one.cause))

const problemWith = async (cause: RegExp) =>
  await until(`a problem with ${cause}`, async () => await findProblem(cause))

t.before(async () => {
  await initOnDisk(site, '8G')
  runSystem('fallocate', '--length', '2900M', site.path('a/ballast'))
  const reservedMiB = Math.floor(totalmem() / MIB) - GUESTS_MIB
  await site.run('role enable hypervisor --config', JSON.stringify({ reservedMiB }))
  // These sizes are the same on every kernel. `full-server.test.ts` has those of a new cluster.
  await site.run('role enable hivemind-deployer --set smallDisks=false')
  await importTools(site)
  site.write('compose.yaml', COMPOSE)
  const { code, stderr } = await applyFile(site, site.path('compose.yaml'), ['--yes'])
  if (code !== 0) throw new Error(stderr)
  await inside('db', 'echo first > /data/rows')
})

t.test('a service without a limit gets more than its estimate, and loses a process at the cap', async t => {
  const take = (mib: number): string => `dd if=/dev/zero of=/dev/null bs=${mib}M count=1 2> /dev/null; echo $?`
  t.match(await inside('hog', `${take(200)}; ${take(GUESTS_MIB)}`), /^0\n(Killed\n)?137$/)
  t.match(await problemWith(/killed/), {
    type: 'out-of-memory',
    cause: /service hog of shop .* share 256.0 MiB/,
    remedy: /^If shop\/hog needs less than \d+ MiB when it is healthy, give it a mem_limit of at most \d+m/
  })
})

t.test('a volume grows until the node has only its floor left, which is a problem', async t => {
  // fallocate takes space without the time for writing it.
  await inside('filler', 'echo mine > /data/first; fallocate -l 1800M /data/large')
  await until('more space', async () => (await inside('filler', 'fallocate -l 2100M /data/large && echo ok')) === 'ok')
  const fill = 'i=0; while fallocate -l 32M /data/$((i += 1)); do :; done; rm /data/1; cat /dev/zero > /data/rest'
  t.match(await inside('filler', `${fill}; cat /data/first`), /write error: No space left on device\nmine$/)
  t.match(await problemWith(/cannot grow/), { object: 'vm/volume.shop_files', cause: /its node keeps 2.0 GiB free/ })
  t.ok(Math.abs(freeMiBOf(site) - FLOOR_MIB) <= 128, 'the floor is free, within one step')
  t.match(await site.run('volume list'), /shop_files .* 2\.\d+ GiB/)
})

t.test('the neighbour has kept running with its data and its space, and the log takes entries', async t => {
  const write = 'dd if=/dev/zero of=/data/more bs=1M count=40 conv=fsync 2> /dev/null'
  t.equal(await inside('db', `${write} && cat /starts /data/rows`), 'started\nfirst')
  t.match(await site.run('volume define later'), /defined/)
  const {
    item: { here }
  } = await site.living.client.call('role-show', { params: { name: 'hypervisor' } })
  t.equal(here?.crashes, 0)
})

t.test('the space that the problem names ends it, also after the volume has taken all that it may', async t => {
  const addedGiB = Number(/free or add (\d+) GiB/.exec((await problemWith(/cannot grow/)).cause)?.[1])
  truncateSync(site.path('a/ballast'), statSync(site.path('a/ballast')).size - addedGiB * 1_024 * MIB)
  await until('its growth', async () => freeMiBOf(site) < FLOOR_MIB + 128)
  await until('the end of the problem', async () => (await findProblem(/cannot grow/)) === undefined)
  t.ok(Number(/(\d+)%/.exec(await inside('filler', 'df /data | tail -1'))?.[1]) < 80)
})

t.test('an archive has the real size of the volume, and does not take the estimate for a limit', async t => {
  await inside('filler', 'rm /data/[0-9]* /data/large /data/rest')
  const archive = site.path('filler.tar.gz')
  await site.run('vm export shop.filler.1.1', archive)
  const { volumes, definition } = description.parse(JSON.parse(runSystem('tar', '-xOf', archive, 'guest.json')))
  t.ok(Number(volumes[0]?.sizeMiB) > 2_048)
  t.equal(definition['memoryMiB'], 512)
})
