/**
 * `hivemind address`: what operators get, and what is refused. No address here may be on this node, so nothing is
 * changed on its interfaces.
 */
import { ANYBODY } from '@hivemind/contracts'
import type { MemberRow, ResourceRow } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { role } from '../src/index.ts'
import { READINESS, selectView } from '../src/view.ts'

const IP = '203.0.113.10'
const member = (id: string, over: Partial<MemberRow> = {}): MemberRow => ({
  id,
  name: `node-${id}`,
  addresses: [],
  reachable: true,
  publishes: [READINESS],
  ...over
})
const reports = (origin: string, ready: boolean, problem = '') => ({
  topic: READINESS,
  origin,
  boot: 1,
  seq: 1,
  at: 1,
  facts: { [IP]: { ready, problem } }
})

const start = async () => {
  const cluster = harness(role, { self: { id: 'a', name: 'node-a' } })
  t.teardown(() => cluster.stop())
  const absent = [member('d', { reachable: false }), member('e', { publishes: [] })]
  const members = [member('a'), member('b'), member('c'), ...absent]
  await cluster
    .apply({ members, feeds: [reports('b', true), reports('c', false, 'no nginx')] })
    .grant()
    .settled()
  await cluster.ask('address-add', { address: `${IP}/24`, nodes: ['node-c', 'node-b', 'node-d', 'node-e'] })
  return cluster
}

t.test('an address is added, listed and moved', async t => {
  const cluster = await start()
  t.match(await cluster.ask('address-list'), [{ name: IP, address: `${IP}/24`, node: '', state: 'free' }])
  t.same(await cluster.ask('address-show', { name: `${IP}/24` }), [
    { node: 'node-c', holds: false, ready: false, problem: 'no nginx' },
    { node: 'node-b', holds: false, ready: true, problem: '' }
  ])
  t.match(await cluster.ask('address-move', { name: IP, to: 'node-b' }), { node: 'node-b', state: 'moving' })
  t.match(cluster.written.at(-1)?.fact.body, { definition: { moveTo: 'b' } })
  t.match(await cluster.ask('address-remove', { name: IP }), { state: 'removed' })
  t.same(await cluster.ask('address-list'), [])
})

t.test('errors say what can be done, and nothing is written', async t => {
  const cluster = await start()
  const { length } = cluster.written
  const move = async (to: string) => await cluster.ask('address-move', { name: IP, to })
  await t.rejects(move('x'), /x cannot hold .*: node-c, node-b\. Nothing was changed/)
  await t.rejects(move('node-c'), /node-c is not ready: no nginx/)
  await t.rejects(cluster.ask('address-move', { name: 'y', to: 'node-b' }), /there is no address "y"/)
  await t.rejects(cluster.ask('address-add', { address: '203.0.113.11/40' }), /such as 203\.0\.113\.10\/24/)
  await t.rejects(cluster.ask('address-add', { address: '203.0.113.11', check: 'nginx' }), /check: expected http/)
  const check = 'http://127.0.0.1:80/?token=hunter2'
  await t.rejects(cluster.ask('address-add', { address: '203.0.113.11', check }), /looks like a secret/)
  t.equal(cluster.written.length, length)
})

t.test('an address that does not exist is not found', async t => {
  const cluster = await start()
  for (const ask of ['address-show', 'address-remove'])
    t.match(await cluster.ask(ask, { name: 'y' }).catch((error: unknown) => error), {
      details: { code: 'HIVE_ROLE_DECLINED', exit: 5 }
    })
})

t.test('a dry run writes nothing', async t => {
  const cluster = await start()
  const { length } = cluster.written
  await cluster.ask('address-add', { address: '203.0.113.11/24', check: 'tcp:80' }, { dryRun: true })
  await cluster.ask('address-move', { name: IP, to: 'node-b' }, { dryRun: true })
  await cluster.ask('address-remove', { name: IP }, { dryRun: true })
  t.equal(cluster.written.length, length)
})

t.test('addresses are listed from the log while no node runs the role', async t => {
  const cluster = await start()
  t.match(await cluster.ask('address-list', {}, { standby: true }), [{ name: IP, state: 'free', reason: /^$/ }])
})

t.test('only the role writes who has an address', async t => {
  const row = (definition: object): ResourceRow => ({
    id: 'R1',
    kind: 'address',
    name: 'web',
    definition: { ip: IP, prefix: 24, ...definition },
    tags: {},
    parent: '',
    keys: [],
    version: 1
  })
  const state = { self: { id: 'a', name: 'node-a' }, members: [], feeds: [], degraded: false }
  const view = selectView({ ...state, resources: [row({ holder: 'b', former: '' })] })
  const check = (definition: object) => role.checkResource?.(row(definition), view, {})
  t.equal(check({ holder: 'b', former: '', check: 'tcp://127.0.0.1:80' }), null)
  t.match(check({ holder: 'a', former: '' }), /managed by the role; use hivemind address move/)
  t.match(check({}), /managed by the role/)
  t.match(check({ holder: 'b', former: '', ip: '203.0.113.11' }), /ip cannot be changed/)
  t.equal(role.checkResource?.({ ...row({ former: ANYBODY }), id: 'R2' }, view, {}), null)
})
