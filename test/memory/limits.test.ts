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
import { enterOwnNetwork, expectOk, unavailable, until } from '../rig/index.ts'
import { appSite, appStatus, appsUnavailable } from '../rig/steps/applications.ts'
import { importTools } from '../rig/steps/own-disk.ts'
import {
  deployProject,
  enableBackups,
  execInside,
  holding,
  LISTENING,
  offering,
  sharedGroupOf,
  shellService
} from '../rig/steps/small-server.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })

const MIB = 2 ** 20
const GUESTS_MIB = 900
const CAP_MIB = GUESTS_MIB - 2 * 256

const shop = (web: object = {}): object => ({
  services: {
    db: shellService('sleep 3600', { mem_limit: '256m', volumes: ['data:/data'] }),
    web: shellService(`${LISTENING}sleep 3600`, { mem_limit: '256m', ...web })
  },
  volumes: { data: { 'x-hivemind': { backup: 'daily', size: '64M' } } }
})

const runInWeb = async (script: string) => await site.try('app run shop web -- sh -c', script)

t.before(async () => {
  await site.init('a')
  await site.run(`role enable hypervisor --set ${offering(GUESTS_MIB)}`)
  await importTools(site)
  expectOk(await deployProject(site, 'shop', shop()))
  expectOk(await deployProject(site, 'jvm', { services: { web: shellService(holding(200)) } }))
  await until('its use', async () =>
    /"usedMiB": ?2\d\d,\s*"isSettled": ?true/.test(await site.run('role facts hypervisor -o json'))
  )
  await enableBackups(site)
})

const countsSwap = existsSync(
  join(CGROUPS, isVersion2() ? 'init.scope/memory.swap.max' : 'memory/memory.memsw.limit_in_bytes')
)

t.test(
  'the shared group may swap as much as its cap',
  { skip: !countsSwap && 'needs a kernel that counts swap' },
  async t => {
    const group = sharedGroupOf(site)
    t.strictSame([memoryLimitOf(group) / MIB, swapLimitOf(group) / MIB], [CAP_MIB, hasZram() ? CAP_MIB / 4 : CAP_MIB])
  }
)

t.test('an update whose second limit would take memory in use is refused, and passes with stop-first', async t => {
  const environment = { VERSION: 2 }
  t.match(await deployProject(site, 'shop', shop({ environment })), {
    code: 1,
    stdout: /update_config.order: stop-first/
  })
  expectOk(await deployProject(site, 'shop', shop({ environment, deploy: { update_config: { order: 'stop-first' } } })))
})

t.test('a single worker stops first by itself, so its update needs no second limit', async t => {
  const worker = (VERSION: number): object => shop({ ...shellService('sleep 3600'), environment: { VERSION } })
  expectOk(await deployProject(site, 'shop', worker(3))) // It replaces a release with `stop-first`.
  t.hasStrict(await deployProject(site, 'shop', worker(4)), { code: 0 })
})

t.test('a run keeps the limit of its service, and is killed first', async t => {
  const limit = 'cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2> /dev/null'
  t.equal(expectOk(await runInWeb(`${limit}; cat /proc/self/oom_score_adj`)).stdout, `${256 * MIB}\n1000\n`)
  // It is smaller than the JVM when the memory runs out.
  t.equal((await runInWeb('tail /dev/zero')).code, 137)
})

t.test('a backup is verified, and is not called failed if its copy lacks memory', async t => {
  await site.run('app backup shop')
  t.match(await site.run('backup verify --app shop'), 'works: a copy has passed its checks')
  await execInside(site, 'jvm', 'web', `(${holding(140)}) > /dev/null 2>&1 &`)
  await until('its growth', async () => /"usedMiB": ?3[4-9]\d/.test(await site.run('role facts hypervisor -o json')))
  const { code, stdout } = await site.try('backup verify --app shop -o json')
  t.strictSame([code, JSON.parse(stdout).item.outcome], [1, 'unverified'])
})

t.test('a restore keeps the reservation of the database, although the others are nearly full', async t => {
  await t.resolves(site.run('app restore shop --yes --wait 3m'))
})

t.test('the bystander has lost no process', async t => {
  t.hasStrict((await appStatus(site, 'jvm')).replicas, [{ restarts: 0, memoryKills: 0 }])
})
