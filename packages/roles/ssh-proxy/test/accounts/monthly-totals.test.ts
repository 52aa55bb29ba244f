/** Each user's total for a month can be read for 24 months, whatever has become of the proxies. */
import { USER } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import t, { type Test } from 'tap'
import { role } from '../../src/accounts/index.ts'
import { USAGE_KIND } from '../../src/accounts/usage/usage-log.ts'
import {
  countUsage,
  EMPTY_LEDGER,
  type Ledger,
  publishedUsage,
  USAGE,
  usageFacts
} from '../../src/shared/accounting.ts'
import { NEW_USER } from '../../src/shared/user.ts'

const ADA: ResourceRow = {
  id: 'Rada',
  kind: USER.name,
  name: 'ada',
  definition: { ...NEW_USER },
  tags: {},
  parent: '',
  keys: [],
  version: 1
}

/** The role, and the ledgers of its proxies. */
class Site {
  readonly holder = harness(role)
  readonly proxies = new Map<string, Ledger>()
  /** Proxies that are members, but whose reports the holder does not get. */
  readonly away = new Set<string>()
  readonly drained = new Set<string>()
  #now = Date.parse('2030-01-01')

  constructor(t: Test) {
    t.intercept(Date, 'now', { value: () => this.#now })
    t.teardown(async () => await this.holder.stop())
    this.holder.apply({ resources: [ADA] }).grant()
  }

  /** @param time - by default in 2030 */
  setClock(time: string): void {
    this.#now = Date.parse(/^\d{4}/.test(time) ? time : `2030-${time}`)
  }

  /** Go to a time at which ada moves bytes through some proxies. */
  async on(time: string, moved: Readonly<Record<string, number>> = {}, rounds = 3): Promise<void> {
    this.setClock(time)
    const now = this.#now
    for (const [id, bytes] of Object.entries(moved))
      this.proxies.set(id, countUsage(this.proxies.get(id) ?? EMPTY_LEDGER, [{ id: time, user: 'ada', bytes }], now))
    await this.holder
      .apply({
        members: [...this.proxies.keys()].map(id => ({
          id: `N${id}`,
          name: id,
          addresses: [],
          reachable: !this.away.has(id),
          isDraining: this.drained.has(id),
          publishes: [USAGE]
        })),
        feeds: [...this.proxies]
          .filter(([id]) => !this.away.has(id))
          .map(([origin, ledger]) => ({
            topic: USAGE,
            origin: `N${origin}`,
            boot: 1,
            seq: now,
            at: now,
            facts: { ...usageFacts(countUsage(ledger, [], now), now), 'node/final': this.drained.has(origin) }
          }))
      })
      .settled()
    // Saving comes first, because it must not drop a month that is not closed yet.
    for (let round = 0; round < rounds; round++)
      for (const work of ['saved', 'compaction', 'months']) await this.holder.run(`every.${work}`)
  }

  async bytes(month?: string): Promise<number> {
    return ((await this.holder.ask('user-usage', { name: 'ada', ...(month && { month }) })) as { bytes: number }).bytes
  }

  async report(month: string): Promise<unknown> {
    return await this.holder.ask('user-usage', { name: 'ada', month })
  }

  async notes(): Promise<readonly string[]> {
    return ((await this.holder.ask('user-usage', { name: 'ada' })) as { notes?: string[] }).notes ?? []
  }

  get saved(): number {
    return this.holder.resources.filter(({ kind, name }) => kind === USAGE_KIND && !/^(month|proxy)\./.test(name))
      .length
  }
}

t.test('the traffic of a proxy that is removed on 31 January is kept for 24 months', async t => {
  const site = new Site(t)
  await site.on('01-10', { a: 100 })
  site.proxies.clear()
  await site.on('01-31')
  await site.on('02-01')
  t.equal(site.saved, 1)
  await site.holder.restart().settled()
  await site.on('02-28')
  t.same([await site.bytes('2030-01'), await site.bytes('2030-02'), await site.bytes()], [100, 0, 0])
  t.has(await site.report('2030-01'), { 'reported-by': 'a (100B)' }, 'the proxy keeps its name')
  await site.on('03-01')
  t.equal(site.saved, 0)
  await site.holder.ask('user-remove', { name: 'ada' })
  await site.holder.restart().settled()
  await site.on('2032-01-31')
  t.has(await site.report('2030-01'), { bytes: 100, complete: true })
  await site.on('2032-02-01')
  await t.rejects(site.bytes('2030-01'), /recorded from 2030-02 to 2032-02/)
  await site.on('04-01')
  t.equal(await site.bytes('2030-01'), 100, 'a clock that was ahead has not deleted it')
})

t.test('a total includes the last minute, and outlasts the 35 days that a proxy keeps', async t => {
  const site = new Site(t)
  for (const time of ['01-01', '01-20', '01-31T23:30Z', '01-31T23:59Z']) await site.on(time, { a: 100 })
  for (const [index, day] of ['02-01', '02-02', '02-10', '02-28'].entries()) {
    await site.on(day, { a: 1 })
    t.same([await site.bytes('2030-01'), await site.bytes()], [400, index + 1], day)
  }
})

t.test('a total stays when many removed proxies are added up', async t => {
  const site = new Site(t)
  await site.on('01-10', Object.fromEntries(Array.from({ length: 70 }, (_, index) => [`n${index}`, 10])))
  site.proxies.clear()
  await site.on('02-10')
  t.same([site.saved, await site.bytes('2030-01')], [1, 700])
})

t.test('a total stays when its user is reset or removed', async t => {
  const site = new Site(t)
  await site.on('01-10', { a: 100 })
  await site.on('01-10T00:01Z', { a: 20 })
  for (const ask of ['user-reset', 'user-remove']) await site.holder.ask(ask, { name: 'ada' })
  site.proxies.clear()
  await site.on('02-10')
  t.has(await site.holder.ask('user-usage', { month: '2030-01' }), { length: 1, 0: { name: 'ada', bytes: 120 } })
  await t.rejects(site.holder.ask('user-usage', { name: 'bob', month: '2030-01' }), /bob/)
})

t.test('a proxy that counts from zero in the next month is counted at once', async t => {
  const site = new Site(t)
  await site.on('01-01', { a: 100 })
  site.proxies.set('a', EMPTY_LEDGER)
  await site.on('02-20', { a: 5 })
  site.proxies.clear()
  await site.on('02-21')
  t.same([await site.bytes('2030-01'), await site.bytes()], [100, 5])
})

t.test('a proxy with too many users for single days publishes the previous month while that fits', async t => {
  const users = { ada: { days: { '2030-01-10': 1, '2030-01-11': 2, '2030-02-01': 4 }, sessions: 1, bytes: 7 } }
  const daysWithin = (bytesMax: number): unknown =>
    publishedUsage(users, Date.parse('2030-02-01'), bytesMax).users['ada']?.days
  t.same([daysWithin(80), daysWithin(60)], [{ '2030-01-01': 3, '2030-02-01': 4 }, { '2030-02-01': 4 }])
})

t.test('a report counts at once with a whole previous month, unless no proxy can move that much', async t => {
  const site = new Site(t)
  for (const [id, bytes] of [
    ['a', 1e15],
    ['b', 1e16]
  ] as const)
    site.proxies.set(id, countUsage(EMPTY_LEDGER, [{ id, user: 'ada', bytes }], Date.parse('2030-01-20')))
  await site.on('02-10')
  t.equal(await site.bytes('2030-01'), 1e15)
  t.same(
    (await site.holder.problems()).map(({ type, object }) => [type, object]),
    [['false-report', 'node/b']]
  )
})

for (const day of ['02-02', '03-02', '11-20']) {
  t.test(`a proxy is missing from January until it delivers on ${day}, and then counts once`, async t => {
    const site = new Site(t)
    await site.on('01-31T23:00Z', { a: 100, b: 20 })
    site.away.add('b')
    await site.on('01-31T23:30Z', { b: 3 })
    await site.holder.restart().settled()
    await site.on(day, { a: 1 })
    t.match(await site.report('2030-01'), {
      bytes: 120,
      complete: false,
      missing: ['b'],
      notes: [/from b are missing/]
    })
    site.away.clear()
    await site.on(day)
    site.away.add('a').add('b')
    await site.on(day)
    await site.holder.restart().settled()
    t.has(await site.report('2030-01'), { bytes: 123, complete: true }, 'a later absence changes nothing')
    t.equal(await site.bytes(), 1)
  })
}

for (const day of ['02-02', '03-02']) {
  t.test(`January stays incomplete if a proxy is removed on ${day} without having delivered it`, async t => {
    const site = new Site(t)
    await site.on('01-31', { a: 100, b: 20 })
    site.away.add('b')
    await site.on(day)
    site.proxies.clear()
    for (const later of [day, '06-01']) {
      await site.on(later)
      await site.holder.restart().settled()
      t.match(await site.report('2030-01'), { bytes: 120, complete: false, missing: ['b'], notes: [/from b did not/] })
    }
    t.has(await site.report('2030-04'), { complete: true })
  })
}

t.test('a proxy that dies and is removed within a month leaves it incomplete, unless it was drained', async t => {
  const site = new Site(t)
  site.drained.add('drained')
  await site.on('01-10', { working: 100, dead: 20, drained: 3, back: 4_000 })
  site.away.add('dead').add('drained').add('back')
  await site.on('01-11')
  site.away.delete('back')
  await site.on('01-12')
  site.proxies.clear()
  for (const day of ['01-13', '02-01', '06-01']) {
    await site.on(day)
    await site.holder.restart().settled()
    const { bytes, complete, missing } = (await site.report('2030-01')) as Record<string, unknown>
    t.same([bytes, complete, missing], [4_123, false, ['dead']], day)
  }
  t.has(await site.report('2030-02'), { complete: true })
})

const LOST = /the last counts from b did not arrive/
const removalOf = (name: string) => ({ type: 'node', id: `N${name}`, name, tags: null }) as const

t.test('the removal of a proxy says first that counts are lost, also if it was never saved', async t => {
  const site = new Site(t)
  site.away.add('b')
  await site.on('01-10', { a: 100, b: 20 })
  t.same(await site.holder.losses(removalOf('b')), [
    'loses the ssh traffic that b has counted but not delivered, so the usage of 2030-01 stays incomplete'
  ])
  for (const harmless of [removalOf('a'), { ...removalOf('b'), tags: {} }])
    t.same(await site.holder.losses(harmless), [])
  site.proxies.delete('b')
  await site.on('01-11')
  await site.holder.restart().settled()
  t.match(await site.holder.ask('user-usage', { name: 'ada' }), { bytes: 100, notes: [LOST] })
  await site.on('02-01')
  t.same(await site.notes(), [], 'the next month is whole')
  await site.holder.ask('user-quota', { name: 'ada', quota: '1GB/month from 5' })
  t.match(await site.notes(), [LOST], 'but not a period that began before it')
})

t.test('a dead proxy that leaves before the log says that it is down loses its counts too', async t => {
  const site = new Site(t)
  await site.on('01-10', { a: 100 })
  const b = { id: 'Nb', name: 'b', addresses: [], reachable: true, publishes: [USAGE] }
  const others = site.holder.members
  for (const rows of [[b], [{ ...b, publishes: [], isLeaving: true }], []])
    await site.holder.apply({ members: [...others, ...rows] }).settled()
  t.match(await site.notes(), [LOST])
})

t.test('the loss of the only proxy is recorded, although nothing was ever reported', async t => {
  const site = new Site(t)
  site.away.add('b')
  await site.on('01-10', { b: 20 })
  site.proxies.clear()
  await site.on('01-11')
  await site.holder.restart().settled()
  t.match(await site.notes(), [LOST])
})

for (const day of ['01-11', '02-01']) {
  t.test(`a proxy that is removed while no holder runs until ${day} leaves January incomplete`, async t => {
    const site = new Site(t)
    site.drained.add('drained')
    await site.on('01-10', { a: 100, b: 20, drained: 3 })
    await site.holder.revoke()
    site.holder.crash()
    site.setClock(day)
    for (const name of ['b', 'drained']) site.proxies.delete(name)
    site.holder.apply({ members: site.holder.members.slice(0, 1), feeds: [] }).grant()
    await site.on(day)
    await site.on('02-02')
    await site.holder.restart().settled()
    const { bytes, complete, missing } = (await site.report('2030-01')) as Record<string, unknown>
    t.same([bytes, complete, missing], [123, false, ['b']])
    t.same(
      site.holder.resources.map(({ name }) => name).filter(name => name.startsWith('proxy.')),
      ['proxy.Na']
    )
  })
}

t.test('a holder that crashes before it has saved a removed proxy leaves the month incomplete', async t => {
  const site = new Site(t)
  for (const time of ['01-10', '01-10T00:30Z']) await site.on(time, { b: 20 })
  await site.holder.apply({ members: [], feeds: [] }).settled()
  await site.holder.run('every.months')
  await site.holder.restart().settled()
  t.match(await site.report('2030-01'), { bytes: 20, notes: [LOST] })
})

t.test('traffic that a proxy with an early clock books in the next month is not billed in this one too', async t => {
  const site = new Site(t)
  site.proxies.set('a', countUsage(EMPTY_LEDGER, [{ id: '1', user: 'ada', bytes: 7 }], Date.parse('2030-02-01')))
  await site.on('01-31T23:59:59Z', { a: 100 })
  await site.on('02-02')
  t.same([await site.bytes('2030-01'), await site.bytes('2030-02')], [100, 7])
})

t.test('the report says how much waits for the budget, and how old that is', async t => {
  const site = new Site(t)
  await site.on('01-10T00:00Z', { a: 100 })
  const budget = { at: Date.now(), usedUntil: Date.parse('2030-01-10T05:00Z') }
  const spent = { ...ADA, id: 'Rspent', kind: USAGE_KIND, name: 'spent', definition: { budget } }
  site.holder.apply({ resources: [...site.holder.resources, spent] })
  await site.on('01-10T01:00Z', { a: 2_000 })
  t.same(await site.notes(), [], 'an hour is normal')
  await site.on('01-10T02:30Z')
  const note = /^unsaved: 2KB of all users' traffic, up to 3 hours old, .* 20MB of the log per day$/i
  t.match([await site.notes(), await site.report('2030-01')], [[note], { bytes: 2_100, notes: [note] }])
  await site.on('01-10T05:05Z')
  t.same(await site.notes(), [])
})

t.test('the end of a month is saved at once, and a closed month no longer follows a proxy', async t => {
  const site = new Site(t)
  for (const time of ['01-31T23:58Z', '01-31T23:59Z']) await site.on(time, { a: 100 })
  t.has(await site.report('2030-01'), { complete: false })
  await site.on('02-01')
  site.away.add('a')
  await site.on('02-01')
  await site.holder.restart().settled()
  await site.on('03-01')
  site.away.clear()
  site.proxies.set('a', countUsage(EMPTY_LEDGER, [{ id: '1', user: 'ada', bytes: 900 }], Date.parse('2030-01-20')))
  await site.on('03-02')
  t.has(await site.report('2030-01'), { bytes: 200, complete: true })
})

t.test('a user who is removed before the first save keeps her traffic', async t => {
  const site = new Site(t)
  await site.holder.settled()
  await site.holder.ask('user-remove', { name: 'ada' })
  await site.on('01-10', { a: 100 })
  await site.holder.restart().settled()
  t.equal(await site.bytes(), 100)
})

t.test(
  'a removal saves the first traffic of its user at once, because the holder may end before its timer',
  async t => {
    const site = new Site(t)
    await site.on('01-10', { a: 100 }, 0)
    await site.holder.apply({ resources: [] }).settled()
    await site.holder.restart().settled()
    t.equal(await site.bytes(), 100)
  }
)

t.test('the saved usage of release 0.1.4 enters the history, which marks the month before it began', async t => {
  const site = new Site(t)
  const users = [['ada', 30, { '2029-12-31': 10, '2030-01-01': 20 }]]
  const definition = { node: 'Nold', added: [], at: Date.parse('2030-01-02'), users }
  site.holder.apply({ resources: [ADA, { ...ADA, id: 'Rold', kind: USAGE_KIND, name: 'Nold.0', definition }] })
  await site.on('01-03')
  await site.on('06-01')
  t.match(await site.report('2029-12'), { bytes: 10, complete: false, notes: [/history began after 2029-12/] })
  t.has(await site.report('2030-01'), { bytes: 20, complete: true })
  await t.rejects(site.report('2029-11'), /recorded from 2029-12/)
  await t.rejects(site.report('2030-13'), /expected a month/)
})

t.test('a proxy that is disabled between two saves keeps all that it has reported', async t => {
  const site = new Site(t)
  for (const time of ['01-10', '01-10T00:30Z']) await site.on(time, { a: 100 })
  await site.holder
    .apply({
      members: [{ id: 'Na', name: 'a', addresses: [], reachable: true, publishes: [] }],
      feeds: [{ topic: USAGE, origin: 'Na', boot: 1, seq: Date.now() + 1, at: Date.now(), facts: {} }]
    })
    .settled()
  t.equal(await site.bytes('2030-01'), 200)
  await site.holder.run('every.saved')
  await site.holder.restart().settled()
  t.equal(await site.bytes('2030-01'), 200, 'the log has it')
})
