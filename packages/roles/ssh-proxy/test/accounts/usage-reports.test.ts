/** When a proxy reports usage and its status, with a clock that stands still. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Context } from '@hivemind/role'
import t from 'tap'
import { ReportLimit } from '../../src/accounts/usage/report-limit.ts'
import { makeSessionDirectory, sessionFile } from '../../src/ssh-proxy/accounting/journal.ts'
import { type Config, config } from '../../src/ssh-proxy/config.ts'
import { FILES } from '../../src/ssh-proxy/sessions.ts'
import { Statistics } from '../../src/ssh-proxy/statistics.ts'
import type { View } from '../../src/ssh-proxy/view.ts'

const directory = mkdtempSync(join(tmpdir(), 'hivemind-usage-'))
process.chdir(directory)
process.on('exit', () => rmSync(directory, { recursive: true }))

t.test('usage is reported as soon as an allowance is used, and otherwise after five seconds', async t => {
  let nowMs = 0
  t.capture(performance, 'now', () => nowMs)
  let reports = 0
  const eve = { id: 'R1', version: 1, name: 'eve', quota: '20MB/month' }
  const view = { users: [eve], rows: new Map([[eve.id, eve]]) }
  const context = {
    self: { id: 'N1' },
    view,
    publish: () => {
      reports++
    },
    log: () => {}
  } as unknown as Context<Config, View>
  const statistics = new Statistics()
  const move = async (session: string, bytes: number): Promise<readonly unknown[]> => {
    writeFileSync(sessionFile(session), `${JSON.stringify({ user: 'eve', bytes })}\n`)
    await statistics.publishUsage(context, true)
    return [reports, statistics.bytes]
  }
  makeSessionDirectory()
  // The sessions stay open, because the end of one is a reason of its own to report.
  const connections = [...'abcd'].map(id => ({ id, user: 'eve', local: '::1 1' }))
  writeFileSync(FILES.state, JSON.stringify({ connections }))
  t.teardown(() => {
    for (const file of [FILES.state, ...connections.map(({ id }) => sessionFile(id))]) rmSync(file)
  })
  await statistics.publishUsage(context, true)
  statistics.allowances.receive([{ id: 'R1', version: 1, bytes: 10_000_000 }], context.view.rows)
  t.same(await move('a', 10_000_000), [1, 0])
  t.same(await move('b', 1), [2, 10_000_001])
  t.same(await move('c', 1), [2, 10_000_001])
  nowMs += 5_000
  t.same(await move('d', 1), [3, 10_000_003])
})

t.test('a new id reports only what the former one could not', async t => {
  let nowMs = 0
  t.capture(performance, 'now', () => nowMs)
  const run = async (id: string, ...sessions: ReadonlyArray<[bytes: number, isHeard: boolean]>): Promise<unknown> => {
    const context = { self: { id }, view: { users: [] }, publish: () => {} } as unknown as Context<Config, View>
    const statistics = new Statistics()
    for (const [bytes, isHeard] of sessions) {
      nowMs += 5_000
      writeFileSync(sessionFile(String(nowMs)), `${JSON.stringify({ user: 'eve', bytes })}\n`)
      await statistics.publishUsage(context, isHeard)
    }
    return statistics.bytes
  }
  makeSessionDirectory()
  writeFileSync('usage.json', JSON.stringify({ users: { eve: { days: {}, sessions: 1, bytes: 1 } }, counted: {} }))
  t.equal(await run('N1', [2, false], [4, true]), 7, 'a ledger of 0.1.4 is continued')
  t.equal(await run('N2', [10, true], [20, false]), 30)
  t.equal(await run('N2', [40, false]), 70, 'a restart keeps everything')
  t.equal(await run('N3', [100, true]), 160)
})

t.test('the status follows the users, also while the sessions stay the same', async t => {
  writeFileSync(FILES.state, JSON.stringify({ connections: [] }))
  const reports: string[] = []
  const context = {
    config: config.parse({ targets: ['db:22'] }),
    self: { id: 'N1', name: 'a' },
    view: { address: null, candidates: () => [] },
    publish: () => {},
    serve: async () => {},
    report: (text: string) => {
      reports.push(text)
    }
  } as unknown as Context<Config, View>
  const statistics = new Statistics()
  for (const users of ['no users', 'no users', '9 users']) await statistics.publishSessions(context, users)
  t.same(reports, ['0 of 50 sessions, no users', '0 of 50 sessions, 9 users'])
})

t.test('a clock that is set back holds no honest report back', async t => {
  const limit = new ReportLimit(1)
  t.same(
    [2031, 2030, 2030].map(year => limit.admits('a', 1_000, null, Date.UTC(year, 0))),
    [true, true, true]
  )
  t.notOk(limit.admits('a', 1e9, null, Date.UTC(2030, 0)))
})
