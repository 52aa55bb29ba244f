/** An admin who leads a route or shadow to a closed address also decides which requests get there. */
import type { ResourceRow } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { config } from '../../src/config.ts'
import { role } from '../../src/index.ts'
import { WebProxy } from '../../src/proxy.ts'
import { readRoute } from '../../src/routes/route.ts'
import { selectView } from '../../src/view.ts'

type Definition = ResourceRow['definition']

const LOCAL = 'http://127.0.0.1:9000'
const VIEW = {
  routes: [],
  unserved: [],
  targetRule: { permitted: ['tcp://127.0.0.1:9001'], networks: [], services: [], behind: null }
}
const chosen = (target: string): Definition => ({ to: [target], adminTargets: [target] })
const routeTo = (target: string): Definition => ({
  host: 'x.test',
  path: '/status',
  auth: 'nginx.staff',
  allow: ['10.0.0.0/8'],
  ...chosen(target)
})

function verdictOn(before: Definition, change: object, { kind = 'route', isAdmin = false } = {}): string {
  const definition = JSON.parse(JSON.stringify({ ...before, ...change }))
  const row = { id: 'R1', kind, name: 'x', definition, tags: {}, parent: '', keys: [], version: 2 }
  const verdict = role.checkResource?.(row, VIEW, config.parse({}), { isAdmin, before })
  return typeof verdict === 'string' ? verdict : 'accepted'
}

t.test('only an admin changes who reaches a closed address, and with which requests', async t => {
  for (const change of [
    { auth: undefined },
    { auth: 'nginx.other' },
    { allow: undefined },
    { host: 'y.test' },
    { path: '/' },
    { directives: ['satisfy any'] },
    { requestHeaders: ['X-User: root'] },
    { test: 'GET /quit' },
    { cache: '1m' },
    { https: 'off' },
    { to: [LOCAL, 'http://127.0.0.1:9001'] }
  ]) {
    t.match(verdictOn(routeTo(LOCAL), change), `only an admin may change ${Object.keys(change)},`)
    t.equal(verdictOn(routeTo(LOCAL), change, { isAdmin: true }), 'accepted')
  }
})

t.test('a name counts as closed while its addresses are unknown', async t => {
  t.match(verdictOn(routeTo('http://localhost:9000'), { auth: undefined }), 'only an admin may change auth,')
})

t.test('an operator may lead the route elsewhere, but not back', async t => {
  const away = { to: ['service:web'], auth: undefined }
  t.equal(verdictOn(routeTo(LOCAL), away), 'accepted')
  t.match(verdictOn({ ...routeTo(LOCAL), ...away }, { to: [LOCAL] }), 'only an admin may change to,')
})

t.test('an operator still tunes such a route, and changes those that operators could have added', async t => {
  t.equal(verdictOn(routeTo(LOCAL), { timeoutSeconds: 5, maintenance: 'Back at noon.', rate: '5/s' }), 'accepted')
  for (const target of ['http://192.0.2.1', 'http://127.0.0.1:9001'])
    t.equal(verdictOn(routeTo(target), { auth: undefined }), 'accepted')
})

t.test('an operator cannot feed the shadow of an admin from another route', async t => {
  const shadow = { route: 'x', until: '2030-01-01T00:00:00Z', ...chosen(LOCAL) }
  t.match(verdictOn(shadow, { route: 'mine' }, { kind: 'hivemind-shadow' }), 'only an admin may change route,')
  t.equal(verdictOn(shadow, { percent: 5 }, { kind: 'hivemind-shadow' }), 'accepted')
})

const keyOf = ({ host, path }: Definition): string => `route-${host}${path}`
const rowOf = (name: string, definition: Definition, keys = [keyOf(definition)]): ResourceRow => ({
  id: name,
  kind: 'route',
  name,
  definition,
  tags: {},
  parent: '',
  keys,
  version: 1
})
const SITE = { host: 'x.test', path: '/', ...chosen(LOCAL) }
const SHIELD = { host: 'x.test', path: '/admin', to: ['service:web'], auth: 'nginx.staff', adminRules: true }

function isRefused(site: object, shield: object, change: Partial<ResourceRow> | 'removal'): boolean {
  const row = rowOf('shield', { ...SHIELD, ...shield })
  const view = { ...VIEW, routes: [rowOf('site', { ...SITE, ...site }), row].map(one => readRoute(one)) }
  const write = { isAdmin: false, isRemoval: change === 'removal', before: row.definition }
  const verdict = role.checkResource?.(
    change === 'removal' ? row : { ...row, ...change },
    view,
    config.parse({}),
    write
  )
  return typeof verdict === 'string'
}

t.test('an operator removes a route unless an admin protects a path of a closed target with it', async t => {
  for (const [site, shield, expected] of [
    [{}, {}, true],
    [{ auth: 'nginx.all' }, {}, true],
    [{}, { auth: undefined, directives: ['return 403'] }, true],
    [{ host: '*' }, chosen(LOCAL), true],
    [{ host: '*' }, {}, false],
    [{ auth: SHIELD.auth }, {}, false],
    [{ auth: SHIELD.auth }, { auth: undefined }, false],
    [{ path: '/admin/x' }, {}, false],
    [{ path: '/b' }, {}, false],
    [chosen('http://127.0.0.1:9001'), {}, false],
    [{}, { adminRules: undefined }, false],
    [{}, { adminRules: undefined, ...chosen(LOCAL) }, true]
  ] as const)
    t.equal(isRefused(site, shield, 'removal'), expected, JSON.stringify([site, shield]))
})

t.test('an operator tunes a protecting route, but does not move it, open it or hand it over', async t => {
  const changes = [{ rate: '5/s' }, { path: '/x' }, { auth: undefined }].map(one => ({
    definition: { ...SHIELD, ...one }
  }))
  t.strictSame(
    changes.map(change => isRefused({}, {}, change)),
    [false, true, true]
  )
  t.ok(isRefused({}, {}, { tags: { 'hivemind-app': 'shop' } }))
  t.ok(isRefused({}, {}, { name: 'other' }))
  t.ok(isRefused({}, {}, { keys: ['route-a'] }), 'without its key, another route could take its place')
})

const TWIN = { host: 'x.test', path: '/admin', to: ['service:none'] }

function isRefusedAmong(resources: readonly ResourceRow[], row: ResourceRow, write: object = {}): boolean {
  const state = { self: { id: 'a', name: 'a' }, members: [], resources, feeds: [], degraded: false }
  const settings = config.parse({})
  const before = resources.find(({ id }) => id === row.id)?.definition
  const verdict = role.checkResource?.(row, selectView(state, settings), settings, { isAdmin: false, before, ...write })
  return typeof verdict === 'string'
}

t.test('a protecting route stays while a twin serves in its place, or in that of the closed route', async t => {
  const site = rowOf('site', SITE)
  const shield = rowOf('shield', SHIELD)
  for (const [what, rows] of Object.entries({
    'a twin of it': [site, { ...shield, keys: [] }, rowOf('a', TWIN)],
    'a twin of the closed route': [{ ...site, keys: [] }, shield, rowOf('a', { ...TWIN, path: '/' })],
    'the view lacks it': [site]
  }))
    t.ok(isRefusedAmong(rows, shield, { isRemoval: true, before: SHIELD }), what)
})

t.test('an operator gives no other route the host and path of a protecting one', async t => {
  const rows = [rowOf('site', SITE), rowOf('shield', SHIELD), rowOf('mine', { ...TWIN, path: '/mine' })]
  const twin = rowOf('a', TWIN, ['route-a'])
  t.ok(isRefusedAmong(rows, twin), 'a new route')
  t.ok(isRefusedAmong(rows, rowOf('mine', TWIN, [])), 'a moved route')
  t.notOk(isRefusedAmong(rows, twin, { isAdmin: true }), 'an admin')
  t.notOk(isRefusedAmong(rows.slice(1), twin), 'without a closed target')
  t.notOk(isRefusedAmong([...rows, twin], twin, { isRemoval: true }), 'a twin can be removed')
})

t.test('the commands leave a protecting route to admins too', async t => {
  const cluster = harness({ ...role, reconcile: async () => {} }, { config: {} }).grant()
  t.teardown(async () => await cluster.stop())
  cluster.apply({ resources: [rowOf('site', SITE), rowOf('shield', SHIELD)] })
  const operator = { asker: { permission: 'operator' } } as const
  await t.rejects(cluster.ask('route-remove', { route: 'shield' }, operator), /protects a path of x.test/)
  await t.rejects(cluster.ask('route-change', { route: 'shield', auth: '' }, operator), /protects a path of x.test/)
  t.has(
    await cluster.ask(
      'route-remove',
      { route: 'shield' },
      { asker: { permission: 'admin' }, accept: ['opens:x.test/admin'] }
    ),
    {
      state: 'removed'
    }
  )
})

const OFFICE = { host: 'x.test', path: '/admin', to: ['service:web'], allow: ['10.0.0.0/8'] }

t.test('a direct write marks the rules of a path only if an admin sets them, after the upgrade', async t => {
  function markAfter(before: Definition | undefined, change: object, terms = {}): unknown {
    const { isAdmin, canMarkRules, tags } = { isAdmin: true, canMarkRules: true, tags: {}, ...terms }
    const row = { ...rowOf('office', JSON.parse(JSON.stringify({ ...OFFICE, ...change }))), tags }
    const verdict = role.checkResource?.(row, { ...VIEW, canMarkRules }, config.parse({}), { isAdmin, before })
    return typeof verdict === 'string' ? verdict : verdict?.definition['adminRules']
  }
  const marked = { ...OFFICE, adminRules: true }
  t.equal(markAfter(undefined, {}), true)
  t.equal(markAfter(undefined, { allow: undefined, directives: ['return 403'] }), true)
  t.equal(markAfter(OFFICE, { allow: ['10.1.0.0/16'] }), true)
  t.equal(markAfter(marked, { rate: '5/s' }, { isAdmin: false }), true, 'a client need not know the field')
  t.equal(markAfter(marked, { allow: ['10.1.0.0/16'] }, { isAdmin: false }), undefined, 'an operator has set these')
  t.equal(markAfter(OFFICE, { cache: '1m' }), undefined, 'the rules are still those of an operator')
  t.equal(markAfter(marked, { allow: undefined }), undefined)
  t.equal(markAfter(undefined, { path: '/' }), undefined)
  for (const terms of [{ isAdmin: false }, { canMarkRules: false }, { tags: { 'hivemind-service': 'web' } }])
    t.equal(markAfter(undefined, {}, terms), undefined, JSON.stringify(terms))
})

t.test('rules that an operator changes before they protect anything are no longer those of an admin', async t => {
  t.capture(WebProxy.prototype, 'testRoute', async () => null) // It would run nginx in the working directory.
  const cluster = harness({ ...role, reconcile: async () => {} }, { config: {} }).grant()
  t.teardown(async () => await cluster.stop())
  cluster.apply({ resources: [rowOf('office', { ...OFFICE, adminRules: true })] })
  async function markAfter(change: object): Promise<unknown> {
    await cluster.ask('route-change', { route: 'office', ...change }, { asker: { permission: 'operator' } })
    return Object(await cluster.ask('route-show', { route: 'office' })).adminRules
  }
  t.equal(await markAfter({ rate: '5/s', allow: OFFICE.allow }), true)
  t.equal(await markAfter({ allow: ['10.1.0.0/16'] }), undefined)
})
