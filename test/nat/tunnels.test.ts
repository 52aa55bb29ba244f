/**
 * Goal: all hypervisors get tunnels: `a` advertises a host name, `b` and `c` share a router, and `d` has the private
 * address of `b` behind another one. Method: each node pings the others in an encrypted network.
 *
 * Roles: hypervisor.
 */
import t from 'tap'
import { networkUnavailable, runSystem, Site, unavailable, until } from '../rig/index.ts'

const NODES = ['a', 'b', 'c', 'd']
const skip = networkUnavailable() || unavailable('wg', 'wireguard-go', 'ping')

t.test('tunnels through NAT', { skip }, async t => {
  const routers = [
    { hosts: ['b', 'c'], subnet: '192.168.1' },
    { hosts: ['d'], subnet: '192.168.1' }
  ]
  const site: Site = new Site({
    t,
    network: { hosts: NODES, routers },
    each: name => {
      const hostsFile = site.write(`hosts-${name}`, `${name === 'a' ? '127.0.1.1' : network.ip('a')} cloud.test\n`)
      const mount = ['sh', '-c', 'mount --no-mtab --bind "$0" /etc/hosts && exec "$@"', hostsFile]
      return { prefix: ['unshare', '--mount', '--propagation', 'slave', ...mount] }
    }
  })
  const { network } = site
  const { address, prefix, client } = await site.add('a')
  const on = (name: string, line: string): string => runSystem(...network.prefix(name), ...line.split(' '))
  // With wireguard-go, `wg show all` would list the devices of every namespace.
  const peersOf = (name: string, field: string): string =>
    on(name, `wg show ${on(name, 'ip -brief link').match(/^hn.{4}w\w+/m)} ${field}`)
  const pingAll = async (): Promise<boolean> => {
    const addresses = NODES.flatMap(name => on(name, 'ip -brief address').match(/10\.30\.0\.\d+(?=\/24)/) ?? [])
    for (const name of NODES) for (const to of addresses) on(name, `ping -c 1 -W 2 ${to}`)
    return addresses.length === NODES.length
  }

  await site.a.run(`init --name a --listen ${address} --advertise cloud.test:7400`, { prefix })
  site.a.adoptAgent()
  for (const name of NODES.slice(1)) await site.join(name, 'a')
  await site.a.run('role enable hypervisor', { prefix })

  await t.test('every pair has a tunnel before there is a network', async t => {
    const handshakesOf = (name: string) => peersOf(name, 'latest-handshakes').match(/\t[1-9]\d*$/gm)?.length
    await t.resolves(until('all handshakes', async () => NODES.every(name => handshakesOf(name) === NODES.length - 1)))
  })

  await t.test('the filter of the tunnel returns after a firewall has removed it', async t => {
    on('b', 'nft flush ruleset')
    await t.resolves(until('the filter', async () => on('b', 'nft list ruleset ip6').includes('tcp dport 7456 accept')))
  })

  await t.test('a network spans all nodes, and setting it up keeps the learned endpoints', async t => {
    const learned = (): string[] => peersOf('a', 'endpoints').split('\n').sort()
    const before = learned()
    await site.a.run('network add back 10.30.0.0/24 --encrypted', { prefix })
    await site.a.run('vm define idle --network back', { prefix }) // Nodes join only the networks that have a guest.
    await until('answers between all nodes', pingAll)
    t.strictSame(learned(), before)
  })

  await t.test('the tunnels follow a router to its new address', async t => {
    network.renumberRouter('d')
    await t.resolves(until('answers between all nodes', pingAll))
  })

  await t.test('a pair without a tunnel is a warning that names NAT', async t => {
    network.cut([['b', 'd']])
    const { severity, cause } = await until('the problem', async () =>
      (await client.call('problem-list')).items.find(({ object }) => object === 'tunnel/b/d')
    )
    t.match(`${severity}: ${cause}`, /^warning: .*both are behind NAT/)
  })
})
