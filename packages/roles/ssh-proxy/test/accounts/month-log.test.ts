/** The history of months stays small, and no interruption of its writes changes a total. */
import type { ResourceRow, RoleFact } from '@hivemind/role'
import t from 'tap'
import { MonthLog } from '../../src/accounts/usage/month-log.ts'

/** A history in which every user moves the same through the proxies `a` and `b` in each month. */
class History {
  readonly rows = new Map<string, ResourceRow>()
  readonly bytes = new Map([
    ['a', 4e12],
    ['b', 5e12]
  ])
  readonly away = new Set<string>()
  readonly log: MonthLog

  constructor(users: number) {
    const names = Array.from({ length: users }, (_, index) => String(index).padStart(63, 'u'))
    this.log = new MonthLog({
      isEmpty: () => false,
      names: () => names,
      bytesByNode: () => this.bytes,
      counters: () => ['a', 'b'],
      hasDelivered: node => !this.away.has(node),
      isSaved: () => true,
      nameOf: node => node
    })
  }

  write({ type, body }: RoleFact): void {
    const { id } = body as ResourceRow
    if (type === 'resource-created' && this.rows.has(id)) throw new Error(`${id} exists`)
    const row = { ...this.rows.get(id), ...body } as ResourceRow
    if (type === 'resource-removed') this.rows.delete(id)
    else this.rows.set(id, row)
    this.log.apply(this.rows.has(id) ? { put: [row], drop: [] } : { put: [], drop: [id] })
  }
}

t.test('5,000 users with the longest names and terabytes of traffic take less than 10 MB', async t => {
  const history = new History(5_000)
  for (let day = 1; day < 820; day += 10)
    for (const fact of history.log.plan(Date.UTC(2030, 0, day))) history.write(fact)
  const sizes = Array.from(history.rows.values(), row => JSON.stringify(row).length)
  t.same([sizes.length, history.log.totals('2030-03').size], [24 + 23 * 50, 5_000])
  t.ok(sizes.reduce((sum, size) => sum + size) < 10e6)
  t.ok(Math.max(...sizes) < 16_384)
})

t.test('the totals stay right if the holder crashes after each write, also of late counts', async t => {
  const history = new History(250)
  const totalsDuring = (day: string): readonly number[] => {
    const seen = new Set<number>()
    for (;;) {
      for (const bytes of history.log.totals('2030-01').values()) seen.add(bytes)
      const [fact] = history.log.plan(Date.parse(day))
      if (fact === undefined) return [...seen]
      history.write(fact)
    }
  }
  history.away.add('b')
  t.same(['2030-02-01', '2030-03-01'].map(totalsDuring), [[9e12], [9e12]])
  history.away.clear()
  history.bytes.set('b', 6e12)
  t.same(totalsDuring('2030-03-02'), [10e12])
  history.bytes.clear()
  t.same([totalsDuring('2030-03-03'), history.log.totals('2030-01').size], [[10e12], 250])
})
