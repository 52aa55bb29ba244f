/** A role reconciles again at the time that it asked for, although its view has not changed. */
import t from 'tap'
import { harness } from '../../src/harness.ts'
import { greeter } from '../fixtures/roles.ts'

t.test('a role reconciles again at the earliest time that it asked for', async t => {
  const atMs = Date.now() + 50
  const again = Promise.withResolvers<number>()
  let calls = 0
  const cluster = harness(greeter({
    reconcile (_, context) {
      if (++calls > 1) return again.resolve(Date.now())
      context.again(atMs + 3_600_000)
      context.again(new Date(atMs))
    }
  })).grant()
  t.ok(await again.promise >= atMs)
  await cluster.settled()
  t.equal(calls, 2, 'the later time was forgotten')
  t.same(cluster.failures, [])
  await cluster.stop()
})

t.test('context.again refuses an invalid time', async t => {
  const cluster = harness(greeter({ reconcile: (_, { again }) => again(new Date('soon')) })).grant()
  while (cluster.failures.length === 0) await new Promise(resolve => setImmediate(resolve))
  t.match(cluster.failures[0], /expected a Date/)
  await cluster.stop()
})
