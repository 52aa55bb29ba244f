/**
 * Goal: actions and consumers end with the grant under which they began, and a revocation waits for them.
 * Method: the real runner and lease, with work that ends when the test says so.
 */
import { setImmediate as settle } from 'node:timers/promises'
import t, { type Test } from 'tap'
import * as z from 'zod'
import { type Context, defineRole } from '../../src/index.ts'
import type { RunnerHost } from '../../src/runner/host.ts'
import { Lease } from '../../src/runner/lease.ts'
import { Runner } from '../../src/runner/runner.ts'

const ACTION = { task: 'T1', attempt: 1, action: 'fill', input: {} }
const SOLD = { position: '5-a', index: 5, type: 'sold', payload: 1, at: 0, actor: '' }
const under = (fence: number) => ({ index: 1, fence, degraded: false })

function makeRunner(t: Test) {
  const contexts: Array<Pick<Context<unknown>, 'signal' | 'fence'>> = []
  const end = Promise.withResolvers<void>()
  const work = async (_input: unknown, context: (typeof contexts)[number]): Promise<void> => {
    contexts.push(context)
    await end.promise
    context.signal.throwIfAborted()
  }
  const role = defineRole({
    name: 'ledger',
    version: '1.0.0',
    holders: 'one',
    config: z.object({}),
    select: () => null,
    reconcile() {}
  })
  const lease = new Lease()
  const host = { self: { id: 'a', name: 'a' }, config: {}, lease, emit() {} } as unknown as RunnerHost
  const runner = new Runner(
    {
      ...role,
      consumers: { orders: { events: { sold: z.int() }, apply: work } },
      act: (_action, input, context) => work(input, context)
    },
    host
  )
  t.teardown(async () => {
    end.resolve()
    await runner.stop()
  })
  runner.update(under(7))
  return { runner, lease, contexts, end: end.resolve }
}

const consume = async (runner: Runner): Promise<string> =>
  (await runner.consume({ type: 'apply', consumer: 'orders', lineage: '0', events: [SOLD] })).type
const act = async (runner: Runner, cancel = new AbortController().signal): Promise<string> =>
  (await runner.act(ACTION, cancel)).outcome

for (const [what, begin] of [
  ['an action', act],
  ['a batch', consume]
] as const) {
  t.test(`a revocation aborts ${what}, and waits for its end`, async t => {
    const { runner, contexts, end } = makeRunner(t)
    const running = begin(runner)
    await settle()
    let isRevoked = false
    void runner.revoke('moved').then(() => {
      isRevoked = true
    })
    await settle()
    t.strictSame([contexts[0]?.signal.aborted, isRevoked], [true, false])
    end()
    await settle()
    t.strictSame([await running, isRevoked], ['interrupted', true])
  })

  t.test(`a new fence aborts ${what}, which keeps its old fence`, async t => {
    const { runner, contexts } = makeRunner(t)
    void begin(runner)
    await settle()
    runner.update(under(9))
    void begin(runner)
    await settle()
    t.strictSame(
      contexts.map(({ signal, fence }) => [signal.aborted, fence]),
      [
        [true, 7],
        [false, 9]
      ]
    )
  })

  t.test(`${what} does not begin after a revocation`, async t => {
    const { runner, contexts, end } = makeRunner(t)
    end()
    await runner.revoke('degraded')
    t.strictSame([await begin(runner), contexts.length], ['interrupted', 0])
  })
}

t.test('a cancelled action is aborted', async t => {
  const { runner, contexts } = makeRunner(t)
  const cancel = new AbortController()
  void act(runner, cancel.signal)
  cancel.abort()
  t.equal(contexts[0]?.signal.aborted, true)
})

t.test('a batch that waits for an expired lease is dropped when the role is revoked', async t => {
  const { runner, lease, contexts, end } = makeRunner(t)
  end()
  lease.renew(1)
  const running = consume(runner)
  await settle()
  await runner.revoke('degraded')
  t.strictSame([await running, contexts.length], ['interrupted', 0])
})
