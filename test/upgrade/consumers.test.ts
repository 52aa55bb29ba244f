/**
 * Goal: no role with consumers is enabled while a member runs 0.1.5, and none with declared types while one runs 0.1.6.
 * Successions begin with `upgrade finish`. Method: that release leads a real cluster, and the role is sent through
 * either member, also with a copy of today's SDK.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { Ledger, order, stopAgent, typeAt } from '../rig/fixtures/roles/ledger.ts'
import { problemOf, Recorder } from '../rig/fixtures/roles/recorder.ts'
import { expectOk, HIVEMIND, run, startSite, until } from '../rig/index.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'

const SDK = new URL('../../packages/sdk/role/dist/index.js', import.meta.url).href
const old = oldRelease(RELEASES['0.1.5'])
const skip = old === null && 'the history does not contain the commit'

t.test('consumers are refused through every member, until the last one has left 0.1.5', { skip }, async t => {
  const site = await startSite({
    t,
    each: name => (name === 'a' && old !== null ? { hivemind: old.hivemind } : {}),
    nodes: 'ab'
  })
  t.equal((await site.leader()).name, 'a')
  const ledger = new Ledger(site.directory, 'ledger')
  const enableAt = (node: string) => typeAt(site, node, `role enable ${ledger.source}`)
  t.match((await enableAt('b')).stderr, /HIVE_UPGRADE_PENDING.*consumes events/)
  t.match((await enableAt('a')).stderr, /HIVE_ROLE_MANIFEST.*consumes/)
  const file = join(ledger.source, 'index.ts')
  writeFileSync(file, readFileSync(file, 'utf8').replace('@hivemind/role', SDK))
  t.match((await enableAt('a')).stderr, /HIVE_ROLE_ENDED.*invalid message/)
  const { client } = site.b
  await t.rejects(client.call('role-show', { params: { name: 'ledger' } }), { code: 'HIVE_NOT_FOUND' })

  await stopAgent(site, 'a')
  await site.a.start()
  await until('the new version of a', async () =>
    (await client.call('member-list')).items.every(({ version }) => version !== '0.1.5')
  )
  ledger.write('1.0.0')
  expectOk(await enableAt('b'))
  await order(site, 'b', 1)
  t.same(await ledger.through(1), [1])
})

t.test('declared types and stores wait for the last member of 0.1.6, whose roles run unchanged', { skip }, async t => {
  const { hivemind = '' } = oldRelease(RELEASES['0.1.6']) ?? {}
  const site = await startSite({ t, each: name => (name === 'a' ? { hivemind } : {}), nodes: 'ab' })
  const ledger = new Ledger(site.directory, 'ledger')
  expectOk(await typeAt(site, 'b', `role enable ${ledger.source}`))
  await order(site, 'a', 1)
  const recorder = new Recorder(site, 'recorder', { events: '[USED, ...NODES]', definition: 'events: [USED]' })
  const enableAt = (node: string) => typeAt(site, node, `role enable ${recorder.source}`)
  t.match((await enableAt('b')).stderr, /HIVE_UPGRADE_PENDING.*defineEvent/)
  t.match((await enableAt('a')).stderr, /HIVE_ROLE_LOAD.*defineEvent/)
  writeFileSync(recorder.source, readFileSync(recorder.source, 'utf8').replace('@hivemind/role', SDK))
  t.match((await enableAt('a')).stderr, /HIVE_ROLE_ENDED.*invalid message/)

  await stopAgent(site, 'a')
  await site.a.start()
  await until('the new version of a', async () =>
    (await site.b.client.call('member-list')).items.every(({ version }) => version !== '0.1.6')
  )
  expectOk(await enableAt('b'))
  await site.join('c', 'b')
  t.strictSame((await recorder.through('c')).match(/joined \w/g), ['joined c'], 'earlier entries yield no events')
  await order(site, 'b', 2)
  t.same(await ledger.through(2), [1, 2])
})

for (const [release, wayBack] of [
  ['0.1.7', '0.1.8 for'],
  ['0.1.8', '0.1.9 for']
] as const) {
  t.test(
    `a consumer that ${release} has renamed gets its work back once the upgrade is finished`,
    { skip },
    async t => {
      const { hivemind = '' } = oldRelease(RELEASES[release]) ?? {}
      const site = await startSite({ t, each: name => (name === 'a' ? { hivemind } : {}) })
      let cli = hivemind
      const attempt = async (line: string) => await run([...line.split(' '), '--data-dir', site.a.dataDir], cli)
      const type = async (line: string) => expectOk(await attempt(line))
      const ledger = new Ledger(site.directory, 'ledger')
      const rename = (version: string, name: string): string => {
        ledger.write(
          version,
          `consumes: { ${name}: { events: { 'shop.ordered': z.int() }, apply: all => book('copies', all) } }`
        )
        return ledger.source
      }
      await type(`role enable ${rename('1.0.0', 'copies')}`)
      await order(site, 'a', 1)
      await ledger.through(1, 'copies')
      await type(`role update ledger ${rename('1.1.0', 'renamed')}`)
      await order(site, 'a', 2)
      await ledger.through(2, 'copies')
      await stopAgent(site, 'a')
      await site.a.start()
      cli = HIVEMIND
      const { client } = site.a
      await until('the advice to finish', async () =>
        (await client.call('problem-list')).items.some(({ type }) => type === 'upgrade-unfinished')
      )
      await order(site, 'a', 3)
      await ledger.through(3, 'copies')
      t.match((await attempt(`role update ledger ${rename('1.2.0', 'third')}`)).stderr, 'HIVE_UPGRADE_PENDING')
      t.notMatch((await type('upgrade status')).stdout, wayBack, `the way back to ${release} is still open`)

      await type('upgrade finish')
      await type('role update ledger --rollback')
      await order(site, 'a', 4)
      t.strictSame(await ledger.through(4, 'copies'), [1, 2, 3, 4])
    }
  )
}

t.test('a consumer that waits since 0.1.8 goes on with the command of its problem', { skip }, async t => {
  const { hivemind = '' } = oldRelease(RELEASES['0.1.8']) ?? {}
  const site = await startSite({ t, each: name => (name === 'a' ? { hivemind } : {}) })
  const type = async (line: string, cli = hivemind) =>
    expectOk(await run([...line.split(' '), '--data-dir', site.a.dataDir], cli))
  const ledger = new Ledger(site.directory, 'ledger')
  for (const [number, name, command] of [
    [1, 'copies', 'role enable'],
    [2, 'renamed', 'role update ledger']
  ] as const) {
    ledger.write(
      `1.${number}.0`,
      `consumes: { ${name}: { events: { 'shop.ordered': z.int() }, apply: all => book('copies', all) } }`
    )
    await type(`${command} ${ledger.source}`)
    await order(site, 'a', number)
    await ledger.through(number, 'copies')
  }
  await type('role update ledger --rollback')
  await order(site, 'a', 3)
  await stopAgent(site, 'a')
  await site.a.start()
  await type('upgrade finish', HIVEMIND)
  await type('role update ledger --yes --config {}', HIVEMIND)
  const { remedy } = await problemOf(site, 'a', 'consumer-replaced', 'ledger')
  await type(`${/hivemind (role seek ledger copies --to \d+)/.exec(remedy)?.[1]} --yes`, HIVEMIND)
  t.strictSame(await ledger.through(3, 'copies'), [1, 2, 3])
})

t.test('consumers of a cluster that 0.1.8 has restored go on, with the table of their store', { skip }, async t => {
  const { hivemind = '', root = '' } = oldRelease(RELEASES['0.1.8']) ?? {}
  const program = join(root, 'packages/node/agent/bundle/main.js')
  const site = await startSite({ t, each: name => (name === 'a' ? { hivemind } : {}) })
  const type = async (node: string, line: string, cli = hivemind) =>
    expectOk(await run([...line.split(' '), '--data-dir', site.node(node).dataDir], cli))
  const ledger = new Ledger(site.directory, 'ledger')
  const release = (version: string, name: string): string => {
    const open = `() => new (process.getBuiltinModule('node:sqlite').DatabaseSync)(${JSON.stringify(site.path('db'))})`
    const events = "{ 'shop.ordered': z.int() }"
    ledger.write(
      version,
      `consumes: {
        ${name}: (await import('@hivemind/role')).inSqlite(${open}, ${events}, event => book('orders', [event])),
        copies: { events: ${events}, apply: all => book('copies', all) }
      }`
    )
    return ledger.source
  }
  const orderAndBook = async (node: string, number: number): Promise<ReadonlyArray<readonly number[]>> => {
    await order(site, node, number)
    return [await ledger.through(number), await ledger.through(number, 'copies')]
  }
  await type('a', `role enable ${release('1.0.0', 'orders')}`)
  await orderAndBook('a', 1)
  await stopAgent(site, 'a') // This writes the last checkpoints, so that the backup has them.
  await site.a.start({ program })
  await type('a', `backup save ${site.path('backup')}`)
  await stopAgent(site, 'a')

  const restored = await site.add('n')
  await type('n', `backup restore ${site.path('backup')} --name n --listen ${restored.address}`)
  await restored.start({ program })
  t.equal((await restored.client.members())[0]?.version, '0.1.8')
  await problemOf(site, 'n', 'consumer-unconfirmed', 'ledger')
  await type('n', 'role seek ledger orders --to stored --yes')
  await orderAndBook('n', 2)

  await stopAgent(site, 'n')
  await restored.start()
  await orderAndBook('n', 3)
  await type('n', 'upgrade finish', HIVEMIND)
  await type('n', `role update ledger ${release('1.1.0', 'renamed')}`, HIVEMIND)
  t.strictSame(await orderAndBook('n', 4), Array(2).fill([1, 2, 3, 4]))
})
