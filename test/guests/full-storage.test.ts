/**
 * Goal: no command fills a storage or changes a size unnoticed. Method: one real agent whose storage is a small tmpfs,
 * and a virtual machine that never starts.
 *
 * Roles: hypervisor.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { lacksForGuests } from '../../packages/roles/hypervisor/test/support/guest-image.ts'
import { runSystem, Site, unavailable, until } from '../rig/index.ts'

const skip = unavailable('mount', 'fallocate') || lacksForGuests()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const site = new Site({ timeout: '60s' })
const storage = site.path('small')
mkdirSync(storage)
runSystem('mount', '-t', 'tmpfs', '-o', 'size=1G', 'none', storage)
t.teardown(async () => {
  runSystem('umount', '--lazy', storage)
  await site.stop()
})

t.before(async () => {
  await site.init('a')
  const config = { reservedMiB: 0, storages: { small: { path: storage } } }
  await site.a.run(`role enable hypervisor --config ${JSON.stringify(config)}`)
  await site.a.run('image import demo --demo')
})

t.test('a size that is no whole number of its unit is refused, or rounded with a note', async t => {
  t.match(await site.a.try('route add x.test --to service:x --max-body 100KiB'), { code: 2, stderr: /at least 1MiB/ })
  t.match(await site.a.try('vm define web --image demo --memory 100MB --disk 64M --storage small'), {
    code: 0,
    stdout: /100MB is rounded up to 96 MiB/
  })
})

t.test('a nearly full storage takes no snapshot, and is a problem', async t => {
  await site.a.run('vm provision web')
  await site.a.run('vm snapshot web one')
  runSystem('fallocate', '--length', '1000M', join(storage, 'filler'))
  for (const line of ['vm snapshot web two --dry-run', 'vm snapshot web two'])
    t.match(await site.a.try(line), { stderr: /the storage small has [\d.]+ MiB free/ })
  t.notMatch((await site.a.try('vm snapshots web')).stdout, /two/)
  await until('the problem', async () => /storage-full/.test((await site.a.try('problems')).stdout))
})
