/** How replicas follow nodes, pools and `app scale`, in the model of a cluster. Times are those of the model. */
import t from 'tap'
import { progressOf } from '../../src/rollout/progress.ts'
import { TAGS } from '../../src/state/names.ts'
import type { Draft } from '../model/client.ts'
import { Model } from '../model/model.ts'
import { FIRST, ROUTE, rollOut, serving, shop, startsOf, version } from '../model/shop.ts'

const DISK = { volumes: [{ name: 'data', path: '/data' }] }

t.test('the replica of a lost node serves elsewhere within 30 s, and ends when its node returns', async t => {
  const model = await serving()
  model.node('b').downSince = model.now
  const serves = (): number =>
    progressOf(model.view, 'shop')
      .find(({ service }) => service === 'web')
      ?.replicas.filter(({ state, node }) => state === 'serving' && node !== 'b').length ?? 0
  t.ok((await model.until(() => serves() === 3)) < 30_000)
  await model.wait(10_000)
  model.node('b').downSince = null
  await model.wait(5_000)
  t.same([model.running.filter(text => text.endsWith('b')), model.replicas.length], [[], 6])
})

t.test('a service whose volume is on a lost node waits for it, and is a problem', async t => {
  const model = await serving()
  model.node('a').cutPower(model.now)
  await model.wait(60_000)
  t.same(
    model.replicas.filter(({ tags }) => tags[TAGS.service] === 'db').map(({ name }) => name),
    ['shop.db.1.1']
  )
  t.match(model.problems, [
    { type: 'replicas-missing', object: 'app/shop/db', severity: 'critical', remedy: /volumes are on a/ }
  ])
  t.notMatch(model.problems[0]?.remedy, /--empty/, 'the node still has the data')
})

t.test('the deployer may sleep while all is well, but not in a rollout or while a replica is missing', async t => {
  const model = await serving()
  t.ok(model.maySleep)
  model.client.apply(shop({ web: version(2) }))
  await model.reach('watching')
  t.notOk(model.maySleep)
  await model.until(() => model.maySleep)
  t.equal(model.client.app.rollout?.phase, 'done')
  model.node('a').cutPower(model.now)
  await model.wait(600_000)
  t.notOk(model.maySleep)
})

t.test('an update of a service with a volume fails if its node is lost between the two revisions', async t => {
  const model = await serving({ db: DISK })
  model.client.apply({ db: { ...DISK, ...version(2) } })
  await model.until(() => model.events.length > 0)
  model.node('a').cutPower(model.now)
  await model.reach('returning')
  model.node('a').downSince = null
  await model.reach('done')
  t.same(model.running, ['shop.db.1 on a'])
})

t.test('a service that gets its first volume does not wait for an old replica on a lost node', async t => {
  const model = await serving({ db: {} })
  model.node('a').cutPower(model.now)
  await model.wait(6_000)
  await rollOut(model, { db: DISK })
  t.same([model.client.app.serving, model.running], [2, ['shop.db.2 on b']])
})

t.test('the time without a quorum fails no release', async t => {
  const model = await serving({ web: {} })
  model.client.apply({ web: version(2) })
  await model.until(() => model.events.length > 0)
  model.loseQuorum(600_000)
  await model.reach('done')
  t.equal(model.client.app.serving, 2)
})

t.test('a service that has done its work is not run again when its node is drained', async t => {
  const model = await serving({ setup: {} })
  const exit = { run: 1, code: 0, outcome: 'finished' }
  for (const row of model.replicas) model.log.change(row, { wanted: 'stopped', ready: false, exit })
  model.node('a').isDraining = true
  await model.wait(15_000)
  t.same(startsOf(model), [])
  t.equal(progressOf(model.view, 'shop')[0]?.state, 'finished')
})

t.test('old replicas keep running until their dependents with "restart: true" are replaced', async t => {
  const front: Draft = { routes: [ROUTE], dependsOn: [{ service: 'web', condition: 'started', restart: true }] }
  const model = await serving({ web: {}, front })
  model.client.apply({ web: version(2), front: { ...front, ...version(2) } })
  await model.reach('finishing')
  t.same(model.events, ['start shop.web.2.1', 'start shop.front.2.1'])
})

t.test('a replica leaves a drained node once its successor serves', async t => {
  const model = await serving({ web: { routes: [ROUTE] } })
  model.node('a').isDraining = true
  await model.wait(15_000)
  t.same([model.events, model.running], [['start shop.web.1.2', 'end shop.web.1.1'], ['shop.web.1 on b']])
  t.equal(model.balancer.failed, 0)
})

t.test('a balancer that is stuck does not end the wait for one that is only late', async t => {
  const model = await serving()
  model.hasStuckBalancer = true
  await model.wait(30_000)
  model.balancerPausedUntil = model.now + 14_000
  model.client.order({ scale: { web: 2 } })
  await model.until(() => model.running.length === 4)
  t.ok(model.now > model.balancerPausedUntil)
})

t.test('a revision whose replicas are all on spare machines does not take over untested', async t => {
  const model = await serving({ web: { routes: [ROUTE] } }, 0)
  model.balancer.spares.add('a')
  await rollOut(model, { web: { routes: [ROUTE], ...version(2) } })
  t.match(model.client.app.rollout?.failure?.reason, /no other replica has passed the test/)
  await rollOut(model, { web: { routes: [ROUTE], replicas: 2, ...version(3) } })
  t.equal(model.client.app.serving, 3)
})

t.test('scaling restarts no replica, and keeps them spread', async t => {
  const model = await serving()
  for (const web of [6, 3]) {
    model.client.order({ scale: { web } })
    await model.wait(15_000)
  }
  t.same([startsOf(model).length, model.running, model.balancer.failed], [3, FIRST, 0])
})

t.test('each machine of a pool gets a replica, and the pool follows the service while it is named', async t => {
  const model = new Model()
  model.log.create('pool', 'web', { service: '', scaleBy: 'none', minimum: 1 })
  await rollOut(model, { web: { routes: [ROUTE], pool: 'web' } })
  t.same(model.running, ['shop.web.1 on a'])
  t.same(model.log.find('pool', 'web')?.definition, { service: 'shop-web', minimum: 1 })
  for (const row of model.log.ofKind('pool')) model.log.change(row, { sizes: ['large=4'] })
  model.load = 20
  for (const name of ['m1', 'm2'])
    model.log.create('machine', model.addNode(name).name, { pool: 'web', state: 'joined' })
  await model.wait(15_000)
  t.same(model.running, ['shop.web.1 on m1', 'shop.web.1 on m2'])
  for (const row of model.log.ofKind('machine').slice(1)) model.log.change(row, { state: 'draining' })
  await model.wait(15_000)
  t.same([model.running, model.balancer.failed], [['shop.web.1 on m1'], 0])
  await rollOut(model, { web: { routes: [ROUTE] } })
  t.same(model.log.find('pool', 'web')?.definition, { service: '', scaleBy: 'none', minimum: 1 })
})

t.test('old replicas run on for a balancer whose agent has just gone away, but not for a dead one', async t => {
  const model = await serving({ web: { routes: [ROUTE] } })
  Object.assign(model, { hasStuckBalancer: true, isStuckBalancerAway: true })
  model.client.apply({ web: { routes: [ROUTE], ...version(2) } })
  await model.wait(55_000)
  t.same(model.events, ['start shop.web.2.1'])
  await model.reach('done')
  model.client.apply({ web: { routes: [ROUTE], ...version(3) } })
  await model.wait(25_000)
  t.same(model.running, ['shop.web.3 on a'])
})
