/** `release`: a role cleans up when its node stops working for it, with the reason, and within its time limit. */
import t from 'tap'
import { harness } from '../../src/harness.ts'
import { greeter } from '../fixtures/roles.ts'

const recording = (calls: string[]) =>
  greeter({
    async reconcile(_, { signal }) {
      calls.push('reconcile')
      if (calls.length > 1) await new Promise(resolve => signal.addEventListener('abort', resolve))
    },
    release(reason, { fence }) {
      calls.push(`${reason} ${fence}`)
    }
  })

t.test('a role cleans up once its work has ended, and not after a crash', async t => {
  const calls: string[] = []
  const cluster = harness(recording(calls)).grant()
  await cluster.settled()
  cluster.restart()
  await cluster.revoke('removed')
  t.same(calls, ['reconcile', 'reconcile', 'removed 2'])
  await cluster.stop()
  t.equal(calls.length, 3, 'it has cleaned up already')
})

t.test('a role that lost the quorum cleans up again when it is removed', async t => {
  const calls: string[] = []
  const cluster = harness(recording(calls)).grant()
  await cluster.settled()
  await cluster.degrade(true)
  await cluster.revoke('removed')
  t.same(calls, ['reconcile', 'degraded 2', 'removed 2'])
  await cluster.stop()
})

t.test('a role that never worked cleans up nothing', async t => {
  const calls: string[] = []
  await harness(recording(calls)).revoke('removed')
  t.same(calls, [])
})

t.test('a time limit that is too long is refused', async t =>
  t.throws(() => greeter({ releaseMs: 60_000 }), { code: 'HIVE_ROLE_MANIFEST', message: /releaseMs.*20000/ })
)
