/** The steps of `npm run sim -- size`, with enough members for partial probe sets. */
import t from 'tap'
import { runSize } from '../src/size/run.ts'

t.test('sixty whole nodes get through every step within its limit', async t => {
  const results = [...runSize(1, 60)]
  t.same(
    results.filter(({ isMet }) => !isMet),
    []
  )
  t.equal(results.at(-1)?.step, 'all have the same state')
})
