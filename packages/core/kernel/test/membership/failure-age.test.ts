/** The time after which unreachable members are removed. */
import t from 'tap'
import { unreachableTicks, updateFailureAges } from '../../src/membership/failure-age.ts'

t.test('the absence of a member that is shut out counts only from its approval', async t => {
  const failure = { id: 'd', index: 5, returned: null }
  const observing = { knownFailures: new Map() }
  const ages = [{}, {}, { shutOutEpoch: 2 }, { shutOutEpoch: 2 }, {}, {}].map((member, tick) => {
    const control = { members: new Map([['d', member]]), failures: new Map([['d', failure]]) }
    const kernel = { control, observing, tick } as never
    updateFailureAges(kernel)
    return unreachableTicks(kernel, failure as never)
  })
  t.strictSame(ages, [0, 1, 0, 0, 0, 1])
})
