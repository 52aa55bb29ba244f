/** Goal: a role's events take effect once through lost answers and restarts, and a use that would double them fails. */
import t from 'tap'
import * as z from 'zod'
import { harness } from '../../src/harness.ts'
import { type Consumer, defineAsk, defineEvent, defineRole } from '../../src/index.ts'

const USED = defineEvent('used', { n: z.int() })
const BILLED = defineEvent('billed', { n: z.int() })
const BASE = { name: 'billing', version: '1.0.0', holders: 'one', events: [USED, BILLED] } as const
const TIMEOUT = { code: 'HIVE_TIMEOUT', message: 'no answer' }
type Parts = Omit<Consumer<unknown, [typeof USED]>, 'events'>

function consuming(parts: Parts) {
  const cluster = harness(defineRole({ ...BASE, consumes: { usage: { events: [USED] as [typeof USED], ...parts } } }))
  cluster.grant().append(USED, { n: 1 })
  return cluster
}

t.test('follow-ups are appended once, in the order of their sources, however the batches differ', async t => {
  const cluster = consuming({
    apply(events, { append }) {
      for (const after of events.toReversed())
        for (const n of [after.payload.n, -after.payload.n]) append(BILLED, { n }, { after })
    }
  })
  await t.rejects(cluster.refuseWith(TIMEOUT, true).deliver(), /no answer/)
  for (const n of [2, 3]) cluster.append(USED, { n })
  await cluster.refuseWith(null).deliver()
  await cluster.restart().deliver()
  t.strictSame(
    cluster.appended(BILLED).map(({ n }) => n),
    [1, -1, 2, -2, 3, -3]
  )
})

t.test('a consumer that could lose or double a follow-up fails with the reason', async t => {
  const bill: Parts['apply'] = ([after], { append }) => append(BILLED, { n: 1 }, { after })
  const cases: ReadonlyArray<[Parts, RegExp]> = [
    [{ apply: (_events, { append }) => append(BILLED, { n: 1 }) }, /needs \{ after: event \}/],
    [{ apply: ([one], { append }) => append(BILLED, { n: 1 }, { after: { ...one, index: 1 } }) }, /current batch/],
    [{ apply: ([after], { append }) => append(BILLED, { n: 0.5 }, { after }) }, /billed: n:/],
    [{ apply: (events, context) => context.flush().then(() => bill(events, context)) }, /batch has ended/],
    [{ apply: bill, resume: () => null }, /use inPostgres or inSqlite/],
    [{ apply: bill, resume: () => null, recheck: true }, /must await context\.flush/]
  ]
  for (const [parts, reason] of cases) await t.rejects(consuming(parts).deliver(), reason)
})

t.test('a sequence number takes effect once, and only after its predecessor', async t => {
  const report = defineAsk(z.int(), async (sequence, { append, lastSequence }) => [
    (await append(USED, { n: sequence }, { sequence })).repeated,
    await lastSequence(USED)
  ])
  const cluster = harness(defineRole({ ...BASE, asks: { report } })).grant()
  await t.rejects(cluster.refuseWith(TIMEOUT, true).ask('report', 1))
  t.strictSame(await cluster.refuseWith(null).restart().ask('report', 1), [true, 1])
  await t.rejects(cluster.ask('report', 3), /expected 2/)
  t.strictSame(await cluster.ask('report', 2), [false, 2])
  t.strictSame(cluster.appended(USED), [{ n: 1 }, { n: 2 }])
  t.throws(() => cluster.append('used', { n: 'x' }), { code: 'HIVE_EVENT_INVALID' })
})

t.test('a role with several elected holders can append, but cannot use sequence numbers', async t => {
  const asks = {
    last: defineAsk(z.unknown(), async (_, { lastSequence }) => await lastSequence(USED)),
    report: defineAsk(z.int().nullable(), async (sequence, { append }) => {
      await append(USED, { n: 1 }, { sequence: sequence ?? undefined })
    })
  }
  const cluster = harness(defineRole({ ...BASE, holders: 2, asks })).grant()
  const refusal = { code: 'HIVE_EVENT_HOLDERS', message: /its 2 holders .* set holders to 'one' or 'every'/ }
  await t.rejects(cluster.ask('last'), refusal)
  await t.rejects(cluster.ask('report', 1), refusal)
  await cluster.ask('report', null)
  t.strictSame(cluster.appended(USED), [{ n: 1 }])
})

t.test('a type that the role declares refuses unknown fields, as in a cluster', async t => {
  const lines = z.array(z.object({ n: z.int() })).optional()
  const SENT = defineEvent('sent', { lines, more: z.looseObject({ to: z.object({}).optional() }).optional() })
  const send = defineAsk(z.looseObject({}), async (form, { append }) => void (await append(SENT, form)))
  const proposes = { events: [USED] }
  const cluster = harness(defineRole({ ...BASE, events: [SENT], proposes, asks: { send } })).grant()
  await t.rejects(cluster.ask('send', { password: 'x' }), /payload\.password is not a field of sent/)
  await t.rejects(cluster.ask('send', { lines: [{ n: 1, m: 2 }] }), /payload\.lines\[0\]\.m is not/)
  await t.rejects(cluster.ask('send', { more: { to: { toString: 1 } } }), /payload\.more\.to\.toString is not/)
  await cluster.ask('send', { more: { any: 1 } })
  t.strictSame(cluster.appended(SENT), [{ more: { any: 1 } }])
  t.ok(cluster.append('used', { n: 1, later: true }), 'the role that declares this one may know more fields')
})
