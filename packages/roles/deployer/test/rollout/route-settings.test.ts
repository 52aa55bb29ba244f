/** Goal: a route follows the settings of its file, and gets back what they have replaced. */
import { APPLICATION_TAG, type ApplicationSettings, PRIVATE_NETWORKS, routeKey } from '@hivemind/contracts'
import t from 'tap'
import { sha256 } from '../../src/state/names.ts'
import { Deployer } from '../deployer.ts'
import type { Drafts } from '../model/client.ts'
import { ROUTE, rollOut, routeOf, serving, uploads } from '../model/shop.ts'

const having = (settings?: ApplicationSettings, isPublic = true): Drafts => ({
  web: { routes: [{ ...ROUTE, public: isPublic, ...(settings && { settings }) }] }
})

t.test('a setting that was made by hand returns when the file no longer overrides it', async t => {
  const model = await serving(having())
  const settings = (): readonly unknown[] => ['allow', 'bodyMiB', 'rate'].map(name => routeOf(model)?.[name])
  for (const row of model.log.ofKind('route')) model.log.change(row, { allow: ['10.0.0.1'], rate: '5/s' })
  const before = settings()
  await rollOut(model, having({ allow: ['10.0.0.2'], bodyMiB: 7 }))
  t.same(settings(), [['10.0.0.2'], 7, '5/s'])
  await rollOut(model, having())
  t.same(settings(), before)
})

t.test('a private route is private again without its allow', async t => {
  const model = await serving(having({ allow: ['192.0.2.1'] }, false))
  t.same(routeOf(model)?.['allow'], ['192.0.2.1'])
  await rollOut(model, having(undefined, false))
  t.same(routeOf(model)?.['allow'], PRIVATE_NETWORKS)
})

t.test('a release is rolled back if the balancers refuse its settings', async t => {
  const model = await serving(having())
  model.balancer.refusalOf = ({ definition }) => ('allow' in definition ? 'a directive would override it' : '')
  await rollOut(model, having({ allow: ['192.0.2.1'] }))
  t.match(model.client.app.rollout, { outcome: 'rolled-back', failure: { reason: /a directive would override it/ } })
  t.equal(routeOf(model)?.['allow'], undefined)
})

t.test('the plan refuses settings that clash with those of route change', async t => {
  const deployer = new Deployer().finishUpgrade()
  const keys = [routeKey({ host: ROUTE.host, path: '/' }, sha256)]
  deployer.put('route', ROUTE.host, { streaming: true }, { [APPLICATION_TAG]: 'shop' })
  deployer.role.apply({ resources: deployer.rows('route').map(row => ({ ...row, keys })) })
  t.match((await deployer.plan(having({ cache: '1m' }))).refusals, [/streamed responses cannot be cached/])
  t.same((await deployer.plan(having({ cache: '1m', streaming: false }))).refusals, [])
})

t.test('settings and concurrent volumes are refused until the upgrade is finished', async t => {
  for (const services of [having({ bodyMiB: 1 }), { web: uploads(true) }])
    t.match((await new Deployer().plan(services)).refusals, [/hivemind upgrade finish/])
})
