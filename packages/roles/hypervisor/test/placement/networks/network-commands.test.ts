/** `hivemind network`: what operators get, and what is refused. */
import type { MemberRow, ResourceRow } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { role } from '../../../src/placement/index.ts'
import { trackPlacement } from '../../../src/placement/view.ts'

const members: readonly MemberRow[] = ['A', 'B'].map(id => ({
  id,
  name: `node-${id.toLowerCase()}`,
  addresses: ['192.0.2.7:7946'],
  reachable: true,
  publishes: ['hypervisors']
}))
const vm = (name: string, ...networks: readonly object[]): ResourceRow => ({
  id: `V-${name}`,
  kind: 'vm',
  name,
  definition: { networks },
  tags: {},
  parent: '',
  keys: [],
  version: 1
})

t.test('a network is added, used, shown and removed', async t => {
  const cluster = harness(role)
  t.teardown(() => cluster.stop())
  await cluster.apply({ members }).grant().settled()
  t.match(await cluster.ask('network-add', { name: 'lan', subnet: '10.20.0.0/24' }), {
    name: 'lan',
    subnet: '10.20.0.0/24',
    gateway: '10.20.0.1',
    vxlan: 1,
    guests: 0,
    free: 253
  })
  const inner = { name: 'inner', subnet: '10.21.0.0/24', gateway: 'none' }
  t.match(await cluster.ask('network-add', inner), { gateway: '', vxlan: 2 })
  const networks = cluster.written.map(({ fact: { body } }) => ({ version: 1, ...body }) as ResourceRow)
  const guests = [vm('web', { network: 'lan' }), vm('db', { network: 'lan' })]
  await cluster.apply({ resources: [...networks, ...guests] }).settled()
  t.match(await cluster.ask('network-list'), [
    { name: 'inner', guests: 0 },
    { name: 'lan', guests: 2, free: 249 }
  ])
  t.match(await cluster.ask('network-show', { name: 'lan' }), [
    { address: '10.20.0.2', type: 'node', name: 'node-a' },
    { address: '10.20.0.3', type: 'node', name: 'node-b' },
    { address: /^10\.20\.0\.[45]$/, type: 'guest', name: 'db', mac: /^02:/ },
    { address: /^10\.20\.0\.[45]$/, type: 'guest', name: 'web', mac: /^02:/ }
  ])
  await t.rejects(cluster.ask('network-remove', { name: 'lan' }), /2 guests use the network lan: db, web|web, db/)
  t.match(await cluster.ask('network-remove', { name: 'inner' }), { state: 'removed' })
})

t.test('errors say what is wrong, and nothing is written', async t => {
  const cluster = harness(role)
  t.teardown(() => cluster.stop())
  await cluster.apply({ members }).grant().settled()
  const add = async (subnet: string, more: object = {}, name = 'x') =>
    await cluster.ask('network-add', { name, subnet, ...more })
  await add('10.20.0.0/16', {}, 'lan')
  const { length } = cluster.written
  await t.rejects(add('169.254.7.0/24'), /overlaps with 169\.254\.0\.0\/16/)
  await t.rejects(add('10.20.5.0/24'), /overlaps with network lan, 10\.20\.0\.0\/16\. Nothing was changed/)
  await t.rejects(add('192.0.2.0/24'), /contains 192\.0\.2\.7, the address of node-a; guests need a network/)
  await t.rejects(add('10.30.0.1/16'), /subnet: expected an IPv4 network address .* such as 10\.20\.0\.0\/16/)
  await t.rejects(add('10.30.0.0/16', { gateway: '10.31.0.1' }), /gateway: 10\.31\.0\.1 cannot be used/)
  await t.rejects(add('10.30.0.0/16', { vxlan: 1 }), /network lan already uses the number 1/)
  await t.rejects(add('10.30.0.0/16', { bridge: '-x' }), /bridge: expected a bridge name/)
  await t.rejects(add('10.30.0.0/16', { range: '10.30.0.9' }), /range: expected two addresses in the subnet/)
  await t.rejects(add('10.30.0.0/16', {}, 'lan'), /there is a network lan already/)
  await t.rejects(cluster.ask('network-show', { name: 'y' }), /there is no network "y"; hivemind network list/)
  t.equal(cluster.written.length, length)
})

t.test('a user can choose the address of a guest, but none that something else needs', t => {
  const lan = {
    id: 'N',
    kind: 'network',
    name: 'lan',
    tags: {},
    parent: '',
    keys: [],
    version: 1,
    definition: { subnet: '10.20.0.0/16', gateway: '10.20.0.1' }
  }
  const definition = { network: 'N', node: 'A', address: '10.20.0.2' }
  const node = { ...lan, id: 'R', kind: 'network-address', definition }
  const present = vm('old', { network: 'gone', address: '10.9.9.9' })
  const tracker = trackPlacement()
  const none = { put: [], drop: [] }
  tracker.apply({ members: none, resources: { put: [lan, node, present], drop: [] }, feeds: none })
  const view = tracker.view({ self: { id: 'A', name: 'a' }, degraded: false })
  const check = (card: object, network = 'lan') => role.checkResource?.(vm('web', { network, ...card }), view, {})
  t.equal(check({}), null)
  t.equal(check({ address: '10.20.1.5', mac: '52:54:00:12:34:56' }), null)
  t.match(check({ address: '10.21.1.5' }), /networks: 10\.21\.1\.5 cannot be used .* 10\.20\.0\.1 to 10\.20\.255\.254/)
  t.match(check({ address: '10.20.0.0' }), /cannot be used/)
  t.match(check({ address: '10.20.255.255' }), /cannot be used/)
  t.match(check({ address: '10.20.0.1' }), /is the gateway/)
  t.match(check({ address: '10.20.0.2' }), /is the address of a node/)
  t.match(check({ address: 'x\nlink delete eth0' }), /networks\.0\.address/)
  t.match(check({ mac: 'x\nlink delete eth0' }), /expected a MAC/)
  t.match(check({}, 'none'), /there is no network "none"/)
  t.equal(role.checkResource?.(present, view, {}), null, 'what was there before can still be changed')
  t.match(role.checkResource?.({ ...lan, definition: { subnet: '10.21.0.0/16' } }, view, {}) ?? null, null)
  t.end()
})

t.test('hivemind vm define takes networks with and without an address', async t => {
  const cluster = harness(role)
  t.teardown(() => cluster.stop())
  await cluster.grant().settled()
  await cluster.ask('network-add', { name: 'lan', subnet: '10.20.0.0/16' })
  const define = async (...network: readonly string[]) => await cluster.ask('vm-define', { name: 'web', network })
  const cards = () =>
    cluster.written
      .map(({ fact: { body } }) => body as unknown as ResourceRow)
      .filter(({ name }) => name === 'web')
      .map(({ definition }) => definition['networks'])
  await define('lan')
  t.same(cards()[0], [{ network: 'lan' }], 'the log would take an empty address for a unique key, and refuse it')
  await cluster.settled()
  await define('lan:10.20.5.5')
  t.match(cards().at(-1), [{ network: 'lan', address: '10.20.5.5', mac: /^02:/ }])
  await t.rejects(define('lan:10.20.0.1'), /is the gateway of the network lan\. Nothing was changed/)
  await t.rejects(define('lam'), /there is no network "lam"/)
})
