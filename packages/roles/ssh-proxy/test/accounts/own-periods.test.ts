/** Quotas whose month begins on a day of the user's own. */
import type { ResourceRow } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import * as fc from 'fast-check'
import t from 'tap'
import { role } from '../../src/accounts/index.ts'
import { planCompaction, readUsage, unsavedParts } from '../../src/accounts/usage/usage-log.ts'
import { dayOf, sumsByPeriod } from '../../src/shared/accounting.ts'
import { bytesIn, parseQuota, periodAt, quotaText } from '../../src/shared/quota.ts'
import { OWN_PERIODS } from '../../src/stored.ts'

const DAY_MS = 86_400_000

t.test('only a month has a first day, and a short month begins on its last one', async t => {
  t.same(
    ['5 GB monthly from the 3rd', '5GB/month from 1'].map(text => quotaText(parseQuota(text))),
    ['5GB/month from 3', '5GB/month']
  )
  for (const text of ['5GB/week from 2', '5GB/month from 0', '5GB/month from 32', '5GB/month from', 'none from 2'])
    t.throws(() => parseQuota(text), SyntaxError, text)
  const around = (day: string): string =>
    Object.values(periodAt('month from 31', Date.parse(day)))
      .map(dayOf)
      .join(' ')
  t.same(['2030-01-30', '2030-02-27', '2030-02-28'].map(around), [
    '2029-12-31 2030-01-31',
    '2030-01-31 2030-02-28',
    '2030-02-28 2030-03-31'
  ])
})

t.test('usage that is summed by period gives the same totals as daily usage, also on later days', async t => {
  await fc.assert(
    fc.property(fc.integer({ min: 2, max: 31 }), fc.nat(1_500), fc.nat(40), (first, today, later) => {
      const { period = 'day' } = parseQuota(`1GB/month from ${first}`) ?? {}
      const now = Date.UTC(2030, 0, today)
      const days = Object.fromEntries(Array.from({ length: 35 }, (_, ago) => [dayOf(now - ago * DAY_MS), 2 ** ago]))
      const then = now + later * DAY_MS
      return bytesIn(period, sumsByPeriod(days, now, period), then) === bytesIn(period, days, then)
    }),
    { seed: 1, numRuns: 500 }
  )
  t.pass()
})

t.test('the usage of a removed node outlives the calendar month, with the sum of the period', async t => {
  const now = Date.UTC(2030, 1, 14)
  const periods = new Map([['ada', 'month from 15' as const]])
  const usage = new Map([['ada', { bytes: 7, days: { '2030-01-14': 1, '2030-01-15': 2, '2030-01-20': 4 } }]])
  const saved = unsavedParts({ node: 'b' }, usage, [], now).flatMap(
    ({ write }) => readUsage(write(now, periods).body as ResourceRow) ?? []
  )
  t.same(saved[0]?.users.get('ada')?.days, { '2030-01-01': 1, '2030-01-15': 6 })
  const times = [now, Date.parse('2030-03-01')]
  t.same(
    times.map(time => planCompaction(saved, () => true, time, periods).removals.length),
    [0, 1]
  )
})

t.test('a quota with a first day is refused until the upgrade is finished', async t => {
  const cluster = harness(role)
  t.teardown(() => cluster.stop())
  await cluster.apply({ capabilities: [] }).grant().settled()
  const name = 'ada'
  const quota = '5GB/month from 15'
  await cluster.ask('user-add', { name })
  for (const [ask, input] of Object.entries({
    'user-add': { name: 'bob', quota },
    'user-quota': { name, quota },
    'user-import': { file: `name,quota\nbob,${quota}` },
    'user-apply': { users: [{ name: 'bob', version: 0, settings: { quota } }] }
  }))
    await t.rejects(cluster.ask(ask, input), /upgrade finish/, ask)
  await cluster.apply({ capabilities: [OWN_PERIODS] }).settled()
  await cluster.ask('user-quota', { name, quota })
  t.match(await cluster.ask('user-usage', { name }), { quota, until: /-15$/ })
})
