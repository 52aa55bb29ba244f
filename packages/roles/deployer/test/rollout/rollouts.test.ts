/** What a rollout does, in the model of a cluster. Times are those of the model. */
import { type ReplicaFields, serviceSpec, volumeDefinition } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import t from 'tap'
import { clashesOf } from '../../src/releases/clashes.ts'
import { progressOf } from '../../src/rollout/progress.ts'
import { listOf } from '../../src/state/snapshot.ts'
import { ModelClient } from '../model/client.ts'
import { Model } from '../model/model.ts'
import { FIRST, ROUTE, revisionsOf, rollOut, routeOf, serving, shop, startsOf, version } from '../model/shop.ts'

t.test('a first release starts its services in the order of their dependencies, and spreads the replicas', async t => {
  const model = new Model()
  await rollOut(model, shop())
  const order = model.events.filter(text => !text.includes('worker')).map(text => text.replace(/\.1\..*/, ''))
  t.same([...new Set(order)], ['start shop.db', 'start shop.migrate', 'end shop.migrate', 'start shop.web'])
  t.same(model.running, FIRST)
  t.match(model.client.app, { serving: 1, rollout: { outcome: 'succeeded' } })
  const groups = [{ weight: 100, instances: { length: 3 } }]
  t.match(routeOf(model), { to: ['service:shop-web'], test: 'GET /healthz', groups })
})

t.test('an update runs the migration once, fails no request, and leaves the other services alone', async t => {
  const model = await serving()
  await rollOut(model, shop({ web: version(2) }))
  t.same(startsOf(model).slice(0, 1), ['start shop.migrate.1.for-2'])
  t.same(startsOf(model).slice(1).sort(), ['start shop.web.2.1', 'start shop.web.2.2', 'start shop.web.2.3'])
  t.same([revisionsOf(model), model.balancer.failed], [['shop.db.1', 'shop.web.2', 'shop.worker.1'], 0])
})

t.test('a migration runs neither for a service that does not depend on it, nor for a rollback', async t => {
  const model = await serving()
  await rollOut(model, shop({ worker: version(2) }))
  await rollOut(model, shop({ worker: version(2), web: version(3) }))
  model.client.rollback(1)
  await model.reach('done')
  t.same(
    startsOf(model).filter(text => text.includes('migrate')),
    ['start shop.migrate.1.for-3']
  )
  t.same(model.running, FIRST)
})

t.test('an old replica is stopped after its open requests, and at the latest after the grace period', async t => {
  const web = (number: number) => ({
    web: { routes: [ROUTE], container: { command: [String(number)], stopSeconds: 30 } }
  })
  const model = await serving(web(1))
  model.balancer.requestMs = 20_000
  await rollOut(model, web(2))
  t.equal(model.balancer.failed, 0)
  model.balancer.requestMs = 3_600_000
  await rollOut(model, web(3))
  t.same([revisionsOf(model), model.balancer.failed], [['shop.web.3'], 1])
})

t.test('the worker of a failed release stops although the old worker is still in its grace period', async t => {
  const model = await serving(shop({ worker: { image: 'stops-slowly', container: { stopSeconds: 300 } } }))
  await rollOut(model, shop({ web: { image: 'errors' }, worker: version(2) }))
  t.same(
    model.events.filter(text => text.includes('worker')),
    ['start shop.worker.2.1', 'start shop.worker.1.2', 'end shop.worker.2.1']
  )
  await model.wait(300_000)
  t.match(
    model.running.filter(text => text.includes('worker')),
    { length: 1, 0: /^shop.worker.1 / }
  )
})

for (const [image, reason] of [
  ['crashes', /exit code 1/],
  ['unhealthy', /health check/],
  ['unstartable', /no such program/],
  ['fails-test', /test of its route: balancer lb: status 500/]
] as const) {
  t.test(`a version that is "${image}" gets no request, and all services go back`, async t => {
    const model = await serving()
    await rollOut(model, shop({ web: { image }, db: version(2), worker: version(2) }))
    const { serving: release, rollout } = model.client.app
    t.match([release, rollout], [1, { outcome: 'rolled-back', failure: { service: 'web', reason } }])
    t.same([model.running, [...model.balancer.served.keys()], model.balancer.failed], [FIRST, ['shop.web.1'], 0])
    const kept = model.log.find('vm', rollout?.failure?.replica ?? '')
    t.equal(kept?.definition['wanted'], 'stopped', 'its output is kept')
    t.match(model.problems, [{ type: 'release-failed', remedy: /app logs shop web/ }])
    await rollOut(model, shop({ web: version(3) }))
    await model.wait(5_000)
    t.same([model.replicas.length, model.problems], [6, []], 'five replicas, and the last job for its output')
  })
}

for (const [image, load] of [
  ['errors', 2],
  ['errors', 200],
  ['slow', 20]
] as const) {
  t.test(`a version with "${image}" at ${load} requests a second is rolled back within a minute`, async t => {
    const model = await serving(shop(), load)
    t.ok((await rollOut(model, shop({ web: { image } }))) < 60_000)
    t.match(model.client.app.rollout, { outcome: 'rolled-back', failure: { reason: /^route shop.example.com: / } })
    t.same([model.running, model.balancer.failed], [FIRST, 0])
    t.notMatch(model.events.join(), /start shop\.web\.1/, 'the old replicas have never stopped')
  })
}

t.test('a version whose requests all hang is not mistaken for one that gets no requests', async t => {
  const model = await serving()
  model.client.apply(shop({ web: { image: 'very-slow' } }))
  t.ok((await model.reach('returning')) < 60_000)
})

t.test('a failed migration ends the release before anything that follows it starts', async t => {
  const model = await serving()
  await rollOut(model, shop({ migrate: { image: 'crashes' }, web: version(2) }))
  t.same(startsOf(model), ['start shop.migrate.2.for-2'])
  t.match(model.client.app.rollout?.failure, { service: 'migrate', replica: 'shop.migrate.2.for-2' })
})

t.test('a migration whose node is lost is not repeated', async t => {
  const model = await serving({ migrate: { job: true } })
  model.client.apply({ migrate: { job: true, ...version(2) } })
  await model.until(() => model.events.length > 0)
  model.node('a').cutPower(model.now)
  await model.reach('done')
  t.same(startsOf(model), ['start shop.migrate.2.for-2'])
  t.match(model.client.app.rollout?.failure?.reason, /may have done a part of its work/)
})

t.test('a release that is ordered during a migration lets that end before it begins its own', async t => {
  const model = await serving()
  model.client.apply(shop({ web: version(2) }))
  await model.until(() => model.events.length > 0)
  await rollOut(model, shop({ web: version(3) }))
  t.same(model.events.slice(0, 3), [
    'start shop.migrate.1.for-2',
    'end shop.migrate.1.for-2',
    'start shop.migrate.1.for-3'
  ])
  t.same(revisionsOf(model), ['shop.db.1', 'shop.web.3', 'shop.worker.1'])
})

t.test('a service with a volume stops first, but keeps running if its successor cannot start', async t => {
  const model = await serving()
  await rollOut(model, shop({ db: { image: 'huge' } }))
  t.same(model.events, [])
  t.match(model.client.app.rollout?.failure, { replica: '', reason: /it has no node/ })
  await rollOut(model, shop({ db: version(3) }))
  t.same(model.events, ['end shop.db.1.1', 'start shop.db.3.1'])
})

t.test('a first release that fails leaves its volume and the output, and no route', async t => {
  const model = new Model()
  await rollOut(model, shop({ web: { image: 'fails-test' } }))
  await model.wait(5_000)
  t.match(model.client.app, { serving: 0, rollout: { outcome: 'failed' } })
  t.same([model.running, model.log.ofKind('route')], [[], []])
  const kept = model.client.app.rollout?.failure?.replica
  t.same(
    model.log.ofKind('vm').map(({ name }) => name),
    ['volume.shop_data', kept]
  )
  t.match(progressOf(model.view, 'shop'), [{ service: 'web', state: 'failed' }])
})

t.test('a canary gets its share until it is promoted, and a worker waits for that', async t => {
  const model = await serving(shop(), 100)
  model.client.apply(shop({ web: version(2), worker: version(2) }), { canaryPercent: 10 })
  await model.reach('canary')
  await model.wait(60_000)
  t.equal(Math.round((model.balancer.served.get('shop.web.2') ?? 0) / 600), 1, 'a tenth of 6,000 requests')
  t.same(
    progressOf(model.view, 'shop')
      .map(({ service, state }) => `${service} ${state}`)
      .sort(),
    ['db unchanged', 'migrate finished', 'web canary', 'worker waiting']
  )
  model.client.order({ canaryPercent: undefined })
  await model.reach('done')
  t.same([revisionsOf(model), model.balancer.failed], [['shop.db.1', 'shop.web.2', 'shop.worker.2'], 0])
})

t.test('a canary with errors goes back by itself', async t => {
  const model = await serving(shop(), 100)
  model.client.apply(shop({ web: { image: 'errors' } }), { canaryPercent: 10 })
  await model.reach('done')
  t.same([model.client.app.rollout?.outcome, model.running], ['rolled-back', FIRST])
})

t.test('ports are open to private networks only, and what people set on a route stays', async t => {
  const drafts = (isPublic: boolean) => ({
    web: { routes: [ROUTE], ports: [{ published: 5432, target: 1, public: isPublic }] }
  })
  const model = await serving(drafts(false))
  t.match(routeOf(model, 'tcp-5432'), { host: 'tcp:5432', allow: ['10.0.0.0/8'] })
  for (const row of model.log.ofKind('route').filter(({ name }) => name === ROUTE.host))
    model.log.change(row, { rate: '5/s', capacity: 80, allow: ['192.0.2.0/24'] })
  await rollOut(model, drafts(true))
  t.equal(routeOf(model, 'tcp-5432')?.['allow'], undefined)
  t.match(routeOf(model), { rate: '5/s', capacity: 80, allow: ['192.0.2.0/24'] })
})

t.test('a port of UDP gets a route and a service of its own', async t => {
  const port = { published: 5353, target: 53 }
  const model = await serving({ web: { ports: [port, { ...port, protocol: 'udp' }] } })
  const [replica] = model.log.ofKind('vm').filter(({ definition }) => definition['replica'] !== undefined)
  const [tcp, udp] = listOf<{ name: string }>(replica?.definition['services'])
  t.same(
    [tcp, udp],
    [
      { name: tcp?.name, port: 53 },
      { name: udp?.name, port: 53, protocol: 'udp' }
    ]
  )
  t.match(routeOf(model, 'udp-5353'), { host: 'udp:5353', to: [`service:${udp?.name}`], allow: ['10.0.0.0/8'] })
})

t.test('only a replica in a shared network reserves the names of its application', async t => {
  const shared = { networks: [{ name: 'back' }], runtime: { networkNames: { back: 'backend' } } }
  const model = await serving({ web: shared, db: { container: { aliases: ['sql'] } } })
  const reserved = (name: string) =>
    (model.log.find('vm', name)?.definition['replica'] as ReplicaFields | undefined)?.reservedNames?.toSorted()
  t.same([reserved('shop.web.1.1'), reserved('shop.db.1.1')], [['db', 'sql', 'web'], undefined])
  await rollOut(model, { web: shared, cache: {} })
  t.same([reserved('shop.web.1.1'), startsOf(model)], [['cache', 'web'], ['start shop.cache.2.1']])
})

t.test('an external volume is mounted and marked, and never created, resized or removed', async t => {
  const model = new Model()
  const volumes = () => model.log.ofKind('vm').filter(({ name }) => name.startsWith('volume.'))
  model.client.apply({ db: { volumes: [{ name: 'old', path: '/data', external: true, sizeMiB: 9_000 }] } })
  await model.wait(3_000)
  t.same(model.log.ofKind('vm'), [])
  model.log.create('vm', 'volume.old', volumeDefinition())
  await model.reach('done')
  t.match(model.log.find('vm', 'shop.db.1.1')?.definition, { volumes: [{ name: /^old$/ }] })
  model.client.order({ removing: true })
  await model.until(() => model.client.row === undefined)
  t.same(
    volumes().map(({ name, definition, tags }) => [name, definition['disks'], tags]),
    [['volume.old', volumeDefinition().disks, { 'hivemind-admin-only': 'true' }]]
  )
})

t.test('a removed application leaves only its volumes, and another application as it is', async t => {
  const model = await serving()
  new ModelClient(model.log, 'blog').apply({ web: {} })
  model.client.order({ removing: true })
  await model.until(() => model.client.row === undefined)
  const left = model.log.rows.filter(({ kind }) => !kind.startsWith('hivemind-')).map(({ name }) => name)
  t.same(left.sort(), ['blog.default', 'blog.web.1.1', 'volume.shop_data'])
  await model.wait(130_000)
  t.same(model.problems, [], 'the volumes are no unfinished removal')
})

t.test('an application whose revision is missing is left as it is', async t => {
  const model = await serving()
  for (const row of model.log.ofKind('hivemind-revision').slice(0, 1)) model.log.remove(row)
  await model.wait(20_000)
  t.match([model.running, model.problems], [FIRST, [{ type: 'app-unreadable' }]])
})

t.test('resources of other owners are reported before a rollout, and are never taken over', async t => {
  const model = new Model()
  model.log.create('vm', 'volume.shop_data', { driver: 'hivemind-volume' })
  model.log.create('route', ROUTE.host, {}, { keys: [`route-${ROUTE.host}/`] })
  const drafts = shop({ worker: { pool: 'none' } })
  const services = Object.entries(drafts).map(([name, one]) => ({
    name,
    spec: serviceSpec.parse({ image: 'good', ...one })
  }))
  t.match(clashesOf(model.view, 'shop', services), [
    /db: vm\/volume.shop_data exists/,
    /web: route\/shop.example.com exists/,
    /worker: there is no pool none/
  ])
  model.log.create('pool', 'web', { service: '' })
  const web = { name: 'web', spec: serviceSpec.parse({ image: 'good', routes: [ROUTE], pool: 'web' }) }
  t.match(clashesOf(model.view, 'shop', [web]).join(), /pool change web --minimum 1/)
  await rollOut(model, drafts)
  t.match(model.client.app.rollout?.failure?.reason, /has no vm\/volume.shop_data/)
  t.same([model.events, routeOf(model)], [[], {}])
})

t.test('planning ten times as many services reads about ten times as much', async t => {
  const [few = 0, many = 0] = await Promise.all(
    [20, 200].map(async count => {
      const model = new Model()
      model.client.apply(
        Object.fromEntries(
          Array.from({ length: count }, (_, at) => [
            `s${at}`,
            {
              routes: [{ ...ROUTE, host: `s${at}.example.com` }],
              dependsOn: at === 0 ? [] : [{ service: 's0', condition: 'started' }]
            }
          ])
        )
      )
      await model.reach('watching')
      let reads = 0
      const get = (row: ResourceRow, field: string | symbol): unknown => {
        reads++
        return Reflect.get(row, field)
      }
      progressOf({ ...model.view, resources: model.log.rows.map(row => new Proxy(row, { get })) }, 'shop')
      return reads
    })
  )
  t.ok(many < 12 * few, `${few} and ${many} reads`)
})

t.test('a guest that awaits confirmation is reported with every admin-only volume that it would keep', async t => {
  const model = await serving({ web: { rights: { privileged: true } } }, 0)
  const volumes = [{ name: 'keys' }, { name: 'logs' }]
  for (const { name } of volumes)
    model.log.create('vm', `volume.${name}`, { driver: 'hivemind-volume' }, { tags: { 'hivemind-app': 'shop' } })
  model.log.create('vm', 'reader', { volumes })
  const problem = () => model.problems.find(({ type }) => type === 'guest-unconfirmed')
  await model.until(() => problem() !== undefined)
  t.match(problem()?.cause, /keys and .*logs of the admin-only/)
})
