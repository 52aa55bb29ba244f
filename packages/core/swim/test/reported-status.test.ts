/**
 * Goal: which report about a member wins does not depend on the order in which reports arrive, or how often.
 *
 * Method: a model check. All pairs and triples of {alive, suspect, dead, stopped, left} x incarnation <= 4 for the laws
 * of a semilattice; then all triples of reports about three members, in all orders and with repetitions.
 */
import { test } from 'tap'
import { compareStatus, mergeStatus, type ReportedStatus, STATUSES, type Status } from '../src/index.ts'

const INCARNATION_MAX = 4
const all: readonly ReportedStatus[] = STATUSES.flatMap(status =>
  Array.from({ length: INCARNATION_MAX + 1 }, (_, incarnation) => ({ status, incarnation }))
)
const same = (one: ReportedStatus, other: ReportedStatus): boolean =>
  one.status === other.status && one.incarnation === other.incarnation

test('merging is commutative, associative and idempotent, and never goes down', t => {
  for (const a of all) {
    if (!same(mergeStatus(a, a), a)) t.fail(`idempotent at ${a.status} ${a.incarnation}`)
    for (const b of all) {
      const pair = `${a.status} ${a.incarnation}, ${b.status} ${b.incarnation}`
      if (!same(mergeStatus(a, b), mergeStatus(b, a))) t.fail(`commutes at ${pair}`)
      if (compareStatus(mergeStatus(a, b), a) < 0) t.fail('goes down')
      for (const c of all) {
        if (!same(mergeStatus(mergeStatus(a, b), c), mergeStatus(a, mergeStatus(b, c)))) t.fail('associative')
      }
    }
  }
  t.end()
})

test('the same reports in any order, some of them twice, give the same result', t => {
  const reports = [0, 1, 2].flatMap(member => all.map(reported => ({ member, reported: reported })))
  let tried = 0
  for (const a of reports) {
    for (const b of reports) {
      for (const c of reports) {
        const first = merged([a, b, c])
        for (const order of [
          [a, c, b],
          [b, a, c],
          [b, c, a],
          [c, a, b],
          [c, b, a],
          [c, a, b, a, c]
        ]) {
          tried++
          if (merged(order) !== first) throw new Error(`${JSON.stringify(order)} is not ${first}`)
        }
      }
    }
  }
  t.equal(tried, 6 * 75 ** 3)
  t.end()
})

interface Report {
  readonly member: number
  readonly reported: ReportedStatus
}

/** The status of three members after these reports, as text. */
function merged(reports: readonly Report[]): string {
  const members: ReportedStatus[] = [0, 1, 2].map(() => ({ status: 'alive', incarnation: 0 }))
  for (const { member, reported } of reports) {
    members[member] = mergeStatus(members[member] as ReportedStatus, reported)
  }
  return members.map(({ status, incarnation }) => status + incarnation).join(' ')
}

test('the order is that of SWIM 4.2, and a member that left does not come back', t => {
  const over = (one: readonly [Status, number], other: readonly [Status, number]): boolean =>
    compareStatus({ status: one[0], incarnation: one[1] }, { status: other[0], incarnation: other[1] }) > 0
  t.ok(over(['suspect', 1], ['alive', 1]), 'a suspicion overrides the same incarnation')
  t.ok(over(['alive', 2], ['suspect', 1]), 'a later incarnation refutes it')
  t.notOk(over(['alive', 1], ['suspect', 1]), 'the same one does not')
  t.ok(over(['dead', 1], ['suspect', 1]))
  t.notOk(over(['alive', 1], ['dead', 2]), 'an old alive does not override a later dead')
  t.ok(over(['alive', 3], ['dead', 2]), 'a later incarnation does')
  t.ok(over(['left', 0], ['alive', 4]))
  t.end()
})
