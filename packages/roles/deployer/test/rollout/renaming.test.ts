/** Volumes and routes that go to another service, in the model of a cluster. */
import t from 'tap'
import { ROUTE, revisionsOf, rollOut, routeOf, serving, version } from '../model/shop.ts'

const DISK = { volumes: [{ name: 'data', path: '/data' }] }
const API = { ...ROUTE, path: '/api' }

t.test('a renamed database starts after the old one stops, which stays if the new cannot start', async t => {
  const model = await serving({ db: DISK })
  await rollOut(model, { postgres: { ...DISK, image: 'huge' } })
  t.same(model.events, [])
  await rollOut(model, { postgres: DISK })
  t.same(model.events, ['end shop.db.1.1', 'start shop.postgres.3.1'])
})

t.test('a renamed database that fails has stopped before the old one starts again', async t => {
  const model = await serving({ db: DISK })
  await rollOut(model, { postgres: { ...DISK, image: 'unhealthy' } })
  t.same(model.events, ['end shop.db.1.1', 'start shop.postgres.2.1', 'end shop.postgres.2.1', 'start shop.db.1.1'])
})

t.test('a volume can pass to a service on which its previous owner depends', async t => {
  const model = await serving({ web: DISK })
  await rollOut(model, { db: DISK, web: { dependsOn: [{ service: 'db', condition: 'healthy' }] } })
  t.same(model.events, ['end shop.web.1.1', 'start shop.db.2.1', 'start shop.web.2.1'])
})

t.test('a database that is renamed again during its rollout never has two writers', async t => {
  const model = await serving({ db: DISK })
  model.client.apply({ postgres: DISK })
  await model.reach('watching')
  await rollOut(model, { pg: DISK })
  t.same(model.events, ['end shop.db.1.1', 'start shop.postgres.2.1', 'end shop.postgres.2.1', 'start shop.pg.3.1'])
})

t.test('services that a release puts on one volume run together', async t => {
  const model = await serving({ db: DISK })
  await rollOut(model, { db: DISK, backup: DISK })
  await rollOut(model, { db: DISK, backup: { ...DISK, ...version(3) } })
  t.same(model.events, ['start shop.backup.2.1', 'end shop.backup.2.1', 'start shop.backup.3.1'])
})

t.test('a renamed service takes over its route, and open requests finish', async t => {
  const model = await serving({ old: { routes: [ROUTE], container: { stopSeconds: 30 } } })
  model.balancer.requestMs = 20_000
  await rollOut(model, { next: { routes: [{ ...ROUTE, port: 80, test: 'GET /up' }] } })
  await model.wait(2_000)
  t.match(routeOf(model), { to: ['service:shop-next'], test: 'GET /up' })
  t.same([revisionsOf(model), model.balancer.failed], [['shop.next.2'], 0])
})

for (const [image, served] of [
  ['fails-test', ['shop.old.1']],
  ['errors', ['shop.old.1', 'shop.next.2']]
] as const) {
  t.test(`a renamed service with "${image}" is rolled back`, async t => {
    const model = await serving({ old: { routes: [ROUTE] } })
    await rollOut(model, { next: { routes: [ROUTE], image } })
    t.same([revisionsOf(model), [...model.balancer.served.keys()], model.balancer.failed], [['shop.old.1'], served, 0])
  })
}

t.test('a service that takes one of the routes of another is rolled back if it fails the test', async t => {
  const model = await serving({ web: { routes: [ROUTE, API] } })
  await rollOut(model, { web: { routes: [ROUTE] }, api: { routes: [API], image: 'fails-test' } })
  t.match(model.client.app.rollout?.failure, { service: 'api', reason: /test of its route/ })
  model.balancer.failed = 0
  await rollOut(model, { web: { routes: [ROUTE], ...version(3) }, api: { routes: [API] } })
  t.same([revisionsOf(model), model.balancer.failed], [['shop.api.3', 'shop.web.3'], 0])
})
