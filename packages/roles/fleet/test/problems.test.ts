/** The problems of pools and budgets, as tables. */
import t from 'tap'
import type { BudgetUse } from '../src/budgets/budget-notices.ts'
import { fleetProblems, type PoolStatus } from '../src/problems.ts'

const NOW = Date.UTC(2030, 0, 15)
const machine = (state: PoolStatus['machines'][number]['state'], minutes = 1, reason = '') => ({
  name: `px-${state}`,
  state,
  since: NOW - minutes * 60_000,
  reason
})
const POOL: PoolStatus = {
  name: 'px',
  provider: 'hetzner',
  minimum: 1,
  machines: [],
  failure: null,
  startFailure: null,
  reasons: ['paused: night']
}
const failure = { message: 'GET /servers: 401 unauthorized', isProviders: true }

const linesOf = (pools: readonly PoolStatus[], budgets: readonly BudgetUse[]): string =>
  fleetProblems({ pools, invalid: [], budgets, now: NOW })
    .map(({ severity, type, object, cause }) => `${severity} ${type} ${object}: ${cause}`)
    .join('\n')

const POOLS: ReadonlyArray<readonly [string, Partial<PoolStatus>, RegExp]> = [
  ['a ready machine', { machines: [machine('ready', 60)] }, /^$/],
  ['a machine that is being deleted', { minimum: 0, machines: [machine('deleting')] }, /^$/],
  [
    'a machine that the provider does not delete',
    { machines: [machine('deleting', 6)] },
    /^warning machine-not-deleted .*\ncritical below-minimum .*px-deleting still exists/
  ],
  ['a machine that boots', { machines: [machine('booting')] }, /^$/],
  [
    'a revoked token',
    { machines: [machine('ready')], failure },
    /^warning provider-refuses pool\/px: .*401 unauthorized$/
  ],
  [
    'a revoked token while a machine is needed',
    { machines: [machine('wanted')], failure },
    /^critical provider-refuses .*\ncritical below-minimum pool\/px: .* 0 ready .*401 unauthorized$/
  ],
  [
    'a refused order',
    {
      machines: [machine('ready'), { ...machine('wanted', 1, 'refused: POST /servers: 412 sold out'), isRefused: true }]
    },
    /^critical provider-refuses .*: POST \/servers: 412 sold out$/
  ],
  [
    'a missing package',
    { machines: [machine('wanted')], failure: { message: 'no package', isProviders: false } },
    /^critical below-minimum .*: no package$/
  ],
  [
    'a machine that does not join',
    { minimum: 2, machines: [machine('ready'), machine('booting', 6)] },
    /^warning machine-not-joined .*px-booting has not joined.*\nwarning below-minimum .*has not joined/
  ],
  [
    'the pause after such a machine',
    { minimum: 0, machines: [machine('wanted')], startFailure: 'it did not join' },
    /^warning machine-not-joined .*it did not join$/
  ],
  ['a failure of a machine that nobody needs', { machines: [machine('ready')], startFailure: 'it did not join' }, /^$/],
  ['a paused pool', {}, /^critical below-minimum .*: paused: night$/],
  [
    'a lost machine',
    { minimum: 0, machines: [machine('unreachable')] },
    /^warning machine-unreachable .*px-unreachable$/
  ]
]
for (const [what, over, expected] of POOLS)
  t.test(what, async t => {
    t.match(linesOf([{ ...POOL, ...over }], []), expected)
  })

t.test('each threshold of a budget has its own type of problem', async t => {
  const budgets: ReadonlyArray<readonly [Partial<BudgetUse>, RegExp]> = [
    [{ spent: 499 }, /^$/],
    [{ spent: 500 }, /^info budget-50 budget\/px: 50 % of the budget of 10.00 for pool px is spent in 2030-01$/],
    [{ spent: 800, pool: null }, /^info budget-80 budget\/\*: .* for all pools/],
    [{ spent: 1_000 }, /^info budget-100 /],
    [{ spent: 600, isExhausted: true }, /^critical budget-exhausted budget\/px: a machine is needed.*$/]
  ]
  for (const [over, expected] of budgets)
    t.match(linesOf([], [{ pool: 'px', budget: 1_000, spent: 0, isExhausted: false, ...over }]), expected)
})

t.test('the remedy names the secret of a shipped provider, and of a module', async t => {
  const remedyOf = (provider: string): string | undefined =>
    fleetProblems({ pools: [{ ...POOL, provider, failure }], invalid: [], budgets: [], now: NOW })[0]?.remedy
  t.match(remedyOf('hetzner'), 'secret set hetzner-token')
  t.match(remedyOf('acme'), 'secret set fleet-provider-acme')
})
