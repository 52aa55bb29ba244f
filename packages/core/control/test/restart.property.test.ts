/**
 * A node that starts from a snapshot behaves exactly like one that has applied every entry.
 *
 * Method: random histories with a snapshot at a random place. Later entries are applied to the state and to the
 * restored one. Results and states must be equal, including the order in which records are dropped.
 */
import * as fc from 'fast-check'
import t from 'tap'
import { exportState, importState } from '../src/index.ts'
import { history, textOf, write, writeAll } from './fixtures/random-history.ts'

t.test('entries have the same results with and without a snapshot', async () => {
  await fc.assert(
    fc.property(history(), fc.nat(), (entries, cut) => {
      const at = cut % (entries.length + 1)
      const straight = writeAll(entries.slice(0, at))
      const restarted = importState(JSON.parse(JSON.stringify(exportState(straight))))
      if ('code' in restarted) throw new Error(restarted.message)
      return entries.slice(at).every(one => {
        const said = JSON.stringify(write(restarted, one))
        return said === JSON.stringify(write(straight, one)) && textOf(restarted) === textOf(straight)
      })
    }),
    { numRuns: 200 }
  )
})

t.test('later entries do not change a snapshot', async () => {
  await fc.assert(
    fc.property(history(30), history(30), (before, after) => {
      const control = writeAll(before)
      const snapshot = exportState(control)
      const then = JSON.stringify(snapshot)
      writeAll(after, control)
      return JSON.stringify(snapshot) === then
    }),
    { numRuns: 100 }
  )
})
