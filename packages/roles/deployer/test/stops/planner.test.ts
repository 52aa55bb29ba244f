/** How the planner carries out `app stop`, `app start` and `apply --no-start`. */
import t from 'tap'
import { RUN } from '../../src/kinds.ts'
import { Model } from '../model/model.ts'
import { revisionsOf, routeOf, serving, shop, startsOf } from '../model/shop.ts'

const ALL = ['db', 'web', 'worker']
const servicesIn = (events: readonly string[]): string[] => events.map(text => text.split('.')[1] ?? '')

t.test('the database stops last and starts first, and the migration does not run again', async t => {
  const model = await serving(shop(), 0)
  model.client.order({ stopped: ALL })
  await model.until(() => model.running.length === 0)
  t.equal(servicesIn(model.events).indexOf('db'), 4)
  model.killHolder()
  await model.wait(60_000)
  t.strictSame(
    model.problems.map(({ type, severity }) => `${type} ${severity}`),
    ['service-stopped info', 'service-stopped critical', 'service-stopped info']
  )
  t.strictSame([model.running, routeOf(model) !== undefined, model.maySleep], [[], true, true])

  model.client.order({ stopped: undefined, starting: ALL })
  await model.until(() => model.running.length > 0)
  t.strictSame(revisionsOf(model), ['shop.db.1'])
  await model.until(() => model.client.app.starting?.length === 0)
  t.strictSame([servicesIn(startsOf(model)).sort(), model.problems], [['db', 'web', 'web', 'web', 'worker'], []])
})

t.test('an application that has never started has only its volumes, and later gets its whole rollout', async t => {
  const model = new Model()
  model.client.apply(shop())
  model.client.order({ stopped: ALL })
  await model.wait(60_000)
  t.strictSame(
    model.log.ofKind('vm').map(({ name }) => name),
    ['volume.shop_data']
  )
  t.strictSame([routeOf(model), model.problems, model.maySleep], [undefined, [], true])

  model.client.order({ stopped: ['web', 'worker'], starting: ['db'] })
  await model.until(() => model.client.app.starting?.length === 0)
  t.strictSame([revisionsOf(model), model.client.app.serving], [['shop.db.1'], 0])

  model.client.order({ stopped: undefined })
  await model.reach('done')
  t.strictSame(servicesIn(startsOf(model)).sort(), ['db', 'migrate', 'web', 'web', 'web', 'worker'])
  t.equal(model.client.app.serving, 1)
})

t.test('a stop ends the run of a scheduled job, and no other follows', async t => {
  const model = await serving({ report: { job: true, image: 'endless', schedule: { cron: '* * * * *' } } }, 0)
  await model.until(() => model.running.length > 0)
  model.client.order({ stopped: ['report'] })
  await model.wait(150_000)
  t.strictSame([model.log.ofKind(RUN.name).map(row => row.definition['state']), model.replicas], [['cancelled'], []])
})
