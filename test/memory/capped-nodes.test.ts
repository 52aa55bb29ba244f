/**
 * Goal: nodes take replicas by the memory that these really use, survive the loss of a full node, and name a replica
 * that allocates without end. Method: three real agents, whose reserve leaves each of them 760 MiB for guests.
 *
 * Roles: deployer, hypervisor.
 */
import { writeFileSync } from 'node:fs'
import { totalmem } from 'node:os'
import t from 'tap'
import { enterOwnNetwork, expectOk, until } from '../rig/index.ts'
import {
  applyFile,
  appSite,
  appStatus,
  appsUnavailable,
  containersOf,
  HOSTS,
  loseNode
} from '../rig/steps/applications.ts'
import { importTools } from '../rig/steps/own-disk.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const GUESTS_MIB = 760
const PATIENCE_MS = 300_000

const site = appSite({ t })

const service = (replicas: number, script: string, more: object = {}): object => ({
  image: 'tools',
  network_mode: 'none',
  storage_opt: { size: '32M' },
  deploy: { replicas },
  command: ['sh', '-c', `trap exit TERM; echo started >> /starts; ${script} & wait`],
  ...more
})
/** The buffer of dd stays full, because nobody reads the pipe. */
const holding = (mib: number): string => `dd if=/dev/zero bs=${mib}M count=1 | sleep 3600`

async function apply(name: string, services: object): Promise<void> {
  const file = site.path(`${name}.yaml`)
  writeFileSync(file, JSON.stringify({ name, services }))
  expectOk(await applyFile(site, file, ['--yes', '--wait', '10m']))
}

const replicasOf = async (app: string) => (await appStatus(site, app)).replicas

const problems = async () => await site.living.problems()
const problemWith = async (cause: RegExp) =>
  await until(`a problem with ${cause}`, async () => (await problems()).find(one => cause.test(one.cause)), PATIENCE_MS)

t.before(async () => {
  await site.init('a')
  for (const name of ['b', 'c']) await site.join(name, 'a', ['--voter'])
  const reservedMiB = Math.floor(totalmem() / 2 ** 20) - GUESTS_MIB
  await site.run('role enable hypervisor --set', `reservedMiB=${reservedMiB}`)
  await importTools(site)
})

t.test('each node takes a sixth replica, for which neither the estimates nor the page cache leave room', async t => {
  await apply('shop', {
    large: service(3, holding(400)),
    tiny: service(15, 'dd if=/dev/zero of=/cached bs=64k count=256; sleep 3600', { depends_on: ['large'] })
  })
  t.strictSame(
    HOSTS.map(host => containersOf(site, host).length),
    [6, 6, 6]
  )
})

t.test('when a node dies, the others keep what they had, and take only the replicas that fit', async t => {
  const before = [...containersOf(site, 'a'), ...containersOf(site, 'b')]
  await loseNode(site, 'c')
  await until('the five tiny successors', () => containersOf(site).length === before.length + 5, PATIENCE_MS)
  const { type } = await problemWith(
    /large.* has no node: .* of memory are free, 521.0 MiB needed \(guests count as [\d.]+ MiB, .* reservedMiB keeps/
  )
  t.match(type, /^(no-node|replicas-missing)$/, 'placement or the deployer reports it')
  t.strictSame(
    before.filter(bundle => !containersOf(site).includes(bundle)),
    []
  )
  t.strictSame(
    (await replicasOf('shop')).filter(({ restarts }) => restarts > 0),
    []
  )
  t.strictSame(
    (await problems()).filter(({ type }) => type === 'out-of-memory'),
    []
  )
})

t.test('a replica that allocates without end is named, and harms neither the log nor one with a limit', async t => {
  await apply('bank', { steady: service(2, holding(24), { mem_limit: '32m' }) })
  t.equal((await site.try('app exec shop tiny -- sh -c', 'tail /dev/zero')).code, 137)
  // The estimates of seven replicas would raise the cap to 896 MiB. The node has up to two of the limits.
  await problemWith(/service tiny of shop was killed .* share (760|728|696).0 MiB/)
  t.strictSame(
    (await replicasOf('bank')).map(({ restarts, memoryKills }) => restarts + memoryKills),
    [0, 0]
  )
  t.match(await site.run('volume define later'), /defined/)
})
