/** A role reconciles again at the time that it asked for, although its view has not changed. */

import t from 'tap'
import { harness } from '../../src/harness.ts'
import { clockOffsetOf, followAgentClock, steadyNow } from '../../src/protocol/agent-clock.ts'
import { Alarm } from '../../src/runner/timers/timetable.ts'
import { greeter } from '../fixtures/roles.ts'

t.test('a role reconciles again at the earliest time that it asked for', async t => {
  const atMs = Date.now() + 50
  const again = Promise.withResolvers<number>()
  let calls = 0
  const cluster = harness(
    greeter({
      reconcile(_, context) {
        if (++calls > 1) return again.resolve(Date.now())
        context.again(atMs + 3_600_000)
        context.again(new Date(atMs))
      }
    })
  ).grant()
  t.ok((await again.promise) >= atMs)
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

t.test('an alarm that was set under a clock a year ahead rings after its correction', async t => {
  let now = Date.UTC(2031, 0)
  t.intercept(Date, 'now', { value: () => now })
  const rung = new Promise<void>(resolve => new Alarm(resolve).set(now + 10))
  now = Date.UTC(2030, 0)
  await t.resolves(rung)
})

t.test('the steady time follows a large step of the system clock only when the agent does', async t => {
  let now = 0
  t.intercept(Date, 'now', { value: () => now })
  t.teardown(() => followAgentClock(undefined))
  followAgentClock(clockOffsetOf(now))
  for (now of [3_600_000, -3_600_000]) t.equal(Math.floor(steadyNow() / 60_000), 0)
  followAgentClock(clockOffsetOf(now))
  t.equal(steadyNow(), now)
})
