/** Goal: a consumer touches its store only with a lease, and gets only events whose author was checked. */
import { setImmediate as settle } from 'node:timers/promises'
import t from 'tap'
import * as z from 'zod'
import { type Consumer, type ConsumerContext, defineRole } from '../../src/index.ts'
import type { ConsumerCall } from '../../src/protocol.ts'
import { runConsumer } from '../../src/runner/consumers.ts'

const ABOUT = { consumer: 'orders', lineage: '0' }
const RESUME: ConsumerCall = { type: 'resume', ...ABOUT }
const SOLD = { position: '5-a', index: 5, type: 'sold', payload: 1, at: 0, actor: '' }
const APPLY = { type: 'apply', ...ABOUT, events: [SOLD] } satisfies ConsumerCall

interface Setup {
  readonly holders?: 'one' | 'every'
  /** The permission that the role expects of the authors of its events. */
  readonly needs?: 'admin'
  readonly confirm?: () => Promise<void>
  readonly signal?: AbortSignal
}

/** `calls` lists what the store was asked to do, and under which key. */
function makeStore({ holders = 'one', needs, confirm = async () => {}, signal }: Setup = {}) {
  const calls: string[] = []
  const orders: Consumer = {
    events: { sold: z.int() },
    apply(_events, { consumer }) {
      calls.push(`apply ${consumer}`)
    },
    resume({ consumer }) {
      calls.push(`resume ${consumer}`)
      return null
    }
  }
  const role = {
    ...defineRole({
      name: 'ledger',
      version: '1.0.0',
      holders,
      config: z.object({}),
      select: () => null,
      reconcile() {}
    }),
    consumers: { orders },
    typedEvents: new Map([['sold', { needs } as never]])
  }
  const context = { signal: signal ?? new AbortController().signal, confirm, self: { id: 'a' } } as ConsumerContext
  return { calls, run: (call: ConsumerCall) => runConsumer(role, { async request() {} }, call, context) }
}

for (const call of [RESUME, APPLY]) {
  t.test(`${call.type} waits until the lease is confirmed`, async t => {
    const lease = Promise.withResolvers<void>()
    const { calls, run } = makeStore({ confirm: () => lease.promise })
    const running = run(call)
    await settle()
    t.strictSame(calls, [])
    lease.resolve()
    await running
    t.strictSame(calls, [`${call.type} ledger/orders`])
  })

  t.test(`${call.type} is not called if the role is revoked while it waits for its lease`, async t => {
    const confirm = () => Promise.reject(new Error('revoked'))
    const { calls, run } = makeStore({ confirm, signal: AbortSignal.abort() })
    t.strictSame([await run(call), calls], [{ type: 'interrupted' }, []])
  })
}

t.test('each node of a role on every node has a position of its own in the store', async t => {
  const { calls, run } = makeStore({ holders: 'every' })
  await run(RESUME)
  t.strictSame(calls, ['resume ledger/orders/a'])
})

t.test('an event of an undeclared type fails the batch instead of being skipped', async t => {
  const { calls, run } = makeStore()
  t.equal((await run({ ...APPLY, events: [SOLD, { ...SOLD, type: 'bought' }] })).type, 'failed')
  t.strictSame(calls, [])
})

for (const [what, restrictions, expected] of [
  ['without a restriction', [], 'invalid'],
  ['with a weaker restriction', [{ type: 'sold', needs: 'operator', sinceIndex: 1 }], 'invalid'],
  ['with the restriction of another type', [{ type: 'bought', needs: 'admin', sinceIndex: 1 }], 'invalid'],
  ['from before its restriction', [{ type: 'sold', needs: 'admin', sinceIndex: 6 }], 'invalid'],
  ['from after its restriction', [{ type: 'sold', needs: 'admin', sinceIndex: 4 }], 'applied']
] as const) {
  t.test(`an event ${what} is ${expected} for a consumer that expects an admin`, async t => {
    const { calls, run } = makeStore({ needs: 'admin' })
    const { type } = await run({ ...APPLY, restrictions: [...restrictions] })
    t.strictSame([type, calls.length], [expected, expected === 'applied' ? 1 : 0])
  })
}
