/**
 * Goal: the conformance suite accepts a correct role, and finds each flaw that a role may have.
 * Method: one role with one flaw at a time; the check that names the flaw must fail.
 */
import t from 'tap'
import { conform } from '../src/suite.ts'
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
