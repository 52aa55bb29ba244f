/** A node compares its clock with those of the voters. */
import t from 'tap'
import { ClockCheck, timeOf } from '../../src/monitoring/host/clock.ts'
import { WallClock } from '../../src/os/time.ts'
import { callsOf, dispatcherOf } from '../fixtures/calls.ts'

const HOUR_MS = 3_600_000
const YEAR_MS = 365 * 86_400_000
const RIGHT = Date.UTC(2030, 0)

let errorMs = 0
let elapsedMs = 0
t.beforeEach(t => {
  errorMs = 0
  t.intercept(Date, 'now', { value: () => RIGHT + elapsedMs + errorMs })
  t.intercept(performance, 'now', { value: () => elapsedMs })
})

type Answer = (kind: unknown) => unknown
const offBy =
  (ms: number): Answer =>
  () =>
    RIGHT + elapsedMs + ms

/** Start the clock and the check of a voter. @param others - how the other voters answer */
function start(others: Record<string, Answer>) {
  const control = { voters: ['self', ...Object.keys(others)], members: new Map(), failures: new Map() }
  const wallClock = new WallClock({ warn() {} })
  const answer: Answer = async kind => timeOf(wallClock, kind as never)
  const calls = callsOf('self' as never, id => dispatcherOf({ control }, { time: others[id] as never }))
  const kernel = { self: 'self', control, open: new Set() }
  const check = new ClockCheck({ kernel, calls, runtime: { wallClock } } as never)
  return { check, answer, errorMs: () => wallClock.now() - RIGHT - elapsedMs }
}

t.test('a node is not blamed for the clock of one voter', async t => {
  t.equal((await start({ a: offBy(HOUR_MS), b: offBy(0) }).check.findings()).length, 0)
  t.equal((await start({ a: offBy(HOUR_MS), b: offBy(HOUR_MS) }).check.findings()).length, 1)
})

t.test('an answer that is no time leaves the verdict as it was', async t => {
  const others = { a: offBy(HOUR_MS) }
  const { check } = start(others)
  const before = await check.findings()
  for (const answer of ['noon', null, undefined, NaN]) {
    others.a = () => answer
    elapsedMs += HOUR_MS
    t.strictSame(await check.findings(), before)
  }
})

t.test('an agent that has started under a wrong clock follows a correction that most voters confirm', async t => {
  for (const wrongMs of [YEAR_MS, -HOUR_MS]) {
    errorMs = wrongMs
    const nodes = [start({ a: offBy(0), b: offBy(0) }), start({ a: offBy(0), b: offBy(wrongMs) })]
    elapsedMs += 180_000
    errorMs = 0
    t.strictSame(
      nodes.map(node => node.errorMs()),
      [wrongMs, wrongMs]
    )
    for (const { check } of nodes) await check.findings()
    t.strictSame(
      nodes.map(node => node.errorMs()),
      [0, wrongMs]
    )
  }
})

t.test('a step of all system clocks confirms nothing', async t => {
  const node = start({ a: start({}).answer, b: start({}).answer })
  elapsedMs += HOUR_MS
  errorMs = YEAR_MS
  t.equal(node.errorMs(), 0)
  await node.check.findings()
  t.equal(node.errorMs(), 0)
})
