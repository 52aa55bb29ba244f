/** How soon a node with many guests may report again. */
import t from 'tap'
import { afterReport } from '../../../src/hypervisor/controllers/fact-publisher.ts'

t.test('a quiet node sends eight reports at once, and then one for each pause', async t => {
  let nowMs = 0
  let untilMs = -Infinity
  const times = Array.from({ length: 10 }, () => {
    nowMs = Math.max(nowMs, untilMs)
    untilMs = afterReport(untilMs, 1_000, nowMs)
    return nowMs
  })
  t.strictSame(times, [0, 0, 0, 0, 0, 0, 0, 0, 1_000, 2_000])
})

t.test('a report that a move has sent early delays the next one by a single pause', async t => {
  t.equal(afterReport(1_000, 1_000, 20), 1_020)
})
