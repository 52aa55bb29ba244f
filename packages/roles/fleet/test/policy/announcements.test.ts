/** Announced machines are there in time, and no longer than necessary. */
import type { Announcement } from '@hivemind/contracts'
import t from 'tap'
import { announcedAt, slowestStartMs } from '../../src/policy/announcements.ts'
import { nextStart } from '../../src/pool.ts'

const at = (text: string): number => Date.parse(`2027-01-05T${text}Z`)
const SALE: Announcement = { name: 'sale', machines: 4, at: '2027-01-05T08:00Z', zone: 'UTC', minutes: 60 }
const REPORTS: Announcement = { name: 'reports', machines: 2, at: '0 9 * * *', zone: 'Europe/Amsterdam', minutes: 90 }

t.test('machines are announced from the time that they need to start until the end', async t => {
  const seen = (time: string): string | undefined => announcedAt([REPORTS, SALE], 120_000, at(time))?.name
  t.equal(seen('07:57'), undefined)
  t.equal(seen('07:58'), 'sale', 'both, and the larger one counts')
  t.equal(seen('08:59:59'), 'sale')
  t.equal(seen('09:00'), 'reports', '9:00 in Amsterdam is 8:00 in UTC')
  t.equal(seen('09:30'), undefined)
})

t.test('a time without a zone, or a schedule that is never due, is refused', async t => {
  for (const text of ['2027-01-05 08:00', '2027-01-05T08:00', '2027-13-05T08:00Z', '61 * * * *', '0 0 30 2 *', ''])
    t.throws(() => nextStart({ ...SALE, at: text }, 0), text)
})

t.test('the slowest present machine says how long one needs to start', async t => {
  const machines = [40_000, 90_000].map(ms => ({ state: 'ready', ordered: 1_000, since: 1_000 + ms }))
  t.equal(slowestStartMs(machines), 90_000)
  t.equal(slowestStartMs([{ state: 'booting', ordered: 1_000, since: 2_000 }]), 900_000, 'unknown is not zero')
})
