/**
 * Goal: after any changes of hosts and static records, the zones equal those built from scratch; so do the copies of
 * the workers, and what a secondary gets by IXFR. They have the same instances of services as the SDK. Method: random
 * changes of a small set of names, which collide often.
 */
import assert from 'node:assert/strict'
import { type FeedRow, instancesOf, type MemberRow, type ResourceRow, type StateChanges } from '@hivemind/role'
import * as fc from 'fast-check'
import t from 'tap'
import { Directory } from '../../src/directory.ts'
import { updateOf } from '../../src/serving/worker-messages.ts'
import { nameText } from '../../src/wire/name.ts'
import { rdataText } from '../../src/wire/rdata.ts'
import { Zone } from '../../src/zone/zone.ts'
import { CONFIG } from '../fixture.ts'

const self = { id: 'M0', name: 'h0' }
const HOSTS = 4
/** Names below each other, a wildcard, an alias and a delegation. */
const NAMES = [
  'hive.test',
  'web.service.hive.test',
  'h1.node.hive.test',
  'a.hive.test',
  'b.a.hive.test',
  '*.a.hive.test',
  'c.b.a.hive.test',
  'x.*.a.hive.test',
  'a.shop.test',
  'A.shop.test',
  'outside.example'
] as const
const VALUES = {
  A: ['10.0.0.1', '10.0.0.2'],
  TXT: ['x', 'y'],
  CNAME: ['web.service.hive.test'],
  NS: ['h1.node.hive.test']
} as const

interface State {
  readonly members: ReadonlyMap<string, MemberRow>
  readonly resources: ReadonlyMap<string, ResourceRow>
  readonly feeds: ReadonlyMap<string, FeedRow>
}

const id = fc.integer({ min: 0, max: HOSTS - 1 }).map(at => `M${at}`)
/** Names of nodes are unique; `n1` stands for a new name of `h1`. */
const member = fc
  .record({
    id,
    name: fc.constantFrom('h', 'n'),
    reachable: fc.boolean(),
    isDraining: fc.boolean(),
    addresses: fc.subarray(['10.0.0.1:7', '10.0.0.2:7', '[fd00::1]:7'])
  })
  .map(row => ({ ...row, name: row.name + row.id.slice(1) }))
const service = fc.record({
  port: fc.constantFrom(80, 81),
  protocol: fc.constantFrom('tcp', 'udp'),
  tags: fc.subarray(['blue']),
  health: fc.constantFrom('passing', 'failing'),
  reason: fc.constant(''),
  standby: fc.boolean()
})
const feed = fc.record({
  topic: fc.constant('services'),
  origin: id,
  boot: fc.constant(1),
  seq: fc.integer({ min: 1, max: 9 }),
  at: fc.constant(0),
  facts: fc.dictionary(fc.constantFrom('service/web', 'service/db', 'service/-'), service)
})
const server = fc.record({
  topic: fc.constant('dns'),
  origin: id,
  boot: fc.constant(1),
  seq: fc.constant(1),
  at: fc.constant(0),
  facts: fc.constant({ server: { host: '0.0.0.0', port: 53 } })
})
const resource = fc
  .record({
    id: fc.integer({ min: 0, max: 9 }).map(at => `R${at}`),
    name: fc.constantFrom(...NAMES),
    type: fc.constantFrom(...(Object.keys(VALUES) as Array<keyof typeof VALUES>)),
    ttlSeconds: fc.constantFrom(60, 300)
  })
  .chain(({ id, name, type, ttlSeconds }) =>
    fc.subarray([...VALUES[type]], { minLength: 1 }).map(values => ({
      id,
      kind: 'dns-record',
      name: id,
      tags: {},
      parent: '',
      keys: [],
      version: 1,
      definition: { name, type, values, ttlSeconds }
    }))
  )

type Change = (state: State) => State
const without = <Value>(map: ReadonlyMap<string, Value>, key: string): ReadonlyMap<string, Value> =>
  new Map([...map].filter(([one]) => one !== key))
const change: fc.Arbitrary<Change> = fc.oneof(
  member.map(
    (row): Change =>
      state => ({ ...state, members: new Map([...state.members, [row.id, row]]) })
  ),
  id.map(
    (gone): Change =>
      state => ({ ...state, members: without(state.members, gone) })
  ),
  fc.oneof(feed, server).map(
    (row): Change =>
      state => ({ ...state, feeds: new Map([...state.feeds, [`${row.topic}/${row.origin}`, row]]) })
  ),
  fc.constantFrom('services/M1', 'dns/M1').map(
    (gone): Change =>
      state => ({ ...state, feeds: without(state.feeds, gone) })
  ),
  resource.map(
    (row): Change =>
      state => ({ ...state, resources: new Map([...state.resources, [row.id, row]]) })
  ),
  fc.integer({ min: 0, max: 9 }).map(
    (gone): Change =>
      state => ({ ...state, resources: without(state.resources, `R${gone}`) })
  )
)

const EMPTY: State = { members: new Map(), resources: new Map(), feeds: new Map() }
function changesBetween(before: State, after: State): StateChanges {
  const rows = <Row>(one: ReadonlyMap<string, Row>, other: ReadonlyMap<string, Row>) => ({
    put: [...other].filter(([key, row]) => one.get(key) !== row).map(([, row]) => row),
    drop: [...one.keys()].filter(key => !other.has(key))
  })
  const feeds = rows(before.feeds, after.feeds)
  const drop = feeds.drop.map(key => ({ topic: key.split('/')[0] ?? '', origin: key.split('/')[1] ?? '' }))
  return {
    members: rows(before.members, after.members),
    resources: rows(before.resources, after.resources),
    feeds: { put: feeds.put, drop }
  }
}

/** All records but SOA, sorted, with empty non-terminals and what lookups derive from them. */
const textOf = ({ nodes, hasWildcards, hasDelegations }: Zone): string =>
  [
    `wildcards ${hasWildcards}, delegations ${hasDelegations}`,
    ...[...nodes.values()]
      .flatMap(({ name, sets }) =>
        sets.length === 0
          ? [`${nameText(name)} exists`]
          : sets
              .filter(({ type }) => type !== 6)
              .flatMap(({ type, ttl, rdatas }) =>
                rdatas.map(rdata => `${nameText(name)} ${ttl} ${type} ${rdataText(type, rdata)}`)
              )
      )
      .sort()
  ].join('\n')

/** Nodes that have an instance of a service in the zone, by the SRV records of the instances. */
const servingNodes = (directory: Directory, service: string): readonly string[] => {
  const pointsTo = new RegExp(`^${service}\\.service\\.hive\\.test\\.? \\d+ 33 0 0 \\d+ ([a-z0-9]+)\\.`, 'gm')
  const nodes = textsOf(directory).flatMap(text => [...text.matchAll(pointsTo)].map(([, node = '']) => node))
  return [...new Set(nodes)].sort()
}

const textsOf = (directory: Directory): readonly string[] =>
  [...directory.zones.values()].map(({ zone }) => textOf(zone))

const serials = (directory: Directory): readonly number[] =>
  [...directory.zones.values()].map(({ zone }) => zone.serial)

t.test('the zones equal those built from scratch after any changes, and so do their copies', async () => {
  await fc.assert(
    fc.property(fc.array(fc.array(change, { minLength: 1, maxLength: 3 }), { maxLength: 25 }), batches => {
      const directory = new Directory(CONFIG)
      const copies = new Map<string, Zone>()
      let state = EMPTY
      for (const batch of batches) {
        const after = batch.reduce((one, next) => next(one), state)
        directory.apply(changesBetween(state, after))
        directory.view({ self, degraded: false })
        state = after
        for (const { zone, difference } of directory.commit(() => 1).zones) {
          const { soa, ...changes } = updateOf({ zone, difference })
          const copy = copies.get(zone.key) ?? new Zone(soa)
          copies.set(zone.key, copy)
          copy.apply(changes, soa)
        }
      }
      const fresh = new Directory(CONFIG)
      fresh.apply(changesBetween(EMPTY, state))
      fresh.view({ self, degraded: false })
      fresh.commit(() => 1)
      if (batches.length === 0) return
      assert.deepEqual(textsOf(directory), textsOf(fresh))
      assert.deepEqual([...copies.values()].map(textOf), textsOf(fresh))
      assert.deepEqual(
        [...copies.values()].map(({ serial }) => serial),
        serials(directory)
      )
      assert.deepEqual([...directory.problems].sort(), [...fresh.problems].sort())
      assert.deepEqual(directory.hosts, fresh.hosts)
      const rows = { self, members: [...state.members.values()], feeds: [...state.feeds.values()] }
      for (const name of ['web', 'db'])
        assert.deepEqual(
          servingNodes(directory, name),
          instancesOf(rows, name).map(({ node }) => node)
        )
    }),
    { numRuns: Number(process.env['DNS_ZONES'] ?? 300), seed: 7 }
  )
})

t.test('a change of one host of a large service changes only its own records', async t => {
  const directory = new Directory(CONFIG)
  const hosts = new Map(
    Array.from({ length: 1_000 }, (_, at) => [
      `M${at}`,
      { id: `M${at}`, name: `h${at}`, reachable: true, addresses: [`10.0.${at >> 8}.${at & 255}:7`] }
    ])
  )
  const services = (origin: string, health: string): FeedRow => ({
    topic: 'services',
    origin,
    boot: 1,
    seq: 1,
    at: 0,
    facts: { 'service/web': { port: 80, protocol: 'tcp', tags: [], health } }
  })
  const before = {
    members: hosts,
    resources: new Map(),
    feeds: new Map([...hosts.keys()].map(id => [id, services(id, 'passing')]))
  }
  directory.apply(changesBetween(EMPTY, before))
  directory.commit(() => 1)
  const feeds = new Map([...before.feeds, ['M7', services('M7', 'failing')]])
  directory.apply(changesBetween(before, { ...before, feeds }))
  const [change, ...others] = directory.commit(() => 1).zones
  const count = (sets: ReadonlyArray<{ readonly rdatas: readonly string[] }> = []): number =>
    sets.reduce((sum, { rdatas }) => sum + rdatas.length, 0)
  t.same(others, [])
  // The addresses of the service and the instance, two SRV records, and the explanation.
  t.same([count(change?.difference.removed), count(change?.difference.added)], [5, 1])
})
