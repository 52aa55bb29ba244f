/**
 * Goal: a small server can restore its backups, or says beforehand how much space it lacks. Method: a real agent on a
 * loop disk, of which a ballast leaves 38 GiB. Removing ballast adds space.
 *
 * Roles: backup, deployer, hypervisor.
 */
import { statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { enterOwnNetwork, expectOk, runSystem, unavailable, until } from '../rig/index.ts'
import { appSite, appsUnavailable } from '../rig/steps/applications.ts'
import { freeMiBOf, importTools, initOnDisk } from '../rig/steps/own-disk.ts'
import { deployProject, enableBackups, execInside, shellService } from '../rig/steps/small-server.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })

const GIB = 1_024
const RESTORE = 'app restore photos --yes --wait 10m'
const ballast = join(site.directory, 'a', 'ballast')

const inside = async (script: string): Promise<string> => await execInside(site, 'photos', 'web', `cd /data; ${script}`)

/** Each photo has 32 MiB. They are all alike, which keeps the repository small. */
const copyPhotos = async (from: number, to: number): Promise<string> =>
  await inside(`set -e; for i in $(seq ${from} ${to}); do cp /photo $i; done; sync -f .`)

let digest = ''

const wholePhotos = async (): Promise<number> => Number(await inside(`md5sum * | grep -c ^${digest}`))

async function deploy(diskSize: string): Promise<void> {
  const web = shellService('sleep 3600', { volumes: ['data:/data'], storage_opt: { size: diskSize } })
  expectOk(
    await deployProject(site, 'photos', { services: { web }, volumes: { data: { 'x-hivemind': { backup: 'daily' } } } })
  )
}

t.before(async () => {
  await initOnDisk(site, '64G')
  runSystem('fallocate', '--length', `${freeMiBOf(site) - 38 * GIB}M`, ballast)
  await site.run('role enable hypervisor')
  await importTools(site)
  await deploy('128M')
  await enableBackups(site)
})

t.test('a fast copy of 3.2 GiB reserves at most 12 GiB, and is restored beside itself', async t => {
  digest = (await inside('head -c 33554432 /dev/urandom > /photo; md5sum /photo')).slice(0, 32)
  await copyPhotos(1, 103)
  await site.run('app backup photos')
  const reservedMiB = 38 * GIB - freeMiBOf(site)
  t.ok(reservedMiB <= 12 * GIB, `${reservedMiB} MiB are reserved`)
  t.match(await site.run('backup list photos -o json'), /"neededMiB": ?329\d/)
  t.strictSame(await site.living.problems('restore-lacks-space'), [])
  await site.run(RESTORE)
  t.equal(await wholePhotos(), 103)
  t.match(await site.run('volume list'), /photos_data .* 4\.\d GiB/)
})

t.test('with 10 GiB, a warning says how much space to add, and then the restore works', async t => {
  await site.run('volume discard photos_data --yes')
  await deploy('2G') // The restore has to count the new disk of the replica, which is more than any rounding.
  await inside('cp 1 /photo')
  await copyPhotos(104, 320)
  await site.run('app backup photos')
  const { cause, remedy } = await until(
    'the warning',
    async () => (await site.living.problems('restore-lacks-space')).find(({ cause }) => /needs 25.\d GiB/.test(cause)),
    120_000
  )
  t.comment(`${cause}. ${remedy}`)
  for (const line of [RESTORE, 'app restore photos --as copy'])
    t.match(await site.try(line), { code: 6, stderr: String(/needs \S+ GiB/.exec(cause)) })

  truncateSync(ballast, statSync(ballast).size - Number(/add (\d+) GiB/.exec(remedy)?.[1]) * 2 ** 30)
  await until(
    'the end of the warning',
    async () => (await site.living.problems('restore-lacks-space')).length === 0,
    120_000
  )
  await site.run(RESTORE)
  t.equal(await wholePhotos(), 320)
})

t.test('the kept volume brings the warning back, and its own remedy ends both problems', async t => {
  const isWarned = async () => (await site.living.problems('restore-lacks-space')).length > 0
  await until('the warning', isWarned, 120_000)
  const [kept] = await site.living.problems('kept-disks')
  const [command = ''] = /volume discard \S+ --node a/.exec(kept?.remedy ?? '') ?? []
  await site.run(`${command} --yes`)
  await until('the end of the warning', async () => !(await isWarned()), 120_000)
  t.strictSame(await site.living.problems('kept-disks'), [])
})
