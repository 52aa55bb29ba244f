/** Usage in the log: nothing is lost or doubled, whenever the writes are interrupted. */
import assert from 'node:assert/strict'
import type { ResourceRow, RoleFact } from '@hivemind/role'
import fc from 'fast-check'
import t from 'tap'
import {
  addUp, type CountingNode, planCompaction, planSave, readUsage, type SavedUsage, type UserBytes
} from '../../src/accounts/usage-log.ts'

const NOW = Date.parse('2030-01-16T12:00:00Z') // A Wednesday.
const HOUR = 3_600_000
const TODAY = '2030-01-16'
const moved = (bytes: number, day = TODAY): UserBytes => ({ bytes, days: { [day]: bytes } })

/** The resources in the log. */
class Log {
  readonly rows = new Map<string, ResourceRow>()
  get saved (): readonly SavedUsage[] { return [...this.rows.values()].map(row => readUsage(row) as SavedUsage) }
  of = (node: string): readonly SavedUsage[] => this.saved.filter(one => one.node === node)

  write (facts: readonly RoleFact[]): void {
    for (const { type, body } of facts) {
      if (type === 'resource-created') {
        const isTaken = [...this.rows.values()].some(({ id, name }) => id === body.id || name === body.name)
        if (isTaken) throw new Error(`${body.name} exists`)
        this.rows.set(body.id, { ...body, version: 1 })
      } else if (type === 'resource-changed') {
        const row = this.rows.get(body.id) as ResourceRow
        if (row.version !== body.from) throw new Error(`${row.name} has changed`)
        this.rows.set(body.id, { ...row, ...body, version: row.version + 1 })
      } else if (type === 'resource-removed') this.rows.delete(body.id)
    }
    for (const { name, definition } of this.rows.values())
      if (JSON.stringify(definition).length > 16_384) throw new Error(`${name} is too large`)
  }

  save (id: string, usage: ReadonlyMap<string, UserBytes>, state: CountingNode['state'] = 'gone', now = NOW): number {
    const facts = planSave({ id, state, usage: () => usage }, this.of(id), now)
    this.write(facts)
    return facts.length
  }
}

t.test('the usage of a node is saved rarely while it works, and at once when it is gone', t => {
  const log = new Log()
  const save = (bytes: number, state: CountingNode['state'], now: number): number =>
    log.save('n', new Map([['ada', moved(bytes)]]), state, now)
  t.equal(save(1, 'staying', NOW), 1)
  t.same(
    [save(2, 'staying', NOW + HOUR - 1), save(1, 'staying', NOW + HOUR), save(2, 'staying', NOW + HOUR)],
    [0, 0, 1]
  )
  t.same([save(3, 'leaving', NOW + HOUR + 299_000), save(3, 'leaving', NOW + HOUR + 300_000)], [0, 1])
  t.same([save(4, 'gone', NOW + HOUR + 300_001), save(4, 'gone', NOW + HOUR + 300_002)], [1, 0])
  t.equal(log.save('m', new Map([['ada', moved(5, '2029-11-30')]])), 0, 'that month is no longer kept')
  t.end()
})

t.test('thousands of users fit, and each stays in one resource', t => {
  const log = new Log()
  const usage = new Map(
    Array.from({ length: 1_000 }, (_, at) => [
      `${'u'.repeat(58)}${at}`,
      { bytes: 2 ** 50 + at, days: { '2029-12-01': 2 ** 48, '2030-01-01': 2 ** 49, '2030-01-14': 2 ** 48, [TODAY]: 1 } }
    ])
  )
  t.equal(log.save('n'.repeat(52), usage), 14)
  const [first = ''] = usage.keys()
  t.equal(log.save('n'.repeat(52), new Map([...usage, [first, moved(2 ** 51)], ['ada', moved(1)]])), 2)
  t.equal(log.saved.flatMap(({ users }) => [...users.keys()]).length, 1_001)
  t.end()
})

const USERS = ['ada', 'bob', 'cyd', '__proto__', 'constructor']
type Moves = ReadonlyArray<readonly [user: string, bytes: number]>

/** Nodes that are gone, and the traffic that all users have had on them. */
class GoneNodes {
  readonly log = new Log()
  readonly #bytes = new Map(USERS.map(user => [user, 0]))

  add (node: string, moves: Moves): void {
    this.log.save(node, new Map(moves.map(([user, bytes]) => [user, moved(bytes)])))
    for (const [user, bytes] of moves) this.#bytes.set(user, (this.#bytes.get(user) ?? 0) + bytes)
  }

  check (): void {
    for (const [user, bytes] of this.#bytes) {
      const days = addUp(user, this.log.saved.filter(({ users }) => users.has(user)), [])
      assert.equal(days[TODAY] ?? 0, bytes, user)
    }
  }
}

/** @param isWritten - whether the next write reaches the log */
function compactOften (all: readonly Moves[], isWritten: () => boolean): void {
  const nodes = new GoneNodes()
  for (const [at, moves] of all.entries()) nodes.add(`n${at}`, moves)
  for (let round = 0; round < 8; round++) {
    const { sums, removals } = planCompaction(nodes.log.saved, () => true, NOW)
    const written = sums.filter(isWritten)
    for (const fact of written) {
      nodes.log.write([fact])
      nodes.check()
    }
    if (written.length < sums.length) continue
    nodes.log.write(removals.filter(isWritten))
    nodes.add(`later${round}`, [['ada', round + 1]])
    nodes.check()
  }
}

t.test('many nodes that are gone are added up, and an interruption changes no sum', t => {
  const user = fc.tuple(fc.constantFrom(...USERS), fc.integer({ min: 1, max: 1_000 }))
  const moves = fc.uniqueArray(user, { selector: ([name]) => name, minLength: 1 })
  const all = fc.array(moves, { minLength: 65, maxLength: 90 })
  const compaction = fc.property(all, fc.infiniteStream(fc.boolean()), (all, fate) =>
    compactOften(all, () => fate.next().value))
  fc.assert(compaction, { seed: 34, numRuns: 10 })
  t.end()
})

t.test('usage from before the previous month is removed', t => {
  const log = new Log()
  log.save('n', new Map([['ada', moved(5)]]))
  t.same(planCompaction(log.saved, () => true, NOW), { sums: [], removals: [] })
  t.equal(planCompaction(log.saved, () => true, Date.parse('2030-03-01')).removals.length, 1)
  t.same(planCompaction(log.saved, () => false, Date.parse('2030-03-01')).removals, [], 'a node that works keeps it')
  t.end()
})
