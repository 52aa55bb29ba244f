/**
 * Goal: every SWIM scenario meets its expectations in small clusters and in one of a hundred members.
 */
import t from 'tap'
import { runScenario, runSwim, SCENARIO_NAMES } from '../src/index.ts'

const mean = (samples: readonly number[] | undefined): number =>
  (samples ?? []).reduce((sum, one) => sum + one, 0) / (samples?.length ?? 0)
const most = (samples: readonly number[] | undefined): number => Math.max(...(samples ?? [Number.NaN]))

const QUICK = SCENARIO_NAMES.filter(name => name !== 'formulas' && name !== 'forged')

for (const members of [9, 24]) {
  t.test(`clusters of ${members} members meet the expectations of every scenario`, async t => {
    for (const { scenario, failures: broken } of runSwim({ scenarios: QUICK, members, from: 1, seeds: 1 }))
      t.same(broken, [], scenario)
  })
}

t.test('the simulator agrees with the formulas of the paper', async t => {
  const { figures, failure: broken } = runScenario('formulas', 1, 0)
  t.equal(broken, null)
  t.match(
    Object.entries(figures)
      .slice(1)
      .map(([, samples]) => mean(samples)),
    [2, 14]
  )
})

t.test('an idle member of a hundred sends at most 2.2 messages and 400 bytes per second', async t => {
  const { figures } = runScenario('idle', 1, 100)
  t.ok(most(figures['messages sent per second']) <= 2.2)
  t.ok(most(figures['bytes sent per second with all headers']) <= 400)
})

t.test('all members learn of a killed process within a second, of a silent host within six', async t => {
  t.ok(most(runScenario('crash', 1, 100).figures['known by all ms']) <= 1_000)
  t.ok(most(runScenario('silent', 1, 100).figures['known by all ms']) <= 6_000)
})

t.test('blocked members cause no lasting suspicion of healthy ones', async t => {
  const { figures } = runScenario('blocked-16', 1, 128)
  t.equal(most(figures['verdicts on healthy by healthy']), 0)
  t.ok(most(figures['verdicts on healthy by disturbed']) <= 2)
})

t.test('no healthy member of a thousand fails although 30 % of all messages are lost', async t => {
  // Regression: wrong verdicts lasted until the next probe round, and three of them coincided.
  t.equal(runScenario('loss-30', 1, 1_000).failure, null)
})

t.test('none of 100,000 forged messages is believed', async t => {
  const { figures, failure: broken } = runScenario('forged', 1, 32)
  t.equal(broken, null)
  t.same([figures['forged'], figures['accepted']], [[100_000], [0]])
})

t.test('a scenario depends on its seed only', async t => {
  const run = (seed: number) => runScenario('silent', seed, 16).figures // Several hosts, detected at different times.
  t.same(run(7), run(7))
  t.notSame(run(7), run(8))
})
