/**
 * Goal: replicas share disks, and those that write without end harm neither the log, a volume nor another group, and
 * give their space back. Method: one real agent whose data directory is a loop disk. `SWEEP=all` runs 30 replicas, and
 * really writes the space that the short form takes with fallocate.
 *
 * Roles: deployer, hypervisor.
 */
import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { commandLineOf, run as runProgram } from '@hivemind/system'
import t from 'tap'
import { ARCHIVE_FILES } from '../../packages/roles/hypervisor/src/shared/archive.ts'
import { enterOwnNetwork, expectOk, run, runSystem, until } from '../rig/index.ts'
import { applyFile, appSite, appsUnavailable, containersOf } from '../rig/steps/applications.ts'
import { freeMiBOf, importTools, initOnDisk } from '../rig/steps/own-disk.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const MIB = 1_048_576
const FLOOR_MIB = 2_048
const IS_SWEEP = process.env['SWEEP'] === 'all'
const REPLICAS = IS_SWEEP ? 30 : 3
const DISKS = IS_SWEEP ? [1_024, 1_024] : [1_024]
const TAKE_900_MB = IS_SWEEP ? 'dd if=/dev/zero of=/large bs=1MB count=900 conv=fsync' : 'fallocate -l 859M /large'
const TAKE_MOST = 'i=0; while fallocate -l 32M /part$((i += 1)) 2> /dev/null; do :; done; rm -f /part1'
const FILL = `${IS_SWEEP ? ':' : TAKE_MOST}; cat /dev/zero >> /mine; sync /mine`

const BASE = `x-base: &base
  image: tools
  network_mode: none
  mem_limit: 32M
  command: ["sh", "-c", "trap exit TERM; echo started >> /starts; sleep 3600 & wait"]
`
const SHOP = `${BASE}services:
  web: { <<: *base, scale: 2 }
  webhooks: { <<: *base, scale: ${REPLICAS - 2} }
  db: { <<: *base, storage_opt: { size: 16M }, volumes: ["rows:/data"] }
volumes:
  rows: { x-hivemind: { size: 64M } }
`
const PAIR = `${BASE}services: { web: *base, worker: *base }\n`

const site = appSite({ t })

const freeMiB = (): number => freeMiBOf(site)

const leaveOnlyFloor = (): unknown => runSystem('fallocate', '-l', `${freeMiB() - FLOOR_MIB}M`, site.path('a/ballast'))

function diskSizes(): readonly number[] {
  const directory = site.path('a/roles/hypervisor/disks/shared-disks')
  return readdirSync(directory)
    .map(name => statSync(join(directory, name)).size / MIB)
    .sort()
}

const awaitDisks = async (sizes: readonly number[]): Promise<unknown> =>
  await until(`shared disks of [${sizes}] MiB`, async () => diskSizes().join() === sizes.join())

async function apply(app: string, file: string, ...words: readonly string[]): Promise<void> {
  site.write('compose.yaml', `name: ${app}\n${file}`)
  expectOk(await applyFile(site, site.path('compose.yaml'), ['--yes', ...words]))
}

/** The node notices by itself that the ballast is gone. */
async function awaitRoom(): Promise<void> {
  site.write('next.yaml', `name: next\n${PAIR}`)
  await until('room for one more', async () => (await site.try('plan -f', site.path('next.yaml'))).code === 0)
}

/** Run a line in each replica whose name has a prefix. This uses runc, so that it also works without the agent. */
async function inside(prefix: string, line: string, count = Infinity): Promise<readonly string[]> {
  const bundles = containersOf(site).filter(bundle =>
    commandLineOf(Number(readFileSync(join(bundle, 'conmon.pid'), 'utf8')))
      .join(' ')
      .includes(`--name=${prefix}`)
  )
  return await Promise.all(
    bundles.slice(0, count).map(async bundle => {
      const words = ['--root', join(bundle, 'runc'), 'exec', 'guest', 'sh', '-c', `exec 2>&1; ${line}`]
      return (await runProgram('runc', words)).stdout.trim()
    })
  )
}

/** Wait for a problem, and type the restart that it advises. */
async function followAdvice(cause: RegExp): Promise<void> {
  const problem = await until(`a problem with ${cause}`, async () =>
    (await site.living.problems()).find(one => cause.test(one.cause))
  )
  const [command = ''] = /app restart \S+ \S+/.exec(`${problem.cause} ${problem.remedy}`) ?? []
  await site.run(command)
}

t.before(async () => {
  await initOnDisk(site, '8G')
  await site.run('role enable hypervisor')
  // These sizes are the same on every kernel. `full-server.test.ts` has those of a new cluster.
  await site.run('role enable hivemind-deployer --set smallDisks=false')
  await importTools(site)
})

t.test('idle replicas take one disk for 16 of them, and each has its own files', async t => {
  const beforeMiB = freeMiB()
  await apply('shop', SHOP)
  t.strictSame(diskSizes(), DISKS)
  t.ok(beforeMiB - freeMiB() < (DISKS.length + 0.5) * 1_024)
  t.strictSame(await inside('shop.web', ': > /mine; cat /starts; stat -c %a /'), Array(REPLICAS).fill('started\n755'))
})

t.test('without the agent, a replica writes 900 MB, and endless writers get ENOSPC while a volume works', async t => {
  await site.a.kill()
  leaveOnlyFloor()
  t.strictSame(await inside('shop.web', `${TAKE_900_MB} 2> /dev/null && rm /large && echo ok`, 1), ['ok'])
  t.strictSame(await inside('shop.web', FILL), Array(REPLICAS).fill('cat: write error: No space left on device'))
  t.ok(freeMiB() >= FLOOR_MIB - 16, 'the node has lost no space')
  const write = 'dd if=/dev/zero of=/data/rows bs=1M count=40 conv=fsync 2> /dev/null'
  t.strictSame(await inside('shop.db', `${write} && cat /starts`), ['started'])
})

t.test('a full disk is a problem, and new replicas get another disk on a node that has only its floor', async t => {
  await site.a.start()
  await followAdvice(/its shared disk is running out of space.* shop web$/)
  t.strictSame(await inside('shop.web.2.', 'echo new >> /mine; cat /mine'), ['new', 'new'])
  await site.run('app scale shop webhooks=0')
  await awaitDisks([1_024])
  rmSync(site.path('a/ballast'))
})

t.test('an archive has the files of its replica', async t => {
  await site.run('vm export shop.web.2.1', site.path('web.tar.gz'))
  const read = `tar -xOf "$0" ${ARCHIVE_FILES.root} | tar -xO ./mine`
  t.equal(runSystem('sh', '-c', read, site.path('web.tar.gz')).trim(), 'new')
})

t.test('a disk grows with its files, and restarts no other application', async t => {
  await awaitRoom()
  await apply('blog', PAIR)
  await inside('blog.web', 'echo kept > /mine; fallocate -l 859M /large || :').catch(() => {}) // Growth may restart it.
  await until(
    'more space for both',
    async () => (await inside('blog', '[ $(stat -fc %b /) -gt 400000 ] && echo grown')).join() === 'grown,grown'
  )
  t.strictSame(diskSizes(), [1_024, 2_048])
  t.strictSame(await inside('blog.web', 'cat /mine'), ['kept'])
  t.strictSame(await inside('shop', 'cat /starts'), Array(3).fill('started'))
})

t.test('a grown disk that a neighbour keeps is a problem, whose remedy frees it', async () => {
  leaveOnlyFloor()
  await site.run('app restart blog web')
  runSystem('fallocate', '-l', `${freeMiB() - 768}M`, site.path('a/more')) // Only the open disk can take a replica now.
  await followAdvice(/worker.* keeps a shared disk that has grown to 2.0 GiB/)
  await awaitDisks([1_024, 1_024])
  for (const name of ['a/ballast', 'a/more']) rmSync(site.path(name))
})

t.test('the previews of a deployer share one disk, which does not grow and is not that of production', async t => {
  await awaitRoom()
  const body = { on: true, listen: `${site.network.ip('a')}:7443` }
  const {
    item: { url, pin }
  } = await site.living.client.call('https-set', { body })
  const scope = ['--permission', 'deployer', '--accept', 'unprotects:nodes', '--apps', 'pr-*', '--grant', 'images']
  const token = await site.run('access-token create ci', ...scope)
  const env = { HOME: site.path('runner'), HIVEMIND_TOKEN: token.trim() }
  const ci = async (...words: readonly string[]): Promise<unknown> => expectOk(await run(words, undefined, { env }))
  await ci('context', 'add', 'ci', `${url}/#${pin}`)
  site.write('preview.yaml', `${BASE}services: { web: *base }`)
  for (const app of ['pr-1', 'pr-2']) await ci('apply', '-f', site.path('preview.yaml'), '-p', app, '--expires', '1d')
  await inside('pr-1', FILL)
  t.strictSame(diskSizes(), [1_024, 1_024, 1_024])
  t.strictSame(await inside('blog', 'fallocate -l 64M /more && echo ok'), ['ok', 'ok'])
  await followAdvice(/shares with other previews is full.* pr-2 web$/)
  t.strictSame(diskSizes(), [1_024, 1_024, 1_024, 1_024])
  t.strictSame(await inside('pr-2.web.2.', 'fallocate -l 64M /more && echo ok'), ['ok'])
})

t.test('a disk is deleted with its last replica', async () => {
  for (const app of ['shop', 'blog', 'pr-1', 'pr-2']) await site.run('app remove', app, '--yes')
  await awaitDisks([])
})
