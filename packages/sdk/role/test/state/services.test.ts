/** What a role reads from feeds: the instances of a service that get traffic, and the nodes whose facts are missing. */
import t from 'tap'
import { instancesOf, missing } from '../../src/index.ts'
import type { FeedRow, MemberRow } from '../../src/state/state.ts'

const member = (name: string, over: Partial<MemberRow> = {}): MemberRow => ({
  id: `M${name}`,
  name,
  addresses: [`10.0.0.${name.charCodeAt(0) - 96}:7946`],
  reachable: true,
  ...over
})
const row = (topic: string, name: string, facts: FeedRow['facts'], at = 5_000): FeedRow => ({
  topic,
  origin: `M${name}`,
  boot: 1,
  seq: 1,
  at,
  facts
})
const web = (name: string, over: object = {}): FeedRow =>
  row('services', name, { 'service/web': { port: 80, protocol: 'tcp', tags: [], health: 'passing', ...over } })
const self = { id: 'Ma', name: 'a' }

/** `a 10.0.0.1:80` for each instance. */
const found = (members: readonly MemberRow[], feeds: readonly FeedRow[]): readonly string[] =>
  instancesOf({ self, members, feeds }, 'web').map(({ node, addresses, port }) => `${node} ${addresses.join()}:${port}`)

t.test('instances get traffic on reachable nodes while they pass', async t => {
  const members = [member('c'), member('b', { reachable: false }), member('a'), member('d', { addresses: ['d:7946'] })]
  t.same(found(members, [web('a'), web('b'), web('c', { address: 'fd00::9', port: 81 }), web('d')]), [
    'a 10.0.0.1:80',
    'c fd00::9:81'
  ])
  t.same(found(members, [web('a', { health: 'failing' }), web('c', { health: 'unknown' }), web('d', { port: 0 })]), [])
  t.same(found([member('a', { reachable: false })], [web('a')]), ['a 10.0.0.1:80'], 'a node can reach itself')
})

t.test('standby instances get traffic only when no other instance can', async t => {
  const members = [member('a'), member('b'), member('c')]
  const spare = [web('b', { standby: true }), web('c', { standby: true })]
  t.same(found(members, [web('a'), ...spare]), ['a 10.0.0.1:80'])
  t.same(found(members, [web('a', { health: 'failing' }), ...spare]), ['b 10.0.0.2:80', 'c 10.0.0.3:80'])
  t.same(found([member('a', { reachable: false, id: 'Mx' }), ...members.slice(1)], [web('a'), ...spare]), [
    'b 10.0.0.2:80',
    'c 10.0.0.3:80'
  ])
})

t.test('the instances of drained nodes get traffic only if they are the last', async t => {
  const members = [member('a', { isDraining: true }), member('b', { isDraining: true }), member('c')]
  const drained = [web('a'), web('b', { standby: true })]
  t.same(found(members, [...drained, web('c', { standby: true })]), ['c 10.0.0.3:80'])
  t.same(found(members, [...drained, web('c', { health: 'failing' })]), ['a 10.0.0.1:80'])
})

t.test('facts are missing from publishers that sent none, are unreachable, or sent old ones', async t => {
  const load = ['load']
  const members = [
    member('a', { publishes: load }),
    member('b', { publishes: load }),
    member('d', { publishes: [] }),
    member('c', { publishes: load, reachable: false }),
    member('e', { publishes: load })
  ]
  const feeds = [
    row('load', 'a', { n: 1 }),
    row('load', 'c', { n: 1 }),
    row('load', 'e', { n: 1 }, 1_000),
    row('other', 'b', { n: 1 })
  ]
  const names = (since?: number): readonly string[] =>
    missing({ members, feeds }, 'load', since).map(({ name, at }) => `${name} ${at}`)
  t.same(names(), ['b null', 'c 5000'])
  t.same(names(2_000), ['b null', 'c 5000', 'e 1000'])
  t.same(missing({ members: [member('a')], feeds: [] }, 'load').length, 1, 'without more knowledge each node counts')
})
