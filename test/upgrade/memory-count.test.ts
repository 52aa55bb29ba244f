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
import { AppHosts } from '../rig/steps/applications.ts'
import { Cleanup } from '../rig/cleanup.ts'
import { expectOk, until } from '../rig/fleet.ts'
import { Installations } from '../rig/installations.ts'
import { requireRelease } from './cluster/require-release.ts'

const old = requireRelease('0.1.5')
const cleanup = new Cleanup()
const folder = mkdtempSync(join(tmpdir(), 'hivemind-programs-'))
cleanup.add(() => rmSync(folder, { recursive: true }))
const programs = new Installations(folder)
const cluster = new AppHosts(cleanup, undefined, programs.hivemind('a'))
t.teardown(() => cleanup.run())

const COMPOSE = 'name: shop\nservices: { web: { image: box, command: [/sleep, "3600"], stop_signal: SIGKILL } }'

const facts = async (): Promise<string> => await cluster.hivemind('role', 'facts', 'hypervisor', '-o', 'json')

t.test('a replica of 0.1.5 is measured from upgrade finish on, while it keeps running', async t => {
  await programs.assemble('old', old.root)
  await programs.assemble('new', ROOT)
  programs.install('a', 'old')
  await cluster.fleet.init('a')
  const image = join(cluster.fleet.directory, 'box.tar')
  const file = join(cluster.fleet.directory, 'compose.yaml')
  writeFileSync(image, dockerArchive({}, [[{ type: 'file', name: 'sleep', text: readFileSync('/bin/busybox') }]]))
  writeFileSync(file, COMPOSE)
  await cluster.hivemind('role', 'enable', 'hypervisor')
  await cluster.hivemind('image', 'import', 'box', image)
  expectOk(await cluster.apply(file, ['--yes']))
  const before = cluster.containers()

  programs.install('a', 'new')
  expectOk(await cluster.fleet.run('a', ['agent', 'stop']))
  expectOk(await cluster.fleet.run('a', ['agent', 'start'], { prefix: cluster.fleet.agent('a').prefix }))
  cluster.fleet.started('a')
  // Only the new release names its reserve in its offer.
  await until('a sample of the new hypervisor', async () => {
    const text = await facts()
    return /"reservedMiB": ?1024/.test(text) && text.includes('"usage"')
  })
  t.notMatch(await facts(), /peakMiB/)

  await cluster.hivemind('upgrade', 'finish')
  await until('its peak', async () => /"isSettled": ?true/.test(await facts()), 120_000)
  const { item } = await cluster.living.client.call('role-show', { params: { name: 'hypervisor' } })
  t.hasStrict(item.config, { reservedMiB: 1_024 })
  t.strictSame(cluster.containers(), before)
  t.hasStrict((await cluster.status('shop')).replicas, [{ restarts: 0, memoryKills: 0 }])
})
