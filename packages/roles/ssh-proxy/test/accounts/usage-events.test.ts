/** The last usage event of each user and month says what `user usage --month` says, through failures of all kinds. */
import { SSH_USAGE, USER } from '@hivemind/contracts'
import type { FeedRow, MemberRow, ResourceRow, RoleFact, StateChanges } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import * as fc from 'fast-check'
import t, { type Test } from 'tap'
import { compactUsage, recordMonths, saveUsage } from '../../src/accounts/enforcement.ts'
import {
  BATCH_BYTES_MAX,
  BATCH_TOTALS_MAX,
  batchesOf,
  REPORTS_WAIT_MS,
  RETRY_MS,
  type Total
} from '../../src/accounts/events/announcer.ts'
import { role } from '../../src/accounts/index.ts'
import { keptMonths, totalsIn } from '../../src/accounts/usage/month-totals.ts'
import { type AccountsContext, type AccountsView, trackAccounts } from '../../src/accounts/view.ts'
import { countUsage, EMPTY_LEDGER, type Ledger, USAGE, usageFacts } from '../../src/shared/accounting.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 86_400_000
const NONE = { put: [], drop: [] }
const PROXIES = ['a', 'b']
const USERS = ['ada', 'bob', 'eve']

/** The next append is refused, is applied but unconfirmed, or times out and is still on its way. */
type Fault = 'refused' | 'unconfirmed' | 'delayed'

let now = 0
t.intercept(Date, 'now', { value: () => now })

/** Proxies, a log that numbers events as the cluster does, and a holder with an hourly interval. */
class Site {
  readonly resources = new Map<string, ResourceRow>()
  readonly events: Total[][] = []
  readonly away = new Set<string>()
  fault: Fault | null = null
  fence = 1
  /** The monotonic clock. */
  elapsedMs = 0
  readonly #ledgers = new Map<string, Ledger>(PROXIES.map(id => [id, EMPTY_LEDGER]))
  readonly #delayed: Array<() => void> = []
  readonly #lost = new Set<string>()
  #tracker = trackAccounts()
  #connections = 0

  constructor(users = USERS) {
    now = Date.parse('2030-01-30')
    for (const name of users) {
      const id = `R${name}`
      this.resources.set(id, { id, kind: USER.name, name, definition: {}, tags: {}, parent: '', keys: [], version: 1 })
    }
    this.restart()
  }

  get view(): AccountsView {
    return this.#tracker.view({ self: { id: 'v', name: 'v' }, degraded: false })
  }

  /** A new process, which has no reports yet. */
  restart(): void {
    this.#tracker = trackAccounts({ usageEvents: '1h', megabitsMax: 1_000_000 })
    this.#apply({ resources: { ...NONE, put: [...this.resources.values()] }, members: this.#members() })
  }

  move(user: string, proxy: string, bytes: number): void {
    const moved = [{ id: String(this.#connections++), user, bytes }]
    this.#ledgers.set(proxy, countUsage(this.#ledgers.get(proxy) ?? EMPTY_LEDGER, moved, now))
  }

  remove(user: string): void {
    if (this.resources.delete(`R${user}`)) this.#apply({ resources: { ...NONE, drop: [`R${user}`] } })
  }

  /** Remove a proxy that cannot be reached. */
  lose(proxy: string): void {
    this.away.add(proxy)
    this.report()
    this.#lost.add(proxy)
    this.#apply({ members: { ...NONE, drop: [proxy] } })
  }

  report(): void {
    const put = [...this.#ledgers]
      .filter(([origin]) => !this.away.has(origin))
      .map(([origin, ledger]): FeedRow => {
        return { topic: USAGE, origin, boot: 1, seq: now, at: now, facts: usageFacts(ledger, now) }
      })
    this.#apply({ members: this.#members(), feeds: { ...NONE, put } })
  }

  async save(): Promise<void> {
    for (const work of [saveUsage, recordMonths, compactUsage]) await work(this.#context())
  }

  /** Let time pass, and the holder look at its clock. @returns the new totals as `USER MONTH=BYTES` */
  async after(ms: number): Promise<readonly string[]> {
    const before = this.events.length
    this.elapsedMs += ms
    now += ms
    await this.view.events.announce(this.#context(), () => this.elapsedMs)
    return this.events.slice(before).flatMap(totals => totals.map(one => `${one.user} ${one.month}=${one.bytes}`))
  }

  deliverDelayed(): void {
    for (const deliver of this.#delayed.splice(0)) deliver()
  }

  provisional(): readonly string[] {
    return [...this.resources.values()].map(({ name }) => name).filter(name => name.startsWith('provisional.'))
  }

  #context(): AccountsContext {
    const take = (sequence: number, totals: Total[]): boolean =>
      sequence === this.events.length + 1 && this.events.push(totals) > 0
    return {
      view: this.view,
      fence: this.fence,
      refresh: async () => {},
      lastSequence: async () => this.events.length,
      propose: async (fact: RoleFact) => this.#write(fact),
      proposeAll: async (facts: readonly RoleFact[]) => facts.map(fact => ({ position: this.#write(fact) })),
      append: async (_type: unknown, { totals }: { totals: Total[] }, { sequence }: { sequence: number }) => {
        const { fault } = this
        this.fault = null
        if (fault === null) return { repeated: !take(sequence, totals) }
        if (fault === 'unconfirmed') take(sequence, totals)
        if (fault === 'delayed') this.#delayed.push(() => take(sequence, totals))
        throw new Error(fault)
      }
    } as unknown as AccountsContext
  }

  #members(): StateChanges['members'] {
    const put = PROXIES.filter(id => !this.#lost.has(id)).map(
      (id): MemberRow => ({ id, name: id, addresses: [], reachable: !this.away.has(id), publishes: [USAGE] })
    )
    return { ...NONE, put }
  }

  #write(fact: RoleFact): object {
    const body = fact.body as unknown as ResourceRow & { readonly from?: number }
    const before = this.resources.get(body.id)
    if (body.from !== before?.version) throw new Error(`${fact.type} of ${body.name} is refused`)
    const row = { ...before, ...body, version: (before?.version ?? 0) + 1 }
    if (fact.type === 'resource-removed') this.resources.delete(row.id)
    else this.resources.set(row.id, row)
    this.#apply({ resources: this.resources.has(row.id) ? { ...NONE, put: [row] } : { ...NONE, drop: [row.id] } })
    return {}
  }

  #apply(changes: Partial<StateChanges>): void {
    this.#tracker.apply({ members: NONE, resources: NONE, feeds: NONE, ...changes })
  }
}

/** A site whose holder has announced 100 bytes of ada, which are not saved. */
async function announced(t: Test): Promise<Site> {
  const site = new Site()
  site.move('ada', 'a', 100)
  site.report()
  t.strictSame(await site.after(0), ['ada 2030-01=100'])
  return site
}

t.test('only the totals that have changed are appended, once in each interval', async t => {
  const site = await announced(t)
  site.move('bob', 'b', 5)
  site.report()
  t.strictSame(await site.after(HOUR_MS - 1), [])
  t.strictSame(await site.after(1), ['bob 2030-01=5'])
  t.strictSame([await site.after(HOUR_MS), site.events.length], [[], 2])
})

for (const lostProxies of [[], ['b']]) {
  t.test(`a month is complete once no counts are awaited, with ${lostProxies.length} lost proxies`, async t => {
    const site = await announced(t)
    const settle = async () => {
      site.report()
      for (let round = 0; round < 3; round++) await site.save()
      await site.after(HOUR_MS)
      return site.events.flat().filter(({ complete }) => complete)
    }
    t.strictSame(await settle(), [], 'not before its end')
    site.away.add('b')
    await site.after(3 * DAY_MS)
    t.strictSame(await settle(), [], 'not while a proxy is away')
    if (lostProxies.length === 0) site.away.delete('b')
    else site.lose('b')
    const complete = { user: 'ada', month: '2030-01', bytes: 100, complete: true, lostProxies }
    t.strictSame(await settle(), [complete])
    t.strictSame(await settle(), [complete], 'once')
    site.restart()
    t.strictSame(await settle(), [complete, complete], 'the next holder says the same')
  })
}

t.test('a step of the system clock does not move the next round, and corrects no total to zero', async t => {
  const site = await announced(t)
  site.move('bob', 'b', 5)
  site.report()
  now += 3 * 365 * DAY_MS
  t.strictSame([await site.after(1), await site.after(HOUR_MS)], [[], []])
  now -= 3 * 365 * DAY_MS
  t.strictSame(await site.after(HOUR_MS), ['ada 2030-01=100', 'bob 2030-01=5'])
})

t.test('a new holder appends everything as soon as all proxies have reported', async t => {
  const site = await announced(t)
  site.restart()
  t.strictSame([await site.after(0), await site.after(REPORTS_WAIT_MS - 1)], [[], []])
  site.report()
  t.strictSame(await site.after(0), ['ada 2030-01=100'])
  site.fence++
  t.strictSame(await site.after(0), ['ada 2030-01=100'], 'also a process that gets the role back')
})

t.test('the total of a removed user is corrected if it is lost with a dead proxy', async t => {
  const site = await announced(t)
  site.away.add('a')
  site.remove('ada')
  site.restart()
  site.report()
  t.strictSame([await site.after(0), await site.after(REPORTS_WAIT_MS)], [[], ['ada 2030-01=0']])
  t.strictSame([await site.after(HOUR_MS), site.provisional()], [[], []])
})

t.test('the announced total of a user stays if she is removed while no holder runs', async t => {
  const site = await announced(t)
  site.remove('ada')
  site.restart()
  site.report()
  t.match(await site.after(0), { length: 1, 0: /^ada 2030-01=[1-9]/ })
})

t.test('provisional totals are listed in pages that fit into the log, until they are saved', async t => {
  const users = Array.from({ length: 300 }, (_, index) => `u${index}`.padEnd(63, 'x'))
  const site = new Site(users)
  for (const user of users) site.move(user, 'a', 1)
  site.report()
  await site.after(0)
  t.strictSame(site.provisional(), ['provisional.2030-01.0', 'provisional.2030-01.1'])
  t.ok([...site.resources.values()].every(({ definition }) => JSON.stringify(definition).length < 16_384))
  await site.save()
  await site.after(HOUR_MS)
  t.strictSame(site.provisional(), [])
})

t.test('a failed append is retried soon, and cannot arrive after its successor', async t => {
  const site = await announced(t)
  site.move('ada', 'a', 1)
  site.report()
  site.fault = 'delayed'
  t.strictSame([await site.after(HOUR_MS), site.view.events.failure], [[], 'delayed'])
  site.move('ada', 'a', 1)
  site.report()
  t.strictSame([await site.after(RETRY_MS), site.view.events.failure], [['ada 2030-01=102'], null])
  site.deliverDelayed()
  t.equal(site.events.length, 2)
})

t.test('a total is appended again if a delayed event has taken its number', async t => {
  const site = await announced(t)
  site.move('ada', 'a', 1)
  site.report()
  site.fault = 'delayed'
  await site.after(HOUR_MS)
  site.away.add('a')
  site.remove('ada')
  site.restart()
  await site.after(0)
  const round = site.after(REPORTS_WAIT_MS)
  site.deliverDelayed()
  t.strictSame([await round, await site.after(RETRY_MS)], [['ada 2030-01=101'], ['ada 2030-01=0']])
})

const anyUser = fc.constantFrom(...USERS)
const anyProxy = fc.constantFrom(...PROXIES)
const action = <Given>(given: fc.Arbitrary<Given>, name: string, run: (site: Site, given: Given) => unknown) =>
  given.map(value => ({ run: (site: Site) => run(site, value), toString: () => `${name} ${value}` }))
const nothing = fc.constant('')
const traffic = action(fc.tuple(anyUser, anyProxy), 'move', async (site, [user, proxy]) => {
  site.move(user, proxy, 100)
  site.report()
  await site.after(HOUR_MS)
})
const anyAction = fc.oneof(
  { arbitrary: traffic, weight: 4 },
  action(fc.constantFrom(0, RETRY_MS, HOUR_MS, 20 * DAY_MS), 'wait', async (site, ms) => await site.after(ms)),
  action(nothing, 'save', async site => await site.save()),
  action(nothing, 'restart', site => site.restart()),
  action(nothing, 'deliver', site => site.deliverDelayed()),
  action(anyUser, 'remove', (site, user) => site.remove(user)),
  action(anyProxy, 'toggle', (site, proxy) => site.away.delete(proxy) || site.away.add(proxy)),
  action(fc.constantFrom<Fault>('refused', 'unconfirmed', 'delayed'), 'fail', (site, fault) => {
    site.fault = fault
  })
)

t.test('after any history, the last events equal the totals of the command', async t => {
  const property = fc.property(fc.array(anyAction, { maxLength: 40, size: 'max' }), async actions => {
    const site = new Site()
    for (const { run } of actions) await run(site)
    site.fault = null
    site.report()
    for (const ms of [0, HOUR_MS]) await site.after(ms)
    site.deliverDelayed()
    const { usage } = site.view
    return keptMonths(usage, now).every(month => {
      const { names, totalOf } = totalsIn(month, usage, now)
      const totals = site.events.flat().filter(total => total.month === month)
      const lastOf = (name: string): number => totals.findLast(({ user }) => user === name)?.bytes ?? 0
      return USERS.every(name => lastOf(name) === (names.includes(name) ? totalOf(name).bytes : 0))
    })
  })
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 500 }))
})

t.test('batches keep the order, and are limited in items and in bytes', async t => {
  for (const length of [1, 63]) {
    const user = 'u'.repeat(length)
    const totals = Array.from({ length: 2_500 }, (_, bytes) => ({ user, month: '2030-01', bytes }))
    const batches = [...batchesOf(totals)]
    t.strictSame(batches.flat(), totals)
    t.ok(batches.every(totals => totals.length <= BATCH_TOTALS_MAX))
    t.ok(batches.every(totals => JSON.stringify({ totals }).length <= BATCH_BYTES_MAX))
  }
})

t.test('the role appends nothing without the setting, and reports a failure as a problem', async t => {
  const run = async (config: Record<string, unknown>, isRefused: boolean) => {
    const ledger = countUsage(EMPTY_LEDGER, [{ id: '1', user: 'ada', bytes: 7 }], now)
    const holder = harness(role, { config })
    t.teardown(async () => await holder.stop())
    const feeds = [{ topic: USAGE, origin: 'a', boot: 1, seq: 1, at: now, facts: usageFacts(ledger, now) }]
    await holder.apply({ resources, members: [], feeds }).grant().settled()
    if (isRefused) holder.refuseWith({ code: 'HIVE_TIMEOUT', message: 'no answer' })
    await holder.run('every.events')
    return [holder.appended(SSH_USAGE), (await holder.problems()).map(({ type }) => type)]
  }
  const resources = [...new Site().resources.values()]
  t.strictSame(await run({}, false), [[], []])
  t.strictSame(await run({ usageEvents: '1h' }, false), [
    [{ totals: [{ user: 'ada', month: '2030-01', bytes: 7 }] }],
    []
  ])
  t.strictSame(await run({ usageEvents: '1h' }, true), [[], ['usage-events-failing']])
})

t.test('the setting is a duration of at least a second', async t => {
  const refusalOf = (usageEvents: unknown): string => Object(role.readConfig({ usageEvents })).refusal?.message ?? ''
  t.strictSame(['1s', '1h 30m'].map(refusalOf), ['', ''])
  t.match(refusalOf('999ms'), 'expected at least 1s')
  t.match(refusalOf('60'), 'expected a duration with a unit')
  t.match(refusalOf('hourly'), 'expected a duration, such as')
})
