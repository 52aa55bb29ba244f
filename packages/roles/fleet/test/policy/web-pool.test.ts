/**
 * Goal: a slow endpoint under rising load gets machines, with the reason, up to the budget, and loses them when the
 * load falls. Method: the role with reports of two balancers, and machines that answer 100 requests a second each.
 */

import t from 'tap'
import { makeFleet, pool, type Rows } from '../web-fleet.ts'

t.test('machines follow the load up to the budget, and each decision can be replayed', async t => {
  const { cluster, follow } = makeFleet()
  t.equal(await follow(50, 6), 1)
  t.equal(await follow(150, 15), 2, 'a second one is enough')
  t.equal(await follow(900, 15), 3, 'the budget allows three')
  t.match(await cluster.ask('scale-status'), [
    {
      change: 'nothing',
      reason: /median 500 ms, baseline 50 ms, above 2 times that; .*(budget allows 0|helped by less)/
    }
  ])
  t.equal(await follow(130, 12), 2, 'the load has fallen')
  t.equal(await follow(0, 12), 1)
  const history = (await cluster.ask('scale-history', { count: 1_000 })) as Rows
  t.ok(
    history.some(
      ({ change, reason }) =>
        change === 'create 1' && reason === 'route shop.test: median 500 ms, baseline 50 ms, above 2 times that'
    )
  )
  t.same(
    history.filter(({ replay }) => replay !== 'same'),
    []
  )
  t.match(await cluster.ask('scale-simulate', { pool: 'web', connections: ['50', '250'] }), [
    { machines: 1 },
    { machines: 3 }
  ])
})

t.test('the budget says how many machines it allows, before and when it refuses one', async t => {
  const { cluster, follow } = makeFleet({ price: 500 })
  const allowance = '2 machines for the rest of the month'
  const rows = [{ pool: 'web', percent: 0, machines: 2, allows: allowance }]
  t.equal(await follow(50, 6), 1)
  t.match(await cluster.ask('scale-budget'), rows)
  t.equal(await follow(900, 15), 2)
  t.match(await cluster.ask('scale-budget'), rows)
  t.match(await cluster.problems(), [{ type: 'budget-exhausted', cause: `12.00 for pool web allows ${allowance}` }])
  await cluster.ask('pool-change', { name: 'web', budget: 6 })
  t.match(await cluster.ask('scale-budget'), [{ machines: 1 }])
})

t.test('a pool that makes no sense is refused, also if it leaves out fields with defaults', async t => {
  const { role } = makeFleet()
  const view = { machines: [], pools: [{ name: 'web', service: 'shop' }] }
  const check = (definition: object): unknown =>
    role.checkResource?.(
      {
        ...pool,
        name: 'other',
        definition: { provider: 'local', region: 'r', size: 's', image: 'i', maximum: 2, minimum: 1, ...definition }
      },
      view,
      {}
    )
  t.equal(check({}), null)
  t.equal(check({ service: 'api' }), null)
  t.match(check({ service: 'shop' }), /pool web is already assigned to service shop/)
  t.match(check({ service: 'api', minimum: 0 }), /minimum is 0/)
  t.match(check({ minimum: 3 }), /above the maximum/)
  const announcement = { name: 'x', machines: 1, at: 'soon', zone: 'UTC', minutes: 1 }
  t.match(check({ announcements: [announcement] }), /^announcements: "soon" in UTC is invalid/)
})

t.test('a machine without requests is kept while people are connected to it', async t => {
  const { world, follow } = makeFleet()
  t.equal(await follow(50, 6), 1)
  t.equal(await follow(150, 15), 2)
  world.sshUsers = 1
  t.equal(await follow(0, 15), 2)
  world.sshUsers = 0
  t.equal(await follow(0, 5), 1)
})

t.test('nothing is decided while the report of a balancer is late', async t => {
  const { cluster, world, follow } = makeFleet()
  await follow(50, 6)
  world.lateBalancer = 'M-b'
  t.equal(await follow(900, 12), 1)
  t.match(await cluster.ask('scale-status'), [{ change: 'nothing', reason: 'no current report from b' }])
})

t.test('a machine whose service does not pass its test is deleted after a quarter of an hour', async t => {
  const { cluster, world, provider, follow } = makeFleet()
  world.passes = false
  world.stepMs = 60_000
  await follow(50, 14)
  t.match(await cluster.ask('list'), [{ state: 'joined' }])
  await follow(50, 6)
  t.equal(provider.deleted.length, 1)
  const reasons = cluster.written.flatMap(({ fact }) =>
    fact.type === 'resource-changed' ? [fact.body.definition['reason']] : []
  )
  t.match(reasons.join('; '), /no balancer sends requests to its service shop/)
})

t.test('announced machines are created in time, and their names identify them', async t => {
  const { cluster, world, follow } = makeFleet()
  t.equal(await follow(0, 6), 1)
  const at = new Date(world.now + 90_000).toISOString().replace(/\.\d+/, '')
  const input = { pool: 'web', name: 'sale', at, minutes: 1, machines: 3 }
  t.match(await cluster.ask('scale-announce', input), { next: /^2090/ })
  await cluster.ask('scale-announce', { ...input, machines: 2 })
  t.match(await cluster.ask('scale-announcements'), [{ name: 'sale', machines: 2 }])
  t.equal(await follow(0, 10), 1, 'machines start in seconds here')
  t.equal(await follow(0, 12), 2)
  t.match(await cluster.ask('scale-status'), [{ reason: /shop.test/ }])
  t.equal(await follow(0, 18), 1, 'the sale is over')
  await t.rejects(cluster.ask('scale-announce', input), /is in the past/)
  await t.rejects(cluster.ask('scale-announce', { ...input, at: '0 8 * * *', machines: 10 }), /a maximum of 9 machines/)
  await cluster.ask('scale-withdraw', { pool: 'web', name: 'sale' })
  await t.rejects(cluster.ask('scale-withdraw', { pool: 'web', name: 'sale' }), /no announcement "sale"/)
  await Promise.all(
    ['x', 'y'].map(async name => await cluster.ask('scale-announce', { ...input, name, at: '0 8 * * *' }))
  )
  t.match(await cluster.ask('scale-announcements'), [{ name: 'x' }, { name: 'y' }], 'none is lost')
})

t.test('a pool keeps its machines while requests fail, or a balancer is unreachable', async t => {
  const { cluster, world, follow } = makeFleet()
  await follow(50, 6)
  t.equal(await follow(150, 15), 2)
  world.failed = 75
  t.equal(await follow(0, 20), 2)
  t.match(await cluster.ask('scale-status'), [{ reason: /keeps its machines, because many requests have failed/ }])
  Object.assign(world, { failed: 0, lostBalancer: 'b' })
  t.equal(await follow(100, 20), 2)
  Object.assign(world, { failed: 1, lostBalancer: '' })
  t.equal(await follow(50, 12), 1, 'a few errors are no outage')
  t.same(
    ((await cluster.ask('scale-history', { count: 1_000 })) as Rows).filter(({ replay }) => replay !== 'same'),
    []
  )
})

t.test('a pool keeps its machines for three hours after steady requests have suddenly ceased', async t => {
  const { cluster } = makeFleet({ budget: 0 })
  const input = { pool: 'web', connections: '400 0 0 400 0 0 0 0'.split(' '), capacity: 100, everySeconds: 3_600 }
  const rows = (await cluster.ask('scale-simulate', input)) as Rows
  t.match(rows[3], { slowSeconds: 0 })
  t.same([Number(rows[6]?.['machines']) > 4, rows[7]?.['machines']], [true, 1])
})

t.test('the machines of a removed pool are deleted as soon as their requests have ended', async t => {
  const { cluster, world, follow } = makeFleet()
  t.equal(await follow(50, 6), 1)
  world.lingering = 1
  await cluster.ask('pool-remove', { name: 'web' })
  t.equal(await follow(0, 6), 1)
  world.lingering = 0
  t.equal(await follow(0, 3), 0)
})

t.test('six weeks of load are replayed, with their forecasts and the cost of both months', async t => {
  const { cluster } = makeFleet({ budget: 0, idleSeconds: 600 })
  const connections = Array.from({ length: 42 * 288 }, (_, at) => (at % 288 < 144 ? '50' : '300'))
  const rows = (await cluster.ask('scale-simulate', {
    pool: 'web',
    connections,
    capacity: 100,
    everySeconds: 300
  })) as Rows
  t.ok(rows.length <= 1_000)
  t.match(rows.at(-1), { notes: [/of 3628800 s/] })
  t.ok(rows.some(({ reason }) => /by earlier (days|weeks)/.test(String(reason))))
  const spent = rows.map(row => Number(row['spent']))
  t.same(
    spent,
    spent.toSorted((one, other) => one - other)
  )
  await t.rejects(cluster.ask('scale-simulate', { pool: 'web', connections }), /need --every/)
})
