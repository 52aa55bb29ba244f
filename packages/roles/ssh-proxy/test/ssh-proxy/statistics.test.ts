/** When a proxy publishes the traffic of its users. */
import { writeFileSync } from 'node:fs'
import t, { type Test } from 'tap'
import { USAGE } from '../../src/shared/accounting.ts'
import { sessionFile } from '../../src/ssh-proxy/accounting/journal.ts'
import { config } from '../../src/ssh-proxy/config.ts'
import { FILES } from '../../src/ssh-proxy/sessions.ts'
import { Statistics } from '../../src/ssh-proxy/statistics.ts'

t.test('an empty proxy that begins to drain publishes its usage without waiting for the interval', async t => {
  t.chdir(t.testdir({ [FILES.state]: JSON.stringify({ connections: [] }) }))
  t.capture(performance, 'now', () => 0)
  const statistics = new Statistics()
  const publishesUsage = async (isDraining: boolean): Promise<boolean> => {
    const topics: string[] = []
    const context = {
      config: config.parse({}),
      self: { id: 'a', name: 'a' },
      view: { isDraining, users: [], candidates: () => [] },
      publish: (topic: string) => topics.push(topic),
      report: () => {},
      serve: async () => {},
      log: () => {}
    } as never
    statistics.renew()
    await statistics.publishSessions(context, '0 users')
    await statistics.publishUsage(context, true)
    return topics.includes(USAGE)
  }
  t.same([await publishesUsage(false), await publishesUsage(false), await publishesUsage(true)], [true, false, true])
})

/** A proxy without open sessions, whose interval never passes. */
function idleProxy(t: Test) {
  t.chdir(t.testdir({ [FILES.state]: JSON.stringify({ connections: [] }), accounting: {} }))
  t.capture(performance, 'now', () => 0)
  const reports: Array<Record<string, unknown>> = []
  const view = { isDraining: false, users: [] }
  const publish = (_topic: string, facts: Record<string, unknown>): number => reports.push(facts)
  return { reports, view, context: { self: { id: 'a' }, view, publish, log: () => {} } as never }
}

t.test('the end of a session is reported at once, but only once in an interval, and a failed login is not', async t => {
  const { reports, context } = idleProxy(t)
  const statistics = new Statistics()
  await statistics.publishUsage(context, true)
  for (const [id, record] of [{ bytes: 1 }, { user: 'ada', bytes: 20 }, { user: 'ada', bytes: 300 }].entries()) {
    writeFileSync(sessionFile(String(id)), `${JSON.stringify(record)}\n`)
    await statistics.publishUsage(context, true)
  }
  t.same(
    reports.map(facts => facts['node/bytes']),
    [0, 20]
  )
})

t.test('traffic just before the role is disabled keeps its month, whatever the time of its file', async t => {
  const { reports, context } = idleProxy(t)
  let now = Date.parse('2020-02-01')
  t.intercept(Date, 'now', { value: () => now })
  const statistics = new Statistics()
  await statistics.publishUsage(context, true)
  writeFileSync(sessionFile('1'), '{"user":"ada","bytes":2000000}\n')
  await statistics.countUnreported(context)
  now = Date.parse('2020-03-01')
  await new Statistics().publishUsage(context, true)
  t.same(reports.at(-1)?.['ada'], { days: { '2020-02-01': 2_000_000 }, sessions: 1, bytes: 2_000_000 })
})

t.test('a drained proxy without sessions says that its report is final', async t => {
  const { reports, view, context } = idleProxy(t)
  const session = { user: 'ada', local: '::1 1' }
  for (const [isDraining, connections] of [
    [false, []],
    [true, [session]],
    [true, []]
  ] as const) {
    view.isDraining = isDraining
    writeFileSync(FILES.state, JSON.stringify({ connections }))
    await new Statistics().publishUsage(context, true)
  }
  t.same(
    reports.map(facts => facts['node/final']),
    [undefined, undefined, true]
  )
})
