/** Goal: a service with a volume is updated without a failed request, and shares the volume only where it may. */
import { APPLICATION_TAG, volumeDefinition } from '@hivemind/contracts'
import t from 'tap'
import { Deployer } from '../deployer.ts'
import type { Draft } from '../model/client.ts'
import type { Model } from '../model/model.ts'
import { ROUTE, revisionsOf, rollOut, routeOf, serving, uploads, version } from '../model/shop.ts'

const alone = (number: number): Draft => ({ routes: [ROUTE], ...uploads(false), ...version(number) })
const concurrent = (number: number): Draft => ({ ...alone(number), ...uploads(true) })
const harmIn = (model: Model): readonly unknown[] => [model.balancer.failed, model.violations, routeOf(model)?.['hold']]
const NO_HARM = [0, [], undefined]

t.test('requests wait while a service stops first, also if it is rolled back or renamed', async t => {
  const model = await serving({ web: alone(1) })
  model.balancer.requestMs = 3_000
  await rollOut(model, { web: alone(2) })
  t.same(model.events, ['end shop.web.1.1', 'start shop.web.2.1'])
  await rollOut(model, { web: { ...alone(3), image: 'crashes' } })
  t.same(revisionsOf(model), ['shop.web.2'])
  await rollOut(model, { site: alone(4) })
  t.same([revisionsOf(model), harmIn(model)], [['shop.site.4'], NO_HARM])
})

t.test('a websocket does not keep the service away for its whole grace period', async t => {
  const model = await serving({ web: { ...alone(1), container: { stopSeconds: 300 } } })
  model.balancer.requestMs = 3_600_000
  model.client.apply({ web: alone(2) })
  t.ok((await model.until(() => model.events.length > 0)) < 15_000)
})

t.test('no request waits for a lost node, or before the upgrade is finished', async t => {
  const model = await serving({ web: alone(1) })
  model.isUpgraded = false
  await rollOut(model, { web: alone(2) })
  model.isUpgraded = true
  model.node('a').cutPower(model.now)
  await model.wait(30_000)
  t.notMatch(model.trace.join(), /requests wait/)
})

t.test('a service starts first, on its node, once both revisions call the volume concurrent', async t => {
  const model = await serving({ web: alone(1) })
  await rollOut(model, { web: concurrent(2) })
  t.same(model.events.splice(0), ['end shop.web.1.1', 'start shop.web.2.1'])
  model.client.apply({ web: concurrent(3) }, { canaryPercent: 10 })
  await model.reach('canary')
  t.same(model.running, ['shop.web.2 on a', 'shop.web.3 on a'])
  model.client.order({ canaryPercent: undefined })
  await model.reach('done')
  await rollOut(model, { web: { ...alone(4), image: 'fails-test' } })
  t.same([revisionsOf(model), harmIn(model)], [['shop.web.3'], NO_HARM])
})

t.test('a concurrent volume stops its service for the conversion that its first backup needs', async t => {
  const model = await serving({ web: concurrent(1) })
  const volumes = [{ name: 'uploads', path: '/uploads', concurrent: true, backup: 'daily' } as const]
  await rollOut(model, { web: { ...concurrent(1), volumes } })
  t.same(model.events, ['end shop.web.1.1', 'start shop.web.2.1'])
})

t.test('the plan names the services that stop first', async t => {
  const deployer = new Deployer().finishUpgrade()
  const reader = { volumes: [{ name: 'other', path: '/other', readOnly: true }] }
  const linesFor = async (web: Draft): Promise<string> =>
    (await deployer.plan({ web, reader: { ...reader, ...version(2) } })).announcements?.join('\n') ?? ''
  t.match(
    (await deployer.plan({ web: alone(1) })).notes.join('\n'),
    /"concurrent: true" on a volume of plain files such as uploads, but never .*SQLite: web$/m
  )
  await deployer.deploy({ web: alone(1), reader })
  for (const name of ['uploads', 'other'])
    deployer.put('vm', `volume.shop_${name}`, volumeDefinition(), { [APPLICATION_TAG]: 'shop' })
  for (const web of [alone(2), concurrent(2)])
    t.equal(await linesFor(web), 'interrupts shop/web, which stops before it starts again')
  t.same((await deployer.plan({ site: alone(2), reader })).announcements, [
    'interrupts shop/site, which stops before it starts again',
    'stops and removes these services of shop: web'
  ])
  await deployer.deploy({ web: concurrent(2), reader })
  t.equal(await linesFor(concurrent(3)), '')
})
