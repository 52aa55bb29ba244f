/** Spares, refreshes, pools for any role, and machines that hold data, with the whole role and a fake provider. */
import t from 'tap'
import { CloudWorld } from './cloud-world.ts'

async function worldWith(settings: Readonly<Record<string, unknown>>): Promise<CloudWorld> {
  const world = await CloudWorld.start()
  if (settings['scaleBy'] === 'none') world.load = null
  await world.addPool(settings)
  await world.pass(40)
  return world
}

const namesIn = async (world: CloudWorld, wanted: string): Promise<readonly string[]> =>
  (await world.machines()).filter(({ state }) => state === wanted).map(({ name }) => String(name))
const problemsOf = async ({ cluster }: CloudWorld): Promise<string> =>
  (await cluster.problems()).map(({ type, cause }) => `${type}: ${cause}`).join('\n')
const replaysOf = async ({ cluster }: CloudWorld): Promise<readonly string[]> => [
  ...new Set(
    ((await cluster.ask('scale-history', { count: 100 })) as ReadonlyArray<{ readonly replay: string }>).map(
      ({ replay }) => replay
    )
  )
]

t.test('a spare takes over as soon as a node is lost, and a new spare follows', async t => {
  await using world = await worldWith({ spares: 1, maximum: 2 })
  const [active = ''] = await namesIn(world, 'ready')
  const spare = await namesIn(world, 'spare')
  world.dead.add(active)
  await world.pass(1, 1)
  t.same(await namesIn(world, 'ready'), spare)
  await world.pass(40)
  t.same(await world.states(), ['ready', 'spare', 'unreachable'])
  t.same(await replaysOf(world), ['same'])
})

t.test('a spare counts for the budget', async t => {
  await using world = await worldWith({ spares: 2, maximum: 3, budget: 10 })
  t.same(await world.states(), ['ready', 'spare'])
  t.match(await problemsOf(world), /spares-missing: pool px has 1 of 2 spares; the budget allows 0 more/)
})

t.test('a pool whose roles report nothing replaces a machine that is gone at the provider', async t => {
  await using world = await worldWith({ scaleBy: 'none', minimum: 2, maximum: 2 })
  for (const id of ['100', '101', '102']) {
    world.fake.machines.delete(id)
    await world.pass(50)
    t.same(await world.states(), ['ready', 'ready'])
  }
  await world.cluster.ask('pool-remove', { name: 'px' })
  await world.pass(40)
  t.equal(world.fake.machines.size, 0)
})

t.test('a refresh replaces each machine after its successor is ready, also with new holders', async t => {
  await using world = await worldWith({ minimum: 2, maximum: 3, spares: 1 })
  await world.cluster.ask('pool-change', { name: 'px', size: 'large' })
  t.match(await world.cluster.ask('pool-refresh', { name: 'px' }), { refresh: '3 machines to replace' })
  const ready = new Set<number>()
  const all = new Set<number>()
  for (let step = 0; step < 40; step++) {
    if (step % 4 === 1) {
      await world.cluster.revoke()
      world.cluster.grant()
    }
    await world.pass(5)
    ready.add((await namesIn(world, 'ready')).length)
    all.add(world.fake.machines.size)
  }
  t.same([Math.min(...ready), Math.max(...all)], [2, 4])
  t.same(
    [...world.fake.machines].map(([id, { body }]) => `${id} ${body['server_type']}`),
    ['103 large', '104 large', '105 large']
  )
  t.same(await world.states(), ['ready', 'ready', 'spare'])
  t.match(await world.cluster.ask('pool-show', { name: 'px' }), { refresh: 'finished' })
  t.same(await replaysOf(world), ['same'])
})

t.test('a refresh stops when a new machine does not start, until it is begun again', async t => {
  await using world = await worldWith({ bootSeconds: 60 })
  const old = await namesIn(world, 'ready')
  world.boots = false
  world.booted.add(old[0] ?? '')
  await world.cluster.ask('pool-refresh', { name: 'px' })
  await world.pass(100)
  await world.pass(1_200, 60)
  t.same([...world.fake.machines.keys()], ['100'])
  t.match(await problemsOf(world), /^refresh-stopped: .* did not start: its node did not join in time$/)
  world.boots = true
  await world.cluster.ask('pool-refresh', { name: 'px' })
  await world.pass(60)
  t.same([[...world.fake.machines.keys()], await problemsOf(world)], [['102'], ''])
})

t.test('a refresh waits for a budget, until it is cancelled', async t => {
  await using world = await worldWith({ budget: 5 })
  await world.cluster.ask('pool-refresh', { name: 'px' })
  await world.pass(20)
  t.match(await problemsOf(world), /^refresh-stopped: .* the budget allows no further machine$/)
  await world.cluster.ask('pool-refresh', { name: 'px', cancel: true })
  t.same([[...world.fake.machines.keys()], await problemsOf(world)], [['100'], ''])
})

const ORDERS: Readonly<Record<string, (machine: string) => readonly [string, object]>> = {
  'a lower maximum': () => ['pool-change', { name: 'px', minimum: 0, maximum: 0 }],
  'a refresh': () => ['pool-refresh', { name: 'px' }],
  'the limit of a drain': machine => ['delete', { machine }],
  'the removal of its pool': () => ['pool-remove', { name: 'px' }]
}
for (const [what, order] of Object.entries(ORDERS)) {
  t.test(`${what} deletes a machine only when it holds no data any more`, async t => {
    await using world = await worldWith({ drainLimitSeconds: 30 })
    const [machine = ''] = await namesIn(world, 'ready')
    world.withData.add(machine)
    await world.pass(5)
    await world.cluster.ask(...order(machine))
    await world.pass(2_400, 300)
    t.match(await problemsOf(world), `machine-holds-data: machine ${machine} is not deleted`)
    await t.rejects(world.cluster.ask('delete', { machine, force: true }), /holds guests.*would be lost/)
    t.ok(world.fake.machines.has('100'))
    world.withData.clear()
    await world.pass(60)
    t.notOk(world.fake.machines.has('100'))
  })
}

t.test('a hypervisor is deleted only when it has been empty for a while', async t => {
  await using world = await worldWith({})
  const [machine = ''] = await namesIn(world, 'ready')
  world.areHypervisors = true
  await world.pass(5)
  await world.cluster.ask('delete', { machine, force: true })
  await world.pass(20)
  world.withData.add(machine) // Its guest was placed before the order.
  await world.pass(60)
  world.withData.clear() // Its node may still report disks that it keeps.
  await world.pass(20)
  t.ok(world.fake.machines.has('100'))
  await world.pass(20)
  t.notOk(world.fake.machines.has('100'))
})
