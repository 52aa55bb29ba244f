/**
 * Goal: a schedule means what crontab(5) and cronie say, also on the days when clocks change. Method: tables of local
 * times, and a comparison with the clock of the zone.
 */
import { draw, type HivemindError, prng, wallMs } from '@hivemind/base'
import t from 'tap'
import { parseSchedule, timesBetween } from '../../src/cron/schedule.ts'

const ZONE = 'Europe/Amsterdam'
const DAY_MS = 86_400_000
const at = (text: string) => wallMs(Date.parse(text))

/** Days and local times at which a schedule is due. */
function due(schedule: string, zone: string, after: string, through: string): string {
  const format = new Intl.DateTimeFormat('en-GB', {
    timeZone: zone,
    day: 'numeric',
    hour: '2-digit',
    minute: '2-digit',
    hourCycle: 'h23'
  })
  return timesBetween(parseSchedule(schedule, zone), at(after), at(through))
    .map(ms => format.format(ms).replace(',', ''))
    .join(' | ')
}

t.test('on the days when clocks change, a named time runs once, and a schedule with * follows the clock', async t => {
  const spring = (text: string) => due(text, ZONE, '2026-03-28T23:00Z', '2026-03-29T21:59Z')
  const autumn = (text: string) => due(text, ZONE, '2026-10-24T22:00Z', '2026-10-25T22:59Z')
  for (const [schedule, inSpring, inAutumn] of [
    ['30 2,14 * * *', '29 03:00 | 29 14:30', '25 02:30 | 25 14:30'],
    ['30 2 * * *', '29 03:00', '25 02:30'],
    ['0,30 2 * * *', '29 03:00', '25 02:00 | 25 02:30'],
    ['30 1-3 * * *', '29 01:30 | 29 03:00 | 29 03:30', '25 01:30 | 25 02:30 | 25 03:30'],
    ['15 */12 * * *', '29 00:15 | 29 12:15', '25 00:15 | 25 12:15'],
    ['*/30 2 * * *', '', '25 02:00 | 25 02:30 | 25 02:00 | 25 02:30'],
    ['0 0 29 3 *', '', ''],
    ['@daily', '', '']
  ] as const) {
    t.equal(spring(schedule), inSpring, `${schedule} in spring`)
    t.equal(autumn(schedule), inAutumn, `${schedule} in autumn`)
  }
  t.equal(timesBetween(parseSchedule('0 * * * *', ZONE), at('2026-03-28T22:59Z'), at('2026-03-29T21:59Z')).length, 23)
  t.equal(timesBetween(parseSchedule('@hourly', ZONE), at('2026-10-24T21:59Z'), at('2026-10-25T22:59Z')).length, 25)
})

t.test('both days must match when one of them begins with *, otherwise either', async t => {
  const days = (text: string) => due(text, 'UTC', '2026-12-01T12:00Z', '2026-12-31T12:00Z').replaceAll(' 00:00', '')
  t.equal(days('0 0 */2 * 1'), '7 | 21')
  t.equal(days('0 0 1-7 * */7'), '6')
  t.equal(days('0 0 13 * 5'), '4 | 11 | 13 | 18 | 25')
  t.equal(days('0 0 * * fri'), '4 | 11 | 18 | 25')
  t.equal(days('0 0 13 * *'), '13')
})

t.test('names, ranges, steps, nicknames and seconds are understood', async t => {
  const next = (text: string) =>
    new Date(parseSchedule(text, 'UTC').nextRun(at('2026-12-01T12:00Z')) ?? 0).toISOString()
  for (const [schedule, first] of [
    ['0 0 * * sun', '2026-12-06T00:00'],
    ['0 0 * * 7', '2026-12-06T00:00'],
    ['0 0 * * 0', '2026-12-06T00:00'],
    ['0 0 1 jan-mar *', '2027-01-01T00:00'],
    ['10-20/5 * * * *', '2026-12-01T12:10'],
    ['@weekly', '2026-12-06T00:00'],
    ['@monthly', '2027-01-01T00:00'],
    ['@yearly', '2027-01-01T00:00'],
    ['@annually', '2027-01-01T00:00'],
    ['@midnight', '2026-12-02T00:00'],
    ['@hourly', '2026-12-01T13:00'],
    ['30 0 12 * * *', '2026-12-01T12:00:30']
  ] as const)
    t.equal(next(schedule).slice(0, first.length), first, schedule)
})

t.test('a schedule that follows the clock is due whenever the clock of its zone matches', async t => {
  const random = { prng: prng(7) }
  for (let round = 0; round < 40; round++) {
    const minute = draw(random, 4) * 15
    const step = 1 + draw(random, 6)
    const zone = ['Europe/Amsterdam', 'America/New_York', 'Australia/Lord_Howe', 'Asia/Kolkata'][draw(random, 4)] ?? ''
    const format = new Intl.DateTimeFormat('en-GB', { timeZone: zone, hour: '2-digit', minute: '2-digit' })
    const start = at('2026-01-01T00:00Z') + draw(random, 365) * DAY_MS
    const expected: number[] = []
    for (let time = start + 900_000; time <= start + 3 * DAY_MS; time += 900_000) {
      const [hour = 0, shown] = format.format(time).split(':').map(Number)
      if (shown === minute && hour % step === 0) expected.push(time)
    }
    const text = `${minute} */${step} * * *`
    t.same(timesBetween(parseSchedule(text, zone), wallMs(start), start + 3 * DAY_MS), expected, `${text} in ${zone}`)
  }
})

t.test('an invalid schedule is refused with the reason', async t => {
  for (const [schedule, zone] of [
    ['61 * * * *', 'UTC'],
    ['x', 'UTC'],
    ['0 0 31 2 *', 'UTC'],
    ['@daily', 'Mars/One'],
    ['5/15 * * * *', 'UTC'],
    ['* * * *', 'UTC'],
    ['', 'UTC']
  ]) {
    try {
      parseSchedule(schedule ?? '', zone ?? '')
      t.fail(`${schedule} in ${zone} was accepted`)
    } catch (error) {
      t.match((error as HivemindError).code, 'HIVE_CRON_SCHEDULE', (error as Error).message)
    }
  }
})

t.test('a zone may have an alias that is not in the IANA database', async t => {
  const next = (zone: string) => parseSchedule('0 3 * * *', zone).nextRun(Date.UTC(2030, 0, 1))
  for (const alias of ['PST', 'SystemV/PST8', 'SystemV/PST8PDT'])
    t.equal(next(alias), next('America/Los_Angeles'), alias)
})
