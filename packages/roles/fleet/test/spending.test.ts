/** Goal: no budget is exceeded, whatever machines come and go, and a crash counts no cost twice. */
import * as fc from 'fast-check'
import t from 'tap'
import { dueNotices, withNotified } from '../src/budgets/budget-notices.ts'
import { affordable, type BilledMachine, countMachine, ledger, spendingOf } from '../src/spending.ts'

const DAY = 86_400_000
const START = Date.UTC(2026, 10, 1)
const EMPTY = ledger.parse({})
const machine = (name: string, ordered: number, price = 672): BilledMachine => ({
  name,
  pool: 'px',
  price,
  ordered,
  since: ordered
})

t.test('machines cost each started hour, at most the price of a month, from its first day', async t => {
  const machines = [machine('a', START - 5 * DAY), machine('b', START + 1.5 * 3_600_000)]
  t.same(spendingOf('px', machines, EMPTY, START + 3_600_000), { spent: 1, committed: 672 + 672 })
  t.same(spendingOf('px', machines, EMPTY, START + 2 * 3_600_000), { spent: 2 + 1, committed: 672 + 672 })
  t.same(spendingOf(null, machines, EMPTY, START + 29 * DAY), { spent: 672 + 672, committed: 672 + 672 })
  t.same(spendingOf('other', machines, EMPTY, START + DAY), { spent: 0, committed: 0 })
})

t.test('the costs of a deleted machine count once, in its month', async t => {
  const a = machine('a', START)
  const counted = countMachine(EMPTY, a, ['a'], START + DAY) ?? EMPTY
  t.match(counted, { month: '2026-11', cents: { px: 24 }, counted: ['a'] })
  t.equal(countMachine(counted, a, ['a'], START + 2 * DAY), null, 'the holder crashed before it removed the machine')
  t.equal(spendingOf('px', [a], counted, START + 2 * DAY).spent, 24)
  t.match(countMachine(counted, machine('b', START), ['b'], START + DAY), { cents: { px: 48 }, counted: ['b'] })
  t.same(spendingOf('px', [], counted, START + 30 * DAY), { spent: 0, committed: 0 }, 'the next month begins at zero')
})

t.test('an unknown price allows no machine, and no budget or a price of 0 allows any number', async t => {
  const budgets = [{ cents: 1_000, pool: null }]
  t.equal(affordable(null, budgets, [], EMPTY, START), 0)
  t.equal(affordable(0, budgets, [], EMPTY, START), Infinity)
  t.equal(affordable(null, [], [], EMPTY, START), Infinity)
})

t.test('the budget is never exceeded', async () => {
  const steps = fc.array(fc.record({ hours: fc.integer({ min: 1, max: 100 }), keep: fc.nat(4) }), { maxLength: 40 })
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 900 }), fc.nat(4_000), steps, (price, cents, steps) => {
      const budgets = [{ cents, pool: 'px' }]
      let now = START
      let known = EMPTY
      let machines = [] as readonly BilledMachine[]
      return steps.every(({ hours, keep }, at) => {
        const wanted = cents === 0 ? 0 : Math.min(3, affordable(price, budgets, machines, known, now))
        machines = [...machines, ...Array.from({ length: wanted }, (_, nth) => machine(`${at}-${nth}`, now, price))]
        now += hours * 3_600_000
        for (const gone of machines.slice(keep)) known = countMachine(known, gone, [], now) ?? known
        machines = machines.slice(0, keep)
        return spendingOf('px', machines, known, now).spent <= cents
      })
    }),
    { seed: 34, numRuns: 500 }
  )
})

t.test('each share of a budget is reported once a month', async t => {
  const cluster = { id: 'C1', name: 'prod' }
  const use = (spent: number, isExhausted = false) => [{ pool: 'px', budget: 1_000, spent, machines: 2, isExhausted }]
  const november = ledger.parse({ month: '2026-11' })
  const percents = (spent: number, known = november, isExhausted = false): readonly number[] =>
    dueNotices('mail', cluster, use(spent, isExhausted), known).map(({ percent }) => percent)
  t.same(
    [499, 500, 799, 800, 1_000].map(spent => percents(spent)),
    [[], [50], [50], [80], [100]]
  )
  t.same(percents(10, november, true), [100], 'a machine is needed, and not created')
  t.equal(
    dueNotices('mail', cluster, use(2, true), november)[0]?.text,
    'prod: the budget for pool px allows 2 machines for the rest of the month, and another one is needed: ' +
      '0.02 of 10.00 spent in 2026-11'
  )
  const [notice] = dueNotices('mail', cluster, use(800), november)
  if (notice === undefined) throw new Error('a notice is due')
  t.equal(notice.text, 'prod: the budget for pool px has reached 80 %: 8.00 of 10.00 spent in 2026-11')
  const told = withNotified(november, 'mail', notice)
  t.same([percents(500, told), percents(900, told), percents(1_000, told)], [[], [], [100]])
  t.same(dueNotices('webhook', cluster, use(800), told).length, 1, 'the other channel has not sent it')
})
