/**
 * Goal: the conformance suite accepts a correct role, and finds each flaw that a role may have.
 * Method: one role with one flaw at a time; the check that names the flaw must fail.
 */
import t from 'tap'
import * as z from 'zod'
import { defineRole } from '../src/index.ts'
import { conform, untestedConsumers } from '../src/suite.ts'
import { greeter, site } from './fixtures/roles.ts'

type Over = NonNullable<Parameters<typeof greeter>[0]>

const failing = async (over: Over): Promise<string> =>
  [...new Set((await conform(greeter(over), 100)).filter(({ ok }) => !ok).map(({ check }) => check))].join('; ')

const writeRandom = async (context: Parameters<NonNullable<Over['reconcile']>>[1]): Promise<void> => {
  await context.propose({ type: 'event-appended', body: { event: 'greeted', payload: Math.random() } })
}

t.test('a correct role passes all checks', async t => t.equal(await failing({}), ''))

const FLAWS: ReadonlyArray<readonly [flaw: string, over: Over, check: RegExp]> = [
  ['a random view', { select: () => [String(Math.random())] }, /select is pure/],
  [
    'a view that changes the state',
    {
      select: ({ resources }) =>
        (resources as unknown as { name: string }[]).map(one => {
          one.name += 'x'
          return one.name
        })
    },
    /select is pure/
  ],
  [
    'work that never succeeds',
    {
      reconcile: () => {
        throw new Error('no')
      }
    },
    /reconcile succeeds/
  ],
  ['other writes at each start', { reconcile: async (_names, context) => await writeRandom(context) }, /idempotent/],
  ['a reconcile that never returns', { reconcile: async () => await new Promise(() => {}) }, /signal is aborted/],
  [
    'no work without a quorum, although it declares that',
    {
      degraded: 'continue',
      reconcile: (_names, { degraded }) => {
        if (degraded) throw new Error('not now')
      }
    },
    /works without a quorum only if/
  ]
]
for (const [flaw, over, check] of FLAWS) {
  t.test(`the conformance suite finds ${flaw}`, async t =>
    t.match(await failing({ ...over, samples: [{ state: { resources: [site('a')] } }] }), check)
  )
}

const BARE = { name: 'bare', version: '1.0.0', holders: 'one' } as const

t.test('a role gets only the checks for the parts that it has', async t => {
  const checksOf = async (parts: object): Promise<string[]> =>
    (await conform(defineRole({ ...BARE, ...parts }))).map(({ check }) => check)
  const stopping = ['it stops when its signal is aborted', 'it writes nothing after its fence is revoked']
  t.strictSame(await checksOf({ samples: [{ state: {}, events: [] }] }), ['it starts'])
  t.strictSame(await checksOf({ select: () => 1 }), ['select is pure and its view is JSON', 'it starts'])
  t.strictSame(await checksOf({ metrics: () => [] }), ['it starts', 'its problems and metrics are valid'])
  t.strictSame(await checksOf({ release() {} }), ['it starts', ...stopping])
  t.strictSame(await checksOf({ reconcile() {} }), [
    'reconcile succeeds',
    'reconcile is idempotent after a restart',
    'an unchanged view is not reconciled again',
    ...stopping,
    'it works without a quorum only if it declares that'
  ])
})

t.test('a role without reconcile fails if a sample has invalid settings', async t => {
  const findings = await conform(defineRole({ ...BARE, config: z.object({ port: z.int() }) }))
  t.strictSame(
    findings.map(({ check, ok }) => [check, ok]),
    [['it starts', false]]
  )
  t.match(findings[0]?.reason, /port/)
})

t.test('a consumer is untested unless some sample has one of its events', async t => {
  const reading = (...types: string[]) => ({
    events: Object.fromEntries(types.map(type => [type, z.null()])),
    apply() {}
  })
  const consumes = { sales: reading('sold', 'returned'), payments: reading('paid') }
  const samples = [{ state: {} }, { state: {}, events: [{ type: 'sold', payload: null }] }]
  t.strictSame(untestedConsumers(defineRole({ ...BARE, consumes })), ['sales', 'payments'])
  t.strictSame(untestedConsumers(defineRole({ ...BARE, consumes, samples })), ['payments'])
})
