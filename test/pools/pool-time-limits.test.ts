/** The limits of a pool for the boot and the drain of its machines, and deleting one by force. */
import t from 'tap'
import { CloudWorld } from './cloud-world.ts'

/** A machine with one connection that never ends, and which an operator has deleted. */
async function draining(settings = {}): Promise<CloudWorld> {
  const world = await CloudWorld.start()
  world.load = { active: 1, capacity: 10 }
  await world.addPool(settings)
  await world.pass(20)
  await world.cluster.ask('delete', { machine: (await world.machines())[0]?.['name'] })
  return world
}

t.test('a drain ends at the limit of the pool, and frees the place under the maximum', async t => {
  await using world = await draining({ drainLimitSeconds: 60 })
  await world.pass(55)
  t.same(await world.states(), ['draining'])
  await world.pass(40)
  t.same(await world.states(), ['ready'])
  t.same([...world.fake.machines.keys()], ['101'])
})

t.test('a drain without a limit lasts until an operator forces its end', async t => {
  await using world = await draining()
  await world.pass(86_400, 21_600)
  const [machine] = await world.machines()
  t.match(machine, { state: 'draining' })
  t.match(await world.cluster.ask('delete', { machine: machine?.['name'], force: true }), { state: 'deleting' })
  await world.pass(5)
  t.notOk(world.fake.machines.has('100'))
})

t.test('a machine has the time for the boot that the pool names', async t => {
  await using world = await CloudWorld.start()
  world.boots = false
  await world.addPool({ bootSeconds: 2_400 })
  await world.pass(2_100, 300)
  t.ok(world.fake.machines.has('100'))
  await world.pass(600, 300)
  t.notOk(world.fake.machines.has('100'))
})
