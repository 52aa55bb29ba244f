/** The history of routes is bounded, adds up over balancers, and survives restarts of the role and of nginx. */
import { writeFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { HISTORY_SLOT_MS, mergeRouteHistories } from '@hivemind/contracts'
import t from 'tap'
import { FILES } from '../../src/files.ts'
import { HOUR, ROUTES_KEPT, type RouteSlot, Slots } from '../../src/monitoring/history-slots.ts'
import { RouteHistory } from '../../src/monitoring/route-history.ts'
import { Nginx, route, skip } from '../nginx.ts'

const START = Date.parse('2027-01-05T08:00:00Z')
const DAY_MS = 86_400_000
/** Class 10 has the times from 38 to 58 ms. */
const counts = (name: string, requests: number, more: Partial<RouteSlot> = {}): RouteSlot => ({
  route: name,
  requests,
  errors: 0,
  limited: 0,
  ms: requests * 50,
  times: { 10: requests },
  baselineMs: 40,
  ...more
})

t.test('the rate of a slot covers only the observed time, and an idle slot has no requests', async t => {
  const slots = new Slots()
  slots.add([counts('shop', 100, { errors: 2 })], 30, START)
  slots.add([counts('shop', 200)], 30, START + 30_000)
  slots.add([], 30, START + 2 * HISTORY_SLOT_MS)
  t.has(slots.rowsOf('shop', START, START + DAY_MS), [
    {
      at: '2027-01-05T08:00:00.000Z',
      requests: 300,
      perSecond: 5,
      errors: 2,
      meanMs: 50,
      medianMs: 48,
      baselineMs: 40
    },
    { at: '2027-01-05T08:10:00.000Z', perSecond: 0, medianMs: null }
  ])
  t.has(slots.sums(START, START + DAY_MS), [{ route: 'shop', requests: 300, perSecond: 3.333 }])
})

t.test('the history keeps one day, and the busiest routes', async t => {
  const slots = new Slots()
  for (let at = START; at <= START + 2 * DAY_MS; at += HISTORY_SLOT_MS) slots.add([], 300, at)
  t.equal(slots.rowsOf('shop', 0, Infinity).length, 289)
  const now = START + 2 * DAY_MS
  const { changed } = slots.add(
    Array.from({ length: 5_000 }, (_, at) => counts(`r${at}`, at + 1)),
    30,
    now
  )
  t.equal(changed.routes.length, ROUTES_KEPT)
  t.has(slots.rowsOf('r4999', now, now), [{ requests: 5_000 }])
  t.same(slots.rowsOf('r0', now, now), [], 'what was left out is unknown, and not 0')
  slots.add([], 30, now + 400 * DAY_MS)
  t.equal(slots.rowsOf('r4999', 0, now).length, 288, 'a wrong clock does not erase it')
})

t.test('the last hour shows an outage of a minute as six slots in which all requests fail', async t => {
  const slots = new Slots([], HOUR)
  for (let second = 0; second <= 7_200; second += 5)
    slots.add([counts('shop', 50, { errors: second >= 7_000 && second < 7_060 ? 50 : 0 })], 5, START + second * 1_000)
  const rows = slots.rowsOf('shop', 0, Infinity)
  t.equal(rows.length, 361)
  t.same(
    rows.filter(({ errors }) => errors > 0).map(row => row.errors / row.requests),
    [1, 1, 1, 1, 1, 1]
  )
})

t.test('balancers add their rates, and the median is that of all requests', async t => {
  const rows = [counts('shop', 90), counts('shop', 10, { ms: 4_000, times: { 15: 10 }, baselineMs: null })].flatMap(
    one => {
      const slots = new Slots()
      slots.add([one], 10, START)
      return slots.rowsOf('shop', START, START)
    }
  )
  t.has(mergeRouteHistories(rows), [{ perSecond: 10, meanMs: 85, medianMs: 49.1, p99Ms: 423.4, baselineMs: 40 }])
})

t.test('requests count once, whether the role or nginx starts again', { skip }, async t => {
  const moved = route('shop.test', '/', 'redirect:https://example.com')
  const first = new Nginx()
  const second = new Nginx()
  t.teardown(async () => await Promise.all([first.stop(), second.stop()]))
  const requestsIn = ({ slots }: RouteHistory): number => slots.sums(0, Date.now())[0]?.requests ?? 0
  const send = async (nginx: Nginx, history: RouteHistory, count: number): Promise<number> => {
    const before = requestsIn(history)
    for (let sent = 0; sent < count; sent++) await nginx.ask('shop.test', '/')
    while (requestsIn(history) < before + count) await delay(50).then(async () => await history.update(() => null))
    return requestsIn(history)
  }
  await first.start([moved])
  const old = new RouteHistory()
  await old.begin()
  t.equal(await send(first, old, 3), 3)
  old.save()
  writeFileSync(`${FILES.history}/1.json`, '')
  const next = new RouteHistory()
  await next.begin()
  t.equal(await send(first, next, 2), 5)
  await second.start([moved])
  t.equal(await send(second, next, 7), 12)
  t.equal(next.recentSlots.sums(0, Date.now())[0]?.requests, 12)
})
