/**
 * Every member learns of every membership change and event: eight real agents, of which some are killed, leave and
 * join.
 * `npm run bench -- membership` does the same with more agents.
 */
import t from 'tap'
import { startHivemindGroup } from '../../bench/membership/groups/hivemind-group.ts'
import { runScenarios, SCENARIOS } from '../../bench/membership/groups/membership-scenarios.ts'

const RUNS = 2

t.test('every member learns of each failure, leave, join and event', async t => {
  const group = await startHivemindGroup()
  t.teardown(() => group.stop())
  await group.grow(8)
  const { timesMs, missing } = await runScenarios(group, RUNS, 0, line => t.comment(line))
  for (const scenario of SCENARIOS) {
    t.equal(missing[scenario], 0, scenario)
    t.equal(timesMs[scenario].length, RUNS, scenario)
  }
})
