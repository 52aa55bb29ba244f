/**
 * Goal: services with limits can be run, verified and updated on a small node, and none of that kills a bystander.
 * Method: a real agent whose guests have 900 MiB, of which two limits reserve 512 and a service without one uses 200.
 *
 * Roles: backup, deployer, hypervisor.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import {
  CGROUPS,
  hasZram,
  isVersion2,
  memoryLimitOf,
  swapLimitOf
} from '../../packages/roles/hypervisor/src/hypervisor/os/cgroups.ts'
import { importTools } from '../rig/steps/own-disk.ts'
import { appsUnavailable } from '../rig/steps/applications.ts'
import { Cleanup, unavailable } from '../rig/cleanup.ts'
import { expectOk, run, until } from '../rig/fleet.ts'
import { enterOwnNetwork } from '../rig/hosts/network.ts'
import { holding, offering, SmallServer, shellService } from '../rig/steps/small-server.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const cleanup = new Cleanup()
const server = new SmallServer(cleanup)
t.teardown(() => cleanup.run())

const MIB = 2 ** 20
const GUESTS_MIB = 900
const CAP_MIB = GUESTS_MIB - 2 * 256

const shop = (web: object = {}): object => ({
  services: {
    db: shellService('sleep 3600', { mem_limit: '256m', volumes: ['data:/data'] }),
    web: shellService('sleep 3600', { mem_limit: '256m', ...web })
  },
  volumes: { data: { 'x-hivemind': { backup: 'daily', size: '64M' } } }
})

const runInWeb = async (script: string) =>
  await run(['app', 'run', 'shop', 'web', '--data-dir', server.living.dataDir, '--', 'sh', '-c', script])

t.before(async () => {
  await server.fleet.init('a')
  await server.type(`role enable hypervisor --set ${offering(GUESTS_MIB)}`)
  await importTools(server)
  expectOk(await server.deploy('shop', shop()))
  expectOk(await server.deploy('jvm', { services: { web: shellService(holding(200)) } }))
  await until('its use', async () =>
    /"usedMiB": ?2\d\d,\s*"isSettled": ?true/.test(await server.type('role facts hypervisor -o json'))
  )
  await server.enableBackups()
})

const countsSwap = existsSync(
  join(CGROUPS, isVersion2() ? 'init.scope/memory.swap.max' : 'memory/memory.memsw.limit_in_bytes')
)

t.test(
  'the shared group may swap as much as its cap',
  { skip: !countsSwap && 'needs a kernel that counts swap' },
  async t => {
    const group = server.sharedGroup
    t.strictSame([memoryLimitOf(group) / MIB, swapLimitOf(group) / MIB], [CAP_MIB, hasZram() ? CAP_MIB / 4 : CAP_MIB])
  }
)

t.test('an update whose second limit would take memory in use is refused, and passes with stop-first', async t => {
  const environment = { VERSION: 2 }
  t.match(await server.deploy('shop', shop({ environment })), { code: 1, stdout: /update_config.order: stop-first/ })
  expectOk(await server.deploy('shop', shop({ environment, deploy: { update_config: { order: 'stop-first' } } })))
})

t.test('a run keeps the limit of its service, and is killed first', async t => {
  const limit = 'cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2> /dev/null'
  t.equal(expectOk(await runInWeb(`${limit}; cat /proc/self/oom_score_adj`)).stdout, `${256 * MIB}\n1000\n`)
  // It is smaller than the JVM when the memory runs out.
  t.equal((await runInWeb('tail /dev/zero')).code, 137)
})

t.test('a backup is verified, and is not called failed if its copy lacks memory', async t => {
  await server.type('app backup shop')
  t.match(await server.type('backup verify --app shop'), 'works: a copy has passed its checks')
  await server.inside('jvm', 'web', `(${holding(140)}) > /dev/null 2>&1 &`)
  await until('its growth', async () => /"usedMiB": ?3[4-9]\d/.test(await server.type('role facts hypervisor -o json')))
  const { code, stdout } = await server.run('backup verify --app shop -o json'.split(' '))
  t.strictSame([code, JSON.parse(stdout).item.outcome], [1, 'unverified'])
})

t.test('a restore keeps the reservation of the database, although the others are nearly full', async t => {
  await t.resolves(server.type('app restore shop --yes --wait 3m'))
})

t.test('the bystander has lost no process', async t => {
  t.hasStrict((await server.status('jvm')).replicas, [{ restarts: 0, memoryKills: 0 }])
})
