/**
 * Goal: the count of a proxy never goes back when its ledger does, and no byte counts twice. Method: the journal of a
 * proxy in a directory, and the code of the role accounts in a model.
 *
 * Roles: ssh-proxy.
 */
import { rmSync, writeFileSync } from 'node:fs'
import t, { type Test } from 'tap'
import { usageFacts } from '../../packages/roles/ssh-proxy/src/shared/accounting.ts'
import { type KeptCount, keptFacts } from '../../packages/roles/ssh-proxy/src/shared/kept-counts.ts'
import { Accounting, sessionFile } from '../../packages/roles/ssh-proxy/src/ssh-proxy/accounting/journal.ts'
import { DAY_MS, HOUR_MS, UsageModel } from './usage-model.ts'

const USER = 'customer-1000'

/** A proxy that has saved 2 bytes, and has then reported 73 without saving them. */
async function afterLoss(t: Test, start = '2030-01-16T12:00Z') {
  t.chdir(t.testdir({ accounting: {} }))
  const model = new UsageModel(t, { proxies: 1, users: 1, start })
  const node = model.members[0]?.id ?? ''
  let accounting = new Accounting()
  const proxy = {
    model,
    node,
    kept: [] as readonly KeptCount[],
    session: (id: string, bytes: number) =>
      writeFileSync(sessionFile(id), `${JSON.stringify({ user: USER, bytes })}\n`),
    total: (month = '2030-01') => model.view.usage.bytesByNode(month, USER).get(node),
    save: async () => await accounting.save(),
    restore: () => accounting.restore(proxy.kept, model.now, new Map()),
    restart() {
      accounting = new Accounting()
    },
    async report() {
      model.now += 1_000
      const ledger = await accounting.count({ node, isHeard: true }, new Set([USER]), model.now, () => {})
      model.publish([node], usageFacts(ledger, model.now))
      proxy.kept = model.view.usage.takeKept()?.counts ?? proxy.kept
    }
  }
  proxy.session('first', 2)
  await proxy.report()
  await proxy.save()
  await model.work()
  proxy.session('long', 71)
  await proxy.report()
  proxy.restart()
  return proxy
}

t.test('the count stays, and traffic since the start is added on top of it once', async t => {
  const proxy = await afterLoss(t)
  rmSync(sessionFile('long'))
  await proxy.report()
  t.equal(proxy.total(), 73)
  proxy.session('new', 5)
  await proxy.report()
  t.equal(proxy.total(), 73)
  t.same([proxy.restore(), proxy.restore()], [71, 0])
  await proxy.report()
  await proxy.save()
  t.same([proxy.total(), proxy.kept], [78, []])
  proxy.restart()
  proxy.model.restart()
  await proxy.report()
  t.equal(proxy.total(), 78)
})

t.test('what the journal can still tell is not added again', async t => {
  const proxy = await afterLoss(t)
  proxy.session('long', 40)
  await proxy.report()
  t.equal(proxy.restore(), 31)
  await proxy.report()
  t.equal(proxy.total(), 73)
})

t.test('a new holder restores a deleted ledger from the log, and each month keeps its traffic', async t => {
  const proxy = await afterLoss(t, '2030-01-31T12:00Z')
  proxy.model.now += HOUR_MS
  await proxy.model.work()
  for (const file of ['usage.json', sessionFile('long')]) rmSync(file)
  proxy.model.now += DAY_MS
  await proxy.report()
  proxy.kept = []
  proxy.model.restart()
  proxy.session('new', 5)
  await proxy.report()
  proxy.restore()
  await proxy.report()
  await proxy.save()
  t.same([proxy.total(), proxy.total('2030-02')], [73, 5])
})

t.test('a holder that hears a report late doubles nothing', async t => {
  const proxy = await afterLoss(t)
  await proxy.report()
  proxy.session('new', 5)
  await proxy.report()
  proxy.model.publish([proxy.node], { [USER]: { bytes: 73, days: { '2030-01-16': 73 } } })
  proxy.kept = proxy.model.view.usage.takeKept()?.counts ?? []
  t.same([proxy.kept.length, proxy.restore(), proxy.total()], [1, 0, 78])
})

t.test('a proxy that never takes its counts leaves room in the topic for others', async t => {
  const countOf = (node: string, user: string): KeptCount => ({ node, user, bytes: 1, days: { '2030-01-16': 1 } })
  const facts = keptFacts([Array.from({ length: 5_000 }, (_, at) => countOf('a', `u${at}`)), [countOf('b', 'ada')]])
  t.ok(facts.counts.some(({ node }) => node === 'b'))
  t.ok(JSON.stringify(facts).length < 32 * 1_024)
})
