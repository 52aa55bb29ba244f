/** Goal: a new member that freezes while it loads the state is found unreachable after ten seconds. */
import { nodeId, prng } from '@hivemind/base'
import { test } from 'tap'
import { conditionOf, start, step } from '../src/index.ts'

const JOIN_SILENCE_TICKS = 500

test('a new member that stays silent is unreachable after ten seconds', t => {
  const newcomer = nodeId('b')
  const swim = start({ self: nodeId('a'), seed: prng(1), boot: 1 })
  step(swim, { type: 'watch', peers: [newcomer], indirectProbers: [], confirmers: 0, arriving: [newcomer] })
  for (let tick = 1; tick < JOIN_SILENCE_TICKS; tick++) step(swim, { type: 'tick' })
  t.equal(conditionOf(swim, newcomer), 'suspect')
  step(swim, { type: 'tick' })
  t.equal(conditionOf(swim, newcomer), 'unreachable')
  t.end()
})
