/** A health check without a result does not count as passed. */
import { mock } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import t from 'tap'
import { z } from 'zod'
import { defineRole } from '../../src/index.ts'
import { Runner } from '../../src/runner/runner.ts'

t.test('a health check that hangs is unknown until it returns', async t => {
  mock.timers.enable({ apis: ['setInterval'] })
  t.teardown(() => mock.timers.reset())
  const result = Promise.withResolvers<null>()
  const role = defineRole({
    name: 'pumps',
    version: '1.0.0',
    holders: 'one',
    config: z.object({}),
    select: () => 0,
    reconcile() {},
    health: async () => await result.promise
  })
  const runner = new Runner(role, { config: {}, lease: { leftMs: () => Infinity }, emit() {} } as never)
  runner.update({ index: 1, fence: 1, degraded: false })
  t.teardown(() => runner.stop())
  await nextTurn()
  mock.timers.tick(40_000)
  t.strictSame(await runner.problemReport(), [])
  mock.timers.tick(10_000)
  t.strictSame(await runner.problemReport(), [{ unknown: 'its health function has not returned' }])
  result.resolve(null)
  await nextTurn()
  t.strictSame(await runner.problemReport(), [])
})
