/** The verdict on a new revision: single cases, and how often it is wrong in seeded watches. */
import type { GroupFigures } from '@hivemind/contracts'
import t from 'tap'
import { judge } from '../../src/rollout/verdict.ts'
import { randomFrom } from '../model/model.ts'

const figures = (requests: number, errors = 0, ms = 20): GroupFigures => ({ requests, errors, medianMs: ms, p90Ms: ms })

t.test('a verdict follows from the requests, errors and times of both revisions', async t => {
  const cases = [
    ['idle', figures(0), figures(100)],
    ['quiet', figures(3), figures(100)],
    ['open', figures(20), figures(100)],
    ['good', figures(40), figures(100)],
    ['good', figures(40), figures(0)],
    ['open', figures(3, 3), figures(100)],
    ['failing', figures(5, 5), figures(100)],
    ['failing', figures(40, 8), figures(0)],
    ['good', figures(10_000, 300), figures(10_000)],
    ['good', figures(1_000, 210), figures(1_000, 200)],
    ['failing', figures(1_000, 400), figures(1_000, 200)],
    ['good', figures(100, 100), figures(100, 100)],
    ['slow', figures(40, 0, 200), figures(100)],
    ['open', figures(10, 0, 200), figures(100)],
    ['open', figures(40, 32, 200), figures(1_000, 800)],
    ['good', figures(40, 0, 60), figures(100)],
    ['good', figures(40, 0, 200), figures(10)]
  ] as const
  for (const [is, now, before] of cases) t.equal(judge(now, before).is, is, JSON.stringify([now, before]))
  t.same(
    [1, 50].map(open => judge(figures(0), figures(100), open).is),
    ['quiet', 'open'],
    'with open requests'
  )
})

/** Of 1,000 watches of 5 to 45 s, those that end with a rollback. */
function rollbacks(perSecond: number, share: number, usual: number): number {
  const random = randomFrom(1)
  const errorsIn = (requests: number, chance: number): number =>
    Array.from({ length: requests }, random).filter(value => value < chance).length
  const watch = (): boolean => {
    const before = figures(60 * perSecond, errorsIn(60 * perSecond, usual))
    for (let [second, errors] = [1, 0]; second <= 45; second++) {
      errors += errorsIn(perSecond, share)
      const { is } = judge(figures(second * perSecond, errors), before)
      if (is === 'failing' || (is === 'good' && second >= 5)) return is === 'failing'
    }
    return false
  }
  return Array.from({ length: 1_000 }, watch).filter(Boolean).length
}

t.test('a revision that is as good as the one before is rolled back in at most 5 of 1,000 watches', async t => {
  for (const perSecond of [1, 5, 20])
    for (const usual of [0.01, 0.1]) {
      const count = rollbacks(perSecond, usual, usual)
      t.ok(count <= 5, `${perSecond} a second, of which ${usual} fail: ${count}`)
    }
})

t.test('a revision that fails a fifth of its requests is rolled back in at least 990 of 1,000 watches', async t => {
  for (const perSecond of [2, 5, 20]) {
    const count = rollbacks(perSecond, 0.2, 0)
    t.ok(count >= 990, `${perSecond} a second: ${count}`)
  }
})
