/** How a soak tells a leak from what levels off. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { judgeGrowth, ROUNDS_MIN } from '../../test/torture/soak/growth.ts'
import { SOAK_BUGS } from '../../test/torture/soak/planted.ts'
import { applyMutant, pathOf } from '../mutants/mutant.ts'

const sampled = (valueAt: (round: number) => number, rounds = 60): number[] =>
  Array.from({ length: rounds }, (_, round) => valueAt(round))
const garbage = (round: number): number => 10 * (round % 7)

t.test('one descriptor that is lost in each round is a leak, even in the shortest run', async t => {
  t.same(
    judgeGrowth(
      sampled(round => 20 + round, ROUNDS_MIN),
      2
    ),
    { verdict: 'growing', floors: [31, 34, 37] }
  )
})

t.test('garbage is no leak, and does not hide one', async t => {
  t.equal(
    judgeGrowth(
      sampled(round => 80 + garbage(round)),
      2
    ).verdict,
    'level'
  )
  t.equal(
    judgeGrowth(
      sampled(round => 80 + garbage(round) + round / 4),
      2
    ).verdict,
    'growing'
  )
})

t.test('a history that fills up levels off', async t => {
  t.equal(
    judgeGrowth(
      sampled(round => Math.min(round, 25)),
      2
    ).verdict,
    'level'
  )
})

t.test('a single step is no leak, whenever it comes', async t => {
  const verdicts = sampled(step => step).map(
    step =>
      judgeGrowth(
        sampled(round => (round < step ? 50 : 90)),
        2
      ).verdict
  )
  t.same(new Set(verdicts), new Set(['level']))
})

t.test('a rise within the tolerance is noise', async t => {
  t.equal(
    judgeGrowth(
      sampled(round => round / 8),
      2
    ).verdict,
    'level'
  )
})

t.test('the planted leaks fit the source', async t => {
  for (const bug of SOAK_BUGS) {
    const source = readFileSync(new URL(`../../${pathOf(bug)}`, import.meta.url), 'utf8')
    t.not(applyMutant(bug, source), source, bug.id)
  }
})

t.test('too few samples get no verdict', async t => {
  t.same(
    judgeGrowth(
      sampled(round => round, ROUNDS_MIN - 1),
      2
    ),
    { verdict: 'unknown', floors: [] }
  )
})
