/** Problems are listed under their causes. A mute covers the problem that its author saw, and a drain an absence. */
import { MUTE_KIND, type Resource, recordChange, start } from '@hivemind/control'
import type { ClusterProblem } from '@hivemind/role/protocol'
import t from 'tap'
import { candidatesOf } from '../../src/monitoring/causes/candidates.ts'
import { DependencyGraph } from '../../src/monitoring/causes/graph.ts'
import { withTraits } from '../../src/monitoring/merge.ts'
import {
  type Drains,
  endedMutes,
  MuteIndex,
  mutesIn,
  type StoredMute,
  withCausesAndMutes
} from '../../src/monitoring/mutes.ts'

const SEEN = {
  role: 'nginx',
  type: 'no-instance',
  object: 'route/shop',
  severity: 'warning',
  nodes: ['b'],
  nodeCount: 1
} as const
const PROBLEM: ClusterProblem = { ...SEEN, cause: 'it has none', remedy: 'Start one.', since: 0 }
const ROW = {
  id: 'R1',
  kind: MUTE_KIND,
  version: 1,
  changedAt: 0,
  definition: { ...SEEN, forMs: 60_000, reason: 'known' }
}
const STORED = mutesIn([ROW])
/** A cluster without resources, so that problems have only the dependencies that they state. */
const EMPTY = start()

function listed(reported: readonly ClusterProblem[], mutes: readonly StoredMute[], drains: Drains, now: number) {
  const problems = reported.map(one => withTraits(EMPTY, one))
  const graph = new DependencyGraph(EMPTY, { problems, registrations: null, silent: null })
  return withCausesAndMutes(problems, candidatesOf(problems, graph), mutes, drains, now)
}
const mutedAt = (problems: readonly ClusterProblem[], now: number) => listed(problems, STORED, new Map(), now)

t.test('a muted problem is info, and comes after the others', async t => {
  const other = { ...PROBLEM, object: 'route/blog', since: 5 }
  const muted = { severity: 'warning', until: '1970-01-01T00:01:00.000Z', reason: 'known', by: 'order' }
  t.same(mutedAt([PROBLEM, other], 1), [other, { ...PROBLEM, severity: 'info', muted }])
})

t.test('a mute expires, and covers no other problem, higher severity or further nodes', async t => {
  for (const change of [{ role: 'dns' }, { type: 'test-fails' }, { severity: 'critical' }, { nodeCount: 2 }] as const)
    t.same(mutedAt([{ ...PROBLEM, ...change }], 1), [{ ...PROBLEM, ...change }])
  t.same(mutedAt([PROBLEM], 60_000), [PROBLEM])
})

t.test('the index follows mutes that are created, changed and removed, and a state from a snapshot', async t => {
  const row = (id: string, changedIndex: number) => ({ ...ROW, id, changedIndex }) as unknown as Resource
  const stateWith = (id: string) => ({
    resources: new Map([[id, row(id, 1)]]),
    changedResources: { count: 0, ids: [] }
  })
  const index = new MuteIndex()
  const control = stateWith('R1')
  const idsIn = (state: typeof control): readonly string[] => index.mutes(state).map(({ resource }) => resource.id)
  const change = (id: string, resource: Resource | null): readonly string[] => {
    if (resource === null) control.resources.delete(id)
    else control.resources.set(id, resource)
    recordChange(control, id)
    return idsIn(control)
  }
  t.same(idsIn(control), ['R1'])
  t.same(change('R2', row('R2', 2)), ['R1', 'R2'])
  t.same(change('R1', row('R1', 3)), ['R2', 'R1'])
  t.same(change('R2', null), ['R1'])
  t.same(idsIn(stateWith('R3')), ['R3'])
})

t.test('a resource of another kind or form mutes nothing', async t => {
  t.same(
    mutesIn([
      { ...ROW, kind: 'note' },
      { ...ROW, definition: { ...ROW.definition, forMs: 'ever' } }
    ]),
    []
  )
})

t.test('a mute ends with its time or its problem, unless the problem may only be unreported', async t => {
  const failing = withTraits(EMPTY, { ...PROBLEM, role: '', type: 'role-failing', object: 'role/nginx' })
  for (const [what, problems, down, now, ends] of [
    ['it lasts', [PROBLEM], [], 30_000, false],
    ['it has ended', [], ['c'], 30_000, true],
    ['the time is up', [PROBLEM], [], 60_000, true],
    ['the leader may not have heard of it yet', [], [], 5_000, false],
    ['its node is down', [], ['b'], 30_000, false],
    ['its role fails', [failing], [], 30_000, false]
  ] as const)
    t.equal(endedMutes(STORED, problems, down, now).length, Number(ends), what)
})

const HOUR_MS = 3_600_000
const about = (object: string, dependsOn: string[], more: Partial<ClusterProblem> = {}): ClusterProblem => ({
  ...PROBLEM,
  object,
  dependsOn,
  ...more
})
const absent = (node: string) => about(`node/${node}`, [], { role: '', type: 'unreachable', severity: 'critical' })
const INCIDENT = [
  absent('c'),
  about('vm/web', ['node/c']),
  about('route/shop', ['vm/web'], { severity: 'critical' }),
  about('backup/shop', ['node/c'], { adminOnly: true })
]
const DRAINED: Drains = new Map([['node/c', 0]])

/** For each problem its object, severity, cause, and what has muted it. */
const judged = (...given: Parameters<typeof listed>): string[] =>
  listed(...given)
    .map(
      ({ object, severity, causedBy, muted }) => `${object} ${severity} ${causedBy?.object ?? '-'} ${muted?.by ?? '-'}`
    )
    .sort()

t.test('a drain mutes an absence and its effects for an hour, but an outage stays critical', async t => {
  t.same(judged(INCIDENT, [], DRAINED, HOUR_MS - 1), [
    'backup/shop warning node/c -',
    'node/c info - drain',
    'route/shop critical vm/web drain',
    'vm/web info node/c drain'
  ])
  t.same(judged(INCIDENT, [], DRAINED, HOUR_MS), [
    'backup/shop warning node/c -',
    'node/c critical - -',
    'route/shop critical vm/web -',
    'vm/web warning node/c -'
  ])
})

t.test('a drain does not mute what another dead node explains too, nor other faults of the drained node', async t => {
  t.same(judged([absent('c'), absent('d'), about('vm/web', ['node/c', 'node/d'])], [], DRAINED, 1), [
    'node/c info - drain',
    'node/d critical - -',
    'vm/web warning node/d -'
  ])
  t.same(judged([{ ...absent('c'), type: 'disk-full' }], [], DRAINED, 1), ['node/c critical - -'])
})

t.test('the mute of a cause covers its warnings, but no outage and no problem for admins', async t => {
  const definition = { ...ROW.definition, role: '', type: 'unreachable', object: 'node/c', severity: 'critical' }
  t.same(judged(INCIDENT, mutesIn([{ ...ROW, definition }]), new Map(), 1), [
    'backup/shop warning node/c -',
    'node/c info - order',
    'route/shop critical vm/web -',
    'vm/web info node/c cause'
  ])
})

t.test('problems that name each other or themselves as their cause all stay listed', async t => {
  t.same(judged([about('vm/a', ['vm/b']), about('vm/b', ['vm/a']), about('vm/c', ['vm/c'])], [], new Map(), 1), [
    'vm/a warning vm/b -',
    'vm/b warning - -',
    'vm/c warning - -'
  ])
})

t.test('problems of security and backups are for admins, and the mute of an operator does not cover them', async t => {
  for (const change of [
    { adminOnly: true },
    { role: 'hivemind-backup' },
    { role: '', type: 'log-forged' },
    { role: '', type: 'role-failing', object: 'role/hivemind-backup' }
  ])
    t.match(withTraits(EMPTY, { ...PROBLEM, ...change }), { adminOnly: true })
  t.equal(mutedAt([{ ...PROBLEM, adminOnly: true }], 1)[0]?.muted, undefined)
})

t.test('a warning about one service of an application does not explain an outage of its route', async t => {
  const outage = { ...about('route/a', ['app/shop']), severity: 'critical' } as const
  t.same(judged([outage, about('app/shop/dump', [])], [], new Map(), 1).toSorted(), [
    'app/shop/dump warning - -',
    'route/a critical - -'
  ])
})

t.test('a failed release and kept disks explain nothing, although they have the object that is needed', async t => {
  for (const aside of [
    { role: 'hivemind-deployer', type: 'release-failed' },
    { role: 'placement', type: 'kept-disks' }
  ])
    t.same(judged([about('route/a', ['app/shop']), about('app/shop', [], aside)], [], new Map(), 1), [
      'app/shop warning - -',
      'route/a warning - -'
    ])
})

t.test('a failing role explains its own problems only on the same node', async t => {
  const failingOn = (node: string) => about('role/nginx', [], { role: '', type: 'role-failing', nodes: [node] })
  t.same(
    ['b', 'c'].map(node => judged([failingOn(node), about('route/a', ['role/nginx'])], [], new Map(), 1)[1]),
    ['route/a warning role/nginx -', 'route/a warning - -']
  )
})

t.test('what depends on an application is explained by a problem of one of its services', async t => {
  t.same(
    judged([about('route/a', ['app/shop']), about('app/shop/web', []), about('app/shop2', [])], [], new Map(), 1),
    ['app/shop/web warning - -', 'app/shop2 warning - -', 'route/a warning app/shop/web -']
  )
})

t.test('a mute does not spread to a problem whose cause is only inferred', async t => {
  const full = { ...absent('c'), type: 'disk-full' }
  const mutes = mutesIn([{ ...ROW, definition: { ...ROW.definition, ...full } as never }])
  t.same(judged([full, about('vm/web', ['node/c'])], mutes, new Map(), 1), [
    'node/c info - order',
    'vm/web warning node/c -'
  ])
})

t.test('a drain covers an outage that begins long after the warning that it names', async t => {
  const late = about('route/shop', ['vm/web'], { severity: 'critical', since: HOUR_MS / 2 })
  t.same(judged([about('vm/web', ['node/c']), late], [], DRAINED, HOUR_MS / 2), [
    'route/shop critical vm/web drain',
    'vm/web info - drain'
  ])
})

t.test('only the role of a team decides the traits of its problems', async t => {
  const claimed = { ...PROBLEM, impact: 'outage', hidesOthers: true } as const
  const from = (type: string) => ({ roles: new Map([['nginx', { source: { type, at: 'nginx' } }]]) }) as never
  t.strictSame(withTraits(from('package'), claimed), PROBLEM)
  t.strictSame(withTraits(from('path'), claimed), claimed)
  t.equal(withTraits(from('path'), { ...PROBLEM, type: 'more-problems' }).hidesOthers, true)
})

t.test('the role of a team declares only itself and its reporting nodes down or silent', async t => {
  const control = { roles: new Map([['queue', { source: { type: 'path', at: 'queue' } }]]) } as never
  const claimed = { ...PROBLEM, role: 'queue', nodes: ['b'], impact: 'outage', hidesOthers: true } as const
  const all = ['role/queue', 'node/b', 'role/nginx', 'node/c', 'cluster'].map(object =>
    withTraits(control, { ...claimed, object })
  )
  for (const trait of ['impact', 'hidesOthers'])
    t.strictSame(
      all.filter(one => trait in one).map(({ object }) => object),
      ['role/queue', 'node/b'],
      trait
    )
})
