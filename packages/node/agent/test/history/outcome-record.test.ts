/** Goal: the record never gives an entry a wrong outcome. Method: seeded histories, compared with a plain list. */
import { errorOf } from '@hivemind/api/internal'
import { epoch, index, term } from '@hivemind/base'
import * as fc from 'fast-check'
import t from 'tap'
import {
  type EntryOutcome,
  OUTCOMES_BYTES_MAX,
  OutcomeRecord,
  RUNS_MAX,
  readOutcomes
} from '../../src/history/outcome-record.ts'
import { positionOf, readPosition } from '../../src/history/position.ts'

const ERROR = errorOf('HIVE_API_FORBIDDEN', 'fenced')
const FIRST = { index: index(1), term: term(1), epoch: epoch(1), code: '' }
const RUNS = { seed: 1, numRuns: 300 }

function add(record: OutcomeRecord, at: number, outcome: EntryOutcome | null): void {
  const repeats = outcome === 'repeated' ? FIRST : null
  record.add({ index: index(at), error: outcome === 'refused' ? ERROR : null, repeats })
}

t.test('a record that is filled and trimmed knows what either node has applied', async t => {
  const outcome = fc.constantFrom<EntryOutcome | null>(null, 'refused', 'repeated')
  const history = fc.array(fc.record({ outcome, here: fc.boolean(), there: fc.boolean() }), { minLength: 12 })
  const property = fc.property(history, fc.nat(8), fc.nat(30), (entries, first, sent) => {
    const own = new OutcomeRecord()
    const other = new OutcomeRecord()
    for (const [nth, { outcome, here, there }] of entries.entries()) {
      if (here) add(own, nth + 1, outcome)
      if (there) add(other, nth + 1, outcome)
    }
    own.skipTo(entries.length)
    own.fill(other.through(sent))
    own.forgetBefore(first)
    const copy = new OutcomeRecord(readOutcomes(JSON.parse(JSON.stringify(own.through(99)))) ?? undefined)
    return entries.every(({ outcome, here, there }, nth) => {
      const isKnown = nth + 1 >= first && (here || (there && nth < sent))
      return copy.outcomeOf(nth + 1) === (isKnown ? outcome : 'unknown')
    })
  })
  await t.resolves(fc.assert(property, RUNS))
})

t.test('a full record turns its oldest part into a gap', async t => {
  const record = new OutcomeRecord()
  const base = 10 ** 14
  for (let nth = 1; nth <= 2 * RUNS_MAX + 2; nth++) add(record, base + nth, nth % 2 === 0 ? 'repeated' : null)
  t.strictSame(
    [1, 2, 2 * RUNS_MAX].map(nth => record.outcomeOf(base + nth)),
    ['unknown', 'unknown', 'repeated']
  )
  t.ok(JSON.stringify(record.through(2 * base)).length < OUTCOMES_BYTES_MAX)
})

t.test('a malformed record is refused', async t => {
  const refused = [3, 3, 'refused']
  for (const runs of [null, [null], [[2, 1, 'refused']], [[1, 1, 'x']], [[1, 6, 'refused']], [refused, refused]])
    t.equal(readOutcomes({ through: 5, runs }), null, JSON.stringify(runs))
})

t.test('a position is read back, but not with anything behind it', async t => {
  const property = fc.property(fc.nat(), fc.string({ minLength: 1 }), (at, more) => {
    const position = positionOf(at, '0f'.repeat(32))
    return readPosition(position)?.index === at && readPosition(position + more) === null
  })
  await t.resolves(fc.assert(property, RUNS))
})
