import t from 'tap'
import { overlapProblem } from '../../../src/hypervisor/networks/plan.ts'
import { routedSubnets } from '../../../src/hypervisor/networks/routes.ts'
import { parseSubnet } from '../../../src/shared/subnet.ts'
import { Cluster } from '../placement-cluster.ts'

const eth0 = { ifindex: 2, ifname: 'eth0', mtu: 1_500, flags: [], addr_info: [{ local: '10.0.0.1', prefixlen: 24 }] }
const problemOf = (subnet: string, nameServer: string): string | null =>
  overlapProblem({ name: 'lan', subnet: parseSubnet(subnet) } as never, new Map([['eth0', eth0]]), [nameServer])

t.test('a network of guests does not cut a node off from its name server', async t => {
  t.match(problemOf('10.0.0.128/25', '10.0.0.254'), /has its name server 10\.0\.0\.254 on eth0/)
  t.equal(problemOf('10.0.0.128/25', '10.0.0.53'), null)
  t.equal(problemOf('10.20.0.0/16', '10.20.0.53'), null, 'a guest may be the name server')
})

t.test('a node reports neither its default routes nor those to guests', async t => {
  const route = (byte: number, prefix: number, device: string) => ({
    first: byte * 2 ** 24,
    last: 0,
    prefix,
    device,
    text: ''
  })
  const routes = [route(0, 0, 'eth0'), route(128, 1, 'tun0'), route(10, 22, 'hn1234b12345678'), route(10, 16, 'tun0')]
  t.same(routedSubnets(routes), ['10.0.0.0/16'])
})

t.test('network add says which route it hides, and which network it opens', async t => {
  const cluster = new Cluster()
  t.teardown(async () => await cluster.role.stop())
  cluster.routes['b'] = ['10.8.0.0/16']
  cluster.update()
  const losses = async (subnet: string, more = {}) =>
    await cluster.role.lossesOfAsk('network-add', { name: 'lan', subnet, ...more })
  t.match(await losses('10.8.1.0/24'), [/hides those addresses in the route to 10\.8\.0\.0\/16 on b$/])
  t.same([await losses('10.9.0.0/24'), await losses('10.8.1.0/24', { bridge: 'br0' })], [[], []])
  await cluster.role.ask('network-add', { name: 'office', subnet: '10.20.0.0/24' })
  t.match(await losses('10.9.0.0/24'), [
    { kind: 'opens', name: 'network/lan', text: /^opens the network office to the guests of lan/ }
  ])
  t.same(await losses('10.9.0.0/24', { gateway: 'none' }), [])
})

t.test('a network across a public address is refused unless it is encrypted', async t => {
  const cluster = new Cluster()
  t.teardown(async () => await cluster.role.stop())
  cluster.offers['b'] = { features: ['guest-networks', 'wireguard'] }
  cluster.addresses['b'] = '203.0.113.5:7400'
  cluster.update()
  const add = (more = {}) => cluster.role.ask('network-add', { name: 'lan', subnet: '10.9.0.0/24', ...more })
  await t.rejects(add(), /sends the traffic of lan unencrypted over the public address of b/)
  await t.resolves(add({ encrypted: true }))
})
