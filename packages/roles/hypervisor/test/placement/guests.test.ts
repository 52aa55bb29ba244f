/** Guests of one node, with processes in their place: what is ordered happens, and they outlive the role. */

import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { GUEST_NETWORKS, REPLICAS_FEATURE, startedReplica } from '@hivemind/contracts'
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import { role } from '../../src/hypervisor/index.ts'
import type { GuestFact, HypervisorFact } from '../../src/shared/facts.ts'
import { replicaOf } from './replica-order.ts'

const directory = mkdtempSync(join(tmpdir(), 'hm-guests-'))
/** The path goes into the settings. */
const driver = fileURLToPath(import.meta.resolve('../support/sleeper-driver.ts'))
const self = { id: 'A', name: 'a' }
const storages = { san: { path: join(directory, 'san'), shared: true } }
process.chdir(directory) // As the agent starts a role.
const node = harness(role, { config: { drivers: { sleeper: driver }, port: 0, storages }, self })
t.teardown(async () => {
  await ordered({ wanted: 'stopped', force: true })
  await reports(({ state }) => state === 'stopped')
  await node.revoke('stopping')
  process.chdir('/')
  rmSync(directory, { recursive: true })
})

const row = {
  id: 'V1',
  kind: 'vm',
  name: 'web',
  parent: 'A',
  tags: {},
  keys: [],
  version: 1,
  changedIndex: 1,
  definition: { driver: 'sleeper', installed: true, install: 1 } as Record<string, unknown>
}

/** An archive, as far as it is looked at. The node has it under this hash. */
const archive = Buffer.alloc(512)
archive.write('ustar', 257)
const sha256 = 'a'.repeat(64)
mkdirSync(join(directory, 'images'))
writeFileSync(join(directory, 'images', sha256), archive)
const image = { ...row, id: 'I1', kind: 'image', name: 'tools', definition: { sha256, bytes: 512, format: 'rootfs' } }

function ordered(change: object, images = [image]): void {
  row.definition = { ...row.definition, ...change }
  node.apply({ resources: [{ ...row }, ...images] })
}

const reports = async (holds: (fact: GuestFact) => boolean, id = 'v1'): Promise<GuestFact> =>
  await until(String(holds), () => {
    const fact = node.published.get('guests')?.[id] as GuestFact | undefined
    return fact !== undefined && holds(fact) && fact
  })

const pid = (): string => readFileSync(join(directory, 'guests', 'V1', 'pid'), 'utf8').split(' ')[0] ?? ''

t.test('a node uses shared disks only once it knows that the guest is assigned to it', async t => {
  await node.degrade(true)
  node.grant()
  node.apply({ resources: [{ ...row, id: 'V0', definition: { ...row.definition, storage: 'san' } }] })
  t.match(await reports(() => true, 'v0'), { state: 'stopped', install: 0 })
  await node.degrade(false)
  await reports(({ state, install }) => state === 'stopped' && install === 1, 'v0')
})

t.test('a guest is installed, started, and found again after a crash of the role', async t => {
  ordered({ wanted: 'running', run: 1 })
  await reports(({ state, run }) => state === 'running' && run === 1)
  t.same(readdirSync(join(directory, 'disks', 'V1')), ['root'])
  const first = pid()
  node.crash()
  node.published.clear()
  node.grant()
  await reports(({ state, run }) => state === 'running' && run === 1)
  t.equal(pid(), first)
})

t.test('a new run restarts the guest, and a guest that ends by itself is reported', async t => {
  const first = pid()
  ordered({ run: 2 })
  await reports(({ state, run }) => state === 'running' && run === 2)
  t.not(pid(), first)
  process.kill(-Number(pid()), 'SIGKILL')
  t.equal((await reports(({ state }) => state === 'stopped')).ended, 2)
})

t.test('a guest is not installed afresh when it is unknown whether it has disks', async t => {
  const path = join(directory, 'guests', 'V1', 'guest.json')
  const before = readFileSync(path)
  node.crash()
  writeFileSync(path, before.subarray(0, 40)) // As on a full disk.
  node.published.clear()
  node.grant()
  t.match(await reports(() => true), { state: 'unknown', problem: /guest.json/ })
  writeFileSync(path, '')
  const problems = (await node.problems()).filter(({ object }) => object === 'vm/web')
  t.strictSame(
    problems.map(({ type }) => type),
    ['guest-fails'],
    'the role goes on, and names the guest'
  )
  t.ok(readdirSync(join(directory, 'disks', 'V1')).includes('root'))
  writeFileSync(path, before)
  t.equal((await reports(({ state, problem }) => state === 'stopped' && problem === '')).install, 1)
})

t.test('a guest keeps the image that its disks need, also when its name is gone', async t => {
  ordered({ image: 'tools', install: 2, run: 3 })
  await reports(({ state, run }) => state === 'running' && run === 3)
  ordered({ image: 'other', run: 4 }, [])
  await reports(({ state, run }) => state === 'running' && run === 4)
  t.equal(readFileSync(join(directory, 'guests/V1/started-with'), 'utf8'), join(directory, 'images', sha256))
})

t.test('a problem is cleared when its cause ends, even if the next step takes long', async t => {
  const slow = join(directory, 'slow')
  const goesOn = async (install: number): Promise<void> => {
    t.match(await reports(({ problem }) => problem === ''), { state: 'installing', install: 0 })
    rmSync(slow)
    await reports(fact => fact.state === 'stopped' && fact.install === install)
  }
  writeFileSync(slow, '')
  ordered({ wanted: 'stopped', image: 'tools', install: 3, userData: slow }, [])
  await reports(({ problem }) => problem.includes('tools'))
  ordered({})
  await goesOn(3)

  writeFileSync(slow, '')
  ordered({ install: 4, userData: 'broken' })
  await reports(({ problem }) => problem.includes('broken'))
  ordered({ userData: slow })
  await goesOn(4)
  ordered({ wanted: 'running' })
})

t.test('a node offers no replicas before its upgrade is finished, and tells whether it runs one', async t => {
  const offer = () => node.published.get('hypervisors')?.['node'] as HypervisorFact
  t.notOk(offer().features?.includes(REPLICAS_FEATURE))
  node.apply({ members: [{ ...self, addresses: [], reachable: true, publishes: [GUEST_NETWORKS.name] }] })
  await node.settled()
  t.ok(offer().features?.includes(REPLICAS_FEATURE))
  const replica = { ...replicaOf({}, { images: { image: image.definition } }), driver: 'sleeper' }
  for (const definition of [startedReplica(replica), replica]) {
    node.apply({ resources: [{ ...row }, image, { ...row, id: 'V9', name: 'replica', definition }] })
    await node.settled()
    t.equal(offer().runsReplicas, definition !== replica)
  }
  ordered({})
  await until(() => !existsSync(join(directory, 'guests', 'V9')))
})

t.test('several people use the console of a guest, and each gets what belongs to them', async t => {
  ordered({ run: 5 })
  await reports(({ state, run }) => state === 'running' && run === 5)
  const watch = async () => (await node.ask('console', { vm: 'V1' })) as AsyncGenerator<unknown, void, void>
  const first = await watch()
  const second = await watch()
  const [one, other] = [await first.next(), await second.next()].map(({ value }) => value as { readonly id: string })
  t.match(one, { title: 'web' })
  await node.ask('console-input', { id: one?.id, text: 'gr\u00fcn' })
  await node.ask('console-input', { id: other?.id, text: 'blue' })
  t.same([(await first.next()).value, (await second.next()).value], ['gr\u00fcn', 'blue'])
  await first.return()
  await node.ask('console-input', { id: one?.id, text: 'of one who has left' })
  await second.return()
  await t.rejects(node.ask('console', { vm: 'V2' }), /V2 does not run on a/)
})

t.test('a guest without a resource goes on, and says how it was started', async t => {
  ordered({ run: 5 })
  await reports(({ state, run }) => state === 'running' && run === 5)
  node.apply({ resources: [] })
  const { unknown } = await reports(fact => fact.unknown !== undefined)
  t.match(unknown, { name: 'web', definition: { driver: 'sleeper', cpus: 1 } })
})
