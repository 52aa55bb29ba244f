/** Bytes of users: whatever is measured twice, late or after a crash, every byte is counted once. */
import { utimesSync } from 'node:fs'
import { NAMES } from '@hivemind/role'
import * as fc from 'fast-check'
import t from 'tap'
import {
  countUsage,
  EMPTY_LEDGER,
  forgetUsers,
  type Ledger,
  publishedUsage,
  usageFact,
  usageFacts
} from '../../src/shared/accounting.ts'
import { Accounting } from '../../src/ssh-proxy/accounting/journal.ts'
import { parseSockets } from '../../src/ssh-proxy/accounting/socket-counters.ts'

const NOW = Date.parse('2030-01-15T12:00:00Z') // A Tuesday.
const DAY_MS = 86_400_000

t.test('bytes and sessions are counted once, also when the ledger falls back to what was saved', async t => {
  const action = fc.constantFrom('open', 'move', 'end', 'count', 'save', 'crash')
  const user = fc.constantFrom('ada', 'bob', '__proto__')
  const step = fc.record({ action, at: fc.nat(9), user, bytes: fc.nat(1e9) })
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), steps => {
      interface Session {
        readonly id: string
        readonly user: string
        bytes: number
        hasEnded: boolean
      }
      const all: Session[] = []
      let [measurable, ledger, saved]: [Session[], Ledger, Ledger] = [[], EMPTY_LEDGER, EMPTY_LEDGER]
      for (const { action, at, user, bytes } of [...steps, { action: 'count', at: 0, user: '', bytes: 0 }]) {
        const session = all[at]
        if (action === 'open') {
          const opened = { id: String(all.length), user, bytes, hasEnded: false }
          for (const list of [all, measurable]) list.push(opened)
        }
        if (action === 'move' && session?.hasEnded === false) session.bytes += bytes
        if (action === 'end' && session !== undefined) session.hasEnded = true
        if (action === 'crash') ledger = JSON.parse(JSON.stringify(saved)) as Ledger
        if (action === 'count' || action === 'save') ledger = countUsage(ledger, measurable, NOW)
        if (action !== 'save') continue
        saved = ledger
        measurable = measurable.filter(({ hasEnded }) => !hasEnded)
      }
      for (const user of new Set(all.map(({ user }) => user))) {
        const own = all.filter(one => one.user === user)
        const { sessions, bytes } = new Map(Object.entries(ledger.users)).get(user) ?? {}
        t.same([sessions, bytes], [own.length, own.reduce((sum, one) => sum + one.bytes, 0)])
      }
    }),
    { seed: 34, numRuns: 300 }
  )
})

t.test('days are kept for 35 days, and a removed user for three months with traffic', t => {
  const one = (bytes: number): Parameters<typeof countUsage>[1] => [{ id: '1', user: 'ada', bytes }]
  const first = countUsage(EMPTY_LEDGER, one(5), NOW)
  const second = countUsage(first, one(12), NOW + 34 * DAY_MS)
  t.same(second.users['ada'], { days: { '2030-01-15': 5, '2030-02-18': 7 }, sessions: 1, bytes: 12 })
  const third = countUsage(second, one(12), NOW + 35 * DAY_MS)
  t.same(third.users['ada']?.days, { '2030-01-01': 5, '2030-02-18': 7 })
  t.ok('ada' in forgetUsers(third, new Set()).users)
  t.same(countUsage(third, [], NOW + 400 * DAY_MS).users['ada']?.days, { '2030-01-01': 5, '2030-02-01': 7 })
  const last = [60, 90, 120].reduce(
    (ledger, days) => countUsage(ledger, [{ id: '2', user: 'bob', bytes: days }], NOW + days * DAY_MS),
    third
  )
  t.same(Object.keys(forgetUsers(last, new Set()).users), ['bob'])
  t.same(Object.keys(forgetUsers(last, new Set(['ada'])).users), ['ada', 'bob'])
  t.end()
})

t.test('a node with too many users publishes fewer days, with the same sums for today, this week and month', t => {
  const days = { '2029-12-31': 1, '2030-01-02': 2, '2030-01-13': 4, '2030-01-14': 8, '2030-01-15': 16 }
  const users = { ada: { days, sessions: 1, bytes: 31 } }
  t.equal(publishedUsage(users, NOW).users, users)
  t.same(publishedUsage(users, NOW, 10).users['ada']?.days, { '2030-01-01': 6, '2030-01-14': 8, '2030-01-15': 16 })
  const newYear = Date.parse('2030-01-01T01:00:00Z')
  t.same(publishedUsage(users, newYear, 10).users['ada']?.days, { '2029-12-31': 1, '2030-01-01': 30 })
  t.end()
})

t.test('a node publishes the usage of any user, and something without users', t => {
  t.same(usageFacts(EMPTY_LEDGER, NOW), { 'node/bytes': 0, 'node/months': ['2028-01', '2030-01'] })
  const measured = ['_ada', 'bob'].map(user => ({ id: user, user, bytes: 5 }))
  const ledger = countUsage(EMPTY_LEDGER, measured, NOW)
  const facts = usageFacts(ledger, NOW)
  t.same(Object.keys(facts), ['node/bytes', 'node/months', usageFact('_ada'), usageFact('bob')])
  t.ok(Object.keys(facts).every(name => NAMES.fact.pattern.test(name)))
  t.end()
})

t.test('a damaged file of a session stops no counting, and is reported once', async t => {
  process.chdir(
    t.testdir({
      accounting: { 1: '{"user":"ada"}\n\0\0\0\n{"bytes":5}\n', 2: '{"user":"bob"}\n{"bytes":7}\n', 3: '5\n{"by' }
    })
  )
  const messages: string[] = []
  const accounting = new Accounting()
  for (let times = 0; times < 2; times++) {
    const { users } = await accounting.count({ node: 'N1', isHeard: true }, new Set(), NOW, (_level, message) => {
      messages.push(message)
    })
    t.match(users, { ada: { bytes: 5 }, bob: { bytes: 7 } })
  }
  t.match(messages, [/^accounting\/1 is damaged, .* of ada/, /^accounting\/3 is damaged/])
})

t.test('a session that ended while the role was stopped counts on its own day', async t => {
  const session = (bytes: number): string => `{"user":"ada","bytes":${bytes}}\n`
  process.chdir(
    t.testdir({
      'usage.json': JSON.stringify({ users: {}, counted: {}, day: '2029-12-30' }),
      accounting: { 1: session(1), 2: session(2), 4: session(4) }
    })
  )
  for (const [id, day] of Object.entries({ 1: '2029-12-31', 2: '2020-01-01', 4: '2035-01-01' }))
    utimesSync(`accounting/${id}`, new Date(day), new Date(day))
  const { users } = await new Accounting().count({ node: 'N1', isHeard: true }, new Set(), NOW, () => {})
  t.same(users['ada']?.days, { '2029-12-31': 1, '2030-01-15': 6 })
})

t.test('the output of ss is read for every form of address', t => {
  const output = `ESTAB 0 0 [::ffff:127.0.0.1]:2222 [::ffff:10.0.0.9]:40002 cubic bytes_acked:7 bytes_received:30
ESTAB 0 0 [fe80::1]%eth0:2222 [fe80::2]%eth0:40003 cubic rto:204 segs_in:2
CLOSE-WAIT 1 0 127.0.0.1:2222 127.0.0.1:40004 cubic bytes_received:5
`
  t.same(
    [...parseSockets(output)],
    [
      ['127.0.0.1 2222 > 10.0.0.9 40002', 37],
      ['fe80::1 2222 > fe80::2 40003', 0],
      ['127.0.0.1 2222 > 127.0.0.1 40004', 5]
    ]
  )
  t.end()
})
