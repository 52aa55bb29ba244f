/** Goal: a schedule is told its time, and a failed run with `catchUp` stays a problem until its record is removed. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { type Schedule, timedWorkOf } from '../../src/definition/timed-work.ts'
import { harness } from '../../src/harness.ts'
import { defineRole } from '../../src/index.ts'
import type { RunnerEvent } from '../../src/runner/host.ts'
import { failedRunsOf } from '../../src/runner/timers/failed-runs.ts'
import { lastRunsOf } from '../../src/runner/timers/last-runs.ts'
import { Timetable } from '../../src/runner/timers/timetable.ts'

const ROLE = { name: 'billing', holders: 'every' } as const
const CONTEXT = { self: { name: 'a' } } as never
const UNDONE = 'role billing has left scheduled work undone: '
type Run = Schedule<unknown>['run']

const fail = (): never => {
  throw new Error('the password is wrong')
}

/** A node with a monthly schedule, whose last run release 0.1.7 has stored in December. */
function node(t: Test) {
  const directory = t.testdir({ '.last-runs.json': JSON.stringify({ monthly: Date.parse('2025-12-01T00:00:01Z') }) })
  const stores = { lastRuns: lastRunsOf(ROLE, directory), failedRuns: failedRunsOf(ROLE, directory) }
  const events: RunnerEvent[] = []
  const timetableOf = (run: Run, name = 'monthly'): Timetable =>
    new Timetable(timedWorkOf({}, { [name]: { cron: '@monthly', catchUp: true, run } }), {
      ...stores,
      emit: event => void events.push(event)
    })
  let nowMs = 0
  t.intercept(Date, 'now', { value: () => nowMs })

  /** Start a new process on that day, and stop it after one run, or during the run. */
  async function runOn(day: string, run: Run, isInterrupted = false): Promise<void> {
    nowMs = Date.parse(day)
    const revoked = new AbortController()
    const timetable = timetableOf(context => {
      if (isInterrupted) revoked.abort()
      return run(context)
    })
    timetable.start(() => CONTEXT, revoked.signal)
    while (!revoked.signal.aborted && (await stores.lastRuns.read('monthly', CONTEXT)) < nowMs) await nextTurn()
    revoked.abort()
    await timetable.ended
  }
  const problems = async (name?: string) => await timetableOf(fail, name).problems('billing', CONTEXT)
  const causes = async (name?: string) => (await problems(name)).map(({ cause }) => cause)
  return { ...stores, record: join(directory, '.failed-runs.json'), events, runOn, problems, causes }
}

t.test('a late run gets the time at which it was due, and the later times that it stands for', async t => {
  const seen: Date[][] = []
  await node(t).runOn('2026-03-05', ({ scheduledAt, alsoDue }) => void seen.push([scheduledAt, ...alsoDue]))
  t.strictSame(seen, [[new Date('2026-01-01'), new Date('2026-02-01'), new Date('2026-03-01')]])
})

t.test('an interrupted run is repeated with the same time, and is no problem', async t => {
  const { runOn, causes } = node(t)
  const seen: Date[] = []
  await runOn('2026-01-01', fail, true)
  await runOn('2026-01-03', ({ scheduledAt }) => void seen.push(scheduledAt))
  t.strictSame([seen, await causes()], [[new Date('2026-01-01')], []])
})

t.test('a failed run stays a problem after a restart and a later success', async t => {
  const { runOn, causes } = node(t)
  await runOn('2026-01-02', fail)
  await runOn('2026-02-02', () => {})
  t.strictSame(await causes(), [`${UNDONE}schedules.monthly failed for 2026-01-01T00:00:00Z`])
})

t.test('a failed run stays a problem after an update has renamed its schedule', async t => {
  const { runOn, causes } = node(t)
  await runOn('2026-01-02', fail)
  t.strictSame(await causes('invoices'), [`${UNDONE}schedules.monthly failed for 2026-01-01T00:00:00Z`])
})

t.test('removing the file that the remedy names leaves no problem, also in the status of the role', async t => {
  const { runOn, problems, record, events } = node(t)
  await runOn('2026-01-02', fail)
  t.strictSame((await problems())[0]?.steps?.at(-2)?.command, ['rm', record])
  rmSync(record)
  t.strictSame(await problems(), [])
  t.strictSame(
    events.map(event => event.type === 'ran' && event.problem),
    ['the password is wrong (scheduled for 2026-01-01T00:00:00.000Z)', null]
  )
})

t.test('a schedule that fails every minute neither fills the record nor hides another one', async t => {
  const { failedRuns, causes, record } = node(t)
  const minutes = Array.from({ length: 600 }, (_, minute) => new Date(Date.UTC(2026, 0, 1, 0, minute)))
  await failedRuns.add('poll', minutes, CONTEXT)
  await failedRuns.add('poll', minutes.slice(-1), CONTEXT)
  await failedRuns.add('monthly', [new Date('2026-02-01')], CONTEXT)
  t.strictSame(await causes(), [
    `${UNDONE}schedules.poll failed 600 times from 2026-01-01T00:00:00Z to 2026-01-01T09:59:00Z; ` +
      'schedules.monthly failed for 2026-02-01T00:00:00Z'
  ])
  t.ok(readFileSync(record).length < 2_000)
})

t.test('a damaged record is still a problem', async t => {
  const { record, causes } = node(t)
  writeFileSync(record, '{')
  t.strictSame(await causes(), [`${UNDONE}its record of failed runs cannot be read`])
})

t.test('the harness gives a schedule the time that the test chooses', async t => {
  const seen: unknown[] = []
  const cluster = harness(
    defineRole({
      name: 'billing',
      version: '1.0.0',
      holders: 'one',
      select: () => 'the view',
      schedules: {
        monthly: {
          cron: '@monthly',
          run: ({ scheduledAt, alsoDue, view }) => void seen.push(scheduledAt, alsoDue, view)
        }
      }
    })
  ).grant()
  await cluster.run('schedules.monthly', { scheduledAt: new Date('2026-01-01') })
  t.strictSame(seen, [new Date('2026-01-01'), [], 'the view'])
  await cluster.stop()
})
