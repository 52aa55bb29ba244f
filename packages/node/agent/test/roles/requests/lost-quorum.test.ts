/** Without a quorum, the command of a role is refused as early and as clearly as any other. */
import t from 'tap'
import { detailsOf } from '../../../src/roles/process/pending-calls.ts'
import { RoleReach } from '../../../src/roles/reach/role-reach.ts'
import { FakeNode } from '../../http/fixtures/fake-node.ts'

t.test('a write that a role could not make keeps the exit code and the advice of its error', async t => {
  const { exit, retry, hint } = detailsOf({ code: 'HIVE_DEGRADED', message: 'no leader has a quorum' })
  t.strictSame([exit, retry, hint], [7, 'yes', 'Start the missing voters (hivemind cp peers), then try again.'])
})

t.test('an ask waits for a new holder only until the quorum is lost', async t => {
  const control = { ...new FakeNode().control(), roles: new Map([['shop', { id: 'shop', holders: 1 }]]) }
  let misses = 0
  const reach = new RoleReach({ self: 'a', control: () => control, hasLostQuorum: () => misses === 1 } as never)
  const ask = { role: 'shop', ask: 'sell' }
  const asked = reach.askSoon('shop', 'role-ask', ask, 60_000, new AbortController().signal, () => {
    misses++
  })
  await t.rejects(asked.next(), { code: 'HIVE_ROLE_ELSEWHERE' })
  t.equal(misses, 1)
})
