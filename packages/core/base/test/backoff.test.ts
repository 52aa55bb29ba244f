/** Exponential backoff. */
import t from 'tap'
import { backoffMs } from '../src/backoff.ts'

t.test('the delay doubles with each failure, up to its limit', async t => {
  t.same(
    [0, 1, 2, 3, 4, 5_000].map(failures => backoffMs(failures, 100, 500)),
    [100, 100, 200, 400, 500, 500]
  )
  t.equal(backoffMs(5_000, 0, 500), 0)
})
