/** The time of a process passes with the monotonic clock, and stands still while the process is paused. */
import t from 'tap'
import { RunningTime } from '../../src/os/time.ts'

t.test('a pause and a step of the wall clock do not count', async t => {
  let now = 5_000
  t.intercept(performance, 'now', { value: () => now })
  const time = new RunningTime(250)
  for (let reading = 0; reading < 4; reading++) {
    now += 250
    time.ms
  }
  t.equal(time.ms, 1_000)
  t.intercept(Date, 'now', { value: () => 0 })
  t.equal(time.ms, 1_000)
  now += 62_000
  t.ok(time.ms <= 1_500, 'a pause of a minute counts as a late reading')
})
