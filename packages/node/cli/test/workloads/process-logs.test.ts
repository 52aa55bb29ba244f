/** `process logs -f` polls for lines and prints each one once. */
import t from 'tap'
import { overlap } from '../../src/commands/workloads/process/commands.ts'

t.test('overlap finds the first new line', async t => {
  t.equal(overlap([], ['a', 'b']), 0)
  t.equal(overlap(['a', 'b'], ['a', 'b']), 2)
  t.equal(overlap(['a', 'b'], ['a', 'b', 'c']), 2)
  t.equal(overlap(['a', 'b', 'c'], ['b', 'c', 'd']), 2, 'older lines were dropped')
  t.equal(overlap(['a', 'b'], ['c', 'd']), 0)
  t.equal(overlap(['x', 'x'], ['x', 'x', 'x']), 2, 'repeated lines count')
})
