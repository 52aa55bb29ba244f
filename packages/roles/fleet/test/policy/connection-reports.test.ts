/** A silent node counts as full, and makes its pool buy a machine. So silence must be real. */
import t from 'tap'
import { ReportLog } from '../../src/reports/connection-reports.ts'

const PERIOD_MS = 5_000
const DAY_MS = 86_400_000

t.test('after a step of the clock, a node is silent only when it has missed three more reports', async t => {
  const log = new ReportLog(PERIOD_MS)
  const statisticAt = (now: number): unknown => {
    log.update({ reports: [{ node: 'm1', version: '1', active: 0, capacity: 10 }], nodes: [] }, now)
    return log.statistic('m1', now)
  }
  statisticAt(DAY_MS)
  const later = [0, 3, 4].map(periods => statisticAt(2 * DAY_MS + periods * PERIOD_MS))
  t.strictSame(later, ['unknown', 'unknown', 'silent'])
})
