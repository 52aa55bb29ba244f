/** Quotas and expiry: who is suspended, by which entry, and who gets access again. */
import { USER } from '@hivemind/contracts'
import type { FeedRow, MemberRow, ResourceRow } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { role } from '../../src/accounts/index.ts'
import { suspensionChange } from '../../src/accounts/suspension.ts'
import { trackAccounts } from '../../src/accounts/view.ts'
import { dayOf, USAGE } from '../../src/shared/accounting.ts'
import { decideAdmission } from '../../src/shared/admission.ts'
import { ALLOWANCES, Allowances } from '../../src/shared/allowances.ts'
import { NEW_USER, type User } from '../../src/shared/user.ts'
import { WITHDRAWN } from '../../src/shared/withdrawals.ts'
import { role as proxy } from '../../src/ssh-proxy/index.ts'
import { ADA } from '../keys.ts'

const NOW = Date.parse('2030-01-15T12:00:00Z')
const user = (over: Partial<User> = {}): User => ({ ...NEW_USER, id: 'R1', name: 'ada', quota: '1GB/month', ...over })
const GB = 1_000_000_000

t.test('a user is admitted unless disabled, expired or over the quota', t => {
  const decide = (over: Partial<User>, days: Readonly<Record<string, number>>) => decideAdmission(user(over), days, NOW)
  const used = { '2030-01-01': GB }
  t.same(decide({}, { '2030-01-01': GB - 1, '2029-12-31': GB }), { admitted: true })
  t.same(decide({}, used), {
    admitted: false,
    cause: 'quota',
    reason: 'quota of 1GB/month used up: 1GB',
    until: Date.parse('2030-02-01')
  })
  t.match(decide({ quota: '1GB/day' }, used), { admitted: true })
  t.match(decide({ quota: '' }, used), { admitted: true })
  t.match(decide({ expires: '2030-01-15' }, used), {
    cause: 'expiry',
    reason: 'expired on 2030-01-15',
    until: Infinity
  })
  t.match(decide({ enabled: false, reason: 'left' }, used), { cause: 'person', reason: 'disabled: left' })
  t.end()
})

t.test('a new period ends a suspension, and unknown usage does not', t => {
  const suspended = { suspended: 'quota used up', suspendedUntil: '2030-02-01T00:00:00.000Z' }
  const change = (over: Partial<User>, bytes: number, isComplete = true, now = NOW) =>
    suspensionChange(user(over), { '2030-01-01': bytes }, isComplete, now)
  const free = { suspended: '', suspendedUntil: '' }
  t.match(change({}, GB, false), { suspendedUntil: '2030-02-01T00:00:00.000Z' }, 'what is known is enough')
  t.equal(change(suspended, 2 * GB), null, 'once')
  t.equal(change(suspended, 0), null, 'a deleted node has taken its usage along')
  const expired = { suspended: 'expired on 2030-01-01' }
  t.equal(change(expired, 0, false), null, 'a node that is missing may have moved the rest')
  t.same(change(expired, 0), free)
  t.same(change(suspended, GB, false, Date.parse('2030-02-01')), free)
  t.equal(change({ enabled: false }, 2 * GB), null)
  t.end()
})

t.test('a limit that a role or the API has replaced ends its suspension', t => {
  const used = { '2030-01-01': GB }
  const free = { suspended: '', suspendedUntil: '' }
  const change = (over: Partial<User>) => suspensionChange(user(over), used, false, NOW)
  const overQuota = change({})
  t.equal(change({ ...overQuota }), null)
  t.same(change({ ...overQuota, quota: '2GB/month' }), free)
  t.same(change({ ...overQuota, quota: '' }), free)
  t.match(change({ ...overQuota, quota: '1MB/month' }), { suspended: /^quota of 1MB/ })
  const expired = { quota: '', ...change({ expires: '2030-01-02' }) }
  t.equal(change({ ...expired, expires: '2030-01-02' }), null)
  t.same(change({ ...expired, expires: '2031-01-02' }), free)
  t.end()
})

const row = (name: string, definition: object): ResourceRow => ({
  id: `R${name}`,
  kind: USER.name,
  name,
  definition: { ...NEW_USER, ...definition },
  tags: {},
  parent: '',
  keys: [],
  version: 1,
  changedIndex: 7
})
const member = (id: string): MemberRow => ({ id, name: id, addresses: [], reachable: true, publishes: [USAGE] })
const feed = (origin: string, bytes: number): FeedRow => {
  const days = { [dayOf(NOW)]: bytes }
  return {
    topic: USAGE,
    origin,
    boot: 1,
    seq: bytes,
    at: 0,
    facts: { ada: { days, sessions: 1, bytes }, bob: { days, sessions: 1, bytes } }
  }
}

t.test('a user whom a role creates inherits no used quota from a removed namesake', async t => {
  t.intercept(Date, 'now', { value: () => NOW })
  const cluster = harness(role)
  t.teardown(() => cluster.stop())
  const bob = row('bob', { quota: '2GB/day' })
  await cluster
    .apply({ members: [member('a')], resources: [bob], feeds: [feed('a', GB)] })
    .grant()
    .settled()
  await cluster.apply({ resources: [{ ...bob, version: 2 }, row('ada', { quota: '1GB/day' })] }).settled()
  t.match(await cluster.ask('user-usage', {}), [
    { name: 'ada', bytes: 0 },
    { name: 'bob', bytes: GB }
  ])
  t.equal(cluster.resourcesOf(USER).find(({ name }) => name === 'ada')?.definition.suspended, '')
})

t.test('a key that two users have is a problem with a command that ends it', async t => {
  const cluster = harness(role)
  t.teardown(() => cluster.stop())
  const resources = ['zoe', 'aaa'].map((name, at) => ({ ...row(name, { keys: [ADA] }), createdIndex: at + 1 }))
  await cluster.apply({ resources }).grant().settled()
  const problems = await cluster.problems()
  t.match(problems, { length: 1, 0: { type: 'key-shared', cause: /^user aaa has the key .* older user zoe/ } })
  const [, name, remove] = /user key (\S+) --remove '?(SHA256:[\w+/]+)/.exec(problems[0]?.remedy ?? '') ?? []
  await cluster.ask('user-key', { name, remove })
  await cluster.settled()
  t.same(await cluster.problems(), [])
})

t.test('the holder adds up what all nodes report, and suspends with the measurement', async t => {
  t.intercept(Date, 'now', { value: () => NOW })
  const cluster = harness(role)
  t.teardown(() => cluster.stop())
  const resources = [
    row('ada', { quota: '1GB/day' }),
    row('bob', { quota: '1GB/day', enabled: false, reason: 'left' }),
    row('cyd', { expires: '2020-01-01' }),
    row('dan', {})
  ]
  cluster.apply({ resources, members: [member('a'), member('b')], feeds: [feed('a', GB / 2)] }).grant()
  await cluster.settled()
  t.match(
    cluster.written.map(({ fact }) => fact.body),
    [{ name: 'cyd', definition: { enabled: true, suspended: 'expired on 2020-01-01' } }]
  )
  cluster.apply({ feeds: [feed('a', GB / 2), feed('b', GB / 2)] })
  await cluster.run('every.usage')
  t.match(
    cluster.written.slice(1).map(({ fact }) => fact.body),
    [{ name: 'ada', definition: { suspended: 'quota of 1GB/day used up: 1GB, reported by a (500MB), b (500MB)' } }]
  )
  t.same(
    cluster.written.map(({ cause, reason }) => [cause, reason]),
    [
      [undefined, 'the user is suspended (expired on 2020-01-01)'],
      [undefined, 'the user is suspended (quota of 1GB/day used up: 1GB, reported by a (500MB), b (500MB))']
    ],
    'their last change may have been about something else'
  )
  t.same(
    cluster.broadcasts.map(({ topic, value }) => [topic, value]),
    [
      [WITHDRAWN, [{ id: 'Rcyd', version: 2 }]],
      [WITHDRAWN, [{ id: 'Rada', version: 2 }]]
    ]
  )
  await cluster.run('schedules.noon')
  t.equal(cluster.written.length, 2, 'and not again')
  t.match(await cluster.ask('user-usage', { name: 'ada' }), { used: '1GB', bytes: GB, quota: '1GB/day', left: '0B' })
  t.match(
    await cluster.ask('user-usage'),
    ['ada', 'bob', 'cyd', 'dan'].map(name => ({ name }))
  )
})

t.test('proxies report sooner as a quota runs out, and each report is checked at once', async t => {
  let now = NOW
  t.intercept(Date, 'now', { value: () => now })
  const cluster = harness(role)
  t.teardown(() => cluster.stop())
  const ada = row('ada', { quota: '1GB/day' })
  await cluster
    .apply({ resources: [ada], members: [member('a')] })
    .grant()
    .settled()
  const allowances = new Allowances()
  const allowanceAfter = async (bytes: number): Promise<number> => {
    now += 500
    await cluster.apply({ feeds: [feed('a', bytes)] }).settled()
    await cluster.run('every.reported')
    for (const { topic, value } of cluster.broadcasts)
      if (topic === ALLOWANCES) allowances.receive(value, new Map([[ada.id, ada]]))
    return allowances.bytesOf(ada)
  }
  t.equal(allowances.bytesOf(ada), 0, 'a proxy that has heard nothing reports every byte')
  t.equal(await allowanceAfter(0.2 * GB), 0.4 * GB)
  t.equal(await allowanceAfter(0.9 * GB), 0.05 * GB)
  t.equal(allowances.bytesOf({ ...ada, version: 2 }), 0, 'and so does one whose user has changed')
  await allowanceAfter(GB)
  t.match(cluster.resources[0]?.definition['suspended'], /used up/)
})

t.test('a reset and a new user begin at zero, also after the node and the holder are gone', async t => {
  t.intercept(Date, 'now', { value: () => NOW })
  const cluster = harness(role)
  t.teardown(() => cluster.stop())
  await cluster
    .apply({ resources: [row('ada', { quota: '1GB/day' })], members: [member('a')], feeds: [feed('a', GB)] })
    .grant()
    .settled()
  t.notMatch(await cluster.ask('user-reset', { name: 'ada' }), { access: /used up/ })
  await cluster.ask('user-import', { file: 'name,quota\nbob,1GB/day' }, { accept: ['repeats:user/bob'] })
  await cluster.apply({ feeds: [feed('a', GB + 5)] }).settled()
  await t.rejects(cluster.ask('user-add', { name: 'bob', groups: ['dba'] }), 'adding him again resets nothing')
  await cluster.run('every.saved')
  cluster.apply({ members: [], feeds: [] })
  cluster.restart()
  await cluster.settled()
  await cluster.run('every.usage')
  for (const name of ['ada', 'bob'])
    t.match(await cluster.ask('user-usage', { name }), { bytes: 5, 'reported-by': 'a (5B)' }, name)
  t.same(
    cluster.resources.filter(({ definition }) => definition['suspended']),
    []
  )
})

t.test('an implausibly high report is held back, and its node is named in a problem', async t => {
  let now = NOW
  t.intercept(Date, 'now', { value: () => now })
  const cluster = harness(role, { config: { megabitsMax: 8 } }) // A megabyte a second.
  t.teardown(() => cluster.stop())
  const honest = feed('a', 1_000_000)
  cluster.apply({ resources: [row('ada', { quota: '1GB/day' })], members: [member('a'), member('b')], feeds: [honest] })
  await cluster.grant().settled()
  t.match(await cluster.problems(), [{ type: 'usage-unknown', object: 'node/b' }])
  const suspendedAfter = async (seconds: number): Promise<unknown> => {
    now += seconds * 1_000
    await cluster.run('every.usage')
    return cluster.resources.find(({ name }) => name === 'ada')?.definition['suspended']
  }
  cluster.apply({ feeds: [honest, feed('b', 0)] })
  await suspendedAfter(10_000) // An idle node saves nothing up.
  await cluster.apply({ feeds: [honest, feed('b', GB)] }).settled()
  t.equal(await suspendedAfter(1_900), '', 'two users have moved a gigabyte each')
  t.match(await cluster.problems(), [{ type: 'false-report', object: 'node/b', cause: /than 8 megabits/ }])
  t.match(await suspendedAfter(100), /used up: .*, reported by b \(1GB\), a \(1MB\)$/)
  t.same(await cluster.problems(), [])
  t.match(await cluster.ask('user-usage', { name: 'ada' }), { 'reported-by': 'b (1GB), a (1MB)' })
  t.match(await cluster.metrics(), [
    {
      samples: [
        [{ state: 'allowed' }, 0],
        [{ state: 'suspended' }, 1]
      ]
    }
  ])
})

t.test('what a node has counted outlives the node, and its holder', async t => {
  t.intercept(Date, 'now', { value: () => NOW })
  const cluster = harness(role)
  t.teardown(() => cluster.stop())
  const used = async (): Promise<unknown> =>
    ((await cluster.ask('user-usage', { name: 'ada' })) as { readonly bytes: number }).bytes
  cluster
    .apply({
      resources: [row('ada', {}), row('bob', {})],
      members: [member('a'), member('b')],
      feeds: [feed('a', 5), feed('b', 7)]
    })
    .grant()
  await cluster.settled()
  await cluster.run('every.saved')
  t.equal(cluster.written.length, 2)
  cluster.apply({ feeds: [feed('a', 5), feed('b', 9)] })
  await cluster.run('every.saved')
  t.equal(cluster.written.length, 2, 'a node that works is saved seldom')
  cluster.apply({ members: [member('a')], feeds: [feed('a', 5)] })
  t.equal(await used(), 14)
  await cluster.run('every.saved')
  t.equal(cluster.written.length, 3, 'the last usage of a node is saved at once')
  await cluster.run('every.saved')
  t.equal(cluster.written.length, 3)
  cluster.restart()
  await cluster.settled()
  t.equal(await used(), 14)
})

t.test('usage that has not changed is compared with the log once, and not every few seconds', t => {
  const tracker = trackAccounts()
  const apply = (resources: readonly ResourceRow[], members: readonly MemberRow[], feeds: readonly FeedRow[]): void =>
    tracker.apply({
      resources: { put: resources, drop: [] },
      members: { put: members, drop: [] },
      feeds: { put: feeds, drop: [] }
    })
  const { usage, writer } = tracker.view({ self: { id: 'a', name: 'a' }, degraded: false })
  apply([row('ada', {})], [member('a')], [feed('a', 5)])
  apply([{ ...(writer.saves(NOW)[0]?.body as unknown as ResourceRow), version: 1 }], [], [])
  const comparisons = t.capture(usage, 'usageIn', usage.usageIn)
  t.same([writer.saves(NOW + 3_600_000), writer.saves(NOW + 3_605_000), comparisons().length], [[], [], 1])
  apply([], [], [feed('a', 6)])
  t.match(writer.saves(NOW + 3_610_000), [{ type: 'resource-changed' }])
  t.end()
})

t.test('a proxy may not write users', async t => {
  const { proposes } = proxy.manifest
  t.same(proposes, { events: [], resources: [], keys: [] })
  t.same(proxy.broadcasts ?? [], [])
})

t.test('a suspension that follows from a change of the user has that change as its cause', async t => {
  const cluster = harness(role)
  t.teardown(() => cluster.stop())
  cluster.apply({ resources: [row('ada', {})], members: [member('a')] }).grant()
  await cluster.settled()
  cluster.apply({ resources: [{ ...row('ada', { expires: '2020-01-01' }), version: 2, changedIndex: 9 }] })
  await cluster.settled()
  t.match(cluster.written, [{ cause: '9', reason: 'the user is suspended (expired on 2020-01-01)' }])
})
