/**
 * Goal: the upgrade from release 0.1.7 restarts no replica and lowers no cap, and runs share memory only after
 * `upgrade finish`. Method: one real node with a service that has a limit, and one that uses most of the rest.
 *
 * Roles: deployer, hypervisor.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { memoryLimitOf } from '../../packages/roles/hypervisor/src/hypervisor/os/cgroups.ts'
import { ROOT } from '../../packaging/assemble.ts'
import { Cleanup, expectOk, run, until } from '../rig/index.ts'
import { Installations } from '../rig/installations.ts'
import { appSite, appStatus, containersOf } from '../rig/steps/applications.ts'
import { importTools } from '../rig/steps/own-disk.ts'
import { deployProject, holding, offering, sharedGroupOf, shellService } from '../rig/steps/small-server.ts'
import { requireRelease } from './cluster/require-release.ts'

const old = requireRelease('0.1.7')
const folder = mkdtempSync(join(tmpdir(), 'hivemind-programs-'))
const cleanup = new Cleanup()
cleanup.add(() => rmSync(folder, { recursive: true }))
t.teardown(() => cleanup.run())
const programs = new Installations(folder)
const site = appSite({ cleanup, hivemind: programs.hivemind('a') })

const capMiB = (): number => memoryLimitOf(sharedGroupOf(site)) / 2 ** 20
const facts = async (): Promise<string> => await site.run('role facts hypervisor -o json')
const runInWeb = async () =>
  await run(['app', 'run', 'shop', 'web', '--data-dir', site.living.dataDir, '--', 'sh', '-c', ':'])

t.test('a node of 0.1.7 keeps its replicas and its cap', async t => {
  await programs.assemble('old', old.root)
  await programs.assemble('new', ROOT)
  programs.install('a', 'old')
  await site.init('a')
  await site.run(`role enable hypervisor --set ${offering(600)}`)
  await importTools(site)
  const services = { web: shellService('sleep 3600', { mem_limit: '256m' }), jvm: shellService(holding(240)) }
  expectOk(await deployProject(site, 'shop', { services }))
  await until('its use', async () => /"usedMiB": ?2\d\d,\s*"isSettled": ?true/.test(await facts()))
  const before = containersOf(site)
  t.equal(capMiB(), 344)

  programs.install('a', 'new')
  await site.a.run('agent stop')
  await site.a.run('agent start', { prefix: site.a.prefix })
  site.a.adoptAgent()
  t.match(await runInWeb(), { stderr: /256.0 MiB needed/ }, 'a run still needs a reservation')
  t.equal(capMiB(), 344)

  await site.run('upgrade finish')
  expectOk(await runInWeb())
  t.equal(capMiB(), 344)
  await until('the end of the run', () => containersOf(site).length === before.length)
  t.strictSame(containersOf(site), before)
  t.hasStrict((await appStatus(site, 'shop')).replicas, [{ restarts: 0 }, { restarts: 0 }])
})
