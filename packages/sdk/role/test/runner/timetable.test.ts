/** Work at intervals and at times of a cron expression, also after a pause. */
import t, { type Test } from 'tap'
import * as z from 'zod'
import { defineRole } from '../../src/definition/definition.ts'
import { scheduleProblem, type TimedWork, timedWorkOf } from '../../src/definition/timed-work.ts'
import { harness } from '../../src/harness.ts'
import type { RunnerEvent } from '../../src/runner/host.ts'
import type { LastRuns } from '../../src/runner/timers/last-runs.ts'
import { Timetable } from '../../src/runner/timers/timetable.ts'

const HOUR = 3_600_000
const EVERY_SECOND = '* * * * * *'
const NOON = Date.parse('2026-03-01T12:00:00Z')
const CONTEXT = {} as never

/** Let the clock begin at a time. */
function setClock(t: Test, startMs: number): void {
  const real = performance.now.bind(performance)
  const from = real()
  t.intercept(Date, 'now', { value: () => startMs + real() - from })
}

interface Started {
  readonly timetable: Timetable
  readonly events: RunnerEvent[]
  readonly stop: () => Promise<void>
  readonly saved: number[]
}

function start(t: Test, work: readonly TimedWork[], lastRun = Date.now()): Started {
  const events: RunnerEvent[] = []
  const saved: number[] = []
  const lastRuns: LastRuns = {
    read: async () => lastRun,
    write: async (_, ms) => {
      saved.push(ms)
    }
  }
  const revoked = new AbortController()
  const timetable = new Timetable(work, {
    emit: event => {
      events.push(event)
    },
    lastRuns
  })
  timetable.start(() => CONTEXT, revoked.signal)
  const stop = async (): Promise<void> => {
    revoked.abort()
    await timetable.ended
  }
  t.teardown(stop)
  return { timetable, events, saved, stop }
}

/** Resolves the promise of the n-th call. */
function calls(): { readonly run: () => void; readonly reached: (count: number) => Promise<void> } {
  let count = 0
  const waiting: Array<readonly [number, () => void]> = []
  return {
    run() {
      count++
      for (const [wanted, resolve] of waiting) if (count >= wanted) resolve()
    },
    reached: wanted =>
      new Promise(resolve => {
        if (count >= wanted) resolve()
        else waiting.push([wanted, resolve])
      })
  }
}

t.test('an interval never overlaps itself, and ends with the role', async t => {
  let running = 0
  let most = 0
  const { run, reached } = calls()
  const { stop } = start(
    t,
    timedWorkOf(
      {
        stats: {
          ms: 100,
          async run() {
            most = Math.max(most, ++running)
            await new Promise(resolve => setTimeout(resolve, 130))
            running--
            run()
          }
        }
      },
      {}
    )
  )
  await reached(3)
  await stop()
  t.same([running, most], [0, 1])
})

t.test('a failure of a schedule is reported with its place and line, and so is the next success', async t => {
  const { run, reached } = calls()
  let fails = true
  const { events } = start(
    t,
    timedWorkOf(
      {},
      {
        often: {
          cron: EVERY_SECOND,
          run() {
            run()
            if (fails) throw new Error('the disk is full')
          }
        }
      }
    )
  )
  await reached(1)
  fails = false
  await reached(3)
  const [failed, ...succeeded] = events
  t.match(failed, { type: 'ran', name: 'schedules.often', problem: 'the disk is full', at: /timetable\.test\.ts/ })
  t.same(succeeded, [{ type: 'ran', name: 'schedules.often', problem: null }])
})

t.test('a missed run is made up for once, if the author wants it', async t => {
  setClock(t, NOON + HOUR)
  const caughtUp = calls()
  let extra = 0
  const { saved, stop } = start(
    t,
    timedWorkOf(
      {},
      {
        wanted: {
          cron: '*/5 * * * *',
          catchUp: true,
          run() {
            extra++
            caughtUp.run()
          }
        },
        other: {
          cron: '*/5 * * * *',
          run() {
            extra++
          }
        }
      }
    ),
    NOON - 24 * HOUR
  )
  await caughtUp.reached(1)
  while (saved.length === 0) await new Promise(resolve => setImmediate(resolve))
  await stop()
  t.equal(extra, 1, 'once for all the missed times')
  t.ok((saved[0] ?? 0) >= NOON + HOUR)
})

t.test('a schedule without catchUp makes up for a missed run once the agent makes that the default', async t => {
  setClock(t, NOON + HOUR)
  const ran: string[] = []
  const daily = (name: string) => ({ cron: '@daily', run: () => void ran.push(name) })
  const work = timedWorkOf({}, { declined: { ...daily('declined'), catchUp: false }, unsaid: daily('unsaid') })
  const { timetable, saved, stop } = start(t, work, NOON - 24 * HOUR)
  await new Promise(setImmediate)
  timetable.follow({ isOnHold: false, catchUp: true })
  while (saved.length === 0) await new Promise(setImmediate)
  await stop()
  t.strictSame(ran, ['unsaid'])
})

t.test('a run whose record is refused is not repeated', async t => {
  setClock(t, NOON + HOUR)
  let runs = 0
  let writes = 0
  const lastRuns: LastRuns = {
    read: async () => (writes < 2 ? NOON - 24 * HOUR : Date.now()),
    async write() {
      if (++writes === 1) throw new Error('the disks of the voters are nearly full')
    }
  }
  const work = timedWorkOf({}, { books: { cron: '@daily', catchUp: true, run: () => void runs++ } })
  const timetable = new Timetable(work, { emit() {}, lastRuns })
  const revoked = new AbortController()
  timetable.start(() => CONTEXT, revoked.signal)
  while (writes < 2) {
    await new Promise(setImmediate)
    timetable.followClock() // This ends the pause before the retry.
  }
  revoked.abort()
  await timetable.ended
  t.equal(runs, 1)
})

t.test('a schedule that a step of the clock has made due does not wait for its timer', async t => {
  let now = NOON
  t.intercept(Date, 'now', { value: () => now })
  const work = timedWorkOf({}, { books: { cron: '@daily', catchUp: true, run() {} } })
  const { timetable, saved } = start(t, work, NOON - 24 * HOUR)
  while (saved.length === 0) await new Promise(setImmediate)
  now += 24 * HOUR
  timetable.followClock()
  await new Promise(setImmediate)
  t.strictSame(saved, [NOON, NOON + 24 * HOUR])
})

t.test('a run that was interrupted is not remembered', async t => {
  setClock(t, NOON + HOUR)
  const started = Promise.withResolvers<void>()
  const ended = Promise.withResolvers<void>()
  const { saved, stop } = start(
    t,
    timedWorkOf(
      {},
      {
        backup: {
          cron: '@daily',
          catchUp: true,
          async run() {
            started.resolve()
            await ended.promise
          }
        }
      }
    ),
    NOON - 24 * HOUR
  )
  await started.promise
  const stopping = stop()
  ended.resolve()
  await stopping
  t.same(saved, [])
})

t.test('a last run in the far future, written by a wrong clock, stops nothing', async t => {
  const { run, reached } = calls()
  start(t, timedWorkOf({}, { often: { cron: EVERY_SECOND, catchUp: true, run } }), Date.now() + 365 * 24 * HOUR)
  await reached(1)
  t.pass('it runs')
})

t.test('an invalid interval, name or cron expression is refused with its place', async t => {
  const run = (): void => {}
  const tooOften = { code: 'HIVE_ROLE_MANIFEST', message: /^every\.stats\.ms: expected .* from 100/ }
  t.throws(() => timedWorkOf({ stats: { ms: 10, run } }, {}), tooOften)
  t.throws(() => timedWorkOf({ 'No!': { ms: 1_000, run } }, {}), { message: /^every\.No!/ })
  const problem = async (cron: string, timeZone = 'UTC') =>
    (await scheduleProblem(timedWorkOf({}, { noon: { cron, timeZone, run } })))?.message
  t.match(await problem('every day'), /^schedules\.noon: "every day" in UTC is invalid/)
  t.match(await problem('@daily', 'Mars/Olympus'), /^schedules\.noon: /)
  t.equal(await problem('@daily'), undefined)
})

t.test('the harness runs an interval or a schedule by its name', async t => {
  const cluster = harness(
    defineRole({
      name: 'timed',
      version: '1.0.0',
      holders: 'one',
      config: z.object({}),
      watches: { resources: ['site'] },
      proposes: { events: ['counted'] },
      select: ({ resources }) => resources.length,
      reconcile() {},
      every: {
        count: {
          ms: 1_000,
          async run({ propose, view: payload }) {
            await propose({ type: 'event-appended', body: { event: 'counted', payload } })
          }
        }
      },
      schedules: {
        noon: {
          cron: '@daily',
          catchUp: true,
          run() {
            throw new Error('no')
          }
        }
      }
    })
  )
  await t.rejects(cluster.run('every.count'), { code: 'HIVE_ROLE_ELSEWHERE' })
  cluster.apply({}).grant()
  await cluster.run('every.count')
  t.match(cluster.written, [{ fact: { body: { event: 'counted', payload: 0 } } }])
  await t.rejects(cluster.run('schedules.noon'), { message: 'no' })
  const unknown = { message: /the role has no noon; its timers and schedules: every\.count, schedules\.noon/ }
  await t.rejects(cluster.run('noon'), unknown)
  await cluster.stop()
})

t.test('intervals that are due together run in one wake-up', async t => {
  const { run, reached } = calls()
  const order: string[] = []
  const noting = (name: string) => (): void => {
    order.push(name)
    process.nextTick(() => {
      order.push('end')
      run()
    })
  }
  start(t, timedWorkOf({ a: { ms: 500, run: noting('a') }, b: { ms: 500, run: noting('b') } }, {}))
  await reached(6)
  t.match(order.join(), /(a,b|b,a),end,end/)
})
