/**
 * Goal: an upgrade from 0.1.8 takes no node out of service, and writes nothing about setups and teardowns before it is
 * finished. Method: real nodes of release 0.1.8, which are upgraded one at a time.
 */
import t from 'tap'
import { HostSetup } from '../rig/fixtures/roles/host-setup.ts'
import { stopAgent } from '../rig/fixtures/roles/ledger.ts'
import { HIVEMIND, type Node, startSite, until } from '../rig/index.ts'
import { oldRelease, RELEASES } from '../rig/old-release.ts'

const old = oldRelease(RELEASES['0.1.8'])
const skip = old === null && 'the history does not contain the commit'

t.test('setups and teardowns begin with upgrade finish', { skip }, async t => {
  if (old === null) return
  const nodes = { a: {}, b: { voter: false }, c: { voter: false }, d: { voter: false } }
  const each = (name: string) => (name in nodes ? { hivemind: old.hivemind } : {})
  const site = await startSite({ t, each, nodes, timeout: '60s' })
  const setup = new HostSetup(site)
  await site.a.run('role enable', setup.witnessPath)
  async function upgrade(node: Node): Promise<void> {
    await stopAgent(site, node.name)
    node.hivemind = HIVEMIND
    await node.start()
    await until(`the upgrade of ${node.name}`, async () =>
      (await site.a.client.members()).some(({ name, version }) => name === node.name && version !== '0.1.8')
    )
  }
  const pending = { stderr: 'HIVE_UPGRADE_PENDING' }

  await upgrade(site.a)
  t.match(await site.a.try('role enable', setup.path), pending)
  await site.a.run('node remove d --yes')
  await until('the cleanup after the removal', () => setup.journal('d') === 'serve stop')
  t.match(await site.b.json('node list'), { items: { length: 3 } }, 'a node of 0.1.8 applies the removal')

  for (const node of [site.b, site.c]) await upgrade(node)
  t.match(await site.a.try('role enable', setup.path), pending)
  await site.c.run('leave --yes')
  t.notOk((await site.a.client.status()).neededReleases?.some(({ version }) => version === '0.1.9'))

  await site.a.run('upgrade finish')
  await site.a.run('role enable', setup.path)
  await until('the setup of an existing node', () => setup.journal('b') === 'serve setup')
  await site.join('e', 'a')
  await until('the new node to serve', () => setup.journal('e') === 'setup serve')
  setup.break('teardown')
  t.match(await site.b.try('leave --yes'), { code: 6, stderr: 'skips:host-setup' })
})
