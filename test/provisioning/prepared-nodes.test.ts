/**
 * Goal: a preparing role never takes a node out of service, and never keeps a cluster from working. Method: real
 * agents, and a preparing role that fails at different times.
 */
import t from 'tap'
import { HostSetup } from '../rig/fixtures/roles/host-setup.ts'
import { type Node, startSite, until } from '../rig/index.ts'

const site = await startSite({ t, nodes: 'a', timeout: '60s' })
const setup = new HostSetup(site)
const ELECTED = `import { defineRole } from '@hivemind/role'
export const role = defineRole({ name: 'elected', version: '1.0.0', holders: 'one' })`

const stateOn = async ({ client }: Node, name: string): Promise<string | undefined> =>
  (await client.call('role-show', { params: { name } })).item.here?.state
const runsOn = (node: Node, role: string) =>
  until(`${role} on ${node.name}`, async () => (await stateOn(node, role)) === 'ready')
const preparing = async (via: Node): Promise<string[]> =>
  (await via.client.members()).flatMap(({ name, preparing }) => (preparing === undefined ? [] : name))

t.test('a failing role takes no existing node out of service', async t => {
  await site.a.run('role enable', setup.witnessPath)
  setup.break('setup')
  await site.a.run(`role enable ${setup.path} --detach`)
  await until('the failure', async () => (await stateOn(site.a, 'host-setup')) === 'failing')
  t.strictSame([await stateOn(site.a, 'witness'), await preparing(site.a)], ['ready', []])
  setup.repair('setup')
})

t.test('a prepared node serves after a crash, without a quorum, while its preparing role fails', async t => {
  const { node: b, result } = await site.tryJoin('b', 'a', ['--token', await site.token()])
  t.match(result, { code: 0, stderr: /ready in/ })
  await runsOn(b, 'witness')
  t.equal(setup.journal('b'), 'setup serve')
  await Promise.all([site.a.kill(), b.kill()])
  setup.break('setup')
  await b.start()
  await runsOn(b, 'witness')
  await until('the failure', async () => (await stateOn(b, 'host-setup')) === 'failing')
  t.strictSame([await stateOn(b, 'witness'), await preparing(b)], ['ready', []])
  await site.a.start()
})

t.test('a node whose setup fails votes, and holds an elected role that no other can', async t => {
  await site.leader()
  const c = await site.join('c', 'a', ['--voter', '--detach'])
  await until('its vote', async () => (await site.a.client.status()).quorum.voters === 2)
  await site.a.run(`role enable ${site.write('elected.ts', ELECTED)} --on a,c`)
  t.equal((await site.holder('elected')).name, 'a')
  await site.a.run('node drain a')
  await runsOn(c, 'elected')
  await site.a.run('node drain a --undo')
  t.strictSame([await preparing(site.a), setup.journal('c')], [['c'], ''])
})

t.test('a restored node serves, and runs elected roles, although its setup fails', async t => {
  await site.a.run('role update elected -l', '!none')
  await site.a.run('backup save', site.path('backup'))
  const copy = await site.add('copy')
  await copy.run('backup restore', site.path('backup'), '--name', 'copy', '--listen', copy.address)
  await copy.start()
  for (const role of ['witness', 'elected']) await runsOn(copy, role)
  t.strictSame((await copy.json('resource list --kind hivemind-teardown')).items, [])
})

t.test('disabling the role frees its nodes', async t => {
  await site.a.run('role disable host-setup --yes')
  await runsOn(site.c, 'witness')
  t.strictSame(await preparing(site.a), [])
})
