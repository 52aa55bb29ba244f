/** Which guests have names, and which are instances of their services. */
import { GUEST_NETWORKS, SOLE_WRITER_TAG } from '@hivemind/contracts'
import { instancesOf, type ResourceRow, SERVICES } from '@hivemind/role'
import t from 'tap'
import {
  type KnownGuest,
  namedGuests,
  presentGuests,
  serviceFacts,
  withDyingWriters
} from '../../../src/hypervisor/networks/presence.ts'
import { nameRecords } from '../../../src/hypervisor/networks/resolver/records.ts'
import { hostsFile, localDomainOptions } from '../../../src/hypervisor/networks/resolver/scopes.ts'
import { trackView } from '../../../src/hypervisor/view.ts'
import { NETWORK_KIND, type Network, readNetwork } from '../../../src/shared/network.ts'
import { type PublishedVm, readVm } from '../../../src/shared/vm.ts'
import { replicaOf } from '../../placement/replica-order.ts'

const self = { id: 'a', name: 'a' }
const row = (number: number, parent: string, more: object = {}): ResourceRow => ({
  id: `V${number}`,
  kind: 'vm',
  name: `Web_${number}`,
  tags: {},
  parent,
  keys: [],
  version: 1,
  definition: {
    wanted: 'running',
    aliases: ['pool'],
    services: [{ name: 'shop', port: 80 }],
    networks: [{ network: 'lan', address: `10.20.0.${number}` }],
    ...more
  }
})
const known = (of: ResourceRow, fact: KnownGuest['fact'], move: KnownGuest['move'] = null): KnownGuest => ({
  vm: readVm(of) as PublishedVm,
  fact,
  move,
  startedWith: {}
})
const member = (id: string, reachable = true) => ({ id, name: id, addresses: ['10.0.0.1:7400'], reachable })
const feed = (topic: string, origin: string, facts: Readonly<Record<string, unknown>>) => ({
  topic,
  origin,
  facts,
  boot: 1,
  seq: 1,
  at: 0
})

t.test('a guest gets traffic while it runs and is healthy, also while it moves live', async t => {
  const moving = row(1, 'a', { moveTo: 'b' })
  for (const [guest, health] of [
    [known(row(1, 'a'), { state: 'running' }), 'passing'],
    [known(row(1, 'a'), { state: 'running', health: 'unhealthy' }), 'failing'],
    [known(row(1, 'a'), { state: 'running', health: 'starting' }), 'unknown'],
    [known(row(1, 'a'), { state: 'starting' }), undefined],
    [known(row(1, 'a'), { state: 'stopped' }), undefined],
    [known(row(1, 'a', { wanted: 'stopped' }), { state: 'running' }), 'failing'],
    [known(row(1, 'a'), null), 'unknown'],
    [known(row(1, 'b'), { state: 'running' }), undefined],
    [known(moving, { state: 'migrating' }, { move: 1, source: 'running' }), 'passing'],
    [known(moving, { state: 'migrating' }, { move: 1, source: 'files' }), undefined]
  ] as const)
    t.equal(presentGuests([guest], 'a')[0]?.health, health, JSON.stringify([guest.fact?.state, guest.move]))
})

t.test('a node has several instances of one service', async t => {
  const guests = presentGuests(
    [1, 2].map(number => known(row(number, 'a'), { state: 'running' })),
    'a'
  )
  const state = { self, members: [member('a')], feeds: [feed(SERVICES, 'a', serviceFacts(guests))] }
  t.same(
    instancesOf(state, 'shop').map(({ addresses, port }) => `${addresses}:${port}`),
    ['10.20.0.1:80', '10.20.0.2:80']
  )
})

t.test('a removed replica that writes to a volume stays a failing instance until it has shut down', async t => {
  const writer = row(1, 'a', {
    ...replicaOf({ volumes: [{ name: 'data', path: '/data' }] }, { services: [{ name: 'db', port: 5432 }] }),
    networks: [{ network: 'lan', address: '10.20.0.1' }]
  })
  const before = presentGuests(
    [writer, row(2, 'a')].map(one => known(one, { state: 'running' })),
    'a'
  )
  const offered = (isDying: boolean) => Object.values(serviceFacts(withDyingWriters([], before, () => isDying)))
  t.match(offered(true), [{ address: '10.20.0.1', health: 'failing', tags: [SOLE_WRITER_TAG] }])
  t.same([offered(true).length, offered(false)], [1, []])
})

/** The names that a guest of node a gets. @param reports - the guests that each node says it runs */
function names(
  rows: readonly ResourceRow[],
  reports: Readonly<Record<string, readonly ResourceRow[]>>,
  application?: string
): string[] {
  const tracker = trackView()
  const feeds = Object.entries(reports).map(([node, running]) =>
    feed(
      GUEST_NETWORKS.name,
      node,
      GUEST_NETWORKS.encode({
        guests: namedGuests(
          presentGuests(
            running.map(one => known({ ...one, parent: node }, { state: 'running' })),
            node
          )
        )
      })
    )
  )
  tracker.apply({
    members: { put: [member('a'), member('b'), member('lost', false)], drop: [] },
    resources: { put: rows, drop: [] },
    feeds: { put: feeds, drop: [] }
  })
  const lan = readNetwork({ id: 'N', name: 'lan', definition: { subnet: '10.20.0.0/24' } }) as Network
  const records = nameRecords(tracker.view({ self, degraded: false }), self)
  return hostsFile({ networks: [lan], clients: [], application }, records, [lan])
    .split('\n')
    .filter(line => line !== '')
    .map(line => line.replace(/ \S+/, ''))
}

t.test('only guests that run have names, and only their own node can say so', async t => {
  const one = row(1, 'a')
  const two = row(2, 'b')
  t.same(names([one, two], { a: [one, two], b: [] }), ['10.20.0.1 pool', '10.20.0.1 web-1'])
})

t.test('a node cannot report its guest in the network of another application', async t => {
  const network = (name: string) => ({
    ...row(0, ''),
    kind: NETWORK_KIND,
    name,
    definition: { subnet: '10.20.0.0/24' }
  })
  const networks = [{ network: 'blog.default', address: '10.30.0.1' }]
  const reportedIn = (name: string, more = {}): string[] =>
    names([network(name), row(1, 'b', { ...more, networks })], { b: [row(1, 'b', more)] })
  t.strictSame(reportedIn('shop.default', { replica: replicaOf({}, { application: 'blog' })['replica'] }), [])
  t.strictSame(reportedIn('shop.default'), [])
  t.strictSame(reportedIn('lan'), ['10.20.0.1 pool', '10.20.0.1 web-1'], 'a redefined guest keeps its names')
})

t.test('the name of a service leads to its ready replicas, and to the others only while it has none', async t => {
  const replica = (number: number, ready: boolean) => row(number, 'a', { replica: replicaOf({})['replica'], ready })
  const found = (...rows: ResourceRow[]): string[] => names(rows, { a: rows }).filter(line => line.endsWith(' web'))
  t.same(found(replica(1, true), replica(2, false), replica(3, true)), ['10.20.0.1 web', '10.20.0.3 web'])
  t.same(found(replica(2, false)), ['10.20.0.2 web'])
  const unhealthy = presentGuests([known(replica(1, true), { state: 'running', health: 'unhealthy' })], 'a')
  t.match(namedGuests(unhealthy), [{ isConfirmed: false }])
})

t.test('a replica has the names that Docker gives, and an alias only in its networks', async t => {
  const runtime = { aliasNetworks: { here: ['shop.front'], there: ['shop.back'] } }
  const { replica } = replicaOf({ runtime, container: { aliases: ['here', 'there'] } })
  const networks = [
    { network: 'shop.front', address: '10.20.0.1' },
    { network: 'shop.back', address: '10.30.0.1' }
  ]
  const rows = [row(1, 'a', { replica, networks })]
  const found = names(rows, { a: rows }).join('\n')
  for (const name of [/ here$/m, / shop-web-1$/m, / web\.shop_front$/m, / [0-9a-f]{12}$/m]) t.match(found, name)
  t.notMatch(found, /there|shop_back/)
})

t.test('in a shared network, a name of its own application hides that of another, even while it is down', async t => {
  const rows = ['shop', 'blog'].map((application, at) =>
    row(at + 1, 'a', { replica: replicaOf({}, { application })['replica'], ready: true })
  )
  const found = (asker: string, running = rows): string[] =>
    names(rows, { a: running }, asker).filter(line => line.endsWith(' web'))
  t.same([found('shop'), found('blog'), found('shop', rows.slice(1))], [['10.20.0.1 web'], ['10.20.0.2 web'], []])
  t.same(found('wiki'), ['10.20.0.1 web', '10.20.0.2 web'])
})

t.test('it also hides it while the service has no replica at all, as during a restore', async t => {
  const client = { application: 'shop', service: 'client', reservedNames: ['client', 'web'] }
  const rows = [client, { application: 'blog' }].map((order, at) =>
    row(at + 1, 'a', { replica: replicaOf({}, order)['replica'], ready: true })
  )
  const found = (asker: string): string[] => names(rows, { a: rows }, asker).filter(line => line.endsWith(' web'))
  t.same([found('shop'), found('blog')], [[], ['10.20.0.2 web']])
})

t.test('a name followed by that of a shared network leads only to the service of its owner', async t => {
  const rows = ['shop', 'blog'].map((application, at) =>
    row(at + 1, 'a', {
      replica: replicaOf({ runtime: {} }, { application })['replica'],
      ready: true,
      networks: [{ network: 'shop.back', address: `10.20.0.${at + 1}` }]
    })
  )
  for (const asker of ['shop', 'blog'])
    t.same(
      names(rows, { a: rows }, asker).filter(line => line.endsWith(' web.shop_back')),
      ['10.20.0.1 web.shop_back']
    )
})

t.test('the domains of networks of applications stay on the node, and no others', async t => {
  const [first, ...others] = ['shop.default', 'shop.back.internal', 'lan', `shop.${'x'.repeat(60)}`].map(
    name => ({ name }) as Network
  )
  t.same(localDomainOptions({ networks: [first as Network, ...others], clients: [] }), [
    '--local=/shop_default/',
    '--local=/shop_back/'
  ])
})

t.test('a guest whose node is silent keeps its own name, and leaves a shared one to the others', async t => {
  const one = row(1, 'a')
  const two = row(2, 'b')
  const three = row(3, 'lost')
  t.same(names([one, two, three], { a: [one], lost: [three] }), [
    '10.20.0.1 pool',
    '10.20.0.1 web-1',
    '10.20.0.2 web-2',
    '10.20.0.3 web-3'
  ])
})
