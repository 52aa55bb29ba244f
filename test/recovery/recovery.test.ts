/**
 * Goal: a cluster that has lost its majority for good continues with the survivors and all their data, and abandoned
 * nodes are fenced when they return. Method: real agents and `hivemind recover`.
 */
import t from 'tap'
import { convergedLogs, type Row } from '../rig/clients/logs.ts'
import { run, Site, startSite, until } from '../rig/index.ts'

interface Planned {
  readonly hash: string
  readonly plan: { readonly survivor: { readonly name: string }; readonly maybeLost: { readonly possible: boolean } }
}

/** The recovery plan for these nodes. */
async function planned(site: Site, names: readonly string[]): Promise<Planned> {
  const result = await run(['recover', 'plan', ...names.map(name => site.node(name).dataDir), '-o', 'json'])
  if (result.code !== 0) throw new Error(`exit ${result.code}\n${result.stderr}`)
  return (JSON.parse(result.stdout) as { readonly item: Planned }).item
}

const apply = (site: Site, names: readonly string[], plan: string) =>
  run([
    'recover',
    'apply',
    ...names.map(name => site.node(name).dataDir),
    '--plan',
    plan,
    '--reason',
    'b and c burnt',
    '--yes'
  ])

/** Stop an agent as an operator does. */
async function stop(site: Site, name: string): Promise<void> {
  const { code, stderr } = await site.node(name).try('agent stop')
  if (code !== 0) throw new Error(stderr)
  site.node(name).pid = 0
}

const typesOf = (rows: readonly Row[] | undefined): readonly string[] => rows?.map(({ type }) => type) ?? []

t.test('after the loss of two of three voters the survivors continue, and the lost nodes are fenced', async t => {
  const site = await startSite({ t, nodes: 'abc' })
  const d = await site.join('d', 'a')
  const a = site.a
  for (let number = 0; number < 20; number++) await a.client.log.append({ type: 'test.before', payload: number })
  await convergedLogs([a, d])

  const running = await run(['recover', 'plan', a.dataDir])
  t.equal(running.code, 6, 'a plan needs stopped agents')
  t.match(running.stderr, /HIVE_AGENT_RUNNING/)

  for (const name of ['b', 'c']) await site.node(name).kill()
  for (const name of ['a', 'd']) await stop(site, name)
  const quorum = await run(['recover', 'plan', a.dataDir, site.b.dataDir])
  t.equal(quorum.code, 6, 'recovery is refused while a majority of disks exists')
  t.match(quorum.stderr, /HIVE_RECOVER_QUORUM/)

  const before = await planned(site, ['a', 'd'])
  t.ok(before.plan.maybeLost.possible, 'the plan warns that lost nodes may have acknowledged more')
  const wrong = await apply(site, ['a', 'd'], 'f'.repeat(64))
  t.equal(wrong.code, 6, 'a different hash is refused')
  t.match(wrong.stderr, /HIVE_RECOVER_MOVED/)

  const alone = await planned(site, ['a'])
  t.not(alone.hash, before.hash)
  t.equal((await apply(site, ['a', 'd'], alone.hash)).code, 6, 'a plan for other survivors is refused')
  const after = before

  const applied = await apply(site, ['a', 'd'], after.hash.slice(0, 16))
  t.equal(applied.code, 0, applied.stderr)
  t.match(
    (await apply(site, ['a', 'd'], after.hash)).stdout,
    /already been applied/,
    'applying the plan twice changes nothing'
  )

  for (const name of ['a', 'd']) await site.node(name).start()
  await until('a leader', async () => (await a.client.status()).leader)
  const placed = await a.client.log.append({ type: 'test.after', payload: 1 })
  t.equal(placed.epoch, 2, 'the epoch rose')
  await until('both to vote', async () => (await a.client.status()).quorum.voters === 2)
  const [left, right] = await convergedLogs([a, d])
  t.same(left?.at(-1)?.hash, right?.at(-1)?.hash, 'the histories are equal')
  t.equal(typesOf(left).filter(type => type === 'test.before').length, 20, 'no known entry is lost')
  const decree = left?.find(({ type }) => type === 'cluster-recovered')
  t.match(
    decree,
    { payload: { how: 'recovery', plan: after.hash }, reason: 'b and c burnt', actor: /^account:/ },
    'the entry has the operator and the reason'
  )

  // Two of the three old voters are a majority of the old configuration: they must not be able to use it.
  const chain = (await a.client.call('debug-state')).item.chain
  const ends = await Promise.all(['b', 'c'].map(name => site.node(name).runToEnd()))
  for (const end of ends) {
    t.equal(end.code, 79, 'an abandoned voter is fenced')
    t.match(end.stderr, /HIVE_MEMBER_CUT/)
  }
  t.same((await a.client.call('debug-state')).item.chain, chain, 'and has changed nothing')
})

t.test(
  'when two of four voters survive, the longer log wins, and the other voter adopts it and votes again',
  async t => {
    const site = new Site({ t })
    const [a, b] = await site.voters(4)
    if (a === undefined || b === undefined) throw new Error('the site has no voters')
    const member = await site.join('m', 'a')
    await until('four voters', async () => (await a.client.status()).quorum.voters === 4)
    await a.client.log.append({ type: 'test.before', payload: 1 })
    for (const name of ['c', 'd']) await site.node(name).kill()
    for (const name of ['a', 'b']) await stop(site, name)

    const { hash, plan } = await planned(site, ['a', 'b'])
    t.notOk(plan.maybeLost.possible, 'two of four voters cannot have committed alone')
    t.equal((await apply(site, ['a', 'b'], hash)).code, 0)
    for (const name of ['a', 'b']) await site.node(name).start()
    await until('both to vote', async () => {
      const status = await a.client.status()
      return status.quorum.voters === 2 && !status.degraded
    })
    await b.client.log.append({ type: 'test.after', payload: 2 })
    // This member was not part of the plan and kept running.
    const rows = await convergedLogs([a, b, member])
    t.same(new Set(rows.map(log => log.at(-1)?.hash)).size, 1, 'all three have the same history')
    t.equal((await member.client.status()).epoch, 2)
  }
)
