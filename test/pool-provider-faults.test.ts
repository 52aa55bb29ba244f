/** A pool gets its machines although the provider is sold out, limits requests or fails. */
import t from 'tap'
import { FAKED } from '../packages/clouds/test/fake-provider.ts'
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
      [{ size: 'retired' }, /has no size "retired"; in ams3 it has: .*small/],
      [{ fallbackSizes: ['retired'] }, /has no size "retired"/],
      [{ fallbackRegions: ['moon'] }, /has no region "moon"; it has: .*fsn1/],
      [{ size: 'large', region: 'fsn1' }, /does not sell large in fsn1; there it has: small/],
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
  t.match(await world.addPool(), { state: 'active', notes: [/were not checked with hetzner: .* 503/] })
})

t.test('a budget reckons with the highest price, and a machine has that of its size', async t => {
  await using world = await CloudWorld.start()
  await world.addPool({ fallbackSizes: ['large'], minimum: 3, maximum: 3, budget: 20 })
  await world.pass(30)
  t.match(await world.cluster.ask('pool'), [{ price: 900, machines: 2 }])
  t.match(await world.cluster.ask('scale-budget'), [{ pool: 'px', forecast: '9.02' }])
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
  const labels = { ...created?.body['labels'] as object, 'hivemind-machine': name }
  world.fake.machines.set('7', { id: '7', body: { name, labels } })
  await world.pass(15)
  t.same([...world.fake.machines.values()], [created])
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
