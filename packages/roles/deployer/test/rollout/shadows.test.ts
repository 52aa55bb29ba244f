/** Releases that are tried as shadows, in the model. */
import { SHADOW, volumeDefinition } from '@hivemind/contracts'
import t from 'tap'
import { copyIn } from '../../src/rollout/shadows/copies.ts'
import { listOf } from '../../src/state/snapshot.ts'
import type { Model } from '../model/model.ts'
import { FIRST, ROUTE, revisionsOf, serving, shop, version } from '../model/shop.ts'

const PROMOTE = { shadow: { promote: true } }
const leftOf = ({ log }: Model): readonly string[] =>
  log.rows.map(({ name }) => name).filter(name => name.includes('.shadow-'))
const realOf = ({ log }: Model): string =>
  JSON.stringify(log.rows.filter(({ tags, kind }) => tags['hivemind-app'] === 'shop' && kind !== SHADOW.name))
const reportOf = ({ log }: Model, name = 'shop.2') =>
  SHADOW.schema.parse(log.find(SHADOW.name, name)?.definition).report

t.test('a release that differs is stopped, its clone is deleted, and nothing real is touched', async t => {
  const model = await serving()
  const before = realOf(model)
  model.client.apply(shop({ web: { image: 'differs' } }), PROMOTE)
  await model.reach('done')
  t.match(model.client.app, { serving: 1, rollout: { outcome: 'shadowed', shadow: { verdict: 'different' } } })
  t.match(reportOf(model), { verdict: 'different', differences: [{ field: 'price' }] })
  t.same(model.events.slice(0, 2), ['copy volume.shop.shadow-2_data', 'start shop.shadow-2.db.1.1'])
  t.ok(model.events.includes('end shop.shadow-2.migrate.1.for-2'), 'the migration has run on the copy')
  t.same([model.running, leftOf(model), realOf(model), model.violations], [FIRST, [], before, []])
  await model.wait(1_000)
  t.match(model.problems, [{ type: 'release-stopped', cause: /price of GET/ }])
})

t.test('a release that is the same is rolled out only with promote, and after its clone has gone', async t => {
  const model = await serving()
  model.client.apply(shop({ web: version(2) }), { shadow: {} })
  await model.reach('done')
  t.match(model.client.app, { serving: 1, rollout: { outcome: 'shadowed', shadow: { verdict: 'same' } } })
  model.client.apply(shop({ web: version(3) }), PROMOTE)
  await model.reach('starting')
  t.same(leftOf(model), [])
  await model.reach('done')
  t.match(model.client.app, { serving: 3, rollout: { outcome: 'succeeded', shadow: { verdict: 'same' } } })
  t.same([reportOf(model)?.verdict, reportOf(model, 'shop.3')?.verdict, model.balancer.failed], ['same', 'same', 0])
})

t.test('a release that is the same but clearly slower is not promoted', async t => {
  const model = await serving()
  model.client.apply(shop({ web: { image: 'lags' } }), PROMOTE)
  await model.reach('done')
  t.match(model.client.app, { serving: 1, rollout: { outcome: 'shadowed', shadow: { verdict: 'same' } } })
  await model.wait(1_000)
  t.match(model.problems, [{ type: 'release-stopped', cause: /twice as long for GET/ }])
})

t.test('a route without requests keeps the verdict open, unless the order names the others', async t => {
  const routes = [ROUTE, { ...ROUTE, host: 'admin.example.com' }]
  const model = await serving(shop({ web: { routes } }), 0)
  model.client.apply(shop({ web: { routes, ...version(2) } }), PROMOTE)
  await model.reach('done')
  t.match(model.client.app.rollout?.shadow, { verdict: 'too little traffic', reason: /^shop.example.com: 0 of 50/ })
  model.client.apply(shop({ web: { routes, ...version(2) } }), { shadow: { routes: [ROUTE.host] } })
  await model.reach('shadowing')
  t.same(
    ['shop.3', 'shop.3.2'].map(name => model.log.find(SHADOW.name, name)?.definition['ignorePaths']),
    [[], ['/']]
  )
})

t.test(
  'a clone has no port and no way out, copies external volumes, and runs only the jobs of the rollout',
  async t => {
    const volumes = [
      { name: 'data', path: '/data' },
      { name: 'data', path: '/old', external: true as const }
    ]
    const drafts = (web = {}) => ({
      ...shop({ db: { volumes, ports: [{ published: 5_432, target: 5_432 }] }, web }),
      seed: { job: true }
    })
    const model = await serving({ web: { routes: [ROUTE] } })
    model.log.create('vm', 'volume.data', { ...volumeDefinition(64), installed: true }, { parent: 'c' })
    model.client.apply(drafts())
    await model.reach('done')
    model.client.apply(drafts(version(2)), PROMOTE)
    await model.reach('shadowing')
    t.match(model.log.ofKind('vm').filter(copyIn), [
      { parent: 'c', definition: { copy: { of: 'shop_data', count: 2 } } },
      { parent: 'c', definition: { copy: { of: 'data' }, disks: [{ sizeMiB: 64 }] } }
    ])
    const db = model.log.find('vm', 'shop.shadow-3.db.2.1')?.definition
    const networks = listOf<{ network: string }>(db?.['networks']).map(({ network }) => network)
    t.same([db?.['services'], networks], [[], ['shop.shadow-3.default.internal']])
    t.match(db, { replica: { names: ['db'], isClone: true } })
    t.same([leftOf(model).filter(name => name.includes('seed')), model.violations], [[], []])
  }
)

t.test('a clone whose migration fails leaves only its output, until the next release', async t => {
  const model = await serving()
  model.client.apply(shop({ migrate: { image: 'crashes' } }), PROMOTE)
  await model.reach('done')
  const replica = 'shop.shadow-2.migrate.2.for-2'
  t.match(model.client.app.rollout?.shadow, { verdict: 'failed', reason: /exit code 1/, replica })
  t.match(reportOf(model), { verdict: 'too little traffic', reason: /the clone has failed/ })
  t.same([leftOf(model), model.running], [[replica], FIRST])
  model.client.apply(shop())
  await model.until(() => leftOf(model).length === 0)
})

t.test('a clone that fails the test of its route has failed before its time is over', async t => {
  const model = await serving()
  model.client.apply(shop({ web: { image: 'fails-test' } }), { shadow: { seconds: 3_600 } })
  await model.reach('done')
  t.match(model.client.app.rollout?.shadow, { verdict: 'failed', reason: /gets no requests .* no candidate is ready/ })
})

t.test('the removal of its shadow ends a clone, also one that still starts', async t => {
  const model = await serving()
  model.client.apply(shop({ web: version(2) }), PROMOTE)
  await model.until(() => leftOf(model).length > 0)
  for (const row of model.log.ofKind(SHADOW.name)) model.log.remove(row)
  await model.reach('done')
  t.match(model.client.app, { serving: 1, rollout: { shadow: { reason: /stopped the shadow/ } } })
  t.same(leftOf(model), [])
})

t.test('a volume that cannot be copied ends the shadow before anything starts', async t => {
  const model = await serving()
  model.node('a').copyProblem = 'it needs 2 GiB more'
  model.client.apply(shop({ web: version(2) }), PROMOTE)
  await model.reach('done')
  t.match(model.client.app.rollout?.shadow, { verdict: 'failed', reason: /shop_data cannot be copied: it needs 2 GiB/ })
  t.same([leftOf(model), model.events], [[], ['copy volume.shop.shadow-2_data']])
})

t.test('another release, a rollback and a removal each end a shadow, and delete its clone', async t => {
  const model = await serving(shop(), 0)
  const { client } = model
  const orders = [
    () => client.apply(shop({ worker: version(3) })),
    () => client.rollback(3),
    () => client.order({ removing: true })
  ]
  for (const order of orders) {
    client.apply(shop({ web: version(2) }), PROMOTE)
    await model.reach('shadowing')
    order()
    await model.until(() => client.row === undefined || client.app.serving === client.app.wanted)
    await model.until(() => leftOf(model).length === 0)
    if (client.row !== undefined) t.match(reportOf(model, `shop.${client.app.wanted - 1}`), { reason: /a later order/ })
  }
  await model.until(() => revisionsOf(model).length === 0)
  t.same([model.log.ofKind(SHADOW.name), model.log.ofKind('vm').map(({ name }) => name)], [[], ['volume.shop_data']])
})
