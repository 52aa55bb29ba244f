/**
 * Goal: a stopped leader is replaced; when it continues, it serves no stale read and knows that it is no longer leader.
 * Method: SIGSTOP; reads wait in its socket while others write; SIGCONT.
 */
import t from 'tap'
import { Cleanup } from '../rig/index.ts'
import { stopLeader, threeVoters } from '../torture/core/stopped-leader.ts'

const cleanup = new Cleanup()
t.teardown(() => cleanup.run())

t.test('a stopped leader is replaced, and serves no stale read when it continues', async t => {
  const cluster = await threeVoters(cleanup)
  t.teardown(() => cluster.site.stop())
  for (const first of [0, 1_000]) t.same((await stopLeader(cluster, first)).wrong, [])
  t.ok(cluster.ledger.acknowledged.size >= 140)
})
