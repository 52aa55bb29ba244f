/** Usage in the log: nothing is lost or doubled, whenever the writes are interrupted. */
import assert from 'node:assert/strict'
import type { ResourceRow, RoleFact } from '@hivemind/role'
import * as fc from 'fast-check'
import t from 'tap'
import { addUp, planCompaction, readUsage, type SavedUsage, unsavedParts } from '../../src/accounts/usage/usage-log.ts'
import type { UserBytes } from '../../src/shared/accounting.ts'

const NOW = Date.parse('2030-01-16T12:00:00Z') // A Wednesday.
const TODAY = '2030-01-16'
const moved = (bytes: number, day = TODAY): UserBytes => ({ bytes, days: { [day]: bytes } })

/** The resources in the log. */
class Log {
  readonly rows = new Map<string, ResourceRow>()
  get saved(): readonly SavedUsage[] {
    return [...this.rows.values()].map(row => readUsage(row) as SavedUsage)
  }
  of = (node: string): readonly SavedUsage[] => this.saved.filter(one => one.node === node)

  write(facts: readonly RoleFact[]): void {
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

  save(node: string, usage: ReadonlyMap<string, UserBytes>): number {
    const facts = unsavedParts({ node }, usage, this.of(node), NOW).map(({ write }) => write(NOW))
    this.write(facts)
    return facts.length
  }
}

t.test('only usage that has grown is written', t => {
  const log = new Log()
  t.same(
    [2, 2, 1, 3].map(bytes => log.save('n', new Map([['ada', moved(bytes)]]))),
    [1, 0, 0, 1]
  )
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
  const first = [...usage.keys()].at(-1) ?? ''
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

  add(node: string, moves: Moves): void {
    this.log.save(node, new Map(moves.map(([user, bytes]) => [user, moved(bytes)])))
    for (const [user, bytes] of moves) this.#bytes.set(user, (this.#bytes.get(user) ?? 0) + bytes)
  }

  check(): void {
    for (const [user, bytes] of this.#bytes) {
      const days = addUp(
        user,
        this.log.saved.filter(({ users }) => users.has(user)),
        []
      )
      assert.equal(days[TODAY] ?? 0, bytes, user)
    }
  }
}

/** @param isWritten - whether the next write reaches the log */
function compactOften(all: readonly Moves[], isWritten: () => boolean): void {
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

t.test('many nodes that are gone are added up, and an interruption changes no sum', async () => {
  const user = fc.tuple(fc.constantFrom(...USERS), fc.integer({ min: 1, max: 1_000 }))
  const moves = fc.uniqueArray(user, { selector: ([name]) => name, minLength: 1 })
  const all = fc.array(moves, { minLength: 65, maxLength: 90 })
  const compaction = fc.property(all, fc.iterator(fc.boolean(), { minLength: Infinity }), (all, fate) =>
    compactOften(all, () => fate.next().value === true)
  )
  await fc.assert(compaction, { seed: 34, numRuns: 10 })
})

t.test('a user whom a late write has left in two parts of a node is added up once', t => {
  const { log } = new GoneNodes()
  for (let at = 0; at < 64; at++) log.save(`n${at}`, new Map([['bob', moved(1)]]))
  log.save('twice', new Map([['ada', moved(5)]]))
  const [first] = log.of('twice') as [SavedUsage]
  log.rows.set('Rlate', { ...first.row, id: 'Rlate', name: 'twice.1' })
  const { sums, removals } = planCompaction(log.saved, () => true, NOW)
  log.write([...sums, ...removals])
  t.same(
    addUp(
      'ada',
      log.saved.filter(({ users }) => users.has('ada')),
      []
    ),
    { [TODAY]: 5 }
  )
  t.end()
})

t.test('usage from before the previous month is removed', t => {
  const log = new Log()
  log.save('n', new Map([['ada', moved(5)]]))
  t.same(
    planCompaction(log.saved, () => true, NOW),
    { sums: [], removals: [] }
  )
  t.equal(planCompaction(log.saved, () => true, Date.parse('2030-03-01')).removals.length, 1)
  t.same(planCompaction(log.saved, () => false, Date.parse('2030-03-01')).removals, [], 'a node that works keeps it')
  t.end()
})
