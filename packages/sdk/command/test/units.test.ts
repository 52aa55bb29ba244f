import t from 'tap'
import { formatCount, formatDuration } from '../src/terminal/units.ts'

t.test('durations and counts are formatted briefly', async t => {
  t.equal(formatDuration(340.4), '340 ms')
  t.equal(formatDuration(12_430), '12.4 s')
  t.equal(formatDuration(200_000), '3 m 20 s')
  t.equal(formatDuration(3_600_000 * 52), '2 d 4 h')
  t.equal(formatDuration(-5), '0 ms')
  t.equal(formatCount(1_234_567), '1 234 567')
  t.equal(formatCount(999), '999')
})
