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
