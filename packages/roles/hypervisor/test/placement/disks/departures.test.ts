/** What a drain, a move and a removal say first, and what a drain waits for. */
import { APPLICATION_TAG } from '@hivemind/contracts'
import t, { type Test } from 'tap'
import { DrainPauses } from '../../../src/placement/losses/drain-pauses.ts'
import { WIREGUARD_FEATURE } from '../../../src/shared/exposure.ts'
import { factName } from '../../../src/shared/facts.ts'
import { Cluster } from '../placement-cluster.ts'

const INTERRUPTS = 'interrupts the guest db while it moves'
const DROPS = {
  kind: 'deletes',
  name: 'snapshots/shop',
  text: 'drops the snapshot of shop from before release 4, which is not uploaded yet',
  remedy: 'Wait until the snapshot is uploaded.'
}

async function settle(cluster: Cluster, stateOfB: object = {}): Promise<void> {
  Object.assign(cluster.nodes[1] ?? {}, stateOfB)
  for (let round = 0; round < 6; round++) {
    cluster.update()
    await cluster.role.settled()
  }
}

/** The container `db` runs on b with the volume `data`, beside a virtual machine. */
async function running(t: Test): Promise<Cluster> {
  const cluster = new Cluster()
  t.teardown(async () => await cluster.role.stop())
  await cluster.run('define', { name: 'db', driver: 'container', volume: ['data:/data'], hint: 'b' })
  await cluster.run('define', { name: 'machine', hint: 'b' })
  await cluster.run('start', { names: ['db', 'machine'] })
  await settle(cluster)
  return cluster
}

const forecastOf = async ({ role }: Cluster): Promise<unknown> => await role.ask('drain-forecast', { node: 'b' })
const onB = ({ rows }: Cluster): string[] =>
  rows
    .filter(({ parent }) => parent === 'b')
    .map(({ name }) => name)
    .sort()

t.test('a drain and a move name the same interruption, and none for a virtual machine', async t => {
  const cluster = await running(t)
  const awaited = [{ title: 'the guest db', guests: 1 }]
  t.same(await forecastOf(cluster), { awaited, stranded: [], delayed: [], interrupted: ['db'], losses: [INTERRUPTS] })
  t.same(await cluster.role.lossesOfAsk('vm-migrate', { names: ['db', 'machine'] }), [INTERRUPTS])
  t.same(await cluster.role.lossesOfAsk('vm-migrate', { names: ['db'], to: 'b' }), [])
})

t.test('the forecast names a failing guest, which the drain does not move', async t => {
  const cluster = await running(t)
  cluster.more['b'] = { [factName(cluster.vm('db').id)]: { state: 'restarting', install: 1, problem: 'it crashes' } }
  await settle(cluster)
  t.match(await forecastOf(cluster), { delayed: { length: 1, 0: { name: 'db', reason: 'it crashes' } } })
  await settle(cluster, { isDraining: true })
  t.same(onB(cluster), ['db', 'volume.data'])
})

t.test('an interrupted service is awaited until it works, also while its guest does not exist', async t => {
  const cluster = await running(t)
  const awaited = [
    { title: 'the guest db', guests: 1 },
    { title: 'the service db of shop', guests: 1 }
  ]
  const ask = () => cluster.role.ask('drain-forecast', { node: 'a', awaited })
  const empty = { stranded: [], delayed: [], interrupted: [], losses: [] }
  t.strictSame(await ask(), { ...empty, starting: ['the service db of shop'] })
  cluster.more['b'] = { [factName(cluster.vm('db').id)]: { state: 'restarting', install: 1 } }
  await settle(cluster)
  t.strictSame(await ask(), { ...empty, starting: ['the guest db', 'the service db of shop'] })
})

t.test('the forecast promises no move from an unreachable node', async t => {
  const cluster = await running(t)
  await settle(cluster, { reachable: false })
  const delayed = ['db', 'machine'].map(name => ({ name, reason: 'its node is unreachable' }))
  t.same(await forecastOf(cluster), { stranded: [], delayed, interrupted: [], losses: [] })
})

t.test('a drain waits for the upload of the snapshot from before a release', async t => {
  const cluster = await running(t)
  cluster.snapshot('taken')
  await settle(cluster, { isDraining: true })
  t.same(onB(cluster), ['db', 'volume.data'])
  const reason =
    /waits for the upload of the snapshot of shop .* hivemind volume migrate data --accept deletes:snapshots\/shop$/
  t.match(await forecastOf(cluster), { delayed: [{ name: 'db', reason }] })
  t.match(await cluster.role.ask('volume-show', { name: 'data' }), { problem: reason })
  cluster.snapshot('saved')
  await settle(cluster)
  t.same(onB(cluster), [])
})

t.test('a move must accept that it drops that snapshot, and does not wait', async t => {
  const cluster = await running(t)
  cluster.snapshot('taken')
  await settle(cluster, { isDraining: true })
  t.same(await cluster.role.lossesOfAsk('vm-migrate', { names: ['db'] }), [INTERRUPTS, DROPS])
  t.same(await cluster.role.lossesOfAsk('volume-migrate', { name: 'data' }), [INTERRUPTS, DROPS])
  await t.rejects(cluster.run('migrate', { names: ['db'] }), { code: 'HIVE_LOSS_REFUSED' })
  await cluster.run('migrate', { names: ['db'] }, { accept: ['deletes:snapshots/shop'] })
  await settle(cluster)
  t.same(onB(cluster), [])
})

t.test('the removal of a volume names its application only while that is deployed', async t => {
  const cluster = await running(t)
  await cluster.run('stop', { names: ['db'] })
  await cluster.run('undefine', { names: ['db'] })
  const lossesAsShop = async (): Promise<readonly unknown[]> => {
    const tags = { [APPLICATION_TAG]: 'shop' }
    cluster.role.apply({ resources: cluster.role.resources.map(row => ({ ...row, tags, version: row.version + 1 })) })
    return await cluster.role.lossesOfAsk('volume-remove', { name: 'data' })
  }
  t.same(await lossesAsShop(), [])
  await cluster.role.ask('network-add', { name: 'shop', subnet: '10.20.0.0/24' })
  cluster.snapshot('taken')
  t.match(await lossesAsShop(), [/^takes the volume data from the deployed application shop/, DROPS])
})

t.test('nothing leaves a node behind NAT for one that cannot fetch its disks', async t => {
  const cluster = await running(t)
  const offer = { features: [WIREGUARD_FEATURE] }
  Object.assign(cluster.offers, { b: offer, c: offer })
  Object.assign(cluster.nodes[2] ?? {}, { observedAddress: '203.0.113.3' })
  await settle(cluster, { observedAddress: '203.0.113.2', isDraining: true })
  const reason =
    'a: it cannot fetch data from b: b is behind NAT, and a lacks the package wireguard-tools; ' +
    'c: it cannot fetch data from b: b and c are behind NAT, and no tunnel between them works yet'
  const stranded = ['db', 'machine'].map(name => ({ name, reason }))
  t.same(await forecastOf(cluster), { stranded, delayed: [], interrupted: [], losses: [] })
  t.match(JSON.stringify(await cluster.role.problems()), `it cannot leave b: ${reason}`)
  t.same(onB(cluster), ['db', 'machine', 'volume.data'])
  cluster.offers['a'] = offer
  await settle(cluster)
  t.same(
    cluster.rows.map(({ parent }) => parent),
    ['a', 'a', 'a']
  )
})

t.test('a running machine needs a path to a node behind NAT, which fetches other disks without one', async t => {
  const cluster = await running(t)
  Object.assign(cluster.nodes[2] ?? {}, { observedAddress: '203.0.113.3' })
  await settle(cluster)
  await t.rejects(cluster.run('migrate', { names: ['machine'], to: 'c' }), { message: /b cannot send it a .* NAT/ })
  await cluster.run('migrate', { names: ['db'], to: 'c' })
  t.equal(cluster.vm('db').parent, 'c')
})

for (const isOrdered of [false, true]) {
  t.test(`undoing a drain ${isOrdered ? 'keeps a move from before it' : 'cancels its unfinished move'}`, async t => {
    const cluster = await running(t)
    const copying = { [factName(cluster.vm('volume.data').id)]: { state: 'migrating' } }
    Object.assign(cluster.more, { a: copying, c: copying })
    const moving = (): boolean[] => ['db', 'volume.data'].map(name => cluster.vm(name).moveTo !== '')
    if (isOrdered) await cluster.run('migrate', { names: ['db'], detach: true })
    await settle(cluster)
    await settle(cluster, { isDraining: true })
    t.same(moving(), [true, true])
    await settle(cluster, { isDraining: false })
    t.same(moving(), [isOrdered, isOrdered])
  })
}

for (const patched of ['a', 'c']) {
  t.test(`a drain moves a volume to ${patched} if only that node has had its own drain`, async t => {
    const cluster = await running(t)
    for (const { id } of cluster.nodes) cluster.offers[id] = { wasDrained: id === patched }
    await settle(cluster)
    t.notOk(Object.hasOwn(Object(await forecastOf(cluster)), 'undrained'))
    await cluster.run('define', { name: 'other', driver: 'container' })
    await cluster.run('start', { names: ['other'] })
    t.equal(cluster.vm('other').parent, 'a', 'a new guest has no such preference')
    await settle(cluster, { isDraining: true })
    t.equal(cluster.vm('volume.data').parent, patched)
  })
}

t.test('a drain keeps related guests apart, even if one of them is on the drained node', async t => {
  const cluster = await running(t)
  cluster.offers['a'] = { wasDrained: true }
  for (const [name, hint] of [
    ['one', 'a'],
    ['two', 'b']
  ])
    await cluster.run('define', { name, hint, driver: 'container', tags: ['group=pair'] })
  await cluster.run('start', { names: ['one', 'two'] })
  await settle(cluster, { isDraining: true })
  t.equal(cluster.vm('two').parent, 'c')
})

t.test('the forecast names a service that would move to a node which has not had its drain', async t => {
  const cluster = await running(t)
  for (const { id } of cluster.nodes) cluster.offers[id] = { wasDrained: false }
  await settle(cluster)
  t.same(Object(await forecastOf(cluster)).undrained, [{ title: 'the guest db', node: 'a' }])
})

/** The pauses at some seconds after the drain began, with a fact about the guest on each node that may get it. */
async function pausesAt(t: Test, seconds: readonly number[], fact?: object): Promise<readonly string[]> {
  const cluster = await running(t)
  const pauses = new DrainPauses()
  const at = (now: number): string =>
    pauses
      .problems(cluster.view, now * 1_000)
      .map(({ object, cause }) => `${object}: ${cause}`)
      .join()
  const before = at(0)
  Object.assign(cluster.nodes[1] ?? {}, { isDraining: true })
  cluster.update()
  await cluster.role.settled()
  const moving = at(0)
  await settle(cluster)
  const { id, parent, install, run, moved: origin } = cluster.vm('db')
  if (fact !== undefined) cluster.more[parent] = { [factName(id)]: { install, run, origin, ...fact } }
  await settle(cluster)
  return [before, moving, ...seconds.map(at)]
}

const PAUSE = 'vm/db: the drain of b has interrupted the guest db'

t.test('the pause of a drain is reported from its move until half a minute after the service works', async t => {
  t.same(await pausesAt(t, [29, 30]), ['', PAUSE, PAUSE, ''])
})

t.test('the pause lasts while the service starts on its new node, but for five minutes at most', async t => {
  const seconds = Array.from({ length: 15 }, (_, step) => 20 * (step + 1))
  for (const fact of [{ state: 'starting' }, { state: 'running', health: 'starting' }])
    t.same((await pausesAt(t, seconds, fact)).slice(-2), [PAUSE, ''])
})
