/** A pool gets its machines although the provider is sold out, limits requests or fails. */
import t from 'tap'
import { FAKED } from '../../packages/sdk/clouds/test/fake-provider.ts'
import { CloudWorld } from './cloud-world.ts'

for (const provider of FAKED) {
  t.test(`${provider}: the next size, and then the next region, is ordered at once when one is sold out`, async t => {
    await using world = await CloudWorld.start(provider)
    world.fake.soldOut.add('small in ams3').add('large in ams3')
    await world.addPool({ fallbackSizes: ['large'], fallbackRegions: ['fsn1'] })
    t.match(await world.machines(), [{ state: 'booting', reason: /small in fsn1/ }])
    t.equal(world.fake.requests.filter(line => line.startsWith('POST')).length, 3)
  })

  t.test(`${provider}: a pool with what the provider lacks is refused`, async t => {
    await using world = await CloudWorld.start(provider)
    const table = [
      [{ size: 'retired' }, /has no size "retired"; available in ams3: .*small/],
      [{ fallbackSizes: ['retired'] }, /has no size "retired"/],
      [{ fallbackRegions: ['moon'] }, /has no region "moon"; available: .*fsn1/],
      [{ size: 'large', region: 'fsn1' }, /does not sell large in fsn1; available there: small/],
      [{ image: 'debian-7' }, /has no image "debian-7"/]
    ] as const
    for (const [settings, error] of table) await t.rejects(world.addPool(settings), error)
    t.same(world.cluster.written, [])
    await world.addPool()
    await t.rejects(world.cluster.ask('pool-change', { name: 'px', size: 'retired' }), /has no size "retired"/)
  })
}

t.test('a pool is written while its provider fails, with a note', async t => {
  await using world = await CloudWorld.start()
  world.fake.faults.push({ status: 503 })
  t.match(await world.addPool(), { state: /^active$/, notes: [/were not checked with hetzner: .* 503/] })
})

t.test('a budget reckons with the highest price, and a machine has that of its size', async t => {
  await using world = await CloudWorld.start()
  await world.addPool({ fallbackSizes: ['large'], minimum: 3, maximum: 3, budget: 20 })
  await world.pass(30)
  t.match(await world.cluster.ask('pool'), [{ price: 900, machines: 2 }])
  t.match(await world.cluster.ask('scale-budget'), [{ pool: 'px', forecast: '9.02' }])
})

t.test('machines that wait are not ordered in a fallback size beyond the budget', async t => {
  await using world = await CloudWorld.start()
  world.fake.soldOut.add('small in ams3')
  await world.addPool({ minimum: 4, maximum: 4, budget: 20 })
  t.same(await world.states(), ['wanted', 'wanted', 'wanted', 'wanted'])
  await world.cluster.ask('pool-change', { name: 'px', fallbackSizes: ['large'] })
  await world.pass(30)
  t.same(
    [...world.fake.machines.values()].map(({ body }) => body['server_type']),
    ['large', 'large']
  )
  t.match(await world.cluster.ask('scale-budget'), [{ pool: 'px', forecast: '18.00' }])
})

t.test('an expensive fallback drains no machine that the budget covers', async t => {
  await using world = await CloudWorld.start()
  await world.addPool({ minimum: 4, maximum: 4, budget: 20 })
  await world.pass(30)
  await world.cluster.ask('pool-change', { name: 'px', fallbackSizes: ['large'] })
  await world.pass(10)
  t.same(await world.states(), ['ready', 'ready', 'ready', 'ready'])
  t.match(await world.cluster.ask('pool'), [{ price: 900, limit: 4 }])
  t.match(await world.cluster.ask('pool-change', { name: 'px', budget: 14 }), { notes: [/--budget/, /: 1 of 4/] })
  await world.pass(5)
  t.same(await world.states(), ['draining', 'ready', 'ready', 'ready'])
  const history = (await world.cluster.ask('scale-history', {})) as ReadonlyArray<{ readonly replay: string }>
  t.same([...new Set(history.map(({ replay }) => replay))], ['same'])
})

t.test('a change is checked only for what it adds to a pool', async t => {
  await using world = await CloudWorld.start()
  world.fake.faults.push({ status: 503 }) // So the pool gets a size that the provider does not list.
  await world.addPool({ size: 'retired', minimum: 0 })
  const change = async (input: object): Promise<unknown> =>
    await world.cluster.ask('pool-change', { name: 'px', ...input })
  t.match(await change({ image: 'debian-12' }), { image: 'debian-12' })
  t.match(await change({ fallbackSizes: ['large'] }), { fallbackSizes: ['large'] })
  await t.rejects(change({ image: 'debian-7' }), /has no image "debian-7"/)
})

t.test('a size that is back is ordered again', async t => {
  await using world = await CloudWorld.start()
  world.fake.soldOut.add('small in ams3')
  await world.addPool()
  await world.pass(10)
  t.match(await world.machines(), [{ state: 'wanted', problem: /resource_unavailable.*small in ams3/ }])
  world.fake.soldOut.clear()
  await world.pass(30)
  t.same(await world.states(), ['ready'])
})

t.test('after a 500 on create another machine is ordered, and the first is deleted if it appears late', async t => {
  await using world = await CloudWorld.start()
  await world.addPool({ minimum: 0, maximum: 0, budget: 5 })
  world.fake.faults.push({ status: 500 })
  await world.cluster.ask('pool-change', { name: 'px', minimum: 1, maximum: 1 })
  await world.pass(45)
  t.same(await world.states(), ['failed', 'ready'])
  const { name, reason } = (await world.machines()).find(({ state }) => state === 'failed') ?? {}
  t.match(reason, /did not create it: POST \/servers: 500/)
  const [created] = world.fake.machines.values()
  const labels = { ...(created?.body['labels'] as object), 'hivemind-machine': name }
  world.fake.machines.set('7', { id: '7', body: { name, labels } })
  await world.pass(25)
  t.same([...world.fake.machines.values()], [created])
  t.same(await world.states(), ['ready'])
  t.match(await world.cluster.ask('scale-budget'), [{ pool: 'px', forecast: '4.52' }], 'its started hour counts')
})

t.test('a 429 that names the end of the hour stops the fleet for ten seconds', async t => {
  await using world = await CloudWorld.start()
  await world.addPool({ minimum: 0, maximum: 0 })
  const reset = String(Math.ceil(Date.now() / 1_000) + 3_600)
  world.fake.faults.push({ status: 429, headers: { 'ratelimit-reset': reset } })
  await world.cluster.ask('pool-change', { name: 'px', minimum: 1, maximum: 1 })
  await world.cluster.settled()
  await world.pass(5)
  t.same(await world.states(), ['wanted'])
  await world.pass(5)
  t.equal(world.fake.machines.size, 1)
})
