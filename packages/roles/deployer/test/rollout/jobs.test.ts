/** How scheduled jobs run, through rollouts and faults. Times are those of the model, whose clock begins in 1970. */

import t from 'tap'
import { RUN, type Run } from '../../src/kinds.ts'
import { RUNS_KEPT } from '../../src/rollout/runs/history.ts'
import { coveredUntil } from '../../src/rollout/runs/schedules.ts'
import type { Draft } from '../model/client.ts'
import { Model } from '../model/model.ts'
import { rollOut, serving, startsOf, version } from '../model/shop.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE

const job = (fields: Draft = {}): Draft => ({ job: true, schedule: { cron: '* * * * *' }, ...fields })
const scheduled = async (fields?: Draft): Promise<Model> => await serving({ report: job(fields) }, 0)
const runsOf = ({ log }: Model): Run[] => log.ofKind(RUN.name).map(row => RUN.schema.parse(row.definition))
const statesOf = (model: Model): string[] => runsOf(model).map(({ at, state }) => `${at / MINUTE} ${state}`)
const problemsOf = ({ problems }: Model): string[] => problems.map(({ type }) => type)
const waitUntil = async (model: Model, minute: number): Promise<void> => await model.wait(minute * MINUTE - model.now)

t.test('a job runs at each of its times, not during its rollout, and leaves no guest', async t => {
  const model = await scheduled()
  t.same(model.replicas, [])
  await waitUntil(model, 2.5)
  t.same(startsOf(model), ['start shop.report.run-1', 'start shop.report.run-2'])
  t.same([statesOf(model), model.replicas, model.problems], [['1 succeeded', '2 succeeded'], [], []])
})

t.test('a schedule follows its time zone', async t => {
  const model = await scheduled({ schedule: { cron: '2 9 * * *', timeZone: 'Asia/Tokyo' } })
  await waitUntil(model, 3.5)
  t.same(statesOf(model), ['2 succeeded'])
})

t.test('a scheduled run is missed while the previous run goes on, until that times out', async t => {
  const model = await scheduled({ image: 'endless', timeoutSeconds: 100 })
  await waitUntil(model, 3.5)
  t.same(
    [statesOf(model), problemsOf(model)],
    [
      ['1 failed', '2 missed', '3 running'],
      ['job-failed', 'job-missed']
    ]
  )
  t.same(model.events, ['start shop.report.run-1', 'end shop.report.run-1', 'start shop.report.run-3'])
})

t.test('one run makes up for an outage, and the missed times are a problem for a while', async t => {
  const model = await scheduled()
  model.loseQuorum(HOUR)
  await waitUntil(model, 61.5)
  t.same(statesOf(model), ['59 missed', '60 succeeded', '61 succeeded'])
  t.match(model.problems, [{ type: 'job-missed', cause: /59 times since/ }])
  await waitUntil(model, 90.5)
  t.same([model.problems, runsOf(model).length, statesOf(model)[0]], [[], RUNS_KEPT + 1, '59 missed'])
})

t.test('a job that is paused and resumed owes no runs', async t => {
  const model = await scheduled({ replicas: 0 })
  await waitUntil(model, 3.1)
  await rollOut(model, { report: job() })
  await waitUntil(model, 4.5)
  t.same(statesOf(model), ['4 succeeded'])
})

t.test('a run has the release that serves, also during a canary and after a rollback', async t => {
  const model = await scheduled()
  model.client.apply({ report: job({ image: 'crashes' }) }, { canaryPercent: 10 })
  await waitUntil(model, 1.5)
  model.client.order({ canaryPercent: undefined })
  await waitUntil(model, 2.5)
  model.client.rollback(1)
  await waitUntil(model, 3.5)
  t.same(
    runsOf(model).map(({ release, exitCode }) => [release, exitCode]),
    [
      [1, 0],
      [2, 1],
      [3, 0]
    ]
  )
})

t.test('a run outlasts a rollout with a migration and a drain, and ends with its application', async t => {
  const model = await scheduled({ image: 'endless' })
  await waitUntil(model, 1.2)
  model.node('a').isDraining = true
  await rollOut(model, { report: job(version(2)), migrate: { job: true } })
  t.same([model.client.app.serving, model.running], [2, ['shop.report.1 on a']])
  model.client.order({ removing: true })
  await model.until(() => model.client.row === undefined)
  t.same([model.running, model.replicas, runsOf(model)], [[], [], []])
})

t.test('a run waits for the services that it depends on', async t => {
  const db: Draft = { container: { healthCheck: { command: ['check'] } } }
  const model = await serving({ db, report: job({ dependsOn: [{ service: 'db', condition: 'healthy' }] }) }, 0)
  model.node('a').failsChecks = true
  await waitUntil(model, 1.5)
  t.same(statesOf(model), ['1 waiting'])
  model.node('a').failsChecks = false
  await waitUntil(model, 1.9)
  t.same(statesOf(model), ['1 succeeded'])
})

t.test('a run waits while its volume moves', async t => {
  const model = await scheduled({ volumes: [{ name: 'dumps', path: '/dumps' }] })
  for (const [moveTo, minute, state] of [
    ['b', 1.5, '1 waiting'],
    ['', 1.9, '1 succeeded']
  ] as const) {
    for (const volume of model.log.ofKind('vm')) model.log.change(volume, { moveTo })
    await waitUntil(model, minute)
    t.same(statesOf(model), [state])
  }
})

t.test('a run whose node stays silent fails, and the job goes on elsewhere', async t => {
  const model = await scheduled()
  await model.until(() => model.running.length > 0)
  model.node('a').cutPower(model.now)
  await waitUntil(model, 7.5)
  t.match(runsOf(model)[0], { state: 'failed', note: /result is unknown/ })
  t.match(runsOf(model).at(-1), { state: 'succeeded', guest: { node: 'b' } })
})

t.test('a migration that exceeds its timeout is stopped, and fails its release', async t => {
  const model = new Model()
  await rollOut(model, { migrate: { job: true, image: 'endless', timeoutSeconds: 30 } })
  await model.wait(5_000)
  t.match(model.client.app.rollout?.failure, { reason: /timeout of 30 s/ })
  t.same(model.running, [])
})

t.test('a release that a migration holds up stalls after 30 minutes, whenever the role moves', async t => {
  const model = new Model()
  model.client.apply({ migrate: { job: true, image: 'endless' } })
  async function problemsAfterMove(ms: number): Promise<readonly string[]> {
    model.killHolder()
    await model.wait(ms)
    return problemsOf(model)
  }
  t.strictSame(await problemsAfterMove(HOUR / 3), [])
  t.strictSame(await problemsAfterMove(HOUR / 6 + 10_000), ['rollout-stalls'])
  t.strictSame(await problemsAfterMove(10_000), [], 'after an outage it may just be ending')
  t.strictSame(await problemsAfterMove(30_000), ['rollout-stalls'])
})

t.test('each scheduled time runs exactly once while holders and leaders are killed at any write', async t => {
  for (let seed = 1; seed <= 20; seed++) {
    const model = new Model(seed)
    await rollOut(model, { report: job() })
    model.fault = () => (model.random() < 0.6 ? null : model.random() < 0.5 ? 'holder' : 'leader')
    await waitUntil(model, 5.9)
    t.same(
      [statesOf(model), startsOf(model).length, model.violations],
      [[1, 2, 3, 4, 5].map(minute => `${minute} succeeded`), 5, []],
      `seed ${seed}`
    )
  }
})

t.test('times that a clock far ahead has left do not stop a schedule', async t => {
  const now = Date.UTC(2030, 0)
  const wrong = Date.UTC(2031, 0)
  const found = [[0, now + 5], [0, now - 5, wrong], [wrong]].map(times => coveredUntil(times, now) - now)
  t.same(found, [5, -5, -60_000])
})
