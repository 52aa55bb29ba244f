/**
 * Goal: the child index has the same resources as a scan of the table, in the same order.
 * Method: random histories; after each entry every parent is looked up both ways, also in a restored state.
 */
import * as fc from 'fast-check'
import t from 'tap'
import { type Control, childrenOf, exportState, importState, start } from '../../src/index.ts'
import { history, write } from '../fixtures/random-history.ts'

function isRight(control: Control): boolean {
  const all = [...control.resources.values()]
  const parents = new Set([...all.map(({ parent }) => parent), ...control.members.keys(), ...control.children.keys()])
  parents.delete('')
  return [...parents].every(parent => {
    const found = childrenOf(control, parent).map(({ id }) => id)
    return (
      found.join() ===
      all
        .filter(one => one.parent === parent)
        .map(({ id }) => id)
        .join()
    )
  })
}

t.test('the children of a parent are those that a scan finds', async () => {
  await fc.assert(
    fc.property(history(), entries => {
      const control = start()
      return entries.every(one => {
        write(control, one)
        return isRight(control)
      })
    }),
    { numRuns: 200 }
  )
})

t.test('a restored state has the same child index', async () => {
  await fc.assert(
    fc.property(history(), entries => {
      const control = start()
      for (const one of entries) write(control, one)
      const restored = importState(exportState(control))
      if ('code' in restored) throw new Error(restored.message)
      const rows = ({ children }: Control): string =>
        JSON.stringify([...children].map(([id, set]) => [id, ...set]).sort())
      return isRight(restored) && rows(restored) === rows(control)
    }),
    { numRuns: 200 }
  )
})
