/** Goal: two readings of a clock count as noise also when midnight lies between them. */
import t from 'tap'
import { areCloseTimes } from '../../src/shadow/comparison/shapes.ts'

for (const [one, other, areClose] of [
  ['23:59:59', '00:00:01', true],
  ['10:20', '10:21', true],
  ['10:20', '10:22', false],
  ['23:59:00', '00:00:01', false],
  ['2026-12-31T23:59:59Z', '2027-01-01T00:00:01Z', true],
  ['2026-12-30T12:00:00Z', '2026-12-31T12:00:00Z', false],
  ['2026-12-31T12:00:00Z', '2026-12-31T12:00:00+01:00', false],
  ['1970-01-01T12:00:00', '12:00:00', false]
] as const)
  t.equal(areCloseTimes(one, other, 5, 0), areClose, `${one} and ${other}`)
