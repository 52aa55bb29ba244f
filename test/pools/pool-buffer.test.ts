/** The free connections of a pool are those that a new client can get. */
import t from 'tap'
import { CloudWorld } from './cloud-world.ts'

t.test('a machine that takes no clients has no room, however few it has', async t => {
  await using world = await CloudWorld.start()
  await world.addPool({ maximum: 2 })
  await world.pass(20)
  t.same(await world.states(), ['ready'])
  world.load = { active: 1, capacity: 10, accepting: false }
  await world.pass(20)
  t.same(await world.states(), ['ready', 'ready'])
})

t.test('a refused machine is no room, and no reason to order more', async t => {
  await using world = await CloudWorld.start()
  await world.addPool({ maximum: 5 })
  await world.pass(20)
  world.fake.soldOut.add('small in ams3')
  world.load = { active: 9, capacity: 10 }
  await world.pass(70)
  t.same(await world.states(), ['ready', 'wanted'])
  t.match(await world.cluster.ask('pool'), [{ reason: '1 free connections, below 5' }])
})

t.test('a lower maximum cancels the refused order, and keeps the machine that works', async t => {
  await using world = await CloudWorld.start()
  await world.addPool({ maximum: 2 })
  await world.pass(20)
  world.fake.soldOut.add('small in ams3')
  world.load = { active: 9, capacity: 10 }
  await world.pass(70)
  const [{ name }] = (await world.cluster.ask('pool')) as [{ readonly name: string }]
  await world.cluster.ask('pool-change', { name, maximum: 1 })
  await world.pass(20)
  t.same(
    (await world.states()).filter(state => state !== 'failed'),
    ['ready']
  )
  world.fake.soldOut.clear()
  await world.pass(1_000)
  t.same(await world.states(), ['ready'])
})

t.test('the room of voters that take clients counts', async t => {
  await using world = await CloudWorld.start()
  world.voters.set('a', { active: 0, capacity: 10, accepting: true })
  world.load = { active: 9, capacity: 10 }
  await world.addPool({ maximum: 2 })
  await world.pass(70)
  t.match(await world.cluster.ask('pool'), [{ machines: 1, reason: '11 free connections' }])
  world.voters.set('a', { active: 0, capacity: 10, accepting: false })
  await world.pass(5)
  t.match(await world.cluster.ask('pool'), [{ machines: 2 }])
  const history = (await world.cluster.ask('scale-history', {})) as ReadonlyArray<{ readonly replay: string }>
  t.same([...new Set(history.map(({ replay }) => replay))], ['same'])
})
