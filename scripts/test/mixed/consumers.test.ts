/** The checker of the consumers' run accepts what is promised, and nothing else. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { newLedger } from '../../../test/rig/clients/writers.ts'
import { ExpectedEvents, taskOrderErrors } from '../../../test/torture/consumers/checker.ts'
import { CONSUMER_BUGS } from '../../../test/torture/consumers/planted.ts'
import { mismatch, pathOf } from '../../mutants/mutant.ts'

const grant = { type: 'role-granted', payload: { role: 'till' } }
const event = (number: number, fence?: number) => ({ type: 'test.numbered', payload: { number, fence } })
const log = [
  grant,
  event(1),
  { ...grant, outcome: 'refused' as const },
  event(2, 1),
  grant,
  event(9, 1),
  event(1),
  event(3, 5)
]
const expected = new ExpectedEvents()
for (const [at, entry] of log.entries()) expected.add({ index: at + 1, ...entry })

t.test('a consumer must get the events that took effect, in order', async t => {
  for (const [got, promise, errors] of [
    [[1, 2, 3], 'exactly once', []],
    [[1, 2, 1, 2, 3], 'at least once', []],
    [[1, 2, 2], 'exactly once', ['it got event 2 twice']],
    [[1, 3, 2], 'at least once', ['it missed event 2, and went on with 3']],
    [[1, 2, 9], 'at least once', ['it got event 9 of a deposed holder']],
    [[1, 7], 'at least once', ['it got event 7, which is not in the log']]
  ] as const)
    t.strictSame(expected.deliveryErrors('it', got, promise), errors)
})

t.test('the log must agree with the answers to clients', async t => {
  const answers = {
    ...newLedger(),
    acknowledged: new Map([
      [1, 2],
      [4, 9]
    ]),
    refused: new Set([3, 5])
  }
  t.strictSame(expected.answerErrors(answers), [
    'event 4 was acknowledged at 9, and is not there',
    'the refused event 3 is logged'
  ])
})

t.test('a task may run again, but only a deposed holder may finish it after the next one', async t => {
  const errorsOf = (...runs: Array<[fence: number, number: number]>): string[] =>
    taskOrderErrors(runs.map(([fence, number]) => ({ fence, number })))
  t.strictSame(errorsOf([5, 1], [8, 1], [8, 2], [5, 1], [8, 3]), [])
  t.strictSame(errorsOf([5, 1], [5, 2], [5, 1]), ['task 1 ran after task 2'])
  t.strictSame(errorsOf([5, 1], [8, 3]), ['task 3 ran after task 1'])
})

t.test('the planted bugs fit the source', async t => {
  for (const bug of CONSUMER_BUGS)
    t.equal(mismatch(bug, readFileSync(join(import.meta.dirname, '../../..', pathOf(bug)), 'utf8')), null)
})
