/**
 * Goal: a calibration finds the capacity of an instance, does not mistake another limit for it, and harms no users.
 * Method: tables for the decisions, and the real nginx for the reservation.
 */
import type { ServerResponse } from 'node:http'
import type { StepVerdict } from '@hivemind/contracts'
import t from 'tap'
import { NO_COUNTS, type RequestCounts, sumOfCounts } from '../../src/control/statistics.ts'
import { FILES } from '../../src/files.ts'
import { whyInconclusive } from '../../src/replay/calibration.ts'
import { type StepFigures, searchCapacity, verdictOf } from '../../src/replay/capacity-search.ts'
import { LoadGenerator } from '../../src/replay/load-generator.ts'
import { LoadSteps } from '../../src/replay/load-steps.ts'
import { type Reading, UserWatch } from '../../src/replay/user-watch.ts'
import { endpointOf } from '../../src/routes/instance.ts'
import { Nginx, route, skip } from '../nginx.ts'

const nginx = new Nginx()
t.teardown(async () => await nginx.stop())

function search(judge: (rate: number) => StepVerdict, maxRate = 10_000) {
  const rates: number[] = []
  const steps = searchCapacity(5, maxRate)
  for (let next = steps.next(); ; next = steps.next(judge(next.value))) {
    if (next.done === true) return { ...next.value, rates }
    rates.push(next.value)
  }
}

t.test('the search ends within a tenth below the capacity, and never sends more than twice that', async t => {
  for (const capacity of [2, 5, 7, 83, 640, 4_321]) {
    const { carried, limit, rates } = search(rate => (rate > capacity ? 'slow' : 'carried'))
    t.ok(carried !== null && carried <= capacity && carried >= capacity / 1.1, `${carried} for ${capacity}`)
    t.equal(limit, 'slow')
    t.ok(Math.max(...rates) <= Math.max(5, 2 * capacity))
  }
})

t.test('a single failed step does not end the search', async t => {
  let count = 0
  t.ok((search(rate => (++count === 2 || rate > 100 ? 'slow' : 'carried')).carried ?? 0) > 90)
})

t.test('a result is kept only if the instance was the limit', async t => {
  t.equal(
    whyInconclusive(
      search(rate => (rate > 100 ? 'errors' : 'carried')),
      'a'
    ),
    null
  )
  t.equal(
    whyInconclusive(
      search(rate => (rate > 150 ? 'sender' : rate > 100 ? 'slow' : 'carried')),
      'a'
    ),
    null
  )
  t.match(
    whyInconclusive(
      search(rate => (rate > 80 ? 'sender' : 'carried')),
      'a'
    ),
    /sender on a, not the instance.* least 80 /
  )
  t.match(
    whyInconclusive(
      search(() => 'carried', 50),
      'a'
    ),
    /--max-rate, not the instance.* least 50 /
  )
  t.match(
    whyInconclusive(
      search(() => 'errors'),
      'a'
    ),
    /could not handle any load step: it fails/
  )
})

t.test('the figures of a step decide whether the instance has carried its load', async t => {
  const good = { sent: 500, failed: 1, medianMs: 39, hasPiledUp: false, lateMs: 1, busy: 0.3, isExhausted: false }
  const rows: ReadonlyArray<readonly [Partial<StepFigures>, StepVerdict]> = [
    [{}, 'carried'],
    [{ medianMs: 41 }, 'slow'],
    [{ hasPiledUp: true }, 'slow'],
    [{ failed: 6 }, 'errors'],
    [{ medianMs: 90, busy: 0.9 }, 'sender'],
    [{ lateMs: 11 }, 'sender'],
    [{ failed: 99, isExhausted: true }, 'sender']
  ]
  for (const [change, verdict] of rows)
    t.equal(verdictOf({ ...good, ...change }, 20, 40), verdict, JSON.stringify(change))
})

async function loadOn(handler: Parameters<Nginx['serve']>[1]): Promise<LoadSteps> {
  const sender = new LoadGenerator({ ...endpointOf(await nginx.serve('a', handler)), tls: null }, 600_000)
  return new LoadSteps({
    sender,
    requests: [{ method: 'GET', path: '/' }],
    isExpected: status => status === 200,
    stepMs: 200,
    maxRate: 10_000,
    signal: new AbortController().signal
  })
}

t.test('a step ends when requests pile up', async t => {
  const held: ServerResponse[] = []
  const load = await loadOn((_, answer) => {
    // The sender counts them only when its next request is due. Timers fire in order, and its last is within 200 ms.
    if (held.push(answer) === 24)
      setTimeout(() => {
        for (const one of held) one.end()
      }, 250)
  })
  t.has(await load.step(1_000, 1), { sent: 24, hasPiledUp: true })
})

t.test('a load that the sender cannot generate counts as a limit of the sender', async t => {
  const load = await loadOn((_, answer) => answer.end())
  t.equal(verdictOf(await load.step(100_000, 10), 5, 10), 'sender')
})

t.test('an instance that refuses the requests is not calibrated', async t => {
  await t.rejects((await loadOn((_, answer) => answer.writeHead(401).end())).baseline(), /refuses or fails .*401: \d+/)
})

/** @param changes - what each reading has more than the one before; class 8 is about 20 ms, and 11 about 70 ms */
function harmAfter(...changes: ReadonlyArray<Partial<RequestCounts & Reading>>): string {
  const watch = new UserWatch()
  return (
    changes
      .map(({ started = 0 }, at) =>
        watch.harmIn({
          open: 0,
          started,
          routes: { shop: sumOfCounts(changes.slice(0, at + 1).map(one => ({ ...NO_COUNTS, ...one }))) }
        })
      )
      .find(harm => harm !== '') ?? ''
  )
}

t.test('users are harmed when they reach the instance, wait twice as long, or get more errors', async t => {
  const usual = { requests: 1_000, errors: 100, times: { 8: 1_000 } }
  t.equal(harmAfter(usual, { started: 1 }, { started: 1, requests: 100, errors: 12, times: { 9: 100 } }), '')
  t.match(harmAfter(usual, {}, { started: 1 }), /users reach the instance/)
  t.equal(harmAfter(usual, { requests: 10, times: { 11: 10 } }), '')
  t.match(
    harmAfter(usual, { requests: 10, times: { 11: 10 } }, { requests: 10, times: { 11: 10 } }),
    /wait 72 ms instead/
  )
  t.match(harmAfter(usual, { requests: 5, errors: 5 }), /5 of the last 5 requests/)
})

t.test('a reserved instance gets only the requests that no other can take', { skip }, async t => {
  const shop = route('shop.test', '/', 'service:shop')
  const a = await nginx.serve('a')
  const b = await nginx.serve('b')
  await nginx.start([shop])
  await nginx.putInstances({ 'service:shop': [a, b] })
  const reserve = async (seconds: number): Promise<Reading> => {
    const body = JSON.stringify({ instance: a.id, seconds, routes: [shop.name] })
    return JSON.parse(
      (await nginx.ask('', '/reservation', { socket: FILES.control, method: 'PUT', body })).text
    ) as Reading
  }
  const answerer = async (): Promise<string> => (await nginx.ask('shop.test', '/')).text.slice(0, 1)
  await reserve(600)
  t.same(new Set(await Promise.all(Array.from({ length: 30 }, answerer))), new Set('b'))
  t.has(await reserve(600), { open: 0, started: 0 })
  await nginx.putInstances({ 'service:shop': [a] })
  t.equal(await answerer(), 'a')
  while ((await reserve(600)).routes[shop.name]?.requests !== 31);
  t.has(await reserve(0), { started: 1 })
  await nginx.putInstances({ 'service:shop': [a, b] })
  while (!(await Promise.all(Array.from({ length: 10 }, answerer))).includes('a'));
})
