/** Goal: the decisions of a consumer, as tables. A position is written as its index and what the log says about it. */
import { type Index, index } from '@hivemind/base'
import type { Checkpoint } from '@hivemind/control'
import t from 'tap'
import {
  batchLimit,
  checkpointDelayMs,
  type PositionStatus,
  positionToCheck,
  setbackOf,
  startOf
} from '../../../src/roles/consumers/decisions.ts'

const checkpoint = (applied: string | null, scanned: number | null, movedIndex = 5): Checkpoint => ({
  applied,
  scanned: scanned as Index | null,
  movedIndex: index(movedIndex)
})

const STARTS = `
  case                                  | start | checkpoint   | scanned | store        | move | result
  it is new                             | 5     | -            | 5       | -            | -    | 5
  it asks for the oldest event          | -     | -            | -       | -            | -    | oldest
  the store agrees                      | 5     | 10 kept      | 20      | 10 kept      | -    | 20
  the last event is long compacted      | 5     | 10 compacted | 20      | 10 compacted | -    | 20
  a lost position was skipped           | 5     | 60 lost      | 50      | 60 lost      | -    | 50
  the store is ahead                    | 5     | 10 kept      | 20      | 30 kept      | -    | 30
  the store has gone back               | 5     | 10 kept      | 20      | 8 kept       | -    | 8
  the store has gone back too far       | 5     | 10 kept      | 20      | 8 compacted  | -    | compacted, to null
  the store was reset                   | 5     | 10 kept      | 20      | -            | -    | 5
  the first restore lost the position   | 5     | 10 kept      | 20      | 60 lost      | -    | lost, to 40
  the second restore lost it            | 5     | 10 kept      | 45      | 60 lost      | -    | lost, to 50
  a move goes on                        | 5     | 10 kept      | 20      | 10 kept      | 25   | 25
  a move goes back to skipped events    | 5     | 10 kept      | 20      | 10 kept      | 15   | 15
  the store is beyond the move          | 5     | 10 kept      | 20      | 30 kept      | 25   | 30
  a move leaves a lost position         | 5     | 10 kept      | 20      | 60 lost      | 40   | 40
  it has no store                       | 5     | 10 kept      | 20      | none         | -    | 20
  it has no store, and is moved back    | 5     | 10 kept      | 20      | none         | 2    | 2
  a local checkpoint lost only its scan | 5     | 10 kept      | -       | none         | -    | 10
  a local checkpoint lost its event     | 5     | 60 lost      | -       | none         | -    | lost, to 50
`

t.test('a consumer goes on where its store, its checkpoint and the last move say', async t => {
  const indexIn = (cell?: string | null): Index | null => (cell ? index(Number.parseInt(cell, 10)) : null)
  for (const line of STARTS.trim().split('\n').slice(1)) {
    const [title, start, applied = null, scanned, store = null, move, result] = line
      .split('|')
      .map(cell => (cell.trim() === '-' ? null : cell.trim()))
    const record = {
      start: indexIn(start),
      movedIndex: index(move ? 70 : 5),
      target: indexIn(move),
      recoveries: [index(40), index(50)]
    }
    const resumes = store !== 'none'
    const positions = {
      record,
      resumes,
      checkpoint: checkpoint(applied, indexIn(scanned)),
      applied: resumes ? store : applied
    }
    const checked = positionToCheck(positions)
    const status = checked === null ? null : { state: checked.split(' ')[1], index: indexIn(checked), error: '' }
    const found = startOf(positions, status as PositionStatus | null)
    t.equal(typeof found === 'object' ? `${found.state}, to ${found.skipTo}` : String(found), result, title ?? '')
  }
})

t.test('a batch that fails is narrowed, and only a single event is blamed', async t => {
  for (const [indexes, failure, expected] of [
    [[4, 6, 9], { type: 'failed' }, [2, 'failing', null]],
    [[4, 6, 9], { type: 'crashed' }, [1, 'failing', null]],
    [[4], { type: 'failed' }, [1, 'failing', 4]],
    [[4, 6, 9], { type: 'invalid', offset: 2 }, [2, undefined, undefined]],
    [[4, 6, 9], { type: 'invalid', offset: 0 }, [1, 'invalid', 4]]
  ] as const) {
    const { narrowing, obstacle } = setbackOf(indexes, { ...failure, error: 'no' })
    t.strictSame([batchLimit(narrowing, 3), obstacle?.state, obstacle?.skipTo], expected)
    t.equal(batchLimit(narrowing, 9), 1_000)
  }
})

t.test('a checkpoint follows an event, a move, or a thousand ignored entries', async t => {
  const written = checkpoint('10', 20)
  const later = [checkpoint('10', 1_019), checkpoint('10', 1_020), checkpoint('21', 21), checkpoint('10', 20, 30)]
  t.strictSame(
    later.map(present => checkpointDelayMs(written, present)),
    [null, 3_000, 3_000, 0]
  )
  t.equal(checkpointDelayMs(checkpoint(null, null), checkpoint(null, 0)), 0)
  t.equal(checkpointDelayMs(checkpoint(null, 5), checkpoint('10', 10)), 0, 'the first applied event is written at once')
})
