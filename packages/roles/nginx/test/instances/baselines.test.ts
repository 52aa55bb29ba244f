/**
 * Goal: an instance gets traffic only after it has passed the test of its route, and response times are compared with
 * those of the test. Method: real web servers and the real nginx.
 */

import { setTimeout as delay } from 'node:timers/promises'
import { parseTestRequest, WAITS } from '@hivemind/contracts'
import t from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import { FILES } from '../../src/files.ts'
import { InstanceTests } from '../../src/instances/instance-tests.ts'
import { AnswerWindow, serviceReports } from '../../src/monitoring/wait-reports.ts'
import { instanceAt, type Pools } from '../../src/routes/instance.ts'
import { Nginx, route, skip } from '../nginx.ts'

const POOL = 'service:shop'
const HANDLING_MS = 40
const nginx = new Nginx()
t.teardown(async () => await nginx.stop())
process.chdir(nginx.directory)

const shop = route('shop.test', '/', 'service:shop', { test: 'GET /healthz 204' })
const idsIn = (pools: Pools): readonly string[] => (pools[POOL] ?? []).map(({ node }) => node)
/** Repeat the tests until there is a result. */
async function runTests(tests: InstanceTests, pools: Pools, isDone: () => boolean): Promise<void> {
  while (!isDone()) {
    tests.run([shop], pools, true, () => {})
    await delay(10)
  }
}

t.test('a new instance gets no traffic before it has passed, and its times stay known', async t => {
  let status = 500
  const bad = await nginx.serve('bad', (_, answer) => {
    answer.writeHead(status).end()
  })
  const good = await nginx.serve('good', (asked, answer) => {
    setTimeout(() => answer.writeHead(asked.headers.host === 'shop.test' ? 204 : 400).end(), HANDLING_MS)
  })
  const pools = { [POOL]: [bad, good], other: [bad] }
  const tests = new InstanceTests()
  t.same(idsIn(tests.admit([shop], pools, {})), [], 'none is tested yet')
  t.same(idsIn(tests.admit([shop], pools, { [POOL]: [bad] })), ['bad'], 'a new test takes no traffic away')
  await runTests(tests, pools, () => tests.resultsOf(shop, pools).every(({ problem }) => problem !== 'not tested yet'))
  t.same(idsIn(tests.admit([shop], pools, {})), ['good'])
  t.same(tests.admit([shop], pools, {})['other'], [bad])
  t.match(tests.problemOf(shop, pools), /^bad has not passed the test: GET \/healthz 204: status 500, expected 204$/)
  const baseline = tests.baselineOf(shop, pools) ?? 0
  t.ok(baseline >= HANDLING_MS - 1, `${baseline} ms`)

  status = 204
  tests.run([], {}, false, () => {}) // It saves the results.
  const next = new InstanceTests()
  t.equal(next.baselineOf(shop, pools), baseline, 'after a restart of the role')
  await runTests(next, pools, () => next.problemOf(shop, pools) === '')
  t.same(idsIn(next.admit([shop], pools, {})), ['bad', 'good'])
  next.run([shop], { [POOL]: [bad] }, true, () => {})
  t.same(idsIn(next.admit([shop], pools, {})), ['bad'], 'one that was away is tested again')
  next.run([shop], {}, false, () => {})
  t.same(idsIn(next.admit([shop], pools, {})), ['bad'], 'unknown instances are not gone')
})

const named = route('named.test', '/', 'service:shop', { groups: [] })
const guest = (name: string, port = 80): Pools[string][number] => ({ ...instanceAt('10.20.0.1', port, 'a'), name })

t.test('a guest with the address of a removed one has to pass the test itself', async t => {
  const tests = new InstanceTests(async () => 1)
  const before = { [POOL]: [guest('removed')] }
  const after = { [POOL]: [guest('new')] }
  await new Promise<void>(resolve => tests.run([named], before, true, resolve))
  t.same(tests.admit([named], before, {}), before)
  t.same(tests.admit([named], after, before), { [POOL]: [] })
})

t.test('instances that cannot be reached do not keep a new one from its test', async t => {
  const begun: Array<string | undefined> = []
  const tests = new InstanceTests(async ({ name }) => {
    begun.push(name)
    throw new Error('no answer')
  })
  const far = Array.from({ length: 40 }, (_, at) => guest(`far-${at}`, 1_000 + at))
  tests.run([named], { [POOL]: far }, true, () => {})
  await delay(500) // Then they are due again.
  begun.length = 0
  tests.run([named], { [POOL]: [...far, guest('new')] }, true, () => {})
  t.equal(begun[0], 'new')
})

t.test('the report has the median of requests, and those that are open', { skip }, async t => {
  const slow = await nginx.serve('slow', (asked, answer) => {
    if (asked.url !== '/never') setTimeout(() => answer.end(), HANDLING_MS)
  })
  await nginx.start([shop])
  await nginx.putInstances({ [POOL]: [slow] })
  await Promise.all(Array.from({ length: 5 }, async () => await nginx.ask('shop.test', '/')))
  void nginx.ask('shop.test', '/never').catch(() => {})
  const answers = new AnswerWindow()
  const read = async (): Promise<Readonly<Record<string, number>>> => {
    const asked = { socket: FILES.control, method: 'PUT', body: JSON.stringify([slow.id]) }
    const { counts, open } = JSON.parse((await nginx.ask('', '/waits', asked)).text)
    answers.add(counts, 0)
    return open
  }
  await until(async () => (await read())[slow.id] === 1)
  const facts = serviceReports(
    [{ name: 'shop', instances: [slow], routes: [{ name: shop.name, baselineMs: 12.34 }] }],
    answers,
    await read()
  )
  t.match(WAITS.encode({ at: 0, services: facts }), {
    'service/shop': { perSecond: 0.8, routes: [{ route: shop.name, requests: 5, baselineMs: 12.3 }] },
    'open/shop/0': { slow: 1 }
  })
  const medianMs = facts['shop']?.routes[0]?.medianMs ?? 0
  t.ok(medianMs >= HANDLING_MS * 0.95 && medianMs < 1_000, `${medianMs} ms`)
  t.match(
    serviceReports([{ name: 'x', instances: [], routes: [{ name: 'x', baselineMs: null }] }], answers, {}),
    {
      x: { routes: [{ medianMs: null, baselineMs: null }] }
    },
    'unknown is not zero'
  )
})

t.test('a test only reads, and cannot carry other headers', async t => {
  t.same(parseTestRequest('HEAD /a?b=c'), { method: 'HEAD', path: '/a?b=c', status: 200 })
  const invalid = [
    'POST /',
    'GET',
    'GET  /',
    'GET healthz',
    'GET / 99',
    'GET / 600',
    'GET /a b',
    'GET /a\r\nx: y',
    'GET /ä',
    'GET /#a',
    'get /',
    `GET /${'a'.repeat(512)}`,
    'GET / 200 x',
    'GET http://127.0.0.1/'
  ]
  for (const text of invalid) t.throws(() => parseTestRequest(text), /expected GET or HEAD/, text)
})
