/**
 * The incremental hash equals the hash computed from scratch, after every entry of random histories.
 */
import { fingerprintText } from '@hivemind/base'
import * as fc from 'fast-check'
import t from 'tap'
import { recomputeHash, start } from '../src/index.ts'
import { history, write } from './fixtures/random-history.ts'

t.test('the incremental hash is correct after every entry', async () => {
  await fc.assert(
    fc.property(history(), entries => {
      const control = start()
      return entries.every(one => {
        write(control, one)
        return fingerprintText(control.hash) === fingerprintText(recomputeHash(control))
      })
    }),
    { numRuns: 300 }
  )
})
