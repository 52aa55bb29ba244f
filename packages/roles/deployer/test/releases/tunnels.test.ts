/** Goal: a plan says what NAT and IPv6 make impossible. `a` is public, and `b` and `c` have their own routers. */
import { GUEST_TOPICS, type NodeTunnels, ROUTE_GROUPS, serviceSpec } from '@hivemind/contracts'
import type { MemberRow } from '@hivemind/role'
import t from 'tap'
import { scaleTunnelRefusals, tunnelNotes, tunnelRefusals } from '../../src/releases/consequences/missing-tunnels.ts'
import { Snapshot } from '../../src/state/snapshot.ts'

function cluster(ofB: NodeTunnels, c: Partial<MemberRow> = {}): Snapshot {
  const members = ['a', 'b', 'c'].map(id => ({
    id,
    name: id,
    addresses: [],
    reachable: true,
    tags: { rack: id },
    observedAddress: id === 'a' ? undefined : id,
    publishes: [GUEST_TOPICS.hypervisors, ROUTE_GROUPS.name],
    ...(id === 'c' && c)
  }))
  const feeds = members.map(({ id }) => ({
    topic: GUEST_TOPICS.hypervisors,
    origin: id,
    boot: 1,
    seq: 1,
    at: 0,
    facts: { node: { drivers: ['container'] }, ...(id === 'b' && { tunnels: ofB }) }
  }))
  return new Snapshot({ self: { id: 'a', name: 'a' }, degraded: false, resources: [], members, feeds })
}

const service = (name: string, more: object = {}) => ({
  name,
  replicas: 1,
  keeps: undefined,
  spec: serviceSpec.parse({ image: 'good', networks: [{ name: 'default' }], ...more })
})
const on = (node: string) => ({ container: { nodeTags: `rack=${node}` } })

const SPLIT = cluster({ working: [], failing: ['c'] })
const JOINED = cluster({ working: ['c'], failing: [] })
const IPV6 = cluster(undefined, { addresses: ['[2001:db8::3]:7400'], observedAddress: undefined })

t.test('a plan names the nodes without a tunnel', async t => {
  const notesIn = (snapshot: Snapshot): string => tunnelNotes([service('web')], snapshot).join('\n')
  t.match(notesIn(SPLIT), /^b and c are behind NAT, and no tunnel between them works; .*$/)
  t.match(notesIn(IPV6), /^these hypervisors have only IPv6.*: c$/)
  t.equal(notesIn(JOINED), '')
})

t.test('a release is refused if its constraints need a tunnel that is known to be missing', async t => {
  const apart = [service('web', on('b')), service('db', on('c'))]
  const global = [service('web', { runtime: { global: true } })]
  for (const [services, snapshot, expected] of [
    [apart, SPLIT, /^service web on b would not reach db on c: b and c are behind NAT/],
    [apart, IPV6, /^service db has no node: c advertises only IPv6/],
    [global, SPLIT, /^service web on b would not reach web on c/],
    [apart, JOINED, /^$/],
    [apart, cluster(undefined), /^$/],
    [global, IPV6, /^$/],
    [apart.map(one => ({ ...one, keeps: 1 })), SPLIT, /^$/],
    [[service('web'), service('db', on('c'))], SPLIT, /^$/]
  ] as const)
    t.match(tunnelRefusals('shop', services, snapshot).join(), expected)
})

t.test('a replica is judged by the balancers that can reach it, and by every public one', async t => {
  const row = { id: 'R', kind: 'vm', name: 'web', parent: 'b', tags: {}, keys: [], version: 1, definition: {} }
  const judgesIn = (snapshot: Snapshot): string => snapshot.routeStatus(row, { row }).behind.join('')
  const clusters = [JOINED, SPLIT, IPV6, cluster({ working: ['c'], failing: ['a'] })]
  t.strictSame(clusters.map(judgesIn), ['abc', 'ab', 'ab', 'abc'])
})

t.test('scaling up is refused across a missing tunnel, and scaling down never is', async t => {
  const present = [service('web', on('b')), service('db', on('c'))].map(one => ({ ...one, replicas: 2, number: 1 }))
  const refusalOf = (counts: Record<string, number>, snapshot = SPLIT): string =>
    scaleTunnelRefusals('shop', present, new Map(Object.entries(counts)), snapshot).join()
  t.match(refusalOf({ web: 3 }), /^service web on b would not reach db on c: b and c are behind NAT/)
  for (const web of [0, 1, 2]) t.equal(refusalOf({ web }), '')
  t.equal(refusalOf({ web: 3, db: 0 }), '')
  t.equal(refusalOf({ web: 3 }, JOINED), '')
})
