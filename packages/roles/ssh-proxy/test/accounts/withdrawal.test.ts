/** A command that takes access away tells the truth: about the user, and about proxies that do not know it yet. */
import { USER } from '@hivemind/contracts'
import type { FeedRow, MemberRow, ResourceRow } from '@hivemind/role'
import { type Harness, harness } from '@hivemind/role/harness'
import t, { type Test } from 'tap'
import { userCommands } from '../../src/accounts/commands/users.ts'
import { role } from '../../src/accounts/index.ts'
import { Proxies } from '../../src/accounts/proxies.ts'
import { dayOf, USAGE } from '../../src/shared/accounting.ts'
import { ALLOWANCES } from '../../src/shared/allowances.ts'
import { parsePublicKeys } from '../../src/shared/public-key.ts'
import type { DailyBytes } from '../../src/shared/quota.ts'
import { NEW_USER, USERS } from '../../src/shared/user.ts'
import { ADA as KEY, BOB as OTHER_KEY } from '../keys.ts'

const NOW = Date.parse('2030-01-15T23:55Z')
const MINUTE_MS = 60_000
const ada = (fields: object = {}): ResourceRow => ({
  id: 'Rada',
  kind: USER.name,
  name: 'ada',
  tags: {},
  parent: '',
  keys: [],
  version: 1,
  changedIndex: 1,
  definition: { ...NEW_USER, keys: [KEY], groups: ['dba'], expires: '2031-01-01', ...fields }
})
const proxy = (id: string, reachable = true): MemberRow => ({
  id,
  name: id,
  addresses: [],
  reachable,
  publishes: [USAGE, USERS]
})
const applied = (origin: string, index: number): FeedRow => ({
  topic: USERS,
  origin,
  boot: 1,
  seq: index,
  at: NOW,
  facts: { users: { index } }
})
const report = (at: number, days: DailyBytes): FeedRow => {
  const bytes = Object.values(days).reduce((sum, one) => sum + one, 0)
  return { topic: USAGE, origin: 'a', boot: 1, seq: bytes, at, facts: { ada: { bytes, days } } }
}

async function start(t: Test, state: Parameters<Harness['apply']>[0], now = NOW): Promise<Harness> {
  t.intercept(Date, 'now', { value: () => now })
  const holder = harness(role)
  t.teardown(async () => await holder.stop())
  await holder
    .apply({ resources: [ada()], members: [proxy('a')], ...state })
    .grant()
    .settled()
  return holder
}

const warningsIn = (answer: unknown): readonly string[] =>
  ((answer as { notes?: string[] }).notes ?? []).filter(note => note.startsWith('warning'))

const WITHDRAWALS: ReadonlyArray<readonly [ask: string, input: object]> = [
  ['user-disable', { name: 'ada' }],
  ['user-remove', { name: 'ada' }],
  ['user-key', { name: 'ada', remove: parsePublicKeys(KEY)[0]?.fingerprint }],
  ['user-group', { name: 'ada', groups: [] }],
  ['user-enable', { name: 'ada', expires: '2030-06-01' }],
  ['user-quota', { name: 'ada', quota: '1KB/day' }],
  ['user-import', { file: 'name,enabled\nada,false' }],
  ['user-apply', { users: [{ name: 'ada', version: 1, settings: null }] }]
]
const GRANTS: typeof WITHDRAWALS = [
  ['user-key', { name: 'ada', key: OTHER_KEY }],
  ['user-group', { name: 'ada', groups: ['dba', 'ops'] }],
  ['user-enable', { name: 'ada', expires: '2032-01-01' }],
  ['user-quota', { name: 'ada', quota: '1GB/day' }],
  ['user-import', { file: 'name,quota\nbob,1GB/day' }]
]
const CUT_OFF = {
  members: [proxy('a'), proxy('b', false), { ...proxy('c', false), publishes: [] }],
  feeds: [applied('a', 1_000), applied('b', 0), report(NOW, { [dayOf(NOW)]: 2_000 })]
}

for (const [ask, input] of WITHDRAWALS) {
  t.test(`${ask} names the proxy that is cut off when it takes access away`, async t => {
    const answer = await (await start(t, CUT_OFF)).ask(ask, input)
    t.same(warningsIn(answer), ['warning: the proxy b is unreachable, and may still admit ada as before'])
  })
}

t.test('a command that takes nothing away names no proxy', async t => {
  const holder = await start(t, CUT_OFF)
  for (const [ask, input] of GRANTS) t.same(warningsIn(await holder.ask(ask, input)), [], ask)
})

t.test('a reset and its dry run name the proxies whose counts are missing', async t => {
  const holder = await start(t, CUT_OFF)
  for (const dryRun of [true, false]) {
    t.same(warningsIn(await holder.ask('user-reset', { name: 'ada' }, { dryRun })), [
      'warning: counts from b are missing, so traffic from before this reset will count against ada when they arrive'
    ])
  }
  await holder.apply({ members: [proxy('a')] }).settled()
  t.same(warningsIn(await holder.ask('user-reset', { name: 'ada' })), [])
  t.equal(userCommands['user reset']?.notes, 'notes', 'the command prints them')
})

t.test('disabling a user again keeps the reason, unless another is given', async t => {
  const holder = await start(t, {})
  for (const [input, access] of [
    [{ reason: 'unpaid' }, 'disabled: unpaid'],
    [{}, 'disabled: unpaid'],
    [{ reason: 'left' }, 'disabled: left'],
    [{ reason: '' }, 'disabled']
  ] as const)
    t.has(await holder.ask('user-disable', { name: 'ada', ...input }), { access })
})

t.test('a proxy lags until it has published the index of the change, whether it is reachable or not', t => {
  const proxies = new Proxies()
  const members = [proxy('behind'), proxy('synced'), proxy('left-synced', false), proxy('starting')]
  const feeds = [applied('behind', 6), applied('synced', 7), applied('left-synced', 7)]
  proxies.apply({
    members: { put: members, drop: [] },
    feeds: { put: feeds, drop: [] },
    resources: { put: [], drop: [] }
  })
  t.same(proxies.lagging(7), [
    { name: 'behind', isReachable: true, isAwaited: true },
    { name: 'starting', isReachable: true, isAwaited: false }
  ])
  t.end()
})

t.test('a quota below the present use suspends with the same write, and its dry run says so', async t => {
  const holder = await start(t, { feeds: [report(NOW, { [dayOf(NOW)]: 2_000 })] })
  const input = { name: 'ada', quota: '1KB/day' }
  const access = /^quota of 1KB\/day used up: 2KB, reported by a/
  t.match(await holder.ask('user-quota', input, { dryRun: true }), { access })
  t.match(await holder.ask('user-quota', input), { access })
  await holder.settled()
  t.equal(holder.written.length, 1)
  t.match(await holder.ask('user-quota', { ...input, quota: '3KB/day' }), { access: 'allowed' })
})

t.test('enabling a user who is over her quota does not call her allowed', async t => {
  const resources = [ada({ enabled: false, quota: '1KB/day' })]
  const holder = await start(t, { resources, feeds: [report(NOW, { [dayOf(NOW)]: 2_000 })] })
  t.match(await holder.ask('user-enable', { name: 'ada' }), { access: /used up/ })
})

/** @returns the end of ada's suspension after each report of a proxy whose clock differs */
async function suspensionsAfter(t: Test, now: number, aheadMs: number, reports: readonly DailyBytes[]) {
  const holder = await start(t, { resources: [ada({ quota: '5KB/day' })], feeds: [report(now, {})] }, now)
  const ends: unknown[] = []
  for (const days of reports) {
    await holder.apply({ feeds: [report(now + aheadMs, days)] }).settled()
    for (const work of ['reported', 'usage']) await holder.run(`every.${work}`)
    ends.push(String(holder.resources[0]?.definition['suspendedUntil']).slice(0, 10))
  }
  return { ends, holder }
}

t.test('a quota holds on a proxy whose clock has passed midnight before that of the holder', async t => {
  const { ends } = await suspensionsAfter(t, NOW, 11 * MINUTE_MS, [
    { '2030-01-15': 5_000 },
    { '2030-01-15': 5_000, '2030-01-16': 4_999 },
    { '2030-01-15': 5_000, '2030-01-16': 5_000 }
  ])
  t.same(ends, ['2030-01-16', '2030-01-16', '2030-01-17'])
})

t.test('the allowance of such a proxy follows its own day', async t => {
  const { holder } = await suspensionsAfter(t, NOW, 11 * MINUTE_MS, [{ '2030-01-16': 4_000 }])
  t.match(holder.broadcasts, [{ topic: ALLOWANCES, value: [{ bytes: 500 }] }])
})

t.test('a quota holds on a proxy whose clock has not reached midnight yet', async t => {
  const { ends, holder } = await suspensionsAfter(t, NOW + 11 * MINUTE_MS, -11 * MINUTE_MS, [
    { '2030-01-15': 5_000 },
    { '2030-01-15': 5_001 }
  ])
  t.same([ends, holder.written.length], [['2030-01-16', '2030-01-16'], 1])
})

t.test('a report from a distant future suspends nobody until then', async t => {
  t.same((await suspensionsAfter(t, NOW, Date.parse('2040-01-01') - NOW, [{ '2040-01-01': 5_000 }])).ends, [''])
})
