/** A role cleans up only after all its work has ended. Method: the real runner, with work that the test ends. */
import { setImmediate as settle } from 'node:timers/promises'
import t from 'tap'
import * as z from 'zod'
import { defineRole } from '../../src/index.ts'
import { Lease } from '../../src/runner/lease.ts'
import { Runner } from '../../src/runner/runner.ts'

for (const slow of ['an interval', 'reconcile']) {
  t.test(`release waits for ${slow}, and runs once`, async t => {
    const steps: string[] = []
    const begun = Promise.withResolvers<void>()
    const end = Promise.withResolvers<void>()
    const work = (name: string) => async (): Promise<void> => {
      if (name !== slow) return
      begun.resolve()
      await end.promise
      steps.push('ended')
    }
    const role = defineRole({
      name: 'pumps',
      version: '1.0.0',
      holders: 'one',
      config: z.object({}),
      select: () => null,
      reconcile: work('reconcile'),
      every: { measure: { ms: 100, run: work('an interval') } },
      release(reason) {
        steps.push(reason)
      }
    })
    const lastRuns = { read: async () => Date.now(), write: async () => {} }
    const host = { self: { id: 'a', name: 'a' }, config: {}, lease: new Lease(), lastRuns, emit() {} }
    const runner = new Runner(role, host as never)
    const keepAlive = setInterval(() => {}, 1_000)
    t.teardown(() => clearInterval(keepAlive))
    runner.update({ index: 1, fence: 7, degraded: false })
    await begun.promise
    const revoked = runner.revoke('moved')
    await settle()
    end.resolve()
    await revoked
    await runner.stop()
    t.strictSame(steps, ['ended', 'moved'])
  })
}
