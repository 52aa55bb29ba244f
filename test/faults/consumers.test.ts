/**
 * Goal: consumers miss no event, one with `resume` books none twice, tasks run in order, and the three examples keep
 * their promises, whatever fails. Method: one round of `npm run torture -- --consumers`.
 */
import t from 'tap'
import { CONSUMER_FAULTS } from '../../scripts/torture/consumers/faults.ts'
import { consumersUnavailable, tortureConsumers } from '../../scripts/torture/consumers/run.ts'
import { enterOwnNetwork } from '../support/host-network.ts'

const skip = consumersUnavailable()
if (skip === false) enterOwnNetwork()

t.test('consumers and tasks keep their promises through each fault', { skip }, async t => {
  const lines: string[] = []
  const violations = await tortureConsumers(line => lines.push(line), { seed: 1, minutes: 0, faults: CONSUMER_FAULTS })
  t.strictSame(violations, [], 'nothing is violated', { report: lines.join('\n') })
})
