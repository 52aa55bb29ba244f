/** Which problems stop the update of a role. Method: a table of answers, with a simulated clock. */
import { setImmediate as tick } from 'node:timers/promises'
import t from 'tap'
import { type AskProblems, RegressionCheck } from '../../../src/roles/supervision/regression-check.ts'

type Answer = Awaited<ReturnType<AskProblems>>
const down = { type: 'down', object: 'site/a', severity: 'critical', cause: 'it is silent' } as const
const warning = { ...down, severity: 'warning' } as const
const WORSE = 'it has a new problem with site/a: it is silent'

/** The first answer is that of the old version, and the last one is repeated. */
const CASES: ReadonlyArray<readonly [title: string, answers: readonly Answer[], verdict: string]> = [
  ['a new critical problem stops the update', [[], [down]], WORSE],
  ['a warning that became critical stops the update', [[warning], [down]], WORSE],
  ['an old problem of another object is no excuse', [[{ ...down, object: 'site/b' }], [down]], WORSE],
  ['a role that falls silent stops the update', [[], null], 'it no longer tells its problems'],
  ['an old problem passes, also with another cause', [[down], [{ ...down, cause: 'it hangs' }]], ''],
  ['a new warning passes', [[], [warning]], ''],
  ['a problem that soon ends passes', [[], null, [down], [down], []], ''],
  ['nothing is worse than a version that did not answer', [null, [down]], '']
]

for (const [title, answers, expected] of CASES) {
  t.test(title, async t => {
    let asked = 0
    const check = new RegressionCheck(async () => answers[Math.min(asked++, answers.length - 1)] ?? null)
    let verdict: string | null = null
    for (let nowMs = 0; verdict === null; nowMs += 250) {
      await tick()
      verdict = check.problem(nowMs)
    }
    t.equal(verdict, expected)
  })
}
