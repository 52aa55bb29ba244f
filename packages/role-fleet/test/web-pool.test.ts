/**
 * Goal: a slow endpoint under rising load gets machines, with the reason, up to the budget, and loses them when the
 * load falls. Method: the role with reports of two balancers, and machines that answer 100 requests a second each.
 */

import { CONNECTIONS, WAITS } from '@hivemind/contracts'
import type { FeedRow, MemberRow, ResourceRow } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { FleetHolder } from '../src/holder.ts'
import { fleetRole } from '../src/index.ts'
import { ProviderDouble } from './provider-double.ts'

/** In the future, so that no timer of the harness fires. */
const START = Date.UTC(2090, 5, 1)
const POOL = {
  provider: 'hetzner', region: 'fsn1', size: 'cx22', image: 'debian-12', minimum: 1, maximum: 9, connections: 10,
  freeLow: 5, freeHigh: 8, idleSeconds: 10, drainSeconds: 5, price: 400, budget: 1_200, service: 'shop',
  slowSeconds: 10
}
const pool: ResourceRow = {
  id: 'pool-web',
  kind: 'pool',
  name: 'web',
  definition: POOL,
  tags: {},
  parent: '',
  keys: [],
  version: 1,
  changedIndex: 1
}
const BALANCERS = ['a', 'b']
type Rows = ReadonlyArray<Readonly<Record<string, unknown>>>

/** A fleet that `follow` brings so many steps further, while so many requests a second come. */
function makeFleet () {
  const provider = Object.assign(new ProviderDouble(), { price: async () => 400 })
  const world = {
    now: START, reports: 0, lateBalancer: '', passes: true, stepMs: 5_000, sshUsers: null as number | null
  }
  const role = fleetRole(
    new FleetHolder({ now: () => world.now, openProvider: async () => provider, notify: async () => false })
  )
  const cluster = harness(role, {
    config: { providers: { hetzner: { url: 'http://127.0.0.1:1' } } }, secrets: { 'fleet-user-data': '{{token}}' }
  })
  t.teardown(() => cluster.stop())
  cluster.apply({ resources: [pool] }).grant()

  const report = (origin: string, names: readonly string[], load: number): FeedRow => {
    const [medianMs, perSecond] = load > names.length * 100 ? [500, names.length * 100] : [50, load]
    const routes = [{ route: 'shop.test', requests: perSecond * 3, medianMs, baselineMs: 50 }]
    const served = world.passes ? names : []
    const open = Object.fromEntries(served.map(name => [name, load > 0 && !isDraining(name) ? 1 : 0]))
    return {
      topic: WAITS.name, origin, boot: 1, seq: origin === world.lateBalancer ? 1 : world.reports, at: 0,
      facts: { at: world.now, 'service/shop': { perSecond: perSecond / 2, routes }, 'open/shop/0': open }
    }
  }
  const isDraining = (name: string): boolean => cluster.written.flatMap(({ fact }) =>
    fact.type === 'resource-changed' && fact.body.name === name ? [fact.body.definition['state']] : []
  ).at(-1) === 'draining'
  const step = async (load: number): Promise<void> => {
    world.now += world.stepMs
    world.reports++
    const names = [...provider.instances.values()].map(({ machine }) => machine)
    const member = (name: string): MemberRow => ({
      id: `M-${name}`, name, addresses: [], reachable: true, publishes: BALANCERS.includes(name) ? [WAITS.name] : []
    })
    const { sshUsers: active } = world
    const connections = active === null ? [] : names.map((name): FeedRow => ({
      topic: CONNECTIONS.name, origin: `M-${name}`, boot: 1, seq: world.reports, at: 0, facts: { active, capacity: 10 }
    }))
    cluster.apply({
      members: [...BALANCERS, ...names].map(member),
      feeds: [...BALANCERS.map(name => report(`M-${name}`, names, load)), ...connections]
    })
    cluster.setSecret('fleet-user-data', '{{token}}')
    await cluster.settled()
  }
  const follow = async (load: number, steps: number): Promise<number> => {
    for (let at = 0; at < steps; at++) await step(load)
    return provider.instances.size
  }
  return { role, cluster, world, provider, follow }
}

t.test('machines follow the load up to the budget, and each decision can be replayed', async t => {
  const { cluster, follow } = makeFleet()
  t.equal(await follow(50, 6), 1)
  t.equal(await follow(150, 15), 2, 'a second one is enough')
  t.equal(await follow(900, 15), 3, 'the budget allows three')
  t.match(await cluster.ask('scale-status'), [{
    change: 'nothing', reason: /median 500 ms, baseline 50 ms, above 2 times that; .*(budget allows 0|helped by less)/
  }])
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

t.test('a pool that makes no sense is refused, also if it leaves out fields with defaults', async t => {
  const { role } = makeFleet()
  const view = { pools: [{ name: 'web', service: 'shop' }] }
  const check = (definition: object): string | null | undefined => role.checkResource?.({
    ...pool, name: 'other',
    definition: { provider: 'local', region: 'r', size: 's', image: 'i', maximum: 2, minimum: 1, ...definition }
  }, view, {})
  t.equal(check({}), null)
  t.equal(check({ service: 'api' }), null)
  t.match(check({ service: 'shop' }), /pool web is for service shop already/)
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
    fact.type === 'resource-changed' ? [fact.body.definition['reason']] : [])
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
  await t.rejects(cluster.ask('scale-announce', input), /is over/)
  await t.rejects(cluster.ask('scale-announce', { ...input, at: '0 8 * * *', machines: 10 }), /a maximum of 9 machines/)
  await cluster.ask('scale-withdraw', { pool: 'web', name: 'sale' })
  await t.rejects(cluster.ask('scale-withdraw', { pool: 'web', name: 'sale' }), /no announcement "sale"/)
  await Promise.all(['x', 'y'].map(async name =>
    await cluster.ask('scale-announce', { ...input, name, at: '0 8 * * *' })))
  t.match(await cluster.ask('scale-announcements'), [{ name: 'x' }, { name: 'y' }], 'none is lost')
})
