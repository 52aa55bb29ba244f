/** A compromised proxy can neither use up the budget for saves, nor take the first place in their order. */
import { MACHINE, USER } from '@hivemind/contracts'
import type { ResourceRow, RoleFact } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import t, { type Test } from 'tap'
import { role } from '../../src/accounts/index.ts'
import { publishedBy } from '../../src/accounts/usage/reports.ts'
import { Budget } from '../../src/accounts/usage/save-budget.ts'
import { type Candidate, scheduleSaves } from '../../src/accounts/usage/save-schedule.ts'
import { unsavedParts, writeOf } from '../../src/accounts/usage/usage-log.ts'
import { IS_FINAL, USAGE } from '../../src/shared/accounting.ts'
import type { DailyBytes } from '../../src/shared/quota.ts'
import { NEW_USER } from '../../src/shared/user.ts'

const NOW = Date.parse('2030-01-16T12:00Z')
const TODAY = '2030-01-16'
const resource = (kind: string, name: string, definition: ResourceRow['definition']): ResourceRow => ({
  id: `R${name}`,
  kind,
  name,
  definition,
  tags: {},
  parent: '',
  keys: [],
  version: 1
})

/** The role, with the proxy a and the user ada. */
class Site {
  readonly holder = harness(role)
  #now = NOW

  constructor(t: Test, isDraining: boolean, ...resources: readonly ResourceRow[]) {
    t.intercept(Date, 'now', { value: () => this.#now })
    t.teardown(async () => await this.holder.stop())
    const members = [{ id: 'Na', name: 'a', addresses: [], reachable: true, publishes: [USAGE], isDraining }]
    this.holder.apply({ members, resources: [resource(USER.name, 'ada', { ...NEW_USER }), ...resources] }).grant()
  }

  async reportAfter(minutes: number, days: DailyBytes, isFinal = false): Promise<void> {
    this.#now += minutes * 60_000
    const at = this.#now
    const ada = { bytes: Object.values(days).reduce((sum, bytes) => sum + bytes), days }
    const feeds = [{ topic: USAGE, origin: 'Na', boot: 1, seq: at, at, facts: { ada, [IS_FINAL]: isFinal } }]
    await this.holder.apply({ feeds }).settled()
    for (const work of ['months', 'saved', 'months']) await this.holder.run(`every.${work}`)
  }

  get isFinal(): unknown {
    return this.#definitionOf('proxy.Na')?.['isFinal']
  }
  get saved(): unknown {
    return this.#definitionOf('Na.0')?.['users']
  }

  #definitionOf(name: string): ResourceRow['definition'] | undefined {
    return this.holder.resources.find(row => row.name === name)?.definition
  }
}

for (const [what, isDraining, state, expected] of [
  ['is not final while the proxy is in service', false, 'ready', false],
  ['is final if an admin has drained the proxy', true, 'ready', true],
  ['is final if its pool drains the proxy', false, 'draining', true]
] as const) {
  t.test(`a report that calls itself final ${what}`, async t => {
    const site = new Site(t, isDraining, resource(MACHINE.name, 'a', { state }))
    await site.reportAfter(0, { [TODAY]: 1 }, true)
    t.equal(site.isFinal, expected)
  })
}

t.test('a drained proxy that takes back its final report changes the roster again only after an hour', async t => {
  const site = new Site(t, true)
  const roster = []
  for (const [minutes, isFinal] of [
    [0, true],
    [1, false],
    [1, true],
    [1, false],
    [1, true],
    [57, true]
  ] as const) {
    await site.reportAfter(minutes, { [TODAY]: 1 }, isFinal)
    roster.push(site.isFinal)
  }
  t.strictSame(roster, [true, false, false, false, false, true])
})

t.test('a final report that keeps growing is not saved ahead of its turn', async t => {
  const site = new Site(t, false, resource(MACHINE.name, 'a', { state: 'draining' }))
  await site.reportAfter(0, { [TODAY]: 1 }, true)
  await site.reportAfter(6, { [TODAY]: 2 }, true)
  t.same(site.saved, [['ada', 1, { [TODAY]: 1 }]])
})

t.test('a report has only dates as its days', async t => {
  for (const day of ['zzz', '2030-13-01', `${TODAY}x`])
    t.equal(publishedBy({ facts: { ada: { bytes: 1, days: { [day]: 1 } } } }, 'ada'), undefined, day)
})

t.test(
  'traffic of the far future is saved in the next month, and moves on as long as its proxy reports it',
  async t => {
    const site = new Site(t, false)
    const days = { [TODAY]: 1, '2030-02-03': 2, '2030-03-01': 4, '2095-07-09': 8 }
    await site.reportAfter(0, days)
    t.same(site.saved, [['ada', 15, { [TODAY]: 1, '2030-02-01': 14 }]])
    await site.reportAfter(17 * 24 * 60, days)
    t.same(site.saved, [['ada', 15, { '2030-01-01': 1, '2030-02-02': 2, '2030-03-01': 12 }]])
  }
)

const writing = (fact: RoleFact): Candidate => ({
  names: [],
  bytes: 1,
  hasPreviousMonth: false,
  isNew: true,
  since: 0,
  write: () => fact,
  state: 'staying',
  isUrgent: false,
  endsMonth: false
})

t.test('a write is charged unless the log will refuse its definition', async t => {
  for (let length = 16_300; length < 16_384; length++) {
    const budget = new Budget(0, NOW)
    const before = budget.bytesLeft
    const { writes } = scheduleSaves([writing(writeOf(undefined, 'a.0', { text: 'x'.repeat(length) }))], budget, NOW)
    const [bytes = 0] = writes.map(({ body }) => JSON.stringify('definition' in body && body.definition).length)
    t.equal(budget.bytesLeft < before, bytes <= 16_384, `${bytes} bytes`)
  }
})

t.test('the unsaved amount is that of the days, whatever total a proxy claims', async t => {
  const usage = new Map([['ada', { bytes: 1e18, days: { '2029-01-01': 1e15, '2029-12-01': 2, [TODAY]: 5 } }]])
  t.same(
    unsavedParts({ node: 'Na' }, usage, [], NOW).map(({ bytes }) => bytes),
    [7]
  )
})
