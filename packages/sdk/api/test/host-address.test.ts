/** The address of a machine follows its default route, of which the routing tables here are real examples. */
import type { NetworkInterfaceInfo } from 'node:os'
import t from 'tap'
import { defaultRoutes, hostAddress, parseRoutes, withPort } from '../src/host/host-address.ts'

const IPV4_ROUTES = `Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT
wlan0\t00000000\t010200C0\t0003\t0\t0\t600\t00000000\t0\t0\t0
eth1\t00000000\t010200C0\t0003\t0\t0\t100\t00000000\t0\t0\t0
eth0\t000200C0\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0
`
const ZERO = '0'.repeat(32)
const IPV6_ROUTES = `fd${'0'.repeat(30)} 40 ${ZERO} 00 ${ZERO} 00000100 00000001 00000000 00000001     eth0
${ZERO} 00 ${ZERO} 00 fd${'0'.repeat(29)}1 00000400 00000003 00000000 00000003     eth2
${ZERO} 00 ${ZERO} 00 ${ZERO} ffffffff 00000001 00000000 00200200       lo
`

const cards = (cards: Readonly<Record<string, readonly string[]>>) =>
  Object.fromEntries(
    Object.entries(cards).map(([name, addresses]) => [
      name,
      addresses.map(
        address =>
          ({
            address,
            internal: name === 'lo',
            family: address.includes(':') ? 'IPv6' : 'IPv4'
          }) as NetworkInterfaceInfo
      )
    ])
  )

t.test('the default routes are ordered by family and metric, without rejected ones', async t => {
  t.same(defaultRoutes(IPV4_ROUTES, IPV6_ROUTES), ['eth1', 'wlan0', 'eth2'])
  t.same(defaultRoutes('', 'damaged\n\n00 \n'), [])
})

t.test('a route has its network, and a table that is cut off anywhere gives no other', async t => {
  const networks = (length?: number): readonly string[] =>
    parseRoutes(IPV4_ROUTES.slice(0, length), IPV6_ROUTES.slice(0, length))
      .filter(({ prefix }) => prefix !== 0)
      .map(({ destination, prefix }) => `${destination}/${prefix}`)
  const expected = ['192.0.2.0/24', `fd00${':0000'.repeat(7)}/64`]
  t.same(networks(), expected)
  const ofParts = Array.from(IPV6_ROUTES, (_, length) => networks(length)).flat()
  t.same([...new Set(ofParts)].sort(), expected)
})

const LO = ['127.0.0.1', '::1']
const HOSTS = [
  ['the interface of the default route', { lo: LO, eth0: ['10.0.0.1'], eth1: ['10.1.0.1'] }, ['eth1'], '10.1.0.1'],
  ['no link-local address', { eth0: ['169.254.3.4'], eth1: ['10.1.0.1'] }, [], '10.1.0.1'],
  [
    'IPv6 if the default route has no other',
    { lo: LO, eth0: ['fe80::1', 'fd00::1'], docker0: ['172.17.0.1'] },
    ['eth0'],
    'fd00::1'
  ],
  ['IPv4 before IPv6', { eth0: ['fd00::1', '10.0.0.1'] }, ['eth0'], '10.0.0.1'],
  ['a link-local IPv4 address if there is no other', { lo: LO, eth0: ['169.254.3.4', 'fe80::1'] }, [], '169.254.3.4'],
  [
    'none of the bridges and tunnels of hivemind',
    { hn1a2bb3c4d5e6: ['10.208.0.2'], hn1a2bw3c4d5e6: ['fd12::1'], 'hm-0123456789ab': ['198.18.7.1'] },
    [],
    null
  ],
  ['nothing on a machine without a network', { lo: LO }, [], null]
] as const

for (const [title, interfaces, routes, address] of HOSTS) {
  t.test(`the address of a machine is ${title}`, async t => {
    t.equal(hostAddress({ interfaces: cards(interfaces), defaultRoutes: routes }), address)
  })
}

t.test('an IPv6 address has brackets before its port', async t => {
  t.same([withPort('::1', 7400), withPort('a.example', 1)], ['[::1]:7400', 'a.example:1'])
})
