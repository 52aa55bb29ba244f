/**
 * Goal: the kind index has the same resources as a scan of the table, in the same order.
 * Method: random histories; after each entry the index is compared with a scan, and at the end in a restored state.
 */
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import t from 'tap'
import { type Control, exportState, importState, resourcesOfKind, start } from '../../src/index.ts'
import { history, write } from '../fixtures/random-history.ts'

function matchesScan(control: Control): boolean {
  const scanned = Map.groupBy(control.resources.values(), ({ kind }) => kind)
  return (
    scanned.size === control.idsByKind.size &&
    [...scanned].every(
      ([kind, resources]) =>
        control.idsByKind.get(kind)?.size === resources.length &&
        isDeepStrictEqual(resourcesOfKind(control, kind), resources)
    )
  )
}

t.test('the resources of a kind are those that a scan finds, also in a restored state', async () => {
  await fc.assert(
    fc.property(history(), entries => {
      const control = start()
      for (const one of entries) {
        write(control, one)
        if (!matchesScan(control)) return false
      }
      const restored = importState(exportState(control))
      if ('code' in restored) throw new Error(restored.message)
      return matchesScan(restored)
    }),
    { numRuns: 2_000 }
  )
})
