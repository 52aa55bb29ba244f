/** The dates of the calendar, its wait for sleeping roles, and its planted bugs. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '@hivemind/api'
import t from 'tap'
import {
  DAY_MS,
  drawCalendar,
  firstWeeksOf,
  HOUR_MS,
  minuteOf,
  nightsBetween,
  PREVIEW_DAYS,
  ZONE
} from '../../../test/torture/calendar/dates.ts'
import { CALENDAR_BUGS } from '../../../test/torture/calendar/planted.ts'
import { expectAsleep } from '../../../test/torture/calendar/rest.ts'
import { mismatch, pathOf } from '../../mutants/mutant.ts'

const calendars = Array.from({ length: 100 }, (_, seed) => drawCalendar(seed + 1, 2_027 + (seed % 8)))

t.test('a calendar begins in the next year that precedes a leap year', async t => {
  const years = [2_026, 2_027, 2_030, 2_031].map(year => new Date(drawCalendar(1, year).startMs).getUTCFullYear())
  t.strictSame(years, [2_027, 2_031, 2_031, 2_035])
})

t.test('each step makes an hourly backup due, and is too short to pass over an alert', async t => {
  const steps = calendars.flatMap(({ stops }) => stops.slice(1).map(({ atMs }, at) => atMs - (stops[at]?.atMs ?? 0)))
  t.strictSame(
    steps.filter(ms => ms <= HOUR_MS || ms >= 14 * DAY_MS),
    []
  )
})

t.test('it stops after the skipped hour, twice in the repeated one, and on the leap day', async t => {
  const times = drawCalendar(1, 2_027).stops.map(({ atMs }) => minuteOf(atMs, ZONE))
  t.strictSame(
    times.filter(time => /2031-03-30|10-26|02-29/.test(time)),
    ['2031-03-30 03:45', '2031-10-26 02:33', '2031-10-26 02:54', '2032-02-29 13:00']
  )
})

t.test('each seed has six disturbances, and none comes before an expiry that it would hide', async t => {
  const counts = calendars.map(({ stops, expiryMs }) => {
    const hidesExpiry = (ms: number): boolean =>
      ms < expiryMs ||
      stops.some(({ atMs, opensPreview }) => opensPreview && ms >= atMs && ms < atMs + PREVIEW_DAYS * DAY_MS)
    const disturbed = stops.filter(({ disturbance }) => disturbance !== undefined)
    return `${disturbed.length}, hiding ${disturbed.filter(({ atMs }) => hidesExpiry(atMs)).length}`
  })
  t.strictSame([...new Set(counts)], ['6, hiding 0'])
})

t.test('seeds differ only after the first weeks', async t => {
  t.strictNotSame(drawCalendar(1, 2_027), drawCalendar(2, 2_027))
  t.strictSame(firstWeeksOf(drawCalendar(1, 2_027)), firstWeeksOf(drawCalendar(2, 2_027)))
})

t.test('a night counts once, whether its hour is skipped or repeated', async t => {
  for (const [from, to, nights] of [
    ['03-29T12:00', '03-30T00:59', []],
    ['03-29T12:00', '03-30T01:00', ['2031-03-30']],
    ['10-25T12:00', '10-26T00:33', ['2031-10-26']],
    ['10-25T00:00', '10-26T01:54', ['2031-10-25', '2031-10-26']]
  ] as const)
    t.strictSame(nightsBetween(Date.parse(`2031-${from}Z`), Date.parse(`2031-${to}Z`)), nights)
})

t.test('a role that stays awake is reported with its state and its own problems', async t => {
  const here = { state: 'ready', problem: '', report: '3 certificates', asleep: false }
  const items = ['certificates', 'nginx'].map(role => ({ role, severity: 'info', type: 'needs-dns', cause: role }))
  const clients = [null, here].map(here => ({ call: async () => ({ item: { here }, items }) }) as unknown as Client)
  await t.rejects(
    expectAsleep('certificates', clients, 1),
    /certificates to sleep: .*; it is ready: 3 certificates; info needs-dns: certificates$/
  )
  await t.rejects(expectAsleep('certificates', clients.slice(0, 1), 1), /none of the asked nodes holds it/)
  here.asleep = true
  await t.resolves(expectAsleep('certificates', clients))
})

t.test('the planted bugs fit the source', async t => {
  for (const bug of CALENDAR_BUGS)
    t.equal(mismatch(bug, readFileSync(join(import.meta.dirname, '../../..', pathOf(bug)), 'utf8')), null)
})
