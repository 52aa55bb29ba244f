/** Goal: a wrong declaration of consumers is refused, and a call reports success only for work that was done. */
import t from 'tap'
import * as z from 'zod'
import { MisplacedPosition, type ResumeContext } from '../../src/consumers/resume-terms.ts'
import { type Consumer, type ConsumerContext, defineRole } from '../../src/index.ts'
import type { ConsumerCall } from '../../src/protocol.ts'
import { runConsumer } from '../../src/runner/consumers.ts'

const BASE = {
  name: 'ledger',
  version: '1.0.0',
  holders: 'one',
  config: z.object({}),
  select: () => null,
  reconcile() {}
} as const
const orders: Consumer = { events: { sold: z.int() }, apply() {} }
const ABOUT = { consumer: 'orders', lineage: '0' }

const batch = (...payloads: unknown[]): ConsumerCall => ({
  type: 'apply',
  ...ABOUT,
  events: payloads.map((payload, index) => ({ position: `${index}-a`, index, type: 'sold', payload, at: 0, actor: '' }))
})
const contextWith = (signal = new AbortController().signal): ConsumerContext =>
  ({ signal, async confirm() {} }) as ConsumerContext
const run = (consumer: Consumer | undefined, call: ConsumerCall, context: ConsumerContext) =>
  runConsumer(
    { ...defineRole(BASE), consumers: { orders: consumer as Consumer } },
    { async request() {} },
    call,
    context
  )

t.test('a wrong declaration is refused with the name of its field', async t => {
  for (const [over, message] of [
    [{ holders: 2 }, /^holders/],
    [{ degraded: 'continue' }, /^degraded/],
    [{ consumes: { orders: { ...orders, apply: 1 } } }, /orders\.apply/],
    [{ consumes: { orders: { ...orders, resume: 'yes' } } }, /orders\.resume/],
    [{ consumes: { orders: { ...orders, resumes() {} } } }, /orders\.resumes/],
    [{ consumes: { orders: { ...orders, events: ['sold'] } } }, /orders\.events/],
    [{ consumes: { orders: { ...orders, events: { '*': z.int() } } } }, /name of an event/],
    [{ consumes: { orders: { ...orders, from: 5 } } }, /from/]
  ] as const) {
    const definition = { ...BASE, consumes: { orders }, ...(over as object) }
    t.throws(() => defineRole(definition), { code: 'HIVE_ROLE_MANIFEST', message })
  }
})

t.test('the manifest of a role without consumers stays readable for earlier agents', async t => {
  t.equal('consumes' in defineRole({ ...BASE, consumes: {} }).manifest, false)
})

t.test('apply gets typed and parsed payloads, and nothing of a batch with an invalid one', async t => {
  const cents: number[] = []
  const { consumers } = defineRole({
    ...BASE,
    consumes: {
      orders: {
        events: { sold: z.string().transform(Number), noted: z.string() },
        apply(events) {
          for (const event of events) if (event.type === 'sold') cents.push(event.payload)
        }
      }
    }
  })
  t.match(await run(consumers?.['orders'], batch('1', null), contextWith()), { type: 'invalid', offset: 1 })
  t.same(await run(consumers?.['orders'], batch('2', '3'), contextWith()), { type: 'applied' })
  t.strictSame(cents, [2, 3])
})

t.test('an apply that returns because the role was revoked does not count', async t => {
  const revocation = new AbortController()
  const consumer = { ...orders, apply: () => revocation.abort() }
  t.same(await run(consumer, batch(1), contextWith(revocation.signal)), { type: 'interrupted' })
})

t.test('only null means an empty store, so a forgotten return replays nothing', async t => {
  const resume = (found: unknown) =>
    run({ ...orders, resume: () => found as string }, { type: 'resume', ...ABOUT }, contextWith())
  t.strictSame(await resume(null), { type: 'resumed', position: null })
  for (const found of [undefined, '', 5, 'x'.repeat(200)]) t.equal((await resume(found)).type, 'failed')
})

t.test('a store tells the agent where its table is, or that its position is in another schema', async t => {
  const table = { dialect: 'postgres', schema: 'billing' } as const
  const resume = ({ hasApplied, reportTable }: ResumeContext): null => {
    if (hasApplied) throw new MisplacedPosition('it is in the schema public')
    reportTable?.(table)
    return null
  }
  const call = (over: object) => run({ ...orders, resume }, { type: 'resume', ...ABOUT, ...over }, contextWith())
  t.strictSame(await call({}), { type: 'resumed', position: null, table })
  t.strictSame(await call({ hasApplied: true }), { type: 'misplaced', error: 'it is in the schema public' })
})
