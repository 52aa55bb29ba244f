/** Which instances a route has while agents stop and start, and while balancers share the name of its service. */
import { ROUTES, SOLE_WRITER_TAG } from '@hivemind/contracts'
import type { MemberRow, ResourceRow, RoleState } from '@hivemind/role'
import t from 'tap'
import { KeptInstances, preferListed } from '../../src/instances/kept-instances.ts'
import type { Pools } from '../../src/routes/instance.ts'
import { BALANCER_TAG } from '../../src/selection/offers.ts'
import { selectView, type View } from '../../src/view.ts'
import { route } from '../nginx.ts'

/** What is known about a node. `service` is null without one, and `boot` without any facts. */
interface Node extends Partial<MemberRow> {
  readonly service?: object | null
  readonly boot?: number | null
  readonly balancer?: object
}
type Nodes = Readonly<Record<string, Node>>

const row = (kind: string, name: string, definition: ResourceRow['definition']): ResourceRow => ({
  id: name,
  kind,
  name,
  definition,
  tags: {},
  parent: '',
  keys: [],
  version: 1
})

function viewOf(nodes: Nodes, resources: readonly ResourceRow[] = [], more: object = {}): View {
  const all = Object.entries(nodes)
  const state: RoleState = {
    self: { id: 'self', name: 'self' },
    degraded: false,
    resources: [row('route', 'r', { host: 'x.test', to: ['service:web'], ...more }), ...resources],
    members: all.map(([name, node]) => ({
      id: name,
      name,
      addresses: [`10.0.0.${name.charCodeAt(0)}:7946`],
      reachable: true,
      publishes: ['services', ...(node.balancer === undefined ? [] : [ROUTES.name])],
      ...node
    })),
    feeds: all.flatMap(([origin, { service = {}, boot = 1, balancer }]) => {
      const web = { port: 80, protocol: 'tcp', tags: [], health: 'passing', ...service }
      const routes = { routes: { served: 1, invalid: 0, ...balancer }, certificates: { index: 0 } }
      return boot === null
        ? []
        : [
            { topic: 'services', origin, boot, seq: 1, at: 1, facts: service === null ? {} : { 'service/web': web } },
            ...(balancer === undefined ? [] : [{ topic: ROUTES.name, origin, boot, seq: 1, at: 1, facts: routes }])
          ]
    })
  }
  return selectView(state, { directories: [], sockets: [], tcpPermitted: [] })
}

const nodesIn = (pools: Pools): string => (pools['service:web'] ?? []).map(({ node }) => node).join()

/** @returns a function that applies a change at a given time, and returns the nodes that get traffic */
function follow(kept = new KeptInstances()) {
  let present: Pools = {}
  return (seconds: number, nodes: Nodes, resources?: readonly ResourceRow[]): string => {
    present = kept.pools(viewOf(nodes, resources), present, seconds * 1_000)
    return nodesIn(present)
  }
}

const AWAY = { reachable: false }
const DRAINED = { isDraining: true }
const UNCHECKED = { boot: 2, service: { health: 'unknown' } }
const STARTING = { boot: 2, service: null }
const STANDBY = { service: { standby: true } }

type Step = readonly [seconds: number, nodes: Nodes, expected: string]
const STORIES: Readonly<Record<string, readonly Step[]>> = {
  'an instance stays while its agent restarts': [
    [1, { a: AWAY }, 'a'],
    [100, { a: STARTING }, 'a'],
    [110, { a: UNCHECKED }, 'a'],
    [111, { a: { boot: 2 } }, 'a']
  ],
  'an instance goes when its node is shut out': [
    [1, { a: AWAY }, 'a'],
    [2, { a: { ...AWAY, isShutOut: true } }, '']
  ],
  'an instance without an agent goes after 15 minutes': [
    [1, { a: AWAY }, 'a'],
    [900, { a: AWAY }, 'a'],
    [901, { a: AWAY }, '']
  ],
  'so does one whose facts are lost too': [
    [1, { a: { ...AWAY, boot: null } }, 'a'],
    [901, { a: { ...AWAY, boot: null } }, '']
  ],
  'an instance that a new agent does not name goes after 30 seconds': [
    [1, { a: STARTING }, 'a'],
    [31, { a: STARTING }, '']
  ],
  'a failing check takes an instance away': [
    [1, { a: AWAY }, 'a'],
    [2, { a: { boot: 2, service: { health: 'failing' } } }, '']
  ],
  'a deregistration takes it away, for good': [
    [1, { a: { service: null } }, ''],
    [2, { a: STARTING }, '']
  ],
  'the removal of its node takes it away': [
    [1, { a: AWAY }, 'a'],
    [2, {}, '']
  ],
  'the end of its role takes it away': [[1, { a: { ...STARTING, publishes: [] } }, '']],
  'a drain withdraws an instance, unless it is the last': [
    [1, { a: DRAINED, b: {} }, 'b'],
    [2, { a: DRAINED, b: STANDBY }, 'b'],
    [3, { a: DRAINED, b: DRAINED }, 'a,b'],
    [4, { a: DRAINED, b: { service: { health: 'failing' } } }, 'a'],
    [5, { a: {}, b: {} }, 'a,b']
  ],
  'an instance on a drained node goes with its agent': [[1, { a: { ...AWAY, isDraining: true } }, '']],
  'an instance that was never confirmed gets no traffic': [[1, { a: {}, b: UNCHECKED, c: AWAY }, 'a']],
  'a standby waits while the active instance is kept': [
    [1, { a: AWAY, b: STANDBY }, 'a'],
    [901, { a: AWAY, b: STANDBY }, 'b']
  ],
  'a kept standby gives way to an active instance': [
    [1, { a: STANDBY }, 'a'],
    [2, { a: { ...STANDBY, ...AWAY } }, 'a'],
    [3, { a: { ...STANDBY, ...AWAY }, b: {} }, 'b']
  ]
}
for (const [title, steps] of Object.entries(STORIES)) {
  t.test(title, async t => {
    const at = follow()
    at(0, { a: {} })
    for (const [seconds, nodes, expected] of steps) t.equal(at(seconds, nodes), expected, `after ${seconds} s`)
  })
}

t.test('an instance on a machine that is being drained is not kept', async t => {
  const at = follow()
  at(0, { a: {} })
  t.equal(at(1, { a: AWAY }, [row('machine', 'a', { state: 'draining' })]), '')
})

t.test('a kept instance goes when it takes no connection', async t => {
  const kept = new KeptInstances()
  const at = follow(kept)
  at(0, { a: {}, b: {}, c: {} })
  const nodes = { a: AWAY, b: AWAY, c: {} }
  t.equal(at(1, nodes), 'a,b,c')
  await kept.probe(async ({ node }) => node === 'b')
  t.equal(at(2, nodes), 'b,c')
})

t.test('a TCP route uses a kept instance only while it has no other', async t => {
  const { services } = viewOf({ a: {}, b: {} })
  const used = (nodes: Nodes): string =>
    nodesIn({ 'service:web': preferListed(route('tcp:5432', '/', 'service:web'), services, viewOf(nodes)) })
  t.same([used({ a: AWAY, b: {} }), used({ a: AWAY, b: AWAY })], ['b', 'a,b'])
})

t.test('a drain leaves each group of a route its last instance', async t => {
  const [blue, green] = ['blue', 'green'].map(tag => ({ service: { tags: [tag] } }))
  const groups = [
    { name: 'blue', weight: 90 },
    { name: 'green', weight: 10 }
  ]
  const view = viewOf({ a: { ...blue, ...DRAINED }, b: { ...green, ...DRAINED }, c: { ...green } }, [], { groups })
  t.same([view.services, view.draining].map(nodesIn), ['a,c', 'b'])
})

t.test('a drained balancer is relieved only while another one can take its clients', async t => {
  const self = { ...DRAINED, balancer: {} }
  t.same(
    [{}, DRAINED, AWAY].map(other => viewOf({ self, b: { ...other, balancer: {} } }).isRelieved === true),
    [true, false, false]
  )
})

t.test('a TCP route prefers a live standby to a kept primary', async t => {
  const view = viewOf({ a: AWAY, b: STANDBY })
  const pools = new KeptInstances().pools(view, viewOf({ a: {} }).services)
  t.equal(nodesIn(pools), 'a')
  t.match(preferListed(route('tcp:5432', '/', 'service:web'), pools, view), [{ node: 'b' }])
})

t.test('balancers are no instances, and do not outrank a standby', async t => {
  const { services } = viewOf({
    a: { balancer: {}, service: { tags: [BALANCER_TAG] } },
    c: STANDBY,
    d: { balancer: {}, ...STANDBY }
  })
  t.equal(nodesIn(services), 'c,d')
})

t.test('a balancer sends nothing to a promoted database while its own node still runs the old one', async t => {
  const groups = [{ name: 'r1', weight: 100, instances: ['b'] }]
  const servedBy = (nodes: Nodes): boolean =>
    nodesIn(viewOf({ b: {}, ...nodes }, [], { groups }).services).includes('b')
  const old = { service: { tags: [SOLE_WRITER_TAG], health: 'failing' } }
  t.same([{ self: old }, { self: { service: null } }, { self: {} }, { c: old }].map(servedBy), [
    false,
    true,
    true,
    true
  ])
})
