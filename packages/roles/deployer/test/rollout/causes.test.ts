/** What the writes and problems of the deployer name as their cause, in the model of a cluster. */
import type { RoleFact, WriteOptions } from '@hivemind/role'
import t from 'tap'
import { wrongListener } from '../../src/rollout/services/gates.ts'
import { Model } from '../model/model.ts'
import { ROUTE, rollOut, serving, version } from '../model/shop.ts'

/** From now on, the cause of the first write with each reason. */
function causesIn(model: Model): ReadonlyMap<string | undefined, WriteOptions['cause']> {
  const causes = new Map<string | undefined, WriteOptions['cause']>()
  model.fault = ({ reason, cause }: RoleFact & WriteOptions) => {
    if (!causes.has(reason)) causes.set(reason, cause)
    return null
  }
  return causes
}

t.test('the cause of a replica in a pool is its machine, or the release if that is newer', async t => {
  const model = new Model()
  model.log.create('pool', 'web', { service: '', scaleBy: 'none', minimum: 1 })
  await rollOut(model, { web: { routes: [ROUTE], pool: 'web' } })
  let causes = causesIn(model)
  for (const name of ['m1', 'm2'])
    model.log.create('machine', model.addNode(name).name, { pool: 'web', state: 'joined' })
  const joined = model.log.index
  await model.wait(15_000)
  t.equal(causes.get('it is for the machine m2'), joined)

  causes = causesIn(model)
  for (const row of model.log.ofKind('machine').slice(1)) model.log.change(row, { state: 'draining' })
  const drained = model.log.index
  await model.wait(15_000)
  t.same(
    ['it is withdrawn', 'it stops', 'it is not needed any more'].map(why => causes.get(why)),
    [drained, drained, drained]
  )

  causes = causesIn(model)
  model.client.apply({ web: { routes: [ROUTE], pool: 'web', ...version(2) } })
  const applied = model.log.index
  await model.reach('done')
  t.same([causes.get('release 2: starting'), causes.get('it is for the machine m1')], [applied, applied + 1])
})

t.test('writes for a silent node or a failed release name no log entry as their cause', async t => {
  const model = await serving({ web: {} })
  const causes = causesIn(model)
  model.node('a').cutPower(model.now)
  await model.wait(40_000)
  await rollOut(model, { web: { image: 'huge' } })
  const measured = [...causes]
    .filter(([, cause]) => cause === undefined)
    .map(([reason]) => reason)
    .join('\n')
  t.match(measured, /^it replaces shop.web.1.1: a does not report$/m)
  t.match(measured, /^release 2: returning: /m)
})

t.test('the cause of withdrawing an incurable replica is its last restart', async t => {
  const model = await serving({ web: { replicas: 1, runtime: {}, container: { healthCheck: { command: ['check'] } } } })
  const causes = causesIn(model)
  model.node('a').failsChecks = true
  await model.until(() => causes.has('it is restarted, since it fails its health check'))
  const restarted = model.log.ofKind('vm')[0]?.changedIndex
  await model.until(() => causes.has('it stops'), 600_000)
  t.type(restarted, 'number')
  t.equal(causes.get('it is withdrawn, since it fails its health check'), restarted)
})

t.test('the cause of removing a replica is its stop, and not a later order', async t => {
  const model = await serving({ web: {} })
  const follows: boolean[] = []
  model.fault = ({ reason, cause }: RoleFact & WriteOptions) => {
    if (reason === 'it is not needed any more')
      follows.push(model.log.ofKind('vm').some(row => row.changedIndex === cause))
    return null
  }
  await rollOut(model, { web: version(2) })
  t.same([...new Set(follows)], [true])
})

t.test('missing replicas are not blamed on a volume of which a former copy is kept', async t => {
  const model = await serving()
  model.node('a').cutPower(model.now)
  await model.wait(60_000)
  t.strictSame(model.problems[0]?.dependsOn, ['node/a', 'vm/shop.db.1.1', 'vm/volume.shop_data'])
  const facts = { ...model.node('b').facts, r0: { kept: { id: 'R0', name: 'volume.shop_data' } } }
  Object.defineProperty(model.node('b'), 'facts', { get: () => facts, set: () => {} })
  await model.wait(5_000)
  t.strictSame(model.problems[0]?.dependsOn, ['node/a', 'vm/shop.db.1.1'])
})

t.test('a route names its service, so that balancers blame no other part of the application', async t => {
  const { log } = await serving()
  t.strictSame(log.find('route', ROUTE.host)?.tags, {
    'hivemind-app': 'shop',
    'hivemind-service': 'web',
    'hivemind-allow-owner': 'route'
  })
})

t.test('the listeners of a replica are named only if they explain a refused connection', async t => {
  const noteFor = (...listeners: Array<{ host: string; port: number }>): string =>
    wrongListener({ listeners }, { port: 80, match: { host: 'shop.test', path: '/' } })
  t.equal(noteFor(), '')
  t.equal(noteFor({ host: '::1', port: 80 }, { host: '0.0.0.0', port: 80 }), '')
  t.match(noteFor({ host: '127.0.0.1', port: 80 }), /^it listens at port 80 only on 127.0.0.1,/)
  t.equal(noteFor({ host: '::', port: 3000 }), 'it listens at port 3000, but its route leads to port 80')
})
