/** Goal: another token, a new name, a restart or a restore neither costs a machine nor buys one. */
import { KEPT_DISKS } from '@hivemind/contracts'
import type { FeedRow, MemberRow, ResourceRow } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { FleetHolder } from '../../src/holder.ts'
import { fleetRole, role } from '../../src/index.ts'
import { markUntracked } from '../../src/machines/untracked.ts'
import { ProviderDouble } from '../provider-double.ts'
import { rowOf, START } from '../web-fleet.ts'

const POOL = {
  provider: 'hetzner',
  region: 'fsn1',
  size: 'cx22',
  image: 'debian-12',
  minimum: 1,
  maximum: 3,
  freeLow: 1,
  price: 400
}
const MACHINE = { pool: 'px', provider: 'hetzner', state: 'ready', since: START, instance: '7', price: 400 }
const CONFIG = { providers: { hetzner: { url: 'http://127.0.0.1:1' } } }
const projectOf = (account: string) => Object.assign(new ProviderDouble(), { account })

/** A pool with one machine, to which one user is connected. */
class World {
  #now = START
  provider = projectOf('first')
  /** Null if the machine has no node in this cluster. */
  node: Partial<MemberRow> | null = {}
  keptDisks: number | null = null
  readonly pool: ResourceRow
  readonly cluster: ReturnType<typeof harness>

  constructor({ pool = {}, config = {}, lineage = '0', name = 'px', tags = {} } = {}) {
    this.pool = { ...rowOf('pool', 'px', { ...POOL, ...pool }), name }
    this.provider.instances.set('7', { id: '7', machine: 'px-1', cluster: 'C1' })
    const holder = new FleetHolder({
      now: () => this.#now,
      openProvider: async () => this.provider,
      notify: async () => false
    })
    const secrets = { 'fleet-user-data': '{{token}}' }
    this.cluster = harness(fleetRole(holder), { config: { ...CONFIG, ...config }, secrets })
    t.teardown(() => this.cluster.stop())
    this.cluster.apply({ lineage, resources: [this.pool, { ...rowOf('machine', 'px-1', MACHINE), tags }] }).grant()
  }

  async pass(seconds: number, stepSeconds = 5): Promise<this> {
    for (let left = seconds; left > 0; left -= stepSeconds) {
      this.#now += stepSeconds * 1_000
      const { node, keptDisks } = this
      const feed = (topic: string, facts: FeedRow['facts']): FeedRow => ({
        topic,
        origin: 'M1',
        boot: 1,
        seq: this.#now,
        at: 0,
        facts
      })
      const disks = keptDisks === null ? [] : [feed(KEPT_DISKS.name, { node: { keptDisks } })]
      const publishes = disks.map(({ topic }) => topic)
      this.cluster.apply({
        members: node === null ? [] : [{ id: 'M1', name: 'px-1', addresses: [], reachable: true, publishes, ...node }],
        feeds: node?.reachable === false ? [] : [feed('connections', { active: 1, capacity: 10 }), ...disks]
      })
      this.cluster.setSecret('fleet-user-data', '{{token}}') // Reconciles again, as its timer does in production.
      await this.cluster.settled()
    }
    return this
  }

  async states(): Promise<readonly string[]> {
    return ((await this.cluster.ask('list')) as Array<{ state: string }>).map(({ state }) => state).sort()
  }

  async problems(): Promise<readonly string[]> {
    return (await this.cluster.problems()).map(({ type }) => type)
  }
}

t.test('the token of another project expels no machine and buys none, also under a new holder', async t => {
  const world = await new World().pass(10)
  const { provider } = world
  world.provider = projectOf('other')
  t.same(await (await world.pass(5)).problems(), ['machine-not-listed'])
  world.node = { reachable: false }
  world.cluster.restart().grant()
  await world.pass(60)
  t.same([await world.states(), world.provider.created], [['unreachable'], []])
  Object.assign(world, { provider, node: {} })
  await world.pass(10)
  t.same([await world.states(), await world.problems()], [['ready'], []])
})

t.test('a machine that the token does not show is forgotten by force, after a warning', async t => {
  const world = await new World().pass(10)
  Object.assign(world, { provider: projectOf('other'), node: null })
  await world.pass(10)
  const input = { machine: 'px-1', force: true }
  t.match((await world.cluster.lossesOfAsk('delete', input)).join(), /^forgets machine px-1 without deleting it/)
  await world.cluster.ask('delete', input)
  t.same(await (await world.pass(20)).states(), ['booting'])
})

t.test('a new token of the same project shows when a machine is gone', async t => {
  const world = await new World().pass(10)
  world.provider.account = 'rotated'
  t.same(await (await world.pass(5)).problems(), [])
  world.provider.instances.clear()
  world.node = null
  t.same(await (await world.pass(40)).states(), ['booting'])
})

/** The provider has stopped listing the machine, which goes on working. */
async function withoutLabels(): Promise<World> {
  const world = await new World().pass(10)
  world.provider.instances.clear()
  return await world.pass(15)
}

t.test('a machine that has answered while it was not listed outlives its silence and a new holder', async t => {
  const world = await withoutLabels()
  t.strictSame([await world.states(), await world.problems()], [['ready'], ['machine-untracked']])
  world.node = { reachable: false }
  world.cluster.restart().grant()
  await world.pass(60)
  t.strictSame([await world.states(), world.cluster.members.length], [['booting', 'unreachable'], 1])
  t.strictSame(await world.problems(), ['machine-untracked', 'machine-unreachable'])
  world.provider.instances.set('7', { id: '7', machine: 'px-1', cluster: 'C1' })
  t.strictSame(await (await world.pass(15)).problems(), ['machine-unreachable'])
})

t.test('an untracked machine outlives its pool, and is forgotten when its node is removed', async t => {
  const world = await withoutLabels()
  await world.cluster.ask('pool-remove', { name: 'px' })
  world.node = { reachable: false }
  await world.pass(4_200, 600)
  await world.pass(60)
  t.strictSame([await world.states(), await world.problems()], [['unreachable'], ['machine-untracked']])
  t.strictSame(await world.cluster.losses({ type: 'node', id: 'M1', name: 'px-1', tags: null }), [
    'forgets machine px-1 without deleting it, because its provider does not list it'
  ])
  world.node = null
  await world.pass(30)
  t.strictSame([await world.states(), await world.problems()], [[], []])
})

t.test('a machine that is being deleted is not untracked', async t => {
  const world = await withoutLabels()
  await world.cluster.ask('delete', { machine: 'px-1', force: true })
  t.strictSame(await (await world.pass(15)).problems(), [])
  world.node = { reachable: false }
  await world.pass(5)
  t.strictSame(world.cluster.members, [])
})

t.test('a deleted machine whose node still counts as reachable is not untracked', async t => {
  const machine = { name: 'px-1', state: 'ready', row: { tags: {} } }
  const context = {
    view: { nodes: [{ name: 'px-1' }] },
    membership: { rolesOf: async () => [{ role: 'nginx', state: null, problem: 'no answer' }] }
  }
  t.equal(await markUntracked(machine as never, { instance: null, node: 'reachable' }, context as never), machine)
})

t.test('an agent that has stopped in order has three minutes to return', async t => {
  const world = await new World().pass(10)
  world.node = { reachable: false, isStopped: true }
  t.same(await (await world.pass(175)).states(), ['ready'])
  t.same(await (await world.pass(15)).states(), ['booting', 'unreachable'])
})

t.test('a pool that was renamed while the role was off keeps its machines', async t => {
  const world = await new World({ name: 'edge', tags: { 'hivemind-pool': 'pool-px' } }).pass(30)
  t.same(await world.states(), ['ready'])
  t.same(
    (await world.cluster.problems()).map(({ remedy }) => remedy),
    ['Restore its old name: hivemind resource change pool/edge --name px']
  )
})

t.test('the drain limit of a removed pool still applies', async t => {
  const world = await new World({ pool: { drainLimitSeconds: 60 } }).pass(10)
  await world.cluster.ask('pool-remove', { name: 'px' })
  world.cluster.restart().grant()
  t.same((await world.pass(50)).provider.deleted, [])
  t.same((await world.pass(30)).provider.deleted, ['7'])
})

for (const [title, capabilities, node, isMember] of [
  ['a node is removed before its machine is deleted', role.manifest.performs, {}, false],
  ['a node outlives its machine until the upgrade is finished', [], {}, true],
  ['a voter outlives its machine', role.manifest.performs, { isVoter: true }, true]
] as const) {
  t.test(title, async t => {
    const world = await Object.assign(new World(), { node }).pass(10)
    const { cluster, provider } = world
    const found: boolean[] = []
    provider.beforeDelete = () => void found.push(cluster.members.length > 0)
    await cluster.apply({ capabilities }).ask('delete', { machine: 'px-1', force: true })
    await world.pass(10)
    t.same(found, [isMember])
  })
}

t.test('a drain without a limit is reported after an hour', async t => {
  const world = await new World().pass(10)
  await world.cluster.ask('pool-remove', { name: 'px' })
  t.same(await (await world.pass(3_000, 600)).problems(), [])
  t.same(await (await world.pass(1_200, 600)).problems(), ['drain-stalled'])
})

t.test('kept disks protect a machine that has lost the role hypervisor', async t => {
  const world: World = await Object.assign(new World(), { keptDisks: 1 }).pass(10)
  world.keptDisks = null
  await world.pass(5)
  await t.rejects(world.cluster.ask('delete', { machine: 'px-1', force: true }), /holds disks of former guests/)
})

t.test('a restored cluster touches no machine until an admin confirms that very restore', async t => {
  const restored = async (lineage: number): Promise<World> =>
    await Object.assign(new World({ lineage: '2', config: { lineage } }), { node: null }).pass(30)
  const copy = await restored(1)
  await copy.cluster.ask('delete', { machine: 'px-1', force: true })
  await copy.pass(30)
  t.same([copy.provider.created, copy.provider.deleted, await copy.problems()], [[], [], ['fleet-unconfirmed']])
  t.same(await (await restored(2)).states(), ['booting', 'unreachable'])
})

t.test('a cluster whose machine has answered since its recovery needs no confirmation', async t => {
  const world = await new World({ lineage: '2' }).pass(10)
  world.node = { reachable: false }
  t.same(await (await world.pass(30)).states(), ['booting', 'unreachable'])
})

t.test('changes say first what becomes of machines and their users', async t => {
  const { cluster, pool } = await new World().pass(10)
  const drained = /^drains and deletes 1 machine of pool px$/
  for (const [losses, expected] of [
    [await cluster.lossesOfAsk('pool-change', { name: 'px', budget: 1 }), drained],
    [await cluster.lossesOfAsk('pool-change', { name: 'px', maximum: 1 }), /^$/],
    [await cluster.lossesOfAsk('delete', { machine: 'px-1', force: true }), /^ends 1 connection on machine px-1$/],
    [await cluster.losses({ type: 'resource', before: pool, after: null }), drained],
    [await cluster.losses({ type: 'settings', config: { ...CONFIG, budget: 200 } }), /200 cents is 2\.00 a month/],
    [await cluster.losses({ type: 'settings', config: { ...CONFIG, budget: 20_000 } }), /^$/],
    [await cluster.losses({ type: 'settings', config: {} }), /^leaves 1 machine of pool px/],
    [await cluster.losses({ type: 'disabled', nodes: ['a'], isLast: true }), /^leaves 1 machine of pool px/],
    [await cluster.losses({ type: 'node', id: 'M1', name: 'px-1', tags: null }), /^leaves machine px-1 running/]
  ] as const)
    t.match(losses.join('\n'), expected)
})

for (const hasPool of [true, false]) {
  t.test(`an orphan is a problem until it is deleted, ${hasPool ? 'with' : 'without'} a pool`, async t => {
    const world = await new World().pass(10)
    if (hasPool) world.provider.instances.set('8', { id: '8', machine: 'px-2', cluster: 'C1' })
    else world.cluster.apply({ resources: [] })
    t.same([await (await world.pass(70)).problems(), world.provider.deleted], [['machine-orphaned'], []])
    world.provider.instances.delete(hasPool ? '8' : '7')
    t.same(await (await world.pass(70)).problems(), [])
  })
}
