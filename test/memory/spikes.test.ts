/**
 * Goal: a spike of memory that is over holds up no work. Method: a real agent, whose reserve leaves its guests what a
 * server of 1 GB does, and then one of 2 GB. The services hold fixed amounts of memory.
 *
 * Roles: backup, deployer, hypervisor.
 */
import t from 'tap'
import { enterOwnNetwork, expectOk, unavailable, until } from '../rig/index.ts'
import { appSite, appsUnavailable } from '../rig/steps/applications.ts'
import { importTools } from '../rig/steps/own-disk.ts'
import {
  deployProject,
  enableBackups,
  execInside,
  holding,
  LISTENING,
  offering,
  shellService
} from '../rig/steps/small-server.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })

const GUESTS_MIB = { oneGigabyte: 328, twoGigabytes: 1_168 } as const

const shop = (version: number, web: object = {}): object => ({
  services: {
    db: shellService(holding(20), { volumes: ['data:/data'] }),
    web: shellService(LISTENING + holding(100), { environment: { VERSION: version }, ...web }),
    report: shellService('true', { 'x-hivemind': { schedule: '0 3 1 1 *' } })
  },
  volumes: { data: { 'x-hivemind': { backup: 'daily', size: '64M' } } }
})

const facts = async (): Promise<string> => await site.run('role facts hypervisor -o json')
const largestMiB = async (): Promise<number> =>
  Math.max(...[...(await facts()).matchAll(/"peakMiB": ?(\d+)/g)].map(([, mib]) => Number(mib)))

async function spike(mib: number): Promise<void> {
  await execInside(site, 'shop', 'web', `(${holding(mib)} & echo $! > /spike) > /dev/null 2>&1`)
  await until('a report of the spike', async () => (await largestMiB()) > mib, 60_000)
  await execInside(site, 'shop', 'web', 'kill $(cat /spike)')
  await until('a report of its end', async () => (await largestMiB()) < mib, 60_000)
}

async function runJobs(): Promise<string> {
  await site.run('app trigger shop report')
  return (await site.run('app run shop web -- sh -c', 'echo ran')).trim()
}

t.before(async () => {
  await site.init('a')
  await site.run(`role enable hypervisor --set ${offering(GUESTS_MIB.oneGigabyte)}`)
  await importTools(site)
  expectOk(await deployProject(site, 'shop', shop(1)))
})

t.test('after a spike on 1 GB, jobs run, and the site is updated with stop-first', async t => {
  await spike(150)
  t.equal(await runJobs(), 'ran')
  await execInside(site, 'shop', 'web', `(${holding(64)}) > /dev/null 2>&1 &`)
  await until('a report of its growth', async () => (await largestMiB()) > 164, 60_000)
  t.equal(await runJobs(), 'ran')
  const refused = await deployProject(site, 'shop', shop(2))
  t.match(refused.stdout, /update_config.order: stop-first.*largest: shop\/web 2\d\d.0 MiB, shop\/db/)
  const { rollout } = await deployProject(site, 'shop', shop(2, { deploy: { update_config: { order: 'stop-first' } } }))
  t.equal(rollout.outcome, 'serving')
})

t.test('after a spike among nine containers on 2 GB, an update, jobs and a refresh work', async t => {
  await site.run(`role update hypervisor --set ${offering(GUESTS_MIB.twoGigabytes)}`)
  expectOk(await deployProject(site, 'shop', shop(2)))
  expectOk(await deployProject(site, 'others', { services: { web: shellService(holding(64), { scale: 5 }) } }))
  await enableBackups(site)
  await site.run('app backup shop')
  await site.run('app restore shop --as staging --wait 3m')
  await spike(250)
  t.equal((await deployProject(site, 'shop', shop(3))).rollout.outcome, 'serving')
  t.equal(await runJobs(), 'ran')
  await t.resolves(site.run('app restore shop --as staging --replace --yes --wait 3m'))
})

t.test('they also work when the services have used up their margins, as long as the memory is there', async t => {
  await execInside(site, 'others', 'web', `(${holding(320)}) > /dev/null 2>&1 &`)
  await until('a report of its growth', async () => (await largestMiB()) > 320, 60_000)
  const added = await deployProject(site, 'another', { services: { web: shellService(holding(1)) } })
  t.match(added.stdout, ' 0 B of memory are free')
  t.equal((await deployProject(site, 'shop', shop(4))).rollout.outcome, 'serving')
  t.equal(await runJobs(), 'ran')
  await t.resolves(site.run('app restore shop --as staging --replace --yes --wait 3m'))
  await t.resolves(site.run('app restore shop --yes --wait 3m'))
})
