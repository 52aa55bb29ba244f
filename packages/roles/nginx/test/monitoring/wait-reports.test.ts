/** What a balancer tells the role `fleet` about failed requests and removed pools. */
import { fitsTopic, WAITS } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import t from 'tap'
import { AnswerWindow, serviceReports, waitFacts } from '../../src/monitoring/wait-reports.ts'
import { scaledServices } from '../../src/selection/machines.ts'

t.test('failed requests are reported apart from answers', async t => {
  const answers = new AnswerWindow()
  answers.add({ 'shop.test|10': 6, 'shop.test#failed|0': 60 }, 0)
  const shop = { name: 'shop', instances: [], routes: [{ name: 'shop.test', baselineMs: 5 }] }
  t.match(serviceReports([shop], answers, {}), { shop: { perSecond: 1, failed: 10 } })
})

t.test('the rate does not depend on whether the readings come a little early or late', async t => {
  for (const everyMs of [1_990, 2_000, 2_010, 5_000]) {
    const answers = new AnswerWindow()
    for (let at = 0; at < 9; at++) answers.add({ 'shop.test|10': everyMs / 10 }, at * everyMs)
    const shop = { name: 'shop', instances: [], routes: [{ name: 'shop.test', baselineMs: 5 }] }
    t.equal(serviceReports([shop], answers, {})['shop']?.perSecond, 100, `every ${everyMs} ms`)
  }
})

t.test('abandoned requests are reported apart from answers, unless their clients left at once', async t => {
  const answers = new AnswerWindow()
  answers.add({ 'busy|120': 6, 'hung#abandoned|165': 30, 'hung#abandoned|60': 6_000, 'busy#abandoned|135': 9 }, 0)
  const routes = ['busy', 'hung'].map(name => ({ name, baselineMs: 50 }))
  const services = serviceReports([{ name: 'shop', instances: [], routes }], answers, {})
  t.strictSame(WAITS.schema.parse(waitFacts({ at: 1, services })).services['shop'], {
    perSecond: 1,
    open: {},
    routes: [
      { route: 'hung', requests: 0, medianMs: null, baselineMs: 50, abandoned: { requests: 30, medianMs: 3_059.4 } },
      { route: 'busy', requests: 6, medianMs: 340.5, baselineMs: 50 }
    ]
  })
})

t.test('a report on many services keeps the slowest routes of each, so that it can be published', async t => {
  const answers = new AnswerWindow()
  answers.add({ 'customer-19.example.com|10': 60 }, 0)
  const routes = Array.from({ length: 20 }, (_, at) => ({ name: `customer-${at}.example.com`, baselineMs: 5 }))
  const reportOn = (count: number) => {
    const services = Array.from({ length: count }, (_, at) => ({ name: `shop-${at}`, instances: [], routes }))
    return { at: 1, services: serviceReports(services, answers, {}) }
  }
  t.strictSame(waitFacts(reportOn(2)), WAITS.encode(reportOn(2)))
  const facts = waitFacts(reportOn(30))
  t.ok(fitsTopic(facts))
  t.strictSame(
    Object.values(WAITS.schema.parse(facts).services).map(({ perSecond, routes: [slowest] }) => [
      perSecond,
      slowest?.route
    ]),
    Array(30).fill([10, 'customer-19.example.com'])
  )
})

t.test('reports go on until the last machine of a removed pool is gone', async t => {
  const resources: readonly ResourceRow[] = [
    {
      id: 'R1',
      kind: 'machine',
      name: 'web-1',
      definition: { pool: 'web' },
      tags: {},
      parent: '',
      keys: [],
      version: 1,
      changedIndex: 1
    }
  ]
  const offers = [
    { node: 'web-1', service: 'shop' },
    { node: 'a', service: 'blog' }
  ]
  t.same(scaledServices({ resources }, offers), ['shop'])
  t.same(scaledServices({ resources }, []), [])
  t.equal(scaledServices({ resources: [] }, offers), null)
})
