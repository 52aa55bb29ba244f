/**
 * Goal: the counts of ssh users reach the log hourly, and take at most 20 MB of it a day. Method: the code of the role
 * accounts in a model of many proxies, with a clock of its own and the real encoding of entries.
 *
 * Roles: ssh-proxy.
 */
import t from 'tap'
import { DAY_MS, HOUR_MS, MINUTE_MS, UsageModel } from './usage-model.ts'

const BUDGET_BYTES = 20e6

/** Let the role work at each step, after `before` has run. */
async function pass(model: UsageModel, ms: number, stepMs: number, before: (step: number) => void): Promise<void> {
  for (let step = 1; step * stepMs <= ms; step++) {
    model.now += stepMs
    before(step)
    await model.work()
  }
}

async function started(model: UsageModel): Promise<UsageModel> {
  model.report()
  await model.work()
  return model
}

const customers = (from: number, count: number): readonly string[] =>
  Array.from({ length: count }, (_, index) => `customer-${1_000 + from + index}`)

t.test('20 proxies with 250 users each lose at most an hour, also at the end of a month', async t => {
  // On this Thursday each user has four sums: those of December, January, the week and the day.
  const model = await started(new UsageModel(t, { proxies: 20, users: 250, start: '2030-01-31T00:20Z' }))
  let worstMs = 0
  await pass(model, 26 * HOUR_MS, MINUTE_MS, step => {
    worstMs = Math.max(worstMs, model.unsavedMs(['customer-1000', 'customer-1100', 'customer-1200', 'customer-1249']))
    if (step % 200 === 0) model.restart()
    if (step === 300) model.change(0, { isDraining: true })
    if (new Date(model.now).toISOString().includes('T00:00')) model.report()
    model.reportIfDue()
  })
  const bytes = model.busiestDayBytes()
  t.ok(Math.max(worstMs, model.unsavedMs()) <= HOUR_MS, `at most ${worstMs / MINUTE_MS} minutes were unsaved`)
  t.ok(bytes <= BUDGET_BYTES, `the log got ${bytes} bytes in a day`)
  t.equal(model.view.writer.backlog(model.now), null)
  t.same(
    model.members.flatMap(({ id }) => model.view.usage.history.awaiting(id)),
    [],
    'January is saved'
  )
})

t.test('20 proxies with 5,000 users each keep the budget, through new holders and the end of a month', async t => {
  const model = await started(new UsageModel(t, { proxies: 20, users: 5_000, start: '2030-01-31T12:00Z' }))
  await pass(model, 25 * HOUR_MS, HOUR_MS, step => {
    if (step === 13) model.report()
    if (step % 10 === 0) model.restart()
  })
  const bytes = model.busiestDayBytes()
  t.ok(bytes <= BUDGET_BYTES && bytes > 0.85 * BUDGET_BYTES, `the log got ${bytes} bytes in a day`)
})

t.test('hourly usage events of 5,000 busy users add at most 100 entries an hour, also when a month ends', async t => {
  const shape = { proxies: 3, users: 5_000, start: '2030-01-31T19:30Z', usageEvents: '1h' }
  const model = await started(new UsageModel(t, shape))
  for (let hour = 0; hour < 10; hour++) {
    await model.announce()
    const entries = model.eventEntries.splice(0)
    const bytes = entries.reduce((sum, { bytes }) => sum + bytes, 0)
    const time = new Date(model.now).toISOString()
    t.ok(entries.length > 0 && entries.length <= 100, `${time}: ${entries.length} entries, ${bytes} bytes`)
    await pass(model, HOUR_MS, HOUR_MS, () => model.report())
  }
})

/** More than the budget can save hourly. The first 72 users move most, and the last 500 next to nothing. */
const CROWDED = {
  proxies: 1,
  users: 8_000,
  start: '2030-01-16T00:00Z',
  rateOf: (user: number): number => (user < 72 ? 100_000 : user < 7_500 ? 1_000 : 1)
}

t.test('beyond the budget the largest amounts go first, and the smallest still get their turn', async t => {
  const model = await started(new UsageModel(t, CROWDED))
  let largestMs = 0
  await pass(model, 5 * HOUR_MS, 15 * MINUTE_MS, () => {
    largestMs = Math.max(largestMs, model.unsavedMs(customers(0, 72)))
    model.report()
  })
  t.ok(largestMs <= 75 * MINUTE_MS, `the largest were ${largestMs / MINUTE_MS} minutes behind`)
  const smallestMs = model.unsavedMs(customers(7_500, 500))
  t.ok(smallestMs < 3 * HOUR_MS, `the smallest are ${smallestMs / MINUTE_MS} minutes behind`)
})

t.test('a new holder gets no new budget', async t => {
  const model = await started(new UsageModel(t, CROWDED))
  const written = model.entries.length
  await pass(model, 3_000, 1_000, () => model.restart())
  t.equal(model.entries.length, written)
})

t.test('the last counts of a removed proxy overdraw the budget, and the next saves wait for that', async t => {
  const model = await started(new UsageModel(t, { ...CROWDED, proxies: 2 }))
  const gone = model.members[1]?.id ?? ''
  model.remove(1)
  await model.work()
  t.equal(model.view.usage.saved.ofNode(gone).flatMap(({ users }) => [...users.keys()]).length, 8_000)
  const saved = model.view.usage.saved.all().length
  await pass(model, 30 * MINUTE_MS, 30 * MINUTE_MS, () => model.restart())
  t.equal(model.view.usage.saved.all().length, saved)
})

t.test('a proxy that is unreachable goes before larger amounts', async t => {
  const model = await started(new UsageModel(t, { ...CROWDED, proxies: 2 }))
  const savedOf = (index: number): number => model.view.usage.saved.ofNode(model.members[index]?.id ?? '').length
  const first = savedOf(0)
  const second = savedOf(1)
  model.change(1, { reachable: false })
  await pass(model, 20 * MINUTE_MS, 20 * MINUTE_MS, () => {})
  t.same([savedOf(0), savedOf(1) > second], [first, true])
})

t.test('a drained proxy is saved every five minutes while the budget has room', async t => {
  const model = await started(new UsageModel(t, { proxies: 1, users: 10, start: '2030-01-16T00:00Z' }))
  await pass(model, 5 * MINUTE_MS, 5 * MINUTE_MS, () => model.report())
  t.equal(model.unsavedMs(), 5 * MINUTE_MS)
  model.change(0, { isDraining: true })
  await model.work()
  await pass(model, 4 * MINUTE_MS, 4 * MINUTE_MS, () => model.report())
  t.equal(model.unsavedMs(), 4 * MINUTE_MS)
})

t.test('saves go on when a clock that was a week ahead is corrected', async t => {
  const model = await started(new UsageModel(t, { proxies: 2, users: 10, start: '2030-01-16T00:00Z' }))
  const [first = '', second = ''] = model.members.map(({ id }) => id)
  await pass(model, 7 * DAY_MS, 7 * DAY_MS, () => model.report([first]))
  model.now -= 7 * DAY_MS
  await pass(model, HOUR_MS, HOUR_MS, () => model.report([second]))
  t.same(
    model.view.usage.saved.ofNode(second).map(({ at }) => at),
    [model.now]
  )
})
