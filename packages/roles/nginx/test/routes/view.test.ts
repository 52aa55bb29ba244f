/** Which routes and instances the role selects from the state of the cluster, and which routes it leaves out. */
import { ROUTES } from '@hivemind/contracts'
import type { ResourceRow, RoleState } from '@hivemind/role'
import t from 'tap'
import { keepUnknown, UnusedPools } from '../../src/control/instance-sender.ts'
import { ServerAddresses } from '../../src/instances/server-addresses.ts'
import { findRefused, RefusedRoutes } from '../../src/nginx/config-test.ts'
import { instanceAt } from '../../src/routes/instance.ts'
import { placeholderForRefused, type Route, readRoute } from '../../src/routes/route.ts'
import { TARGET_RULE } from '../../src/routes/target-rule.ts'
import { selectView } from '../../src/view.ts'

const route = (name: string, definition: object, keys: readonly string[] = []): ResourceRow => ({
  id: `R${name}`,
  kind: 'route',
  name,
  definition: { ...definition },
  tags: {},
  parent: '',
  keys,
  version: 1
})

function stateWith(resources: readonly ResourceRow[], over: Partial<RoleState> = {}): RoleState {
  const members = ['a', 'b', 'c'].map((name, at) => ({
    id: name,
    name,
    addresses: [`10.0.0.${at + 1}:7946`],
    reachable: true,
    publishes: name === 'c' ? ['services'] : ['services', ROUTES.name]
  }))
  const facts = { 'service/api': { port: 80, protocol: 'tcp', tags: [], health: 'passing' } }
  const feeds = ['a', 'b'].map(origin => ({ topic: 'services', origin, boot: 1, seq: 1, at: 1, facts }))
  return { self: { id: 'a', name: 'a' }, members, resources, feeds, degraded: false, ...over }
}
const settings = { directories: ['/srv'], sockets: ['/run/shop', '/run/api.sock'], tcpPermitted: [], service: 'web' }

t.test('instances of all nodes are selected, and nodes that are still unknown are named', async t => {
  const rows = [route('r', { host: 'x.test', to: ['service:api'] })]
  const { services, unknownNodes } = selectView(stateWith(rows), settings)
  t.same(services, { 'service:api': [instanceAt('10.0.0.1', 80, 'a'), instanceAt('10.0.0.2', 80, 'b')] })
  t.same(unknownNodes, ['c'])
})

t.test('an instance at the loopback of another node is reported at once, and left out after the upgrade', async t => {
  const facts = { 'service/api': { port: 80, address: '127.0.0.1', protocol: 'tcp', tags: [], health: 'passing' } }
  const feeds = [{ topic: 'services', origin: 'c', boot: 1, seq: 1, at: 1, facts }]
  const counts = (capabilities: readonly string[]): unknown => {
    const state = stateWith([route('r', { host: 'x.test', to: ['service:api'] })], { feeds, capabilities })
    const { services, refusedOffers } = selectView(state, settings)
    return { served: services['service:api']?.length, reported: refusedOffers.length }
  }
  t.same(counts([]), { served: 1, reported: 1 })
  t.same(counts([TARGET_RULE]), { served: 0, reported: 1 })
})

t.test('a replica is offered only by its node, and only as the log defines it', async t => {
  const definition = { replica: {}, networks: [{ address: '10.208.0.5' }], services: [{ name: 'api', port: 80 }] }
  const replica = { ...route('1', definition), kind: 'vm', parent: 'b' }
  const rows = [route('r', { host: 'x.test', to: ['service:api'] }), replica]
  const isServed = (origin: string, instance: string, change: object = {}): boolean => {
    const fact = { port: 80, address: '10.208.0.5', protocol: 'tcp', tags: [], health: 'passing', ...change }
    const feeds = [{ topic: 'services', origin, boot: 1, seq: 1, at: 1, facts: { [`service/api/${instance}`]: fact } }]
    return selectView(stateWith(rows, { feeds }), settings).services['service:api']?.length === 1
  }
  t.ok(isServed('b', 'r1'))
  t.notOk(isServed('c', 'r1'), 'another node')
  t.notOk(isServed('b', 'r1', { address: '10.0.0.2' }), 'another address')
  t.notOk(isServed('b', 'r1', { port: 81 }), 'another port')
  t.notOk(isServed('c', 'own'), 'its address under another name')
  t.ok(isServed('c', 'own', { address: '10.0.0.3' }), 'an instance that is no replica')
})

t.test('a machine that is being drained gets no new requests', async t => {
  const fleet = (kind: string, name: string, definition: object): ResourceRow => ({ ...route(name, definition), kind })
  const { services, draining, scaled } = selectView(
    stateWith([
      route('r', { host: 'x.test', to: ['service:api'] }),
      fleet('pool', 'web', { service: 'api' }),
      fleet('pool', 'px', { service: '' }),
      fleet('machine', 'a', { state: 'draining' }),
      fleet('machine', 'b', { state: 'ready' })
    ]),
    settings
  )
  t.same(services, { 'service:api': [instanceAt('10.0.0.2', 80, 'b')] })
  t.same(draining, { 'service:api': [instanceAt('10.0.0.1', 80, 'a')] })
  t.same(scaled, ['api'])
})

t.test('a spare gets requests only while no other machine can', async t => {
  const nodesWith = (state: string): readonly unknown[] => {
    const machine = (name: string, definition: object): ResourceRow => ({ ...route(name, definition), kind: 'machine' })
    const { services, draining } = selectView(
      stateWith([
        route('r', { host: 'x.test', to: ['service:api'] }),
        machine('a', { state }),
        machine('b', { state: 'ready', spare: true })
      ]),
      settings
    )
    return [services, draining].map(pools => pools['service:api']?.map(({ node }) => node).join())
  }
  t.same(
    [nodesWith('ready'), nodesWith('draining')],
    [
      ['a', 'b'],
      ['b', 'a']
    ]
  )
})

t.test('of two routes for the same requests, the one with the unique key is used', async t => {
  const definition = { host: 'x.test', to: ['service:api'] }
  const state = stateWith([route('a', definition), route('b', definition, ['route-x.test/'])])
  const { routes, invalid, unclaimed } = selectView(state, settings)
  t.same(
    routes.map(({ name }) => name),
    ['b']
  )
  t.match(invalid, [{ name: 'a', reason: 'route b has x.test/ already' }])
  t.same(unclaimed, [])
})

t.test('the key of another host and path gives a route no precedence', async t => {
  const definition = { host: 'x.test', to: ['service:api'] }
  const state = stateWith([route('a', definition, ['route-a']), route('b', definition, ['route-x.test/'])])
  t.strictSame(
    selectView(state, settings).routes.map(({ name }) => name),
    ['b']
  )
})

t.test('one node claims missing keys, while there is a quorum', async t => {
  const rows = [route('r', { host: 'x.test', to: ['service:api'] })]
  const unclaimed = (over: Partial<RoleState>): readonly string[] =>
    selectView(stateWith(rows, over), settings).unclaimed
  t.same(unclaimed({}), ['Rr'])
  t.same(unclaimed({ self: { id: 'b', name: 'b' } }), [])
  t.same(unclaimed({ degraded: true }), [])
})

t.test('files are only served from the directories of the settings', async t => {
  const rows = ['/srv/x', '/srvx', '/etc'].map((directory, at) =>
    route(`r${at}`, { host: `${at}`, to: [`files:${directory}`] })
  )
  const { routes, invalid } = selectView(stateWith(rows), settings)
  t.same([routes.length, invalid.length], [1, 2])
})

t.test('a protected route that is left out is closed, so that no other route serves its path', async t => {
  const rows = [{ auth: 'nginx.staff' }, { directives: ['deny all'] }, { later: true }, {}].map((fields, at) =>
    route(`r${at}`, { host: 'a.test', path: `/${at}`, to: ['files:/etc'], ...fields })
  )
  const { closed } = selectView(stateWith(rows), settings)
  t.same(
    closed.map(({ path, maintenance }) => [path, maintenance !== '']),
    [
      ['/0', true],
      ['/1', true],
      ['/2', true]
    ]
  )
  const refused = (fields: object) =>
    placeholderForRefused(readRoute(route('r', { host: 'a.test', to: ['service:api'], ...fields })) as Route).length
  t.same([refused({ allow: ['::1'] }), refused({ directives: ['deny all'] }), refused({})], [1, 1, 0])
})

t.test('only the unix sockets of the settings get requests', async t => {
  const rows = ['/run/shop/web.sock', '/run/api.sock', '/run/api.sock2', '/run/docker.sock'].map((path, at) =>
    route(`r${at}`, { host: `${at}`, to: [`unix:${path}`] })
  )
  const { services, invalid } = selectView(stateWith(rows), settings)
  t.same(
    Object.values(services)
      .flat()
      .map(({ address }) => address),
    ['unix:/run/shop/web.sock', 'unix:/run/api.sock']
  )
  t.match(invalid, [{ reason: /"sockets"/ }, { reason: /docker/ }])
})

t.test('instances of nodes that are not known yet stay as they were', async t => {
  const one = instanceAt('10.0.0.1', 80, 'a')
  const two = instanceAt('10.0.0.2', 80, 'b')
  const old = instanceAt('10.0.0.9', 80, 'a')
  t.same(keepUnknown({ api: [one], none: [] }, { api: [old, two], gone: [two] }, ['b']), { api: [one, two], none: [] })
  t.same(keepUnknown({ api: [] }, { api: [two] }, []), { api: [] })
})

t.test('instances that no route needs stay until nginx has loaded the changed routes', async t => {
  const old = { old: [instanceAt('10.0.0.1', 80, 'a')] }
  const changed = { changed: [instanceAt('10.0.0.2', 80, 'b')] }
  const both = { ...old, ...changed }
  const unused = new UnusedPools()
  t.same(unused.keep(changed, old, 0), both)
  t.same(unused.keep(changed, both, 1e9), both, 'nginx takes long')
  unused.loaded(changed, both, 1e9)
  t.same(unused.keep(changed, both, 1e9 + 1), both, 'earlier workers')
  t.same(unused.keep(changed, both, 1e9 + 60_000), changed)
  unused.loaded(changed, both, 2e9)
  t.same(unused.keep(both, both, 2e9), both, 'a route names it again')
  t.same(unused.keep(changed, both, 3e9), both)
})

t.test('a server that cannot be found keeps its addresses, also those of an earlier process', async t => {
  const view = { servers: { 'servers:1': [{ host: 'x.test', port: 80 }] } }
  let found: readonly string[] = []
  const lookUp = async (): Promise<readonly string[]> => {
    if (found.length === 0) throw new Error('no answer')
    return found
  }
  const saved = { 'servers:1': [instanceAt('::1', 80, 'x.test')], 'service:a': [instanceAt('10.0.0.9', 80, 'x.test')] }
  const servers = new ServerAddresses(saved, lookUp)
  await servers.refresh(view, false)
  t.same(
    servers.pools(view, () => true),
    { 'servers:1': saved['servers:1'] }
  )
  found = ['::1', '10.0.0.2', '10.0.0.1']
  await servers.refresh(view, false)
  const used = { 'servers:1': ['10.0.0.1', '10.0.0.2'].map(address => instanceAt(address, 80, 'x.test')) }
  t.same(
    servers.pools(view, () => true),
    used,
    'IPv4 only'
  )
  found = []
  await servers.refresh(view, true)
  t.same(
    servers.pools(view, () => true),
    used
  )
})

t.test('refused routes are found by bisection', async t => {
  let tests = 0
  const refused = await findRefused(
    Array.from({ length: 1_000 }, (_, at) => at),
    async some => {
      tests++
      return some.includes(7) ? 'seven' : some.includes(900) ? 'much' : null
    }
  )
  t.same(
    [...refused],
    [
      [7, 'seven'],
      [900, 'much']
    ]
  )
  t.ok(tests < 50, `${tests} tests`)
  await t.rejects(
    findRefused([1], async () => 'no user'),
    /without any routes: no user/
  )
})

t.test('a refused route is tested again after some minutes', async t => {
  const routes = ['a', 'b']
    .map(name => readRoute(route(name, { host: `${name}.test`, to: ['service:api'] })))
    .filter(read => typeof read !== 'string')
  const reasons = (): ReadonlyArray<string | null> => routes.map(one => refused.reason(one))
  const refused = new RefusedRoutes()
  t.equal(refused.waitMs(0), null)
  t.equal(await refused.test(routes, async some => (some.some(({ name }) => name === 'a') ? 'no file' : null), 0), true)
  t.same(reasons(), ['no file', null])
  const accept = async (): Promise<null> => null
  await refused.test(routes, accept, 1_000)
  t.same(reasons(), ['no file', null])
  await refused.test(routes, accept, refused.waitMs(0) ?? 0)
  t.same(reasons(), [null, null])
})
