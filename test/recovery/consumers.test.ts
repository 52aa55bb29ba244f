/**
 * Goal: after `backup restore` and after `recover`, a consumer with a store waits for an admin. A position that
 * survived then continues without a gap, although the store has a higher fence, and a lost one stops, although the new
 * log has outgrown it. Method: real agents, at which the test types the remedies of the problems.
 */
import t, { type Test } from 'tap'
import { Ledger, order, stopAgent, typeAt } from '../rig/fixtures/roles/ledger.ts'
import { expectOk, run, type Site, startSite, until } from '../rig/index.ts'

interface Loss {
  /** Keep the history up to here. */
  readonly keep: () => Promise<unknown>
  /** Go on from the kept history, on the node `n`. */
  readonly goBack: () => Promise<void>
  /** Runs once the roles are on that node. */
  readonly afterwards?: () => Promise<unknown>
}

async function remedyOf(site: Site, type: string, { name }: Ledger): Promise<string> {
  return await until(`${type} of ${name}`, async () => {
    const { items } = await site.node('n').client.call('problem-list')
    const problem = items.find(one => one.type === type && one.object.startsWith(`role/${name}`))
    const seek = /hivemind (role seek [\w -]+)/.exec(problem?.remedy ?? '')?.[1]
    return seek && `${seek.trim()} --yes`
  })
}

async function problemTypesOf(site: Site, { name }: Ledger): Promise<readonly string[]> {
  const { items } = await site.node('n').client.call('problem-list')
  return items.filter(({ object }) => object === `role/${name}/orders`).map(({ type }) => type)
}

async function loseHistory(t: Test, site: Site, { keep, goBack, afterwards }: Loss): Promise<void> {
  const type = async (node: string, line: string) => expectOk(await typeAt(site, node, line))
  const kept = new Ledger(site.directory, 'kept')
  const lost = new Ledger(site.directory, 'lost')
  for (const { source } of [kept, lost]) await type('a', `role enable ${source} --on a`)
  await order(site, 'a', 1, 2)
  for (const ledger of [kept, lost]) await ledger.through(2)
  await keep()

  const fill = async (node: string) => (await site.node(node).client.log.append({ type: 'fill', payload: 0 })).index
  for (let count = 0; count < 50; count++) await fill('a')
  const firstFence = kept.store().fence
  await type('a', 'role disable kept --yes')
  await type('a', `role enable ${kept.source} --on a`)
  await until('a higher fence', () => kept.store().fence > firstFence)
  await type('a', 'role disable kept --yes')
  const lostIndex = await order(site, 'a', 3)
  await lost.through(3)
  const before = kept.store()
  await goBack()

  await until('a leader', async () => (await site.node('n').client.status()).leader)
  for (const { name } of [kept, lost]) await type('n', `node add n --role ${name}`)
  await afterwards?.()
  await order(site, 'n', 4)
  while ((await fill('n')) <= lostIndex);
  await order(site, 'n', 5)
  t.same([...new Set(await kept.through(5, 'copies'))], [1, 2, 4, 5], 'a consumer without a store does not wait')
  const confirmation = await remedyOf(site, 'consumer-unconfirmed', kept)
  t.same(kept.store(), before, 'a drill leaves the store alone')
  await type('n', confirmation)
  t.same(await kept.through(5), [1, 2, 4, 5])
  t.ok(kept.store().fence < before.fence, 'the fence has gone back')

  const confirmed = await typeAt(site, 'n', await remedyOf(site, 'consumer-unconfirmed', lost))
  t.match(confirmed, { code: 10, stdout: 'another history' })
  t.notOk((await problemTypesOf(site, lost)).includes('consumer-unconfirmed'), 'it waits for no admin any more')
  const skip = await remedyOf(site, 'consumer-stopped', lost)
  t.match(confirmed.stdout, `hivemind ${skip}`, 'the failed seek has named the remedy')
  t.strictSame(await problemTypesOf(site, lost), ['consumer-stopped'])
  t.same(lost.store().numbers, [1, 2, 3])
  await type('n', skip)
  t.strictSame(await problemTypesOf(site, lost), [])
  t.same(await lost.through(5), [1, 2, 3, 4, 5])
}

t.test('consumers miss no event of a restored cluster', async t => {
  const site = await startSite({ t })
  const file = site.path('cluster.hivebak')
  await loseHistory(t, site, {
    keep: async () => expectOk(await site.a.try('backup save', file)),
    async goBack() {
      await site.a.kill()
      const { address } = await site.add('n')
      await site.node('n').run('backup restore', file, '--name', 'n', '--listen', address)
      await site.node('n').start()
    },
    // Without the hold, this is a cluster that an earlier release has restored.
    afterwards: async () => await site.node('n').run('resource remove hivemind-hold/restore --yes')
  })
})

t.test('consumers miss no event of a cluster that was recovered from a node that lagged', async t => {
  const site = await startSite({ t, nodes: 'ab' })
  const { dataDir } = await site.join('n', 'a', ['--voter'])
  await loseHistory(t, site, {
    keep: async () => await stopAgent(site, 'n'),
    async goBack() {
      for (const name of ['a', 'b']) await site.node(name).kill()
      const planned = expectOk(await run(['recover', 'plan', dataDir, '-o', 'json']))
      const { hash } = (JSON.parse(planned.stdout) as { item: { hash: string } }).item
      expectOk(await run(['recover', 'apply', dataDir, '--plan', hash, '--reason', 'a and b burnt', '--yes']))
      await site.node('n').start()
    }
  })
})
