/**
 * Goal: the measured count of memory begins with `upgrade finish`, restarts nothing, and leaves the reserve of an
 * existing cluster alone. Method: one real node of release 0.1.5 with a replica that has no limit.
 *
 * Roles: deployer, hypervisor.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { ROOT } from '../../packaging/assemble.ts'
import { Cleanup, expectOk, until } from '../rig/index.ts'
import { Installations } from '../rig/installations.ts'
import { applyFile, appSite, appStatus, containersOf } from '../rig/steps/applications.ts'
import { requireRelease } from './cluster/require-release.ts'

const old = requireRelease('0.1.5')
const folder = mkdtempSync(join(tmpdir(), 'hivemind-programs-'))
const cleanup = new Cleanup()
cleanup.add(() => rmSync(folder, { recursive: true }))
t.teardown(() => cleanup.run())
const programs = new Installations(folder)
const site = appSite({ cleanup, hivemind: programs.hivemind('a') })

const COMPOSE = 'name: shop\nservices: { web: { image: box, command: [/sleep, "3600"], stop_signal: SIGKILL } }'

const facts = async (): Promise<string> => await site.run('role facts hypervisor -o json')

t.test('a replica of 0.1.5 is measured from upgrade finish on, while it keeps running', async t => {
  await programs.assemble('old', old.root)
  await programs.assemble('new', ROOT)
  programs.install('a', 'old')
  await site.init('a')
  const image = site.path('box.tar')
  const file = site.path('compose.yaml')
  writeFileSync(image, dockerArchive({}, [[{ type: 'file', name: 'sleep', text: readFileSync('/bin/busybox') }]]))
  writeFileSync(file, COMPOSE)
  await site.run('role enable hypervisor')
  await site.run('image import box', image)
  expectOk(await applyFile(site, file, ['--yes']))
  const before = containersOf(site)

  programs.install('a', 'new')
  await site.a.run('agent stop')
  await site.a.run('agent start', { prefix: site.a.prefix })
  site.a.adoptAgent()
  // Only the new release names its reserve in its offer.
  await until('a sample of the new hypervisor', async () => {
    const text = await facts()
    return /"reservedMiB": ?1024/.test(text) && text.includes('"usage"')
  })
  t.notMatch(await facts(), /peakMiB/)

  await site.run('upgrade finish')
  await until('its peak', async () => /"isSettled": ?true/.test(await facts()), 120_000)
  const { item } = await site.living.client.call('role-show', { params: { name: 'hypervisor' } })
  t.hasStrict(item.config, { reservedMiB: 1_024 })
  t.strictSame(containersOf(site), before)
  t.hasStrict((await appStatus(site, 'shop')).replicas, [{ restarts: 0, memoryKills: 0 }])
})
