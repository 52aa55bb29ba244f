/** The CPU load that a balancer reports. */
import t from 'tap'
import { CpuLoad } from '../../src/monitoring/wait-reporter.ts'

t.test('the CPU load is the average of the last half minute', async t => {
  const load = new CpuLoad()
  const percents = [0, 15, 15, 15].map((idle, at) => load.percent({ idle, all: 15 * at }, 15_000 * at))
  t.same(percents, [null, 0, 50, 100])
})
