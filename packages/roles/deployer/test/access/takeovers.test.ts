/** Goal: a route moves to another application only by an order with rights to both, and is never absent or open. */
import { accessIn, audienceOf, parseMatch, ROUTE_ACCESS, RUNTIME_OPTIONS, routeKey } from '@hivemind/contracts'
import t from 'tap'
import { APP, RELEASE } from '../../src/kinds.ts'
import { sha256, TAGS, usersSecretName } from '../../src/state/names.ts'
import { ADMIN, changesIn, Deployer, lossesOf, OPERATOR } from '../deployer.ts'
import { type Draft, ModelClient } from '../model/client.ts'
import { Model } from '../model/model.ts'
import { rollOut, routeOf, version } from '../model/shop.ts'

const at = (match: string, fields: object = {}) => ({ ...parseMatch(match), port: 80, test: 'GET /', ...fields })
const SITE = { web: { routes: [at('a.test')] } }

/** The application `old` serves a.test. The model's own client is that of `shop`. */
async function oldSite(fields: object = {}, seed = 1) {
  const model = new Model(seed)
  const old = new ModelClient(model.log, 'old')
  old.apply({ web: { routes: [at('a.test', fields)] } })
  await model.until(() => old.app.rollout?.phase === 'done')
  return { model, old }
}

/** @returns the states in which the balancer has had a.test */
async function take(model: Model, web: Draft, client = model.client, from = 'old'): Promise<string[]> {
  const states = new Set<string>()
  client.apply({ web }, { takes: { from, routes: ['a.test', 'a.test_api'], isByAdmin: false } })
  await model.until(() => {
    const { definition = {} } = model.balancer.routes.find(({ name }) => name === 'a.test') ?? {}
    const isEmpty = !/"instances":\["/.test(JSON.stringify(definition))
    states.add(`${isEmpty ? 'nothing' : definition['to']} for ${audienceOf(accessIn(definition))}`)
    return client.app.rollout?.release === client.app.wanted && client.app.rollout.phase === 'done'
  })
  return [...states]
}

const routeNames = ({ log }: Model): string[] =>
  log
    .ofKind('route')
    .map(({ name }) => name)
    .sort()

t.test('a route keeps its networks, and has its new password before its new replicas, despite crashes', async t => {
  for (let seed = 1; seed <= 5; seed++) {
    const { model } = await oldSite({ public: false, settings: { bodyMiB: 7, cache: '1m' } }, seed)
    model.fault = () => (model.random() < 0.2 ? 'holder' : model.random() < 0.1 ? 'leader' : null)
    t.strictSame(await take(model, { routes: [at('a.test', { auth: 'staff', settings: { cache: '1m' } })] }), [
      'service:old-web for private networks',
      'service:old-web for users with a password in private networks',
      'service:shop-web for users with a password in private networks'
    ])
    const { bodyMiB, purges } = routeOf(model, 'a.test') ?? {}
    t.strictSame([bodyMiB, purges, routeNames(model)], [undefined, [{ path: '/', number: 1 }], ['a.test']])
  }
})

t.test('a new path below a route that moves gets the password of that route', async t => {
  const { model } = await oldSite()
  for (const row of model.log.ofKind('route')) model.log.change(row, { auth: 'nginx.staff' })
  await take(model, { routes: [at('a.test'), at('a.test/api')] })
  t.has(routeOf(model, 'a.test_api'), { to: ['service:shop-web'], auth: 'nginx.staff' })
})

t.test('a release that fails the test of the route takes nothing', async t => {
  const { model } = await oldSite()
  const before = model.log.ofKind('route')
  await take(model, { image: 'fails-test', routes: [at('a.test'), at('a.test/api')] })
  t.strictSame([model.client.app.rollout?.outcome, model.log.ofKind('route')], ['failed', before])
})

t.test('the former owner goes on without the route, and gets it back only by an order', async t => {
  const { model, old } = await oldSite({ settings: { allow: ['192.0.2.0/24'] } })
  await take(model, SITE.web)
  old.order({ scale: { web: 2 } })
  await model.until(() => model.replicas.filter(({ definition }) => definition['ready']).length === 3)
  t.strictSame(await take(model, { ...SITE.web, ...version(2) }, old, 'shop'), [
    'service:shop-web for the networks of allow',
    'service:old-web for the networks of allow'
  ])
  old.order({ removing: true })
  await model.wait(60_000)
  t.strictSame([routeNames(model), model.client.app.ceded, model.problems], [[], ['a.test'], []])
})

t.test('a host and its redirect change places, and the site keeps its password', async t => {
  const model = new Model()
  const site = (main: string, other: string) => ({
    web: { routes: [at(main), at(other, { test: '', redirect: `https://${main}` })] }
  })
  await rollOut(model, site('a.test', 'b.test'))
  for (const row of model.log.ofKind('route')) if (row.name === 'a.test') model.log.change(row, { auth: 'nginx.staff' })
  await rollOut(model, site('b.test', 'a.test'))
  t.has(routeOf(model, 'b.test'), { to: ['service:shop-web'], auth: 'nginx.staff' })
  t.strictSame(routeOf(model, 'a.test'), {
    host: 'a.test',
    path: '/',
    test: '',
    to: ['redirect:https://b.test'],
    auth: 'nginx.staff'
  })
})

function giveRoute(deployer: Deployer, app: string, fields: object = {}): void {
  deployer.put('route', 'a.test', { host: 'a.test', to: [`service:${app}-web`], ...fields }, { [TAGS.app]: app })
  const keys = [routeKey(parseMatch('a.test'), sha256)]
  deployer.role.apply({
    resources: deployer.role.resources.map(row => (row.kind === 'route' ? { ...row, keys } : row))
  })
}

async function withOld(service: object = {}, route: object = {}): Promise<Deployer> {
  const deployer = new Deployer()
  deployer.role.apply({ capabilities: [RUNTIME_OPTIONS, ROUTE_ACCESS] })
  await deployer.deploy({ web: { ...SITE.web, ...service } }, ADMIN, 'old')
  giveRoute(deployer, 'old', route)
  return deployer
}

const TAKE = { takeFrom: 'old' }
const token = (...apps: string[]) =>
  ({
    asker: { permission: 'deployer', scope: { apps, hosts: ['a.test'], grants: [], memoryMiB: 8_192, diskMiB: 99_999 } }
  }) as const

t.test('an order must name the owner, and have the rights to both applications', async t => {
  const open = await withOld()
  const closed = await withOld({ rights: { privileged: true } })
  await t.rejects(open.apply(SITE), /belongs to the application old; apply --take-from old moves it/)
  await t.rejects(open.apply(SITE, { noStart: true }), /with --no-start, leave it out until shop runs/)
  await t.rejects(open.apply(SITE, { takeFrom: 'other' }), /there is no other application other/)
  await t.rejects(open.apply(SITE, TAKE, token('shop')), /needs a token for both shop and old/)
  await t.rejects(closed.apply(SITE, TAKE, OPERATOR), /only an admin.*takes routes from old/)
  await open.apply(SITE, TAKE, token('shop', 'old'))
  await closed.apply(SITE, TAKE, ADMIN)
  t.same(
    [open, closed].map(one => one.rows(RELEASE.name).find(({ name }) => name === 'shop.1')?.definition['takes']),
    [false, true].map(isByAdmin => ({ from: 'old', routes: ['a.test'], isByAdmin }))
  )
})

t.test('an order is refused if the route would not go on serving', async t => {
  const deployer = await withOld({}, { auth: usersSecretName('old', 'staff') })
  await t.rejects(deployer.apply(SITE, TAKE), /its users come from the file of old/)
  await t.rejects(deployer.apply({ web: { ...SITE.web, replicas: 0 } }, TAKE), /no replica would serve it/)
  await t.rejects(deployer.apply(SITE, { ...TAKE, noStart: true }), /no replica would serve it/)
  await t.rejects(deployer.apply(SITE, { ...TAKE, canaryPercent: 5 }), /a canary, a shadow or a preview cannot/)
})

t.test('takeovers, redirects and compression wait for the end of an upgrade', async t => {
  const deployer = await withOld()
  deployer.role.apply({ capabilities: [RUNTIME_OPTIONS] })
  await t.rejects(deployer.apply(SITE, TAKE), /upgrade finish/)
  for (const fields of [{ redirect: 'https://b.test' }, { settings: { compress: true } }])
    await t.rejects(deployer.apply({ web: { routes: [at('b.test'), at('c.test', fields)] } }), /upgrade finish/)
})

t.test('the former owner can restart, but its unchanged file needs an order to take the route back', async t => {
  const deployer = await withOld({}, { auth: 'nginx.staff' })
  t.match((await deployer.apply(SITE, TAKE)).exposed, [{ to: 'users with a password' }])
  deployer.end('succeeded')
  giveRoute(deployer, 'shop')
  t.strictSame((await deployer.order('restart', { name: 'old' })).exposed, [])
  deployer.end('succeeded', 'old')
  await t.rejects(deployer.apply(SITE, { app: 'old' }), /apply --take-from shop moves it/)
  t.strictSame(changesIn(await deployer.apply(SITE, { app: 'old', takeFrom: 'shop' })), ['web change: restart'])
})

t.test('a redirect with networks from its file gets the password when it becomes the site', async t => {
  for (const networks of [{ public: false }, { settings: { allow: ['192.0.2.0/24'] } }]) {
    const model = new Model()
    const site = (main: string, other: string) => ({
      web: { routes: [at(main, networks), at(other, { ...networks, test: '', redirect: `https://${main}` })] }
    })
    await rollOut(model, site('a.test', 'b.test'))
    const { allow } = routeOf(model, 'a.test') ?? {}
    for (const row of model.log.ofKind('route')) if (row.name === 'a.test') model.log.change(row, { auth: 'nginx.all' })
    await rollOut(model, site('b.test', 'a.test'))
    t.has(routeOf(model, 'b.test'), { to: ['service:shop-web'], auth: 'nginx.all', allow })
  }
})

t.test('a first start is refused if another application has got its host meanwhile', async t => {
  const deployer = new Deployer()
  deployer.role.apply({ capabilities: [RUNTIME_OPTIONS, ROUTE_ACCESS] })
  await deployer.apply(SITE, { noStart: true })
  t.strictSame((await deployer.order('start', {}, { ...OPERATOR, dryRun: true })).refusals, [])
  giveRoute(deployer, 'old')
  await t.rejects(deployer.order('start'), /belongs to the application old/)
})

t.test('an application cannot stop while routes move to it', async t => {
  const deployer = await withOld()
  await deployer.apply(SITE, TAKE)
  deployer.end('succeeded')
  const app = deployer.app()
  deployer.put(APP.name, 'shop', { ...app, rollout: { ...app.rollout, phase: 'finishing' } })
  await t.rejects(deployer.order('stop'), /is still taking over routes from old/)
  deployer.end('succeeded')
  t.equal((await deployer.order('stop')).changed, true)
})

t.test('a takeover without the data needs consent', async t => {
  const mounting = (name: string) => ({ ...SITE.web, replicas: 1, volumes: [{ name, path: '/data' }] })
  for (const [name, isTold] of [
    ['files', true],
    ['cache', false]
  ] as const) {
    const deployer = await withOld(mounting('files'))
    const losses = await lossesOf(async terms => await deployer.apply({ web: mounting(name) }, TAKE, terms))
    t.strictSame(losses, isTold ? ['skips:old/files'] : [], name)
  }
})
