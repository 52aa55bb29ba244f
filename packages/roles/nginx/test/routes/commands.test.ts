/** Commands that read routes while no balancer answers. */
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { role } from '../../src/index.ts'

t.test('routes are read from the log, without what only a balancer knows', async t => {
  const cluster = harness(role, { config: {} })
  t.teardown(async () => await cluster.stop())
  const definition = { host: 'shop.test', path: '/', to: ['service:web'], test: 'GET /' }
  const row = { id: 'R1', kind: 'route', name: 'shop.test', definition, tags: {}, parent: '', keys: [], version: 1 }
  cluster.apply({ resources: [row] })
  const standby = { standby: true }
  t.same(await cluster.ask('route-list', {}, standby), [
    { name: 'shop.test', match: 'shop.test/', to: 'service:web', instances: null, access: 'everybody', problem: '' }
  ])
  t.has(await cluster.ask('route-show', { route: 'shop.test' }, standby), {
    test: 'GET /',
    instances: null,
    tests: null
  })
  const failure = await cluster.ask('route-show', { route: 'other.test' }, standby).catch((error: unknown) => error)
  t.has(failure, { details: { exit: 5 } })
})
