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
import { importTools } from '../rig/steps/own-disk.ts'
import { holding, offering, SmallServer, shellService } from '../rig/steps/small-server.ts'
import { Cleanup } from '../rig/cleanup.ts'
import { expectOk, run, until } from '../rig/fleet.ts'
import { Installations } from '../rig/installations.ts'
import { requireRelease } from './cluster/require-release.ts'

const old = requireRelease('0.1.7')
const cleanup = new Cleanup()
const folder = mkdtempSync(join(tmpdir(), 'hivemind-programs-'))
cleanup.add(() => rmSync(folder, { recursive: true }))
const programs = new Installations(folder)
const server = new SmallServer(cleanup, undefined, programs.hivemind('a'))
t.teardown(() => cleanup.run())

const capMiB = (): number => memoryLimitOf(server.sharedGroup) / 2 ** 20
const facts = async (): Promise<string> => await server.type('role facts hypervisor -o json')
const runInWeb = async () =>
  await run(['app', 'run', 'shop', 'web', '--data-dir', server.living.dataDir, '--', 'sh', '-c', ':'])

t.test('a node of 0.1.7 keeps its replicas and its cap', async t => {
  await programs.assemble('old', old.root)
  await programs.assemble('new', ROOT)
  programs.install('a', 'old')
  await server.fleet.init('a')
  await server.type(`role enable hypervisor --set ${offering(600)}`)
  await importTools(server)
  const services = { web: shellService('sleep 3600', { mem_limit: '256m' }), jvm: shellService(holding(240)) }
  expectOk(await server.deploy('shop', { services }))
  await until('its use', async () => /"usedMiB": ?2\d\d,\s*"isSettled": ?true/.test(await facts()))
  const before = server.containers()
  t.equal(capMiB(), 344)

  programs.install('a', 'new')
  expectOk(await server.fleet.run('a', ['agent', 'stop']))
  expectOk(await server.fleet.run('a', ['agent', 'start'], { prefix: server.fleet.agent('a').prefix }))
  server.fleet.started('a')
  t.match(await runInWeb(), { stderr: /256.0 MiB needed/ }, 'a run still needs a reservation')
  t.equal(capMiB(), 344)

  await server.type('upgrade finish')
  expectOk(await runInWeb())
  t.equal(capMiB(), 344)
  await until('the end of the run', () => server.containers().length === before.length)
  t.strictSame(server.containers(), before)
  t.hasStrict((await server.status('shop')).replicas, [{ restarts: 0 }, { restarts: 0 }])
})
