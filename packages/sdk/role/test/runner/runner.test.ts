/** The runner: one `reconcile` at a time, retries after a failure, and no writes after the fence was revoked. */
import t from 'tap'
import { harness } from '../../src/harness.ts'
import { greeter, site } from '../fixtures/roles.ts'

const facts = (cluster: ReturnType<typeof harness>): unknown[] => cluster.written.map(({ fact }) => fact.body)

t.test('only a changed view is reconciled', async t => {
  const cluster = harness(greeter()).apply({ resources: [site('a')] })
  await cluster.settled()
  t.equal(cluster.reconciled, 0, 'the role is not granted yet')
  cluster.grant()
  await cluster.settled()
  t.same(facts(cluster), [{ event: 'greeted', payload: 'a' }])
  cluster.apply({ members: [{ id: 'x', name: 'x', addresses: [], reachable: true }] })
  await cluster.settled()
  t.equal(cluster.reconciled, 1)
  cluster.apply({ resources: [site('a'), site('b')] })
  await cluster.settled()
  t.equal(cluster.written.length, 2)
  await cluster.stop()
})

t.test('a failed reconcile is retried until it succeeds', async t => {
  const cluster = harness(greeter()).refuseWith({ code: 'HIVE_BUSY', message: 'later' })
  cluster.apply({ resources: [site('a')] }).grant()
  while (cluster.failures.length < 3) await new Promise(resolve => setImmediate(resolve))
  t.equal(cluster.reconciled, 0)
  cluster.refuseWith(null)
  await cluster.settled()
  t.equal(cluster.reconciled, 1)
  await cluster.stop()
})

t.test('a role that is revoked while it writes stops, and writes nothing more', async t => {
  let notifyStarted = (): void => {}
  const started = new Promise<void>(resolve => {
    notifyStarted = resolve
  })
  const role = greeter({
    async reconcile(_names, { signal, propose }) {
      notifyStarted()
      await new Promise<void>(resolve => signal.addEventListener('abort', () => resolve()))
      await propose({ type: 'event-appended', body: { event: 'greeted', payload: 'late' } })
    }
  })
  const cluster = harness(role)
    .apply({ resources: [site('a')] })
    .grant()
  await started
  await cluster.revoke()
  t.same([cluster.written, cluster.refused, cluster.reconciled], [[], [], 0])
  await cluster.stop()
})

t.test('under a new fence the same view is reconciled again', async t => {
  const cluster = harness(greeter())
    .apply({ resources: [site('a')] })
    .grant()
  await cluster.settled()
  const first = cluster.written[0]?.fence ?? 0
  await cluster.revoke()
  cluster.grant()
  await cluster.settled()
  t.equal(cluster.reconciled, 2)
  cluster.apply({ resources: [site('b')] })
  await cluster.settled()
  t.ok((cluster.written.at(-1)?.fence ?? 0) > first)
  await cluster.stop()
})

t.test('a select that throws is reported as a failure, and runs again with the next state', async t => {
  const role = greeter({
    select({ resources }) {
      if (resources.length > 1) throw new Error('two are too many')
      return resources.map(({ name }) => name)
    }
  })
  const cluster = harness(role)
    .apply({ resources: [site('a'), site('b')] })
    .grant()
  t.same(cluster.failures, ['two are too many'])
  cluster.apply({ resources: [site('b')] })
  await cluster.settled()
  t.same(facts(cluster), [{ event: 'greeted', payload: 'b' }])
  await cluster.stop()
})

t.test("the configuration is checked against the role's schema", async t => {
  t.same(harness(greeter()).config, { greeting: 'hello' })
  t.throws(() => harness(greeter(), { config: { greeting: 7 } }), { code: 'HIVE_ROLE_CONFIG', message: /greeting/ })
})

t.test('an invalid manifest is reported with its field', async t => {
  for (const over of [
    { name: 'Wrong' },
    { version: '1' },
    { performs: ['dns'] },
    { holders: 0 },
    { watches: { all: true } },
    { memoryMiB: 16 },
    { memoryMiB: 1e9 },
    { nice: -5 },
    { nice: 1.5 }
  ]) {
    t.throws(() => greeter(over as never), { code: 'HIVE_ROLE_MANIFEST' }, JSON.stringify(over))
  }
})

for (const [holders, goesOn] of [
  ['every', true],
  ['one', false]
] as const) {
  t.test(`the work of a role for ${holders} node ${goesOn ? 'goes on' : 'ends'} under a new fence`, async t => {
    let greet: (() => Promise<unknown>) | undefined
    const cluster = harness(
      greeter({
        holders,
        reconcile(_names, { propose }) {
          greet ??= async () => await propose({ type: 'event-appended', body: { event: 'greeted', payload: 'late' } })
        }
      })
    )
    await cluster.grant().settled()
    await cluster.grant().settled()
    t.same(
      [
        await greet?.().then(
          () => true,
          () => false
        ),
        cluster.reconciled
      ],
      [goesOn, 2]
    )
    await cluster.stop()
  })
}
