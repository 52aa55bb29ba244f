/**
 * Guests of three nodes reach each other, the nodes and the outside. Method: each node and each guest has a network
 * namespace of its own, which ends with its process; a switch between them is the network of the machines.
 */
import { spawnSync } from 'node:child_process'
import t from 'tap'
import type { NetworkNode } from '../../../src/hypervisor/view.ts'
import { type Network, readNetwork } from '../../../src/shared/network.ts'
import { type PublishedVm, readVm } from '../../../src/shared/vm.ts'
import { Host } from './hosts.ts'
import type { HostState } from './network-host.ts'

const NAMES = ['a', 'b', 'c'] as const
const hostOf = (name: string): string => `198.18.0.${name.charCodeAt(0)}`

const network = readNetwork({
  id: 'N1',
  name: 'lan',
  definition: { subnet: '10.20.0.0/16', gateway: '10.20.0.1', vxlan: 7 }
}) as Network
const networkNodes: readonly NetworkNode[] = NAMES.map((node, at) => ({
  id: `R${node}`,
  network: 'N1',
  node,
  address: `10.20.0.${at + 2}`,
  hosts: [hostOf(node)]
}))
const guest = (id: string, at: number): PublishedVm =>
  readVm({
    id,
    kind: 'vm',
    name: id,
    tags: {},
    parent: '',
    keys: [],
    version: 1,
    definition: { networks: [{ network: 'lan', address: `10.20.1.${at}`, mac: `02:00:00:00:01:0${at}` }] }
  }) as PublishedVm

const missing =
  spawnSync('unshare', ['--net', '--mount', 'nft', 'list', 'ruleset']).status === 0 ? false : 'needs root and nftables'

t.test('guests of three nodes reach each other, the nodes and the outside', { skip: missing }, async t => {
  const all: Host[] = []
  t.teardown(async () => {
    await Promise.all(all.map(async host => await host.stop()))
  })
  const start = (): Host => {
    const host = new Host()
    all.push(host)
    return host
  }
  const [ground, a, b, c, outside, ...guests] = await Promise.all(
    Array.from({ length: 8 }, async () => await start().ready())
  )
  if (ground === undefined || a === undefined || b === undefined || c === undefined || outside === undefined) return
  await ground.call('ip', 'link add br0 type bridge\nlink set br0 up')
  for (const [name, host] of Object.entries({ a, b, c, o: outside })) {
    await ground.call('ip', `link add to-${name} type veth peer name eth0 netns ${host.pid}`)
    await ground.call('ip', `link set to-${name} master br0 up`)
    await host.call('ip', `address add ${hostOf(name)}/24 dev eth0\nlink set eth0 up`)
  }
  const state = (self: string): HostState => ({ cluster: 'C', self, networks: [network], networkNodes })
  const nodes = { a, b, c }
  await Promise.all(NAMES.map(async name => await nodes[name].call('update', state(name))))

  /** Start a guest on a node, as a driver does. */
  const boot = async (vm: PublishedVm, node: Host, inside: Host): Promise<void> => {
    const [link] = await node.call('attach', vm, 'veth')
    t.match(link, { network: 'lan', prefix: 16, gateway: '10.20.0.1', mtu: 1_450 })
    await node.call('ip', `link set ${link?.device} name eth0 netns ${inside.pid}`)
    await inside.call('ip', `address add ${link?.address}/${link?.prefix} dev eth0\nlink set eth0 up`)
    await inside.call('ip', `route add default via ${link?.gateway}`)
  }
  const vms = NAMES.map((name, at) => guest(`vm-${name}`, at + 1))
  for (const [at, vm] of vms.entries()) await boot(vm, nodes[NAMES[at] ?? 'a'], guests[at] as Host)

  await t.test('reach each other, all nodes, and the outside with the address of their node', async t => {
    for (const [at, inside] of guests.entries()) {
      for (const other of [1, 2, 3]) t.equal(await inside.call('ask', `10.20.1.${other}`), `10.20.1.${at + 1}`)
      for (const { address } of networkNodes) t.equal(await inside.call('ask', address), `10.20.1.${at + 1}`)
      t.equal(await inside.call('ask', hostOf('o')), hostOf(NAMES[at] ?? ''))
      for (const [node, { address }] of networkNodes.entries())
        t.equal(await nodes[NAMES[node] ?? 'a'].call('ask', `10.20.1.${at + 1}`), address)
    }
  })

  await t.test('a guest that moves without a word is found at once, and its former node forgets it', async t => {
    const [vm] = vms as [PublishedVm]
    await a.call('detach', vm)
    const inside = await start().ready()
    await boot(vm, b, inside)
    await b.call('announce', vm)
    // The bridges still have the former place of the guest in their tables.
    for (const host of [a, b, c, ...guests.slice(1)]) t.type(await host.call('ask', '10.20.1.1', 20), 'string')
    t.equal(await inside.call('ask', hostOf('o')), hostOf('b'), 'it has the gateway of its new node')
    t.notMatch(await a.call('links'), /^hg/m)
    t.notMatch(await a.call('nft'), /hg/)
  })

  await t.test('a guest cannot use the address or MAC of another one', async t => {
    const inside = guests[2] as Host
    await c.call('repair')
    await inside.call('ip', 'address add 10.20.1.9/16 dev eth0\nroute add 10.20.0.2/32 dev eth0 src 10.20.1.9')
    t.equal(await inside.call('ask', '10.20.0.2', 10), null)
    t.equal(await inside.call('ask', '10.20.0.3'), '10.20.1.3')
    await inside.call('ip', 'link set eth0 address 02:00:00:00:01:02')
    t.equal(await inside.call('ask', '10.20.0.3', 10), null)
  })

  await t.test('a node says why it cannot connect a guest, and what to do', async t => {
    const host = await start().ready()
    await host.call('ip', 'address add 10.20.7.7/24 dev lo')
    await host.call('update', state('a'))
    const attach = async () => await host.call('attach', vms[0] as PublishedVm, 'tap')
    await t.rejects(attach(), /network lan: this node has 10\.20\.7\.7 on lo, in the same subnet; use another one/)
    await host.call('ip', 'address delete 10.20.7.7/24 dev lo')
    await host.call('dropRights')
    await t.rejects(attach(), /guest networks need root; start the agent of this node as root/)
  })

  await t.test('a node that hosts no more guests leaves the networks that none of its guests uses', async t => {
    await b.call('leave')
    t.match(await b.call('links'), /^hn/m)
    await a.call('leave')
    t.notMatch(await a.call('links'), /^h[gn]/m)
    t.equal(await a.call('nft'), '')
  })

  await t.test('a network that is gone is removed when its last guest is disconnected', async t => {
    await c.call('update', { ...state('c'), networks: [], networkNodes: [] })
    t.match(await c.call('links'), /^hn/m)
    await c.call('detach', vms[2] as PublishedVm)
    t.notMatch(await c.call('links'), /^h[gn]/m)
    t.equal(await c.call('nft'), '')
  })
})
