/**
 * Goal: consumers miss no event, one with `resume` books none twice, tasks run in order, and the example roles keep
 * their promises, whatever fails. Method: one round of `npm run torture -- --consumers`, with a few of the
 * team's changes.
 */
import t from 'tap'
import { enterOwnNetwork } from '../rig/index.ts'
import { CONSUMER_FAULTS, type ConsumerFault, TEAM_FAULTS } from '../torture/consumers/faults.ts'
import { consumersUnavailable, tortureConsumers } from '../torture/consumers/run.ts'

/** All of the team's changes would take several minutes. These three would double bills without the product's help. */
const CHANGES: readonly ConsumerFault[] = ['replayed', 'rename-rolled-back', 'access-revoked']
const faults = CONSUMER_FAULTS.filter(fault => !TEAM_FAULTS.includes(fault) || CHANGES.includes(fault))

const skip = consumersUnavailable()
if (skip === false) enterOwnNetwork()

t.test('consumers and tasks keep their promises through each fault', { skip }, async t => {
  const lines: string[] = []
  const violations = await tortureConsumers(line => lines.push(line), { seed: 1, minutes: 0, faults })
  t.strictSame(violations, [], 'nothing is violated', { report: lines.join('\n') })
})
