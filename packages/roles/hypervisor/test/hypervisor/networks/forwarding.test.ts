/** A node routes between other hosts only if it did so without us. Method: nftables, in network namespaces. */
import t, { type Test } from 'tap'
import { Host } from './hosts.ts'
import { NETWORKS, siteUnavailable } from './network-site.ts'

const skip = siteUnavailable()
const FORWARDING = '/proc/sys/net/ipv4/ip_forward'
const state = {
  cluster: 'C',
  self: 'a',
  networks: NETWORKS.filter(({ id }) => id === 'lan'),
  networkNodes: [{ id: 'one', network: 'lan', node: 'a', address: '10.21.0.2', hosts: ['198.18.1.1'] }]
}

/** A node between two hosts, which then joins a network. */
async function start(t: Test, forwarding: 0 | 1) {
  const hosts = [new Host(), new Host(), new Host()] as const
  const [node, left, right] = hosts
  t.teardown(async () => await Promise.all(hosts.map(async host => await host.stop())))
  await Promise.all(hosts.map(async host => await host.ready()))
  for (const [at, host] of [
    [1, left],
    [2, right]
  ] as const) {
    await node.call('ip', `link add eth${at} up type veth peer name eth0 netns ${host.pid}`)
    await node.call('ip', `address add 198.18.${at}.1/24 dev eth${at}`)
    await host.call(
      'ip',
      `address add 198.18.${at}.2/24 dev eth0\nlink set eth0 up\nroute add default via 198.18.${at}.1`
    )
  }
  await node.call('shell', `echo ${forwarding} > ${FORWARDING}`)
  await node.call('update', state)
  /** Each ping is a new connection. One that must arrive gets time for that. */
  const isRouted = async (expected: boolean): Promise<boolean> =>
    (await left.call('shell', `ping -c 1 ${expected ? '-w 30' : '-W 0.2'} 198.18.2.2`)).includes('bytes from')
  return { node, isRouted }
}

t.test('packets between other hosts are dropped, also after the role or firewall restarts', { skip }, async t => {
  const { node, isRouted } = await start(t, 0)
  t.notOk(await isRouted(false))
  await node.call('restart')
  await node.call('repair')
  t.notOk(await isRouted(false))
  await node.call(
    'ip',
    'link add docker0 up type bridge\nlink set eth1 master docker0\naddress flush dev eth1\n' +
      'address add 198.18.1.1/24 dev docker0'
  )
  await node.call('shell', 'ping -c 1 198.18.1.2') // It learns the MAC of the bridge.
  await node.call('repair')
  t.ok(await isRouted(true), 'the guest of another program is no stranger')
  await node.call('ip', 'link delete docker0')
  await node.call('leave')
  t.same([await node.call('shell', `cat ${FORWARDING}`), await node.call('nft')], ['0\n', ''])
})

t.test('a node that was a router keeps forwarding after the role restarts or ends', { skip }, async t => {
  const { node, isRouted } = await start(t, 1)
  await node.call('restart')
  t.same([await isRouted(true), await node.call('isUnfiltered')], [true, false])
  await node.call('leave')
  t.ok(await isRouted(true))
})

t.test('a node of an earlier release is left alone and reported, until forwarding has been off', { skip }, async t => {
  const { node, isRouted } = await start(t, 0)
  await node.call('shell', 'nft delete table ip hivemind-forwarding')
  await node.call('restart')
  t.same([await isRouted(true), await node.call('isUnfiltered')], [true, true])
  await node.call('shell', `echo 0 > ${FORWARDING}`)
  await node.call('repair')
  t.same([await isRouted(false), await node.call('isUnfiltered')], [false, false])
  t.equal(await node.call('shell', `cat ${FORWARDING}`), '1\n')
})

t.test(
  'the periodic check writes the rules again only after a change, of which it needs no event',
  { skip },
  async t => {
    const { node } = await start(t, 0)
    /** A rule that is written again gets a new handle. */
    const check = async (): Promise<string> => {
      await node.call('check')
      return await node.call('shell', 'nft --handle --stateless list ruleset')
    }
    const first = await check()
    t.equal(await check(), first)
    await node.call('shell', 'nft insert rule ip hivemind-forwarding strangers ip ttl 77 accept')
    t.match(await node.call('nft'), 'ttl 77')
    const repaired = await check()
    t.notMatch(repaired, 'ttl 77')
    t.equal(await check(), repaired)
    await node.call('ip', 'link add outer up type bridge\nlink add uplink master outer type vxlan id 9 dstport 9')
    t.match(await check(), 'iifname "outer" drop', 'a new device changes the rules that are wanted')
  }
)
