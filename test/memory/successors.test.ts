/**
 * Goal: a new replica waits only for memory that its service really needs, and `stop-first` lends it that of its
 * predecessor. Method: the deployer and the scheduler in a seeded model with late reports.
 *
 * Roles: deployer, hypervisor.
 */
import t from 'tap'
import { ROUTE, revisionsOf, rollOut, version } from '../../packages/roles/deployer/test/model/shop.ts'
import { MemoryModel, OFFERED_MIB } from './memory-model.ts'

const web = (number: number, replicas: number) => ({ runtime: {}, replicas, routes: [ROUTE], ...version(number) })

async function serving(replicas: number, mib: number): Promise<MemoryModel> {
  const model = new MemoryModel(1)
  model.sizesMiB.set('web', mib)
  await rollOut(model, { web: web(1, replicas) })
  await model.wait(60_000)
  return model
}

async function afterFalseReport(replicas: number): Promise<MemoryModel> {
  const model = await serving(replicas, 20)
  model.claimsMiB.set('a', 60_000)
  await model.wait(30_000)
  model.node('a').cutPower(model.now)
  await model.wait(300_000)
  return model
}

t.test('the last report of a lost node holds until that node is removed', async t => {
  const model = await afterFalseReport(1)
  t.strictSame(model.running, [])
  model.nodes.shift()
  for (const row of model.replicas.filter(({ parent }) => parent === 'a')) model.log.change(row, {}, '')
  await model.wait(30_000)
  t.strictSame(model.running, ['shop.web.1 on b'])
})

t.test('it is not passed on to the revision of a restart', async t => {
  const model = await afterFalseReport(1)
  await rollOut(model, { web: web(2, 1) })
  t.strictSame(revisionsOf(model), ['shop.web.2'])
})

t.test('a living replica of the same revision overrides it', async t => {
  t.equal((await afterFalseReport(2)).running.length, 2)
})

t.test('a replica that was ordered during a spike starts when the spike is over', async t => {
  const model = await serving(5, 20)
  model.client.order({ scale: { web: 15 } })
  await model.wait(60_000)
  for (const { name } of model.nodes) model.claimsMiB.set(name, 600)
  await model.wait(30_000)
  model.client.order({ scale: { web: 16 } })
  await model.wait(30_000)
  t.equal(model.running.length, 15)
  model.claimsMiB.clear()
  await model.wait(60_000)
  t.equal(model.running.length, 16)
})

t.test('an update that does not fit names stop-first, with which it passes or goes back', async t => {
  const model = await serving(15, 80)
  await rollOut(model, { web: web(2, 15) })
  t.match(model.client.app.rollout?.failure?.reason, /update_config.order: stop-first.*largest: shop\/web/)
  t.strictSame(revisionsOf(model), ['shop.web.1'])
  model.load = 20
  await rollOut(model, { web: { ...web(3, 15), stopsFirst: true, image: 'crashes' } })
  t.strictSame([revisionsOf(model), model.running.length], [['shop.web.1'], 15])
  await model.wait(60_000)
  await rollOut(model, { web: { ...web(4, 15), stopsFirst: true } })
  t.strictSame([revisionsOf(model), model.running.length], [['shop.web.4'], 15])
  t.strictSame([model.violations, model.balancer.failed], [[], 0])
  t.ok(model.mostUsedMiB <= OFFERED_MIB)
})

t.test('a stop-first update that fails its test has ended before the old revision starts again', async t => {
  const model = await serving(1, 80)
  model.events.length = 0
  await rollOut(model, { web: { ...web(2, 1), stopsFirst: true, image: 'fails-test' } })
  t.strictSame(model.events, ['end shop.web.1.1', 'start shop.web.2.1', 'end shop.web.2.1', 'start shop.web.1.1'])
})
