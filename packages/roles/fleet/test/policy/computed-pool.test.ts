/**
 * Goal: a pool learns what a machine carries, keeps that for the next holder, and explains and simulates it. Method:
 * the role with reports of two balancers.
 */

import t from 'tap'
import { makeFleet, type Rows, rowOf, START } from '../web-fleet.ts'

const calibrated = rowOf('route', 'shop.test', { host: 'shop.test', capacity: 100 })
const SIZED = { sizes: ['cx32=2', 'cx42=4'], price: 0, budget: 0 }

t.test('the capacity of a route gets the cheapest mix of sizes in one step, before anything is slow', async t => {
  const { cluster, world, ordered, follow } = makeFleet(SIZED, calibrated)
  world.perMachine = 1_000
  await follow(50, 6)
  await follow(600, 10)
  t.same(ordered.toSorted(), ['cx22', 'cx32', 'cx42'])
  const history = (await cluster.ask('scale-history', {})) as Rows
  t.match(
    history.find(({ change }) => change === 'create 2'),
    {
      reason: /600 requests a second need 7 machines, as each carries 100 \(calibrated\); 1 cx32 and 1 cx42 cost least/
    }
  )
  t.same(
    history.filter(({ replay }) => replay !== 'same'),
    []
  )
  t.equal(await follow(300, 20), 1, 'the large machine is enough')
  t.equal(ordered.length, 3)
})

t.test('requests that other clusters answer are load of the pool, and no capacity of its machines', async t => {
  const { cluster, world, follow } = makeFleet({ budget: 0 }, calibrated)
  world.sendsAway = true
  await follow(50, 6)
  await follow(250, 15)
  t.match(
    JSON.stringify(await cluster.ask('scale-history', {})),
    /250 requests a second need 3 machines, as each carries 100/
  )
})

t.test('smaller machines take the place of a size that is sold out', async t => {
  const { world, ordered, follow } = makeFleet({ ...SIZED, sizes: ['cx32=2'] }, calibrated)
  Object.assign(world, { perMachine: 1_000, soldOut: 'cx32' })
  await follow(50, 6)
  await follow(250, 15)
  t.same(ordered, ['cx22', 'cx22', 'cx22'])
})

t.test('a slow database does not pass for the capacity of a machine', async t => {
  const { cluster, world, follow } = makeFleet({ budget: 0 })
  await follow(10, 6)
  world.isDatabaseSlow = true
  t.equal(await follow(10, 20), 2, 'one machine was tried')
  world.isDatabaseSlow = false
  t.equal(await follow(150, 10), 2)
  t.match(await cluster.ask('scale-status', { explain: true }), [
    { notes: /capacity +- +measured +uncertain for a day/ }
  ])
})

t.test('a service that is slow on idle machines gets no capacity from that', async t => {
  const { world, follow } = makeFleet({ budget: 0 })
  await follow(1, 6)
  world.isDatabaseSlow = true
  await follow(1, 5)
  world.isDatabaseSlow = false
  t.equal(await follow(90, 10), 2, 'one machine was tried')
})

t.test('the history ends when the pool gets another service', async t => {
  const day = rowOf('hivemind-load', 'web.1', { pool: 'web', service: 'blog', day: START / 86_400_000 })
  const { cluster, follow } = makeFleet({}, day)
  await follow(0, 1)
  t.equal(cluster.written.filter(({ fact }) => fact.type === 'resource-removed').length, 1)
})

t.test('the next holder has the history and the capacity, from two small writes an hour', async t => {
  const { cluster, world, follow } = makeFleet({ budget: 0 })
  await follow(50, 6)
  await follow(150, 15)
  await follow(150, 12 * 60)
  const writes = cluster.written.filter(({ fact }) => JSON.stringify(fact).includes('"learned"'))
  t.equal(writes.length, 2)
  cluster.restart().grant()
  world.perMachine = 1_000
  await follow(150, 4)
  const rows = (await cluster.ask('scale-load', { pool: 'web' })) as Rows
  t.match(rows[0], {
    at: '2090-06-01T00:00:00.000Z',
    change: 'create 1, create 1',
    decisions: [{}, { reason: /500 ms/ }]
  })
  t.match(rows[5], { load: 150, capacity: 200, machines: 2, change: '' })
  t.equal(await follow(500, 8), 6)
  await cluster.ask('pool-remove', { name: 'web' })
  await follow(0, 1)
  t.ok(
    cluster.written.some(({ fact }) => fact.type === 'resource-removed'),
    'the history ends with its pool'
  )
})

t.test('the status says where each number comes from', async t => {
  const { cluster, follow } = makeFleet({ waitMultiplier: 50 }, calibrated)
  await follow(50, 8)
  const [{ numbers, notes }] = (await cluster.ask('scale-status', { explain: true })) as [
    { numbers: Rows; notes: string[] }
  ]
  t.match(Object.fromEntries(numbers.map(({ name, value, origin }) => [name, `${value} ${origin}`])), {
    load: '50 measured',
    capacity: '100 set',
    start: /measured/,
    'wait-multiplier': '50 set',
    ceiling: 'null default',
    baseline: '50 measured',
    price: '4 set',
    'grow at': /default/
  })
  t.match(notes.at(-1), /^warning: requests may take 50 times as long \(2500 ms\)/)
})

t.test('settings that make no sense get a warning, and sizes that cannot work an error', async t => {
  const { cluster, follow } = makeFleet({ price: 0 })
  await follow(50, 6)
  const change = async (input: object): Promise<string> =>
    ((await cluster.ask('pool-change', { name: 'web', ...input })) as { notes: string[] }).notes.join('; ')
  t.match(await change({ waitMultiplier: 1.1 }), /warning: --wait-multiplier is only 1.1/)
  t.match(
    await change({ waitMultiplier: 2, ceilingMs: 40 }),
    /and is 40ms; warning: --ceiling is 40 ms, but a route takes 50/
  )
  t.notMatch(await change({ waitMultiplier: 20, ceilingMs: 400 }), /warning/)
  t.match(await change({ budget: 3 }), /warning: its budget, 3.00 a month, cannot pay for one machine at 4.00/)
  await t.rejects(change({ sizes: ['cx32'] }), /expected SIZE=NUMBER/)
  await t.rejects(change({ sizes: ['cx99=2'] }), /has no size "cx99"/)
  await t.rejects(change({ sizes: ['cx32=2'], price: 4 }), /the price must be 0/)
})

t.test('requests are replayed in time, with the time above the target and the cost', async t => {
  const { cluster, world } = makeFleet({ budget: 0 })
  const input = { pool: 'web', connections: ['50', '500', '500'], capacity: 100, everySeconds: 600 }
  t.match(await cluster.ask('scale-simulate', input), [
    { machines: 1, slowSeconds: 0 },
    { reason: /need 6 machines/ },
    { slowSeconds: 0, notes: [/of 1800 s/, /cost 0.0\d/] }
  ])
  await t.rejects(cluster.ask('scale-simulate', { ...input, connections: undefined }), /--every needs/)
  let now = START
  Object.defineProperty(world, 'now', { get: () => (now += 15_000) })
  await t.rejects(cluster.ask('scale-simulate', input), /the replay takes more than 20 s/)
})
