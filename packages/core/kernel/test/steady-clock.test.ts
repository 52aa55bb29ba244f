/** The present time of a node survives a clock that is wrong for a while, and follows a correction. */
import t from 'tap'
import { readClock, startClock } from '../src/steady-clock.ts'

const SECOND = 1_000
const MINUTE = 60_000
const HOUR = 3_600_000
const YEAR = 365 * 86_400_000
const RIGHT = Date.UTC(2026, 0, 1)

/** A node whose clock is `wrongByMs` off; the result is the error of its present time. */
function node(wrongByMs = 0, believedAfterMs?: number) {
  let monotonic = 0
  const clock = startClock(RIGHT + wrongByMs, 0, believedAfterMs)
  const run = (forMs: number, offMs: number): number => {
    let error = 0
    for (const end = monotonic + forMs; monotonic < end;) {
      monotonic += SECOND
      error = readClock(clock, RIGHT + monotonic + offMs, monotonic) - RIGHT - monotonic
    }
    return error
  }
  return { clock, run }
}

t.test('a clock that is wrong for five seconds or minutes changes nothing', async t => {
  for (const off of [YEAR, -YEAR, 2 * HOUR, -RIGHT]) {
    const { clock, run } = node()
    t.equal(run(HOUR, 0), 0)
    t.equal(run(5 * SECOND, off), 0)
    t.match(clock.lastStep, { byMs: off, used: false })
    t.equal(run(SECOND, 0), 0)
    t.equal(run(5 * MINUTE, off), 0)
    t.equal(run(SECOND, 0), 0)
  }
})

t.test('a test can shorten the wait', async t => {
  const { run } = node(0, 3 * SECOND)
  t.strictSame([run(HOUR, 0), run(3 * SECOND, YEAR), run(SECOND, YEAR)], [0, 0, YEAR])
})

t.test('a correction is followed after as long as the clock had been wrong, or ten minutes', async t => {
  const booted = node(-YEAR)
  t.equal(booted.run(5 * SECOND, -YEAR), -YEAR)
  t.equal(booted.run(5 * SECOND, 0), -YEAR)
  t.equal(booted.run(2 * SECOND, 0), 0)
  t.match(booted.clock.lastStep, { byMs: YEAR, used: true })
  const old = node(2 * HOUR)
  old.run(5 * HOUR, 2 * HOUR)
  t.equal(old.run(10 * MINUTE, 0), 2 * HOUR)
  t.equal(old.run(SECOND, 0), 0)
})

t.test('small steps are followed at once', async t => {
  const { clock, run } = node()
  t.equal(run(SECOND, 9_000), 9_000)
  t.equal(run(SECOND, 0), 0)
  t.equal(clock.lastStep, null)
})

t.test('the present time is a whole number of milliseconds, as entries need it', async t => {
  const clock = startClock(RIGHT, 0.4)
  t.ok(Number.isInteger(readClock(clock, RIGHT + SECOND + HOUR, SECOND + 0.7)))
  t.ok(Number.isInteger(clock.lastStep?.at))
})
