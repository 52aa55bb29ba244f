/** What a balancer tells the role `fleet` about failed requests and removed pools. */
import type { ResourceRow } from '@hivemind/role'
import t from 'tap'
import { AnswerWindow, serviceReports } from '../../src/monitoring/wait-reports.ts'
import { scaledServices } from '../../src/selection/machines.ts'

t.test('failed requests are reported apart from answers', async t => {
  const answers = new AnswerWindow()
  answers.add({ 'shop.test|10': 6, 'shop.test#failed|0': 60 }, 0)
  const shop = { name: 'shop', instances: [], routes: [{ name: 'shop.test', baselineMs: 5 }] }
  t.match(serviceReports([shop], answers, {}), { shop: { perSecond: 1, failed: 10 } })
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
