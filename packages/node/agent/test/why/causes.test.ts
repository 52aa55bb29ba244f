/** The causes that `why` and `problems` name. Uses a real log with the resources of an application. */
import type { ClusterProblem } from '@hivemind/role/protocol'
import t from 'tap'
import { ScopedView } from '../../src/http/auth/scoped-view.ts'
import { CandidateCache } from '../../src/monitoring/causes/candidate-cache.ts'
import { Definitions } from '../../src/monitoring/causes/definitions.ts'
import { DrainErrors } from '../../src/monitoring/causes/drain-errors.ts'
import { withCausesAndMutes } from '../../src/monitoring/mutes.ts'
import { belowOutage } from '../../src/roles/role-reports.ts'
import type { Test } from '../fixtures/disk.ts'
import { MANIFEST } from '../http/fixtures/applied.ts'
import { claimOf, LoggedCluster, NOON } from './logged-cluster.ts'

const KINDS = { nginx: ['route'], placement: ['vm'], hypervisor: [], 'hivemind-deployer': ['hivemind-app'] }
const HOUR_MS = 3_600_000

const enable = (cluster: LoggedCluster, role: string, fields: object): number =>
  cluster.write('role-enabled', {
    ...MANIFEST,
    requires: [],
    holders: 0,
    role,
    source: { type: 'path', at: '/r' },
    members: [],
    from: 0,
    ...fields
  })

/** The route `shop.test` leads to `web`, which needs `db` with its volume. Nothing says that it needs `cache`. */
async function shop(t: Test): Promise<LoggedCluster> {
  const cluster = await LoggedCluster.found(t)
  for (const [role, kinds] of Object.entries(KINDS))
    enable(cluster, role, { kinds: kinds.map(kind => ({ kind, schema: { type: 'object' } })) })
  const match = { host: 'shop.test', path: '/' }
  const parent = claimOf('a').id
  const specs = {
    web: { routes: [match], dependsOn: [{ service: 'db' }] },
    db: { volumes: [{ name: 'pg' }] },
    cache: {}
  }
  const services = Object.fromEntries(Object.keys(specs).map(name => [name, { revision: 1, replicas: 1 }]))
  cluster.create('hivemind-app/shop', { definition: { serving: 1, wanted: 1 } })
  cluster.create('hivemind-release/shop.1', { definition: { services } })
  cluster.create('vm/volume.shop_pg', { parent })
  for (const [service, spec] of Object.entries(specs)) {
    cluster.create(`hivemind-revision/shop.${service}.1`, { definition: { spec } })
    cluster.create(`vm/${service}`, { parent, definition: { replica: { application: 'shop', service } } })
  }
  cluster.create('route/shop.test', {
    definition: { ...match, to: ['service:shop-web'] },
    tags: { 'hivemind-app': 'shop' }
  })
  return cluster
}

const critical = (object: string, fields: object = {}): ClusterProblem => ({
  role: '',
  type: object,
  object,
  severity: 'critical',
  cause: 'it fails',
  remedy: 'Repair it.',
  since: NOON + HOUR_MS,
  nodes: [],
  nodeCount: 0,
  ...fields
})
const warning = (object: string, fields: object = {}) => critical(object, { severity: 'warning', ...fields })
const ROUTE = critical('route/shop.test')

const causesOf = async (cluster: LoggedCluster, object: string): Promise<string | undefined> =>
  (await cluster.explain(object))[0]?.causes?.map(cause => cause.object).join(' ')

const ORDERS: ReadonlyArray<readonly [string, readonly ClusterProblem[], string]> = [
  [
    'the deepest cause comes first',
    [critical('app/shop/db'), critical('node/a'), warning('vm/volume.shop_pg')],
    'node/a vm/volume.shop_pg app/shop/db route/shop.test'
  ],
  [
    'a second cause comes before the effects of the first',
    [critical('vm/web'), critical('node/a'), critical('role/nginx')],
    'node/a role/nginx vm/web route/shop.test'
  ],
  [
    'a warning about a replica is a cause, and one about its node is not',
    [warning('node/a'), warning('vm/web')],
    'vm/web route/shop.test node/a'
  ],
  [
    'kept disks are no cause',
    [warning('vm/volume.shop_pg', { role: 'placement', impact: 'aside' })],
    'route/shop.test vm/volume.shop_pg'
  ],
  ['a late backup is no cause', [warning('vm/web', { adminOnly: true })], 'route/shop.test vm/web'],
  [
    'what an unrelated role finds on a node is no cause',
    [critical('node/a', { role: 'ssh-proxy' })],
    'route/shop.test node/a'
  ],
  [
    'what the hypervisor finds on a node is a cause',
    [critical('node/a', { role: 'hypervisor' })],
    'node/a route/shop.test'
  ],
  ['an old warning is no cause', [warning('vm/web', { since: NOON })], 'route/shop.test vm/web'],
  [
    'a muted problem is still a cause',
    [critical('node/a', { severity: 'info', muted: { severity: 'critical' } })],
    'node/a route/shop.test'
  ],
  ['another service of the application follows what is certain', [critical('vm/cache')], 'route/shop.test vm/cache'],
  [
    'other objects and the hypervisors of other nodes are left out',
    [critical('route/blog.test'), critical('role/hypervisor', { nodes: ['b'], nodeCount: 1 })],
    'route/shop.test'
  ],
  [
    'what a problem says that it depends on is followed, even in a circle',
    [critical('vm/web', { dependsOn: ['pump/p1'] }), critical('pump/p1', { dependsOn: ['vm/web'] })],
    'pump/p1 vm/web route/shop.test'
  ]
]

for (const [title, problems, expected] of ORDERS) {
  t.test(title, async t => {
    const cluster = await shop(t)
    cluster.problems = [ROUTE, ...problems]
    t.equal(await causesOf(cluster, 'shop.test'), expected)
  })
}

t.test('a route whose problem names its application is not explained by a service that it does not need', async t => {
  const cluster = await shop(t)
  cluster.problems = [critical('route/shop.test', { dependsOn: ['app/shop'] }), warning('vm/cache')]
  t.equal(await causesOf(cluster, 'shop.test'), 'route/shop.test vm/cache')
})

t.test('a fault of the network matters as much as the nodes that have it', async t => {
  const cluster = await shop(t)
  for (const service of ['web', 'cache']) {
    const definition = { replica: { application: 'shop', service }, networks: [{ network: 'lan' }] }
    cluster.change(`vm/${service}`, { definition })
  }
  // This places the cache on b.
  const cache = critical('vm/cache', { severity: 'info', dependsOn: ['node/b'] })
  const on = (node: string, object = 'network/lan', dependsOn: string[] = []) =>
    critical(object, { nodes: [node], nodeCount: 1, dependsOn })
  const split = (node: string, tunnel: string) => [on(node, 'network/lan', [tunnel]), on(node, tunnel)]
  for (const [asked, problems, expected] of [
    ['shop.test', [ROUTE, on('a')], 'network/lan route/shop.test'],
    ['shop.test', [ROUTE, on('b')], 'route/shop.test network/lan'],
    ['shop.test', [ROUTE, on('c')], 'route/shop.test'],
    ['shop.test', [on('b')], ''],
    ['shop/web', [on('b')], 'network/lan'],
    ['shop.test', [ROUTE, ...split('b', 'tunnel/a/b')], 'tunnel/a/b network/lan route/shop.test'],
    ['shop.test', [ROUTE, ...split('b', 'tunnel/b/c')], 'route/shop.test tunnel/b/c network/lan'],
    ['shop.test', [ROUTE, ...split('c', 'tunnel/c/d')], 'route/shop.test'],
    ['network/lan', split('c', 'tunnel/c/d'), 'tunnel/c/d network/lan']
  ] as const) {
    cluster.problems = [cache, ...problems]
    t.equal(await causesOf(cluster, asked), expected)
  }
})

t.test("a role's own outage comes before an older problem that the agent sees in the role", async t => {
  const cluster = await shop(t)
  const outage = critical('role/nginx', { role: 'nginx', type: 'not-listening', impact: 'outage' })
  const seen = critical('role/nginx', { type: 'role-failing', impact: 'outage', since: NOON })
  for (const [reported, expected] of [
    [outage, 'not-listening'],
    [critical('role/nginx', { role: 'nginx', type: 'bucket-keys' }), 'role-failing']
  ] as const) {
    cluster.problems = [{ ...seen, ...belowOutage('nginx', [seen], [reported])[0] } as ClusterProblem, reported]
    t.equal((await cluster.explain('shop.test'))[0]?.causes?.[0]?.type, expected)
  }
})

t.test('a lost default route or name server explains failing requests, but no failing connections', async t => {
  const cluster = await shop(t)
  for (const type of ['default-route-lost', 'name-servers-silent']) {
    const lost = warning('node/a', { type })
    cluster.problems = [lost, { ...ROUTE, type: 'server-errors' }]
    t.equal(await causesOf(cluster, 'shop.test'), 'node/a route/shop.test')
    cluster.problems = [lost, { ...ROUTE, type: 'connection-refused' }]
    t.equal(await causesOf(cluster, 'shop.test'), 'route/shop.test node/a')
  }
})

t.test('services, volumes and roles are found by the names that users know', async t => {
  const cluster = await shop(t)
  const names = ['app/shop', 'shop/web', 'service/shop-web', 'shop_pg', 'nginx', 'mail']
  cluster.registrations = [{ service: 'mail', node: 'a' }]
  for (const name of names) t.equal(await causesOf(cluster, name), '', `nothing is wrong with ${name}`)
  cluster.problems = [critical('node/a')]
  for (const name of names) t.equal(await causesOf(cluster, name), 'node/a', name)
})

t.test('a disabled role is the cause at once, with the person who disabled it', async t => {
  const cluster = await shop(t)
  cluster.write('role-disabled', { role: 'nginx', from: 1 }, { reason: 'a test' })
  t.match(await cluster.explain('app/shop'), [
    {
      causes: [{ cause: 'role nginx is not enabled', path: ['app/shop', 'route/shop.test', 'role/nginx'] }],
      leads: [{ steps: [{ text: /ann disabled the role nginx: a test\.$/ }] }]
    }
  ])
})

t.test('a service that somebody has scaled to zero explains its route', async t => {
  const cluster = await shop(t)
  cluster.change('hivemind-app/shop', { definition: { serving: 1, wanted: 1, scale: { web: 0 } } })
  cluster.problems = [ROUTE]
  t.match(await cluster.explain('shop.test'), [
    {
      causes: [{ object: 'app/shop/web', type: 'halted' }],
      leads: [{ steps: [{ text: /ann scaled web to 0 in app/ }] }]
    }
  ])
})

t.test('a service and a secret that a route names are reported as missing', async t => {
  const cluster = await shop(t)
  cluster.create('route/blog', { definition: { to: ['service:blgo'], auth: 'staff' } })
  t.equal(await causesOf(cluster, 'blog'), 'secret/staff service/blgo')
})

t.test('a kind of a team does not depend on the shipped role that has a kind of that name', async t => {
  const cluster = await LoggedCluster.found(t)
  cluster.create('route/north', { definition: { to: ['service:bus'] } })
  t.equal(await causesOf(cluster, 'north'), '')
})

t.test('a change of a role names the settings, without values that look secret', async t => {
  const cluster = await LoggedCluster.found(t)
  enable(cluster, 'till', { config: { port: 80 } })
  enable(cluster, 'till', { config: { port: 81, password: 'hunter2' }, from: 1 })
  t.match(await cluster.why('till'), ['role/till', 'ann changed the role till (port from 80 to 81, password).'])
})

t.test('the ended problems are those of the object and of what it depends on', async t => {
  const cluster = await shop(t)
  cluster.ended = ['vm/other', 'vm/db'].map(object => ({ ...critical(object), severity: 'critical', endedAt: NOON }))
  t.same(
    (await cluster.explain('shop.test'))[0]?.ended?.map(({ object }) => object),
    ['vm/db']
  )
})

const linksOf = (problems: readonly ClusterProblem[]): readonly string[] =>
  problems
    .flatMap(({ type, causedBy, isCauseInferred }) =>
      causedBy === undefined ? [] : `${type} ${isCauseInferred === true ? '~' : '='} ${causedBy.type}`
    )
    .sort()

const ON_A = { nodes: ['a'], nodeCount: 1 }
const TUNNEL = [critical('tunnel/a/b', ON_A), critical('network/lan', { ...ON_A, dependsOn: ['tunnel/a/b'] })]
const reportedBy = (nodes: string) => ({ nodes: [...nodes], nodeCount: nodes.length })
const THREE_TUNNELS = [
  ...['ab', 'ac', 'bc'].map(ends => critical(`tunnel/${[...ends].join('/')}`, reportedBy(ends))),
  critical('network/lan', { ...reportedBy('bca'), dependsOn: ['tunnel/b/c'] })
]
const FIREWALL = critical('network/lan', { ...ON_A, type: 'firewall-drops' })
const FULL = critical('node/a', { ...ON_A, type: 'disk-full' })
const WEB = { application: 'shop', service: 'web', revision: 'shop.web.1' }
const FAILING = critical('vm/web', { type: 'guest-fails' })

t.test('a stopped database comes first and once, before the replicas that fail for it', async t => {
  const cluster = await shop(t)
  cluster.change('vm/web', { definition: { replica: WEB } })
  cluster.change('hivemind-app/shop', { definition: { serving: 1, wanted: 1, scale: { db: 0 } } })
  cluster.problems = [FAILING, critical('app/shop/db', { type: 'dependency-stopped' })]
  for (const asked of ['app/shop', 'shop.test', 'vm/web']) t.equal(await causesOf(cluster, asked), 'app/shop/db vm/web')
})

/** The node a reports that its tunnel to b is broken, some seconds after the other problems began. */
const splitAfter = (seconds: number): readonly ClusterProblem[] =>
  [
    { ...ON_A, object: 'tunnel/a/b', type: 'tunnel-fails' },
    { ...ON_A, object: 'network/lan', type: 'network-split', dependsOn: ['tunnel/a/b'] }
  ].map(one => critical(one.object, { ...one, since: ROUTE.since + seconds * 1_000 }))
const SPLIT = 'network-split = tunnel-fails'
const ROUTE_AT_A = { ...ROUTE, ...ON_A }
const ROUTE_AT_B = { ...ROUTE, ...reportedBy('b') }
const impairedAfter = (seconds: number): ClusterProblem =>
  critical('vm/web', { type: 'guest-impaired', since: ROUTE.since + seconds * 1_000 })

t.test('a tunnel is the cause for an application only if its guests or its visitors need both ends', async t => {
  const cluster = await shop(t)
  const definition = { replica: WEB, networks: [{ network: 'lan' }] }
  cluster.change('vm/web', { definition })
  const causesWith = async (asked: string, ...problems: readonly ClusterProblem[]) => {
    cluster.problems = [...problems, ...splitAfter(0)]
    return await causesOf(cluster, asked)
  }
  t.equal(await causesWith('app/shop', ROUTE_AT_A), 'route/shop.test')
  t.equal(await causesWith('app/shop', ROUTE_AT_B), 'tunnel/a/b network/lan route/shop.test')
  t.equal(await causesWith('shop.test'), 'tunnel/a/b network/lan', 'any node may be a balancer')
  t.equal(await causesWith('vm/web', FAILING), 'vm/web')
  t.equal(await causesWith('shop/web', critical('app/shop/web'), ROUTE_AT_B), 'app/shop/web')
  cluster.create('vm/peer', { parent: cluster.join('b'), definition: { networks: definition.networks } })
  t.equal(await causesWith('vm/web', FAILING), 'tunnel/a/b network/lan vm/web')
})

t.test('a fault that clearly began after an outage comes after it', async t => {
  const cluster = await shop(t)
  cluster.problems = [ROUTE, impairedAfter(80)]
  t.equal(await causesOf(cluster, 'shop.test'), 'route/shop.test vm/web')
})

/** `=` is a stated link, and `~` an inferred one. */
const LINKS: ReadonlyArray<readonly [string, readonly ClusterProblem[], readonly string[]]> = [
  [
    'a closed tunnel explains a route',
    [ROUTE, ...TUNNEL],
    ['network/lan = tunnel/a/b', 'route/shop.test ~ tunnel/a/b']
  ],
  [
    'of several tunnels, the one from its balancer to its replica explains a route',
    [{ ...ROUTE, ...reportedBy('c') }, ...THREE_TUNNELS],
    ['network/lan = tunnel/b/c', 'route/shop.test ~ tunnel/a/c']
  ],
  ['none of several tunnels explains a firewall', [FIREWALL, ...THREE_TUNNELS], ['network/lan = tunnel/b/c']],
  ['a foreign firewall explains a route', [ROUTE, FIREWALL], ['route/shop.test ~ firewall-drops']],
  ['a dead database explains a route', [ROUTE, critical('app/shop/db')], ['route/shop.test ~ app/shop/db']],
  ['a dead database explains a failing replica', [FAILING, critical('app/shop/db')], ['guest-fails ~ app/shop/db']],
  ['a dead database explains no lack of a node', [{ ...FAILING, type: 'no-node' }, critical('app/shop/db')], []],
  [
    'a full disk explains the warning of it, and no other of its node',
    [FULL, warning('node/a', { type: 'running-out', since: NOON }), warning('node/a')],
    ['running-out ~ disk-full']
  ],
  ['a full disk explains a route', [ROUTE, FULL], ['route/shop.test ~ disk-full']],
  ['a full disk explains a role on its node', [critical('role/nginx', ON_A), FULL], ['role/nginx ~ disk-full']],
  ['a full disk explains no role on another node', [critical('role/nginx', { ...ON_A, nodes: ['b'] }), FULL], []],
  [
    'a full disk explains no side issue, late backup or much older problem',
    [
      FULL,
      warning('vm/web', { impact: 'aside' }),
      warning('app/shop', { adminOnly: true }),
      warning('vm/cache', { since: NOON })
    ],
    []
  ],
  [
    'a tunnel explains nothing that is wholly on one of its ends',
    [ROUTE_AT_A, FAILING, ...splitAfter(0)],
    [SPLIT, 'route/shop.test ~ guest-fails']
  ],
  [
    'a tunnel explains a route that failed while it was being probed',
    [ROUTE_AT_B, ...splitAfter(30)],
    [SPLIT, 'route/shop.test ~ tunnel-fails']
  ],
  ['a tunnel explains no route that failed a minute earlier', [ROUTE_AT_B, ...splitAfter(60)], [SPLIT]],
  [
    'a guest explains a route that failed before its next check',
    [ROUTE, impairedAfter(60)],
    ['route/shop.test ~ guest-impaired']
  ],
  ['a guest explains no warning that is older than that', [warning('route/shop.test'), impairedAfter(80)], []],
  [
    'a dead node explains a route that failed minutes before it was reported',
    [ROUTE, critical('node/a', { type: 'unreachable', since: ROUTE.since + 300_000 })],
    ['route/shop.test ~ unreachable']
  ],
  ['nothing explains a kill for lack of memory', [warning('vm/web', { type: 'out-of-memory' }), FULL], []],
  ['a tunnel does not explain a firewall', [FIREWALL, ...TUNNEL], ['network/lan = tunnel/a/b']],
  ['what is ranked after a problem does not explain it', [ROUTE, warning('node/a'), critical('vm/cache')], []]
]

for (const [title, problems, expected] of LINKS) {
  t.test(`in the list of problems, ${title}`, async t => {
    const cluster = await shop(t)
    cluster.change('vm/web', { definition: { replica: WEB, networks: [{ network: 'lan' }] } })
    const { candidates } = new CandidateCache().find({ control: cluster.control, topics: new Map() }, problems)
    t.strictSame(linksOf(withCausesAndMutes(problems, candidates, [], new Map(), NOON)), expected)
  })
}

t.test('causes are searched again only when the problems or the resources have changed', async t => {
  const cluster = await shop(t)
  const cache = new CandidateCache()
  const find = (cause: ClusterProblem) =>
    cache.find({ control: cluster.control, topics: new Map() }, [ROUTE, cause]).candidates
  const countWith = (cause: ClusterProblem): number => [...find(cause).values()].flat().length
  t.equal(find(critical('vm/web')), find(critical('vm/web', { cause: 'other words' })))
  t.same([countWith(critical('vm/cache')), countWith(critical('vm/web'))], [0, 1])
  cluster.remove('vm/web')
  t.equal(countWith(critical('vm/web')), 0)
})

t.test('why reads no unrelated resource, also after a change of one', async t => {
  const cluster = await shop(t)
  cluster.create('shelf/left', { keys: ['code-7'] })
  await cluster.explain('7')
  const { resources } = cluster.control
  const definitions = Definitions.of(cluster.control)
  cluster.create('shelf/right', { keys: ['label-8'] })
  const scans = [t.capture(resources, 'values', resources.values), t.capture(resources, 'keys', resources.keys)]
  for (const [text, object] of Object.entries({ 8: 'shelf/right', left: 'shelf/left', 'shop-web': 'service/shop-web' }))
    t.equal((await cluster.explain(text))[0]?.object, object)
  t.ok(scans.every(calls => calls().length === 0))
  t.equal(Definitions.of(cluster.control), definitions)
})

t.test('the dependencies follow a change of a resource that their rules have looked up', async t => {
  const cluster = await shop(t)
  const needs = () =>
    Definitions.of(cluster.control)
      .about('app/shop/cache')
      .flatMap(one => ('on' in one ? one.on : []))
  t.notOk(needs().includes('app/shop/db'))
  cluster.change('hivemind-revision/shop.cache.1', { definition: { spec: { dependsOn: [{ service: 'db' }] } } })
  t.ok(needs().includes('app/shop/db'))
})

const pauseOf = (service: string): ClusterProblem =>
  critical(`app/shop/${service}`, {
    role: 'placement',
    type: 'drain-pause',
    severity: 'info',
    cause: `the drain has interrupted ${service}`,
    remedy: 'Wait.'
  })
const ERRORS = critical('route/shop.test', { role: 'nginx', type: 'server-errors' })
const VACANCY = { ...ERRORS, type: 'no-instance' }
const crashOf = (object: string): ClusterProblem => critical(object, { role: 'hypervisor', type: 'guest-fails' })

const PAUSES: ReadonlyArray<readonly [string, ClusterProblem, ClusterProblem, boolean]> = [
  ['the errors of a route name the drain of its database', pauseOf('db'), ERRORS, true],
  ['so they do if the file does not mention that service', pauseOf('cache'), ERRORS, true],
  ['a route without instances names the drain of its service', pauseOf('web'), VACANCY, true],
  ['it does not name that of a service which it may not need', pauseOf('cache'), VACANCY, false],
  ['a crash names the drain of a stated dependency', pauseOf('db'), crashOf('vm/web'), true],
  ['an unrelated crash names no drain', pauseOf('db'), crashOf('vm/cache'), false],
  ['nor does a crash of the moved guest', { ...pauseOf('db'), object: 'vm/db' }, crashOf('vm/db'), false],
  ['nor do the errors of another route', pauseOf('db'), { ...ERRORS, object: 'route/blog.test' }, false],
  ['nor do errors that began before the pause', pauseOf('db'), { ...ERRORS, since: NOON }, false],
  ['nor do errors with another cause', pauseOf('db'), { ...ERRORS, causedBy: crashOf('vm/web') }, false],
  ['nor does a problem that no pause can cause', pauseOf('db'), { ...ERRORS, type: 'route-refused' }, false]
]

for (const [title, pause, problem, isNamed] of PAUSES) {
  t.test(title, async t => {
    const cluster = await shop(t)
    cluster.change('vm/web', { definition: { replica: { ...WEB, revision: 'shop.web.1' } } })
    const { graph } = new CandidateCache().find({ control: cluster.control, topics: new Map() }, [problem])
    const explained = {
      ...problem,
      cause: `${pause.cause}, and since then: it fails`,
      remedy: 'Wait. If it lasts: Repair it.',
      steps: [{ text: 'Wait.' }, { text: 'If it lasts:' }, { text: 'Repair it.' }]
    }
    t.strictSame(new DrainErrors().explain([problem], [pause], graph), [isNamed ? explained : problem])
  })
}

t.test('errors go on naming the drain after its pause, and later ones do not', async t => {
  const { graph } = new CandidateCache().find({ control: (await shop(t)).control, topics: new Map() }, [ERRORS])
  const errors = new DrainErrors()
  const named = errors.explain([ERRORS], [pauseOf('db')], graph)
  t.strictSame(errors.explain([ERRORS], [], undefined), named)
  const later = [{ ...ERRORS, since: ERRORS.since + HOUR_MS }]
  t.strictSame(errors.explain(later, [], undefined), later)
})

const SCOPE = { apps: ['shop'], hosts: [], grants: [], memoryMiB: 1, diskMiB: 1 }

/** A change of the application `bank` has caused one of `shop`. The caller is a deployer of `shop`. */
async function shopBesideBank(t: Test): Promise<LoggedCluster> {
  const cluster = await shop(t)
  const tags = { 'hivemind-app': 'bank' }
  const cause = cluster.create('hivemind-app/bank', {}, { reason: 'the bank opens' })
  for (const name of ['vault', 'gone']) cluster.create(`vm/${name}`, { tags })
  cluster.remove('vm/gone')
  cluster.change('vm/web', { tags: { 'hivemind-app': 'shop' } }, { actor: 'role:placement@a', cause })
  cluster.registrations = [{ service: 'bank-web', node: 'a' }]
  cluster.scope = SCOPE
  return cluster
}

t.test('a deployer gets the same answer, whatever is wrong outside its applications', async t => {
  const cluster = await shopBesideBank(t)
  cluster.problems = [ROUTE, critical('vm/web', { dependsOn: ['vm/vault'] })]
  const explain = async () => [await cluster.explain('shop.test'), await cluster.explain('vm/web')]
  const before = await explain()
  t.equal(await causesOf(cluster, 'shop.test'), 'vm/web route/shop.test')
  const foreign = ['node/a', 'role/nginx', 'vm/vault', 'app/bank'].map(object => critical(object))
  cluster.problems = [...cluster.problems, ...foreign]
  cluster.ended = foreign.map(one => ({ ...one, severity: 'critical', endedAt: NOON + HOUR_MS }))
  t.strictSame(await explain(), before)
  t.notMatch(JSON.stringify(before), /bank|vault/)
  cluster.scope = undefined
  t.match((await cluster.why('vm/web')).join(), /the bank opens/)
})

t.test('a deployer cannot tell what exists outside its applications', async t => {
  const cluster = await shopBesideBank(t)
  const ids = [...cluster.control.resources.values()].filter(({ name }) => name === 'vault').map(({ id }) => id)
  for (const name of [
    'bank',
    'banc',
    'route/bank',
    'vault',
    'gone',
    'bank-web',
    'node/a',
    'nginx',
    'nothing',
    ...ids
  ]) {
    const message = await cluster.explain(name).catch((error: Error) => error.message)
    t.equal(message, `there is no "${name}" in this token's applications: shop`)
  }
})

t.test('a deployer sees its problems without their foreign causes, and without the errors of backups', async t => {
  const { control } = await shopBesideBank(t)
  const causedBy = { role: '', type: 'unreachable', object: 'node/bank' }
  const visible = new ScopedView(SCOPE, control).problems([
    critical('app/bank'),
    critical('app/shopping'),
    warning('app/shop', { role: 'hivemind-backup', cause: 's3:bank' }),
    critical('vm/web', { causedBy, dependsOn: ['node/bank'], muted: { by: 'cause', reason: 'the bank moves' } })
  ])
  t.strictSame(
    visible.map(({ object }) => object),
    ['app/shop', 'vm/web']
  )
  t.notMatch(JSON.stringify(visible), /bank/)
})

t.test('a deployer gets the best cause inside its applications', async t => {
  const { control } = await shopBesideBank(t)
  const outside = { causedBy: { role: '', type: FULL.type, object: FULL.object }, isCauseInferred: true }
  const problems = [FULL, { ...ROUTE, ...outside }, critical('vm/web', outside)]
  const visible = new ScopedView(SCOPE, control).problems(problems)
  t.strictSame(linksOf(visible), ['route/shop.test ~ vm/web'])
  t.strictSame(visible[1], critical('vm/web'))
})
