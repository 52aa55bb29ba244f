/**
 * Guests find names, publish ports, and are kept apart and secret. Method: real dnsmasq, nftables, WireGuard and
 * tcpdump, in network namespaces without a way out.
 */
import { commandLineOf, sendSignal, statOf } from '@hivemind/system'
import t from 'tap'
import { DOCKER_RESOLVER, redirectResolver } from '../../../src/hypervisor/drivers/container/network/namespace.ts'
import { networkDevices } from '../../../src/hypervisor/networks/names.ts'
import type { NameRecord } from '../../../src/hypervisor/networks/resolver/scopes.ts'
import type { Host } from './hosts.ts'
import { A, B, END, type Guest, NETWORKS, OUTSIDE, Site, siteUnavailable } from './network-site.ts'

const skip = siteUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const site = new Site()
const { a, b, outside } = site
t.teardown(async () => await site.stop())
await site.start()

const NAME_SERVER = 'dnsmasq --conf-file=/dev/null --no-resolv --no-hosts --pid-file= --local=/#/'
await outside.call('shell', `${NAME_SERVER} --host-record=example.test,192.0.2.1`)
// Node a has a stub resolver as that of systemd, which also takes port 53 of all addresses.
await a.call('ip', 'address add 127.0.0.53/8 dev lo')
await a.call(
  'shell',
  `${NAME_SERVER} --host-record=example.test,192.0.2.2; echo nameserver 127.0.0.53 > /etc/resolv.conf`
)
await b.call('shell', `echo nameserver ${OUTSIDE} > /etc/resolv.conf`)

const record = (name: string, address: string, type: NameRecord['type'] = 'guest'): NameRecord => ({
  type,
  name,
  address,
  isConfirmed: true
})
const NAMES = [
  record('web', '10.21.0.10'),
  record('both', '10.21.0.11'),
  record('both', '10.22.0.11'),
  record('db', '10.22.0.12'),
  record('lonely', '10.23.0.13'),
  record('pool', '10.21.0.10'),
  record('pool', '10.21.0.11'),
  record('api', OUTSIDE, 'service'),
  record('sql', '10.22.0.12', 'service')
]
await site.update({ names: NAMES })
const [web, both, db, lonely, own] = await Promise.all([
  site.boot(a, 'web', { lan: '10.21.0.10' }),
  site.boot(b, 'both', { lan: '10.21.0.11', secret: '10.22.0.11' }),
  site.boot(a, 'db', { secret: '10.22.0.12' }),
  site.boot(a, 'lonely', { closed: '10.23.0.13' }),
  site.boot(a, 'own', { named: '10.24.0.14' })
])

/** Ask the name server that the guest was given. @returns the addresses, or else the status */
async function look({ host, links }: Guest, name: string, options = ''): Promise<string> {
  const text = await host.call('shell', `kdig @${links.at(-1)?.nameServers[0]} ${name} ${options}`)
  const addresses = [...text.matchAll(/\sIN\s+A\s+([\d.]+)$/gm)].map(([, address]) => address)
  return addresses.sort().join(' ') || (/status: (\w+)/.exec(text)?.[1] ?? 'no answer')
}
const hex = (text: string): string => Buffer.from(text).toString('hex')
const processesOf = (host: Host, program: string): readonly number[] =>
  host.processes.filter(pid => commandLineOf(pid)[0]?.endsWith(program))

t.test('guests resolve each other, services and outside names, over UDP and TCP', async t => {
  for (const transport of ['+notcp', '+tcp']) {
    t.equal(await look(web, 'both', transport), '10.21.0.11')
    t.equal(await look(web, 'pool.guest.hive.internal', transport), '10.21.0.10 10.21.0.11')
    t.equal(await look(web, 'api.service.hive.internal', transport), OUTSIDE)
    t.equal(await look(web, 'example.test', transport), '192.0.2.2', 'from the stub resolver of its node')
    t.equal(await look(both, 'example.test', transport), '192.0.2.1')
  }
  t.equal(await look(web, `both.${web.links[0]?.searchDomain}`), '10.21.0.11')
  t.equal(await look(web, 'both', 'AAAA'), 'NOERROR', 'a client that asks for both families must not give up')
})

t.test('a guest gets the names of all its networks, and of no other', async t => {
  t.same([await look(both, 'web'), await look(both, 'db')], ['10.21.0.10', '10.22.0.12'])
  t.same([await look(web, 'db'), await look(web, 'sql.service.hive.internal')], ['NXDOMAIN', 'NXDOMAIN'])
  t.equal(await look(web, 'web', '-p 7460 +timeout=1 +retry=0'), 'no answer', 'it cannot choose its resolver')
})

t.test('a network without a gateway resolves nothing outside', async t => {
  t.equal(await look(lonely, 'lonely'), '10.23.0.13')
  for (const name of ['example.test', 'api.service.hive.internal']) t.equal(await look(lonely, name), 'NXDOMAIN')
})

t.test('the name servers of a network replace those of the node', async t => {
  t.equal(await look(own, 'example.test'), '192.0.2.1')
})

t.test('a replica finds its resolver at 127.0.0.11, which asks the name servers that it has chosen', async t => {
  await site.update({ dns: { '10.21.0.31': ['10.22.0.12', OUTSIDE], '10.23.0.13': [OUTSIDE] } })
  const guest = await site.boot(a, 'replica', { lan: '10.21.0.31' })
  await redirectResolver(guest.host.pid, guest.links)
  const replica = { ...guest, links: guest.links.map(link => ({ ...link, nameServers: [DOCKER_RESOLVER] })) }
  for (const transport of ['+notcp', '+tcp']) {
    t.equal(await look(replica, 'web', transport), '10.21.0.10')
    t.equal(await look(replica, 'example.test', transport), '192.0.2.1')
  }
  t.equal(await look(web, 'example.test'), '192.0.2.2', 'its neighbours keep those of the node')
  t.equal(await look(lonely, 'example.test'), 'NXDOMAIN', 'the choice opens no way out')
  t.notMatch(processesOf(a, 'dnsmasq').flatMap(commandLineOf).join(), '10.22.0.12', 'nor one into another network')
  const neighbour = await site.boot(a, 'neighbour', { lan: '10.21.0.32' })
  await neighbour.host.call('shell', 'echo 1 > /proc/sys/net/ipv4/conf/all/route_localnet')
  await neighbour.host.call('ip', 'address flush dev lo\nroute add 127.0.0.1 via 10.21.0.31')
  t.equal(await neighbour.host.call('ask', '127.0.0.1', 15), null, 'its loopback stays its own')
  await guest.host.call('shell', 'nft flush chain ip hivemind arriving')
  t.equal(await neighbour.host.call('ask', '127.0.0.1', 500), '10.21.0.32', 'which is the work of its rules')
  for (const { vm } of [guest, neighbour]) await a.call('detach', vm)
  await site.update({ dns: {} })
})

t.test('a guest with the address of a removed one resolves names and is reached at once', async t => {
  const address = '10.21.0.33'
  for (const id of ['former', 'heir']) {
    const guest = await site.boot(a, id, { lan: address })
    t.equal(await look(guest, 'web', '+timeout=2 +retry=0'), '10.21.0.10', `${id} need not wait for its announcement`)
    await a.call('announce', guest.vm)
    const answers = await Promise.all([a, b, web.host].map(async host => await host.call('ask', address)))
    t.strictSame(answers, ['10.21.0.2', '10.21.0.3', '10.21.0.10'])
    await a.call('detach', guest.vm)
  }
})

t.test('a guest that has stopped is no longer answered', async t => {
  await site.update({ names: NAMES.filter(({ address }) => address !== '10.21.0.11') })
  t.same([await look(web, 'pool'), await look(web, 'both')], ['10.21.0.10', 'NXDOMAIN'])
})

t.test('plain networks with a gateway reach each other, also across nodes', async t => {
  t.equal(await web.host.call('ask', '10.24.0.14'), '10.21.0.10')
  t.equal(await own.host.call('ask', '10.21.0.11'), '10.24.0.14')
  t.equal(await web.host.call('ask', '10.24.0.2'), '10.21.0.10')
})

t.test('of the link-local addresses that its node reaches, a guest gets only the name server', async t => {
  const service = '169.254.7.7'
  const proxy = '169.254.7.8'
  await outside.call('ip', `address add ${service}/32 dev br0`)
  await a.call('ip', `route add ${service} via ${OUTSIDE}\naddress add ${proxy}/32 dev lo`)
  const questions = await site.capture(outside, 'to-a', 'udp', async () => {
    await web.host.call('send', service, 7_000, hex('from-a-guest'))
    await a.call('send', service, 7_000, hex('from-the-node'))
    await web.host.call('send', service, 53, hex(END))
  })
  t.same([questions.includes('from-the-node'), questions.includes('from-a-guest')], [true, false])
  t.same([await a.call('ask', proxy), await web.host.call('ask', proxy, 15)], [proxy, null])
})

t.test('the source port of a guest is remapped if the nodes use that port', async t => {
  t.match(await a.call('nft'), /10\.21\.0\.0\/24 .* udp sport \{ 4789, 7400-7499 \} masquerade to :32768-60999/)
})

t.test('a node does not route between networks that must stay apart', async t => {
  t.equal(await web.host.call('ask', '10.21.0.2'), '10.21.0.10', 'a guest reaches its node')
  await lonely.host.call('ip', 'route add default via 10.23.0.2')
  await outside.call('ip', `route add 10.20.0.0/14 via ${A}`)
  const tries = [
    [web.host, '10.22.0.12'],
    [web.host, '10.22.0.11'],
    [web.host, '10.22.0.2'],
    [web.host, '10.22.0.3'],
    [db.host, '10.21.0.10'],
    [lonely.host, '10.21.0.10'],
    [lonely.host, OUTSIDE],
    [outside, '10.21.0.10']
  ] as const
  const answers = await Promise.all(tries.map(async ([host, address]) => await host.call('ask', address, 15)))
  t.same(
    answers,
    tries.map(() => null)
  )
})

t.test('an isolated network is reached by the nodes, and by no other network', async t => {
  const app = await site.boot(a, 'app', { apart: '10.25.0.15' })
  t.equal(await b.call('ask', '10.25.0.15', 500), '10.25.0.3')
  t.equal(await app.host.call('ask', OUTSIDE), A)
  const tries = [
    [web.host, '10.25.0.15'],
    [both.host, '10.25.0.15'],
    [app.host, '10.21.0.10']
  ] as const
  t.same(await Promise.all(tries.map(async ([host, address]) => await host.call('ask', address, 15))), [
    null,
    null,
    null
  ])
  await a.call('detach', app.vm)
})

t.test('a sealed network is reached by the nodes, and reaches nothing of them but its resolver', async t => {
  const clone = await site.boot(a, 'clone', { sealed: '10.26.0.16' })
  t.equal(await look(clone, 'db'), 'NXDOMAIN')
  t.equal(await lonely.host.call('ask', '10.23.0.2', 500), '10.23.0.13', 'one that only lacks a gateway does')
  const nodes = ['10.26.0.2', '10.26.0.3']
  t.same(await Promise.all(nodes.map(async address => await clone.host.call('ask', address, 15))), [null, null])
  const chain = 'chain early { type nat hook prerouting priority dstnat; udp dport 7001 redirect to :7000; }'
  await a.call('shell', `nft 'table ip firewall { ${chain}; }'`)
  t.equal(await clone.host.call('ask', '10.26.0.2', 15, 7_001), null, 'nor through a redirection of the firewall')
  await a.call('shell', 'nft delete table ip firewall')
  await site.update({ networks: NETWORKS.filter(({ sealed }) => !sealed) })
  t.equal(await clone.host.call('ask', '10.26.0.2', 15), null, 'nor when it outlives its network')
  await site.update({ networks: NETWORKS })
  // Last: hosts have one socket, so its questions would count as answers from now on.
  t.equal(await b.call('ask', '10.26.0.16', 500), '10.26.0.3')
  await a.call('detach', clone.vm)
})

t.test('a published port leads to its guest from outside, from its node, and from guests', async t => {
  const port = { protocol: 'udp', target: 7_000, to: '10.21.0.10' } as const
  await site.update({
    forwards: [
      { ...port, port: 8_080 },
      { ...port, port: 8_081, address: '198.18.0.9' }
    ]
  })
  t.equal(await outside.call('ask', A, 100, 8_080), OUTSIDE, 'the guest sees the client')
  for (const host of [a, both.host, db.host]) t.type(await host.call('ask', A, 100, 8_080), 'string')
  t.equal(await outside.call('ask', A, 10, 8_081), null, 'that one is at another address')
  await site.update({ forwards: [] })
  t.equal(await b.call('ask', A, 10, 8_080), null)
})

t.test('a guest reaches its own published port, and does not hear its own broadcasts', async t => {
  await site.update({ forwards: [{ protocol: 'udp', port: 8_082, target: 7_000, to: '10.21.0.10' }] })
  for (const address of [A, '10.21.0.1', '10.21.0.2']) t.type(await web.host.call('ask', address, 100, 8_082), 'string')
  const heard = await site.capture(web.host, 'eth0', 'icmp or udp port 9', async () => {
    await web.host.call('shell', `ping -b -c 1 -W 0.01 -s 6 -p ${hex('echoed')} 10.21.0.255`)
    await a.call('send', '10.21.0.10', 9, hex(END))
  })
  t.same(heard.match(/echoed/g), ['echoed'], 'only on its way out')
})

t.test('a UDP sender that began while the guest was stopped reaches it after the start', async t => {
  const port = { protocol: 'udp', port: 8_083, target: 7_000, to: '10.21.0.10' } as const
  await site.update({ forwards: [{ ...port, isClosed: true }] })
  for (const host of [outside, a, both.host]) t.equal(await host.call('ask', A, 3, 8_083), null)
  await site.update({ forwards: [port] })
  for (const host of [outside, a, both.host]) t.type(await host.call('ask', A, 100, 8_083), 'string')
})

/** A broadcast frame in a VXLAN. */
const wrapped = (vxlan: number, text: string): string =>
  `0800000000000${vxlan}00${'f'.repeat(12)}02000000009988b5${hex(text.padEnd(46))}`

t.test('nodes take VXLAN from no guest, and clear text for no encrypted network', async t => {
  const seen = async (network: string, send: () => Promise<void>): Promise<string> =>
    await site.capture(b, networkDevices('C', network).bridge, 'not udp port 4789', async () => {
      await send()
      await a.call('send', network === 'lan' ? '10.21.0.11' : '10.22.0.11', 9, hex(END))
    })
  const plain = await seen('lan', async () => {
    await outside.call('send', B, 4_789, wrapped(1, 'from-outside'))
    await db.host.call('send', B, 4_789, wrapped(1, 'from-a-guest'))
    await both.host.call('send', B, 4_789, wrapped(1, 'from-a-guest'))
  })
  t.same([plain.includes('from-outside'), plain.includes('from-a-guest')], [true, false])
  const secret = await seen('secret', async () => await outside.call('send', B, 4_789, wrapped(2, 'from-outside')))
  t.notOk(secret.includes('from-outside'))
})

/** What the switch sees while a guest of each network sends a word to the other node. */
async function tap(): Promise<{ readonly plain: boolean; readonly secret: boolean }> {
  const packets = await site.capture(outside, 'to-a', 'ip or ip6', async () => {
    await db.host.call('send', '10.22.0.11', 9, hex('secret-payload'))
    await web.host.call('send', '10.21.0.11', 9, hex('plain-payload'))
    await db.host.call('ask', '10.22.0.11', 10)
    await web.host.call('send', '10.21.0.11', 9, hex(END))
  })
  return { plain: packets.includes('plain-payload'), secret: /secret-payload|question/.test(packets) }
}

t.test('a capture between the nodes shows the payload of a plain network, and none of an encrypted one', async t => {
  t.equal(await db.host.call('ask', '10.22.0.11'), '10.22.0.12')
  t.same(await tap(), { plain: true, secret: false })
})

t.test('the largest packet of an encrypted network fits between the nodes', async t => {
  t.equal(db.links[0]?.mtu, 1_370)
  await outside.call(
    'shell',
    'nft add table bridge t; nft add chain bridge t c "{ type filter hook forward priority 0; }"'
  )
  await outside.call('shell', 'nft add rule bridge t c ip frag-off "&" 0x3fff != 0 drop')
  t.match(await db.host.call('shell', 'ping -c 1 -M do -s 1342 10.22.0.11'), /1 received/)
})

t.test('tunnel and resolvers go on while the role starts again, and another node keeps its key', async t => {
  const key = await a.call('publicKey')
  const before = a.processes
  for (const pid of before) t.not(statOf(pid)?.group, statOf(a.pid)?.group, 'it does not end with the role')
  await site.exchangeKeys('a')
  await Promise.all([a.call('restart'), b.call('restart')])
  t.same([await a.call('publicKey'), a.processes], [key, before])
  t.equal(await db.host.call('ask', '10.22.0.11'), '10.22.0.12')
})

t.test('a guest that starts while its resolver fails has names after the repair', async t => {
  const directory = '/run/hivemind-resolvers'
  await a.call('shell', `mount --no-mtab --bind -o ro ${directory} ${directory}`)
  const early = await site.boot(a, 'early', { secret: '10.22.0.41', closed: '10.23.0.41' })
  t.match(Object.values(await a.call('failures')).join(), /its guests have no resolver: .*mkdir/)
  await a.call('shell', `umount ${directory}`)
  await a.call('repair')
  t.equal(await look(early, 'lonely'), '10.23.0.13')
  await a.call('detach', early.vm)
})

/** Let node a find only the programs that release 0.1.1 needed. */
async function hideNewPrograms(): Promise<void> {
  await a.call('shell', 'mkdir /run/bin; for name in ip bridge nft; do ln -s $(command -v $name) /run/bin; done')
  await a.call('setPath', '/run/bin')
}

t.test('a node without dnsmasq and wg starts guests, keeps its tunnel, and says what it lacks', async t => {
  const key = await a.call('publicKey')
  await hideNewPrograms()
  await a.call('repair')
  const late = await site.boot(a, 'late', { named: '10.24.0.15', closed: '10.23.0.15' })
  t.same(
    late.links.map(({ nameServers }) => nameServers),
    [[OUTSIDE], []]
  )
  t.equal(await late.host.call('ask', OUTSIDE), A)
  t.same([await a.call('publicKey'), await look(db, 'db')], [key, '10.22.0.12'])
  t.match(await a.call('failures'), { closed: /apt install dnsmasq-base/, secret: /apt install wireguard-tools/ })
  await a.call('detach', late.vm)
  await a.call('setPath', process.env['PATH'] ?? '')
})

t.test('without its tunnel, an encrypted network sends nothing and says why, until that is back', async t => {
  const tunnel = /^hn.{4}w\w+/m.exec(await a.call('links'))?.[0]
  await a.call('ip', `link delete ${tunnel}`)
  await hideNewPrograms()
  await a.call('repair')
  t.match(await a.call('failures'), { secret: /wg is not installed on this node: apt install wireguard-tools/ })
  await t.rejects(a.call('attach', db.vm, 'veth'), /network secret: it cannot be encrypted/)
  t.same(await tap(), { plain: true, secret: false })
  await a.call('setPath', process.env['PATH'] ?? '')
  await a.call('repair')
  await site.exchangeKeys()
  t.equal(await db.host.call('ask', '10.22.0.11', 500), '10.22.0.12')
})

t.test('a resolver that has ended is started again, and one without guests ends', async t => {
  const [pid = 0] = processesOf(b, 'dnsmasq')
  sendSignal(pid, 'SIGKILL')
  while (statOf(pid) !== null) await b.call('links')
  await b.call('repair')
  t.equal(await look(both, 'db'), '10.22.0.12')
  await b.call('detach', both.vm)
  await b.call('leave')
  while (b.processes.length > 0) await b.call('links')
  t.same([await b.call('nft'), await b.call('shell', 'ls /run/hivemind-resolvers')], ['', ''])
})

t.test('a node that leaves ends the resolver of a container whose port has gone with it', async t => {
  await site.boot(b, 'late', { lan: '10.21.0.19' })
  t.not(await b.call('shell', 'ls /run/hivemind-resolvers'), '')
  await b.call('ip', `link delete ${/^hg\w+/m.exec(await b.call('links'))?.[0]}`)
  await b.call('leave')
  t.equal(await b.call('shell', 'ls /run/hivemind-resolvers'), '')
})

t.test('a guest that is detached after its node has left takes the tunnel and the tables with it', async t => {
  const { vm } = await site.boot(b, 'last', { secret: '10.22.0.19' })
  await b.call('leave')
  await b.call('detach', vm)
  t.strictSame([await b.call('nft'), (await b.call('links')).match(/^h[gn]\w+/gm)], ['', null])
})
