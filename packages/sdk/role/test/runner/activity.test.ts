/** What counts as the progress of `reconcile`. */
import t from 'tap'
import { stallLimitOf } from '../../src/manifest/process-limits.ts'
import { ActivityCounter } from '../../src/runner/activity.ts'
import type { RunnerHost } from '../../src/runner/host.ts'

const HOST = { propose: async () => ({ index: 1, term: 1, epoch: 1 }) } as unknown as RunnerHost
const remove = async (host: RunnerHost, id: string): Promise<unknown> =>
  await host.propose({ type: 'resource-removed', body: { id, from: 1 } }, 1, '')

t.test('only the first write of each resource is progress', async t => {
  const counter = new ActivityCounter()
  const { host } = counter.begin(HOST)
  for (const id of ['R1', 'R2', 'R1', 'R1']) await remove(host, id)
  t.strictSame(counter.present, { step: 3, writingCalls: 0 })
  counter.end()
  t.strictSame(counter.present, { step: null, writingCalls: 1 })
})

t.test('the background work of an earlier call counts for nothing', async t => {
  const counter = new ActivityCounter()
  const earlier = counter.begin(HOST)
  counter.end()
  counter.begin(HOST)
  earlier.progress()
  await remove(earlier.host, 'R1')
  t.equal(counter.present.step, 2)
  counter.end()
  t.equal(counter.present.writingCalls, 0)
})

t.test('a limit in seconds is refused', async t => {
  t.throws(() => stallLimitOf(120), { code: 'HIVE_ROLE_MANIFEST', message: /stallMs: expected .* from 5000 to/ })
})
