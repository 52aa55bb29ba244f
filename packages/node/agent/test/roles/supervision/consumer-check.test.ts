/** Which consumers stop the update of a role. Method: a table of their states over time, with a simulated clock. */
import t from 'tap'
import { ConsumerCheck } from '../../../src/roles/supervision/consumer-check.ts'

type Observed = Parameters<ConsumerCheck['problem']>[0][number]

const idle: Observed = { name: 'orders', state: 'running', position: '5', index: 6, lag: 0, entry: null, error: '' }
const behind = { ...idle, lag: 3 }
const halfway = { ...idle, position: '7', index: 7, lag: 2 }
const done = { ...idle, position: '9', index: 9 }
const starting = { ...idle, state: 'starting' } as const
const failing = { ...behind, state: 'failing', entry: 7, error: 'no such column' } as const
const renamed = { ...failing, name: 'sales' }
const FAILS = 'its consumer orders fails at entry 7: no such column after 10 s'

/** The new version has one of the states each second, and stays in the last one. */
const CASES: ReadonlyArray<readonly [title: string, before: Observed[], after: Observed[][], verdict: string]> = [
  ['a consumer that fails only in the new version stops the update', [idle], [[starting], [failing]], FAILS],
  ['a schema that rejects an event stops the update', [idle], [[{ ...failing, state: 'invalid' }]], FAILS],
  ['a new consumer that fails stops the update', [], [[failing]], FAILS],
  ['a successor is judged once it has taken over', [], [[{ ...idle, state: 'pending' }], [failing]], FAILS],
  ['an event that arrives just after the start counts', [idle], [[idle], [idle], [failing]], FAILS],
  ['all waiting events count, not only the first', [idle], [[behind], [halfway], [failing]], FAILS],
  ['another stuck consumer is no excuse', [idle, renamed], [[failing, renamed]], FAILS],
  ['a consumer that was stuck before passes', [failing], [[failing]], 'passes after 0 s'],
  ['a stuck consumer passes under a new name', [failing], [[renamed]], 'passes after 0 s'],
  ['a consumer that waits for an admin passes', [idle], [[{ ...idle, state: 'unconfirmed' }]], 'passes after 0 s'],
  ['a consumer passes once it has applied the waiting events', [idle], [[behind], [done]], 'passes after 1 s'],
  ['a failure that soon ends passes', [idle], [[behind], [failing], [failing], [done]], 'passes after 3 s'],
  ['an idle consumer passes soon', [idle], [[idle]], 'passes after 2 s'],
  ['a long backlog does not hold up the update', [idle], [[behind], [halfway]], 'passes after 10 s'],
  ['a role without consumers is not delayed', [], [[]], 'passes after 0 s']
]

for (const [title, before, after, expected] of CASES) {
  t.test(title, async t => {
    const check = new ConsumerCheck(before)
    for (let second = 0; ; second++) {
      const verdict = check.problem(after[Math.min(second, after.length - 1)] ?? [], second * 1_000)
      if (verdict !== null) return void t.equal(`${verdict || 'passes'} after ${second} s`, expected)
    }
  })
}
