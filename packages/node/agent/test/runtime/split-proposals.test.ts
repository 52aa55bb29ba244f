/** Goal: splitting a proposal neither writes a draft twice nor hides that a part of it was written. */
import { type ErrorDetails, epoch, index, term } from '@hivemind/base'
import { errorFromCode } from '@hivemind/control'
import type { Answer, ProposeResult } from '@hivemind/kernel'
import t from 'tap'
import { draftOf } from '../../src/calls/drafts.ts'
import { isOversized, proposeInHalves } from '../../src/runtime/split-proposals.ts'

const drafts = [1, 2, 3].map(payload => draftOf('event-appended', { event: 'tick', payload }, { reason: '' }))
const applied: ProposeResult = { type: 'applied', index: index(5), term: term(1), epoch: epoch(1), txid: 'aa' }
const busy = { type: 'refused', error: errorFromCode('HIVE_BUSY', 'for the test') } as const
const answering = (...answers: Answer[]) => ({
  request: async () => answers.shift() ?? Promise.reject(new Error('no more'))
})

t.test('a refusal of the first half ends the proposal', async t => {
  t.strictSame(await proposeInHalves(answering(busy), drafts, Infinity), busy)
})

t.test('a refusal of the second half leaves the results of the first', async t => {
  const node = answering({ type: 'proposed', results: [applied, applied] }, busy)
  t.strictSame(await proposeInHalves(node, drafts, Infinity), { type: 'proposed', results: [applied, applied, busy] })
})

t.test('a single draft is not split, and neither are drafts that an earlier leader may have', async t => {
  const isSplit = (count: number, changed: ErrorDetails['changed']): boolean =>
    isOversized(
      { type: 'propose', drafts: drafts.slice(0, count) },
      { type: 'refused', error: { ...busy.error, code: 'HIVE_WIRE_TOO_LARGE', changed } }
    )
  t.strictSame([isSplit(2, 'no'), isSplit(1, 'no'), isSplit(2, 'unknown')], [true, false, false])
})
