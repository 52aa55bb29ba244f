/** A node that was given no address moves only to one at which its peers can reach it. */
import type { NetworkInterfaceInfo } from 'node:os'
import type { HostNetwork } from '@hivemind/api/host-address'
import t from 'tap'
import { AddressMonitor } from '../../src/addresses/address-monitor.ts'
import type { Surroundings } from '../../src/addresses/automatic-address.ts'
import { chooseAddresses } from '../../src/addresses/node-addresses.ts'

const OLD = '10.0.0.5'
const BRIDGE = 'hn1a2bb3c4d5e6'

interface NetworkCase extends Surroundings {
  /** The address of each device that has a link. An IPv4 address brings a route to its /24. */
  readonly has: Readonly<Record<string, string>>
  readonly defaultRoutes?: readonly string[]
  readonly known?: string
  readonly advertise?: readonly string[]
}

const CASES: ReadonlyArray<readonly [title: string, NetworkCase, listensOn: string]> = [
  ['shuns its bridge, even with a route to a peer', { has: { [BRIDGE]: '10.208.0.2' }, peers: ['10.208.0.3'] }, OLD],
  ['shuns a device that leads to no peer', { has: { docker0: '172.17.0.1' }, peers: ['10.0.0.6', 'b.test'] }, OLD],
  ['ignores a peer at an address of this machine', { has: { docker0: '172.17.0.1' }, peers: ['172.17.0.1'] }, OLD],
  [
    'does not begin on a local bridge',
    { has: { docker0: '172.17.0.1', 'br-0123456789ab': '172.18.0.1' }, known: '127.0.0.1' },
    '127.0.0.1'
  ],
  ['leaves loopback when its link comes', { has: { docker0: '172.17.0.1', br0: OLD }, known: '127.0.0.1' }, OLD],
  ['takes a local bridge that leads to a peer', { has: { virbr0: OLD }, known: '127.0.0.1', peers: ['10.0.0.6'] }, OLD],
  ['keeps its address on a local bridge', { has: { virbr0: OLD, eth0: '10.1.0.5' }, defaultRoutes: ['eth0'] }, OLD],
  ['shuns a floating address', { has: { eth0: '10.0.0.100' }, floating: ['10.0.0.100'] }, OLD],
  ['shuns a link-local address', { has: { eth0: '169.254.1.1' }, device: 'eth0' }, OLD],
  ['shuns an IP version that no peer has', { has: { eth0: 'fd00::5' }, device: 'eth0', peers: ['10.0.0.6'] }, OLD],
  ['follows a peer to IPv6', { has: { eth0: 'fd00::5' }, device: 'eth0', peers: ['fd00::6'] }, '[fd00::5]'],
  ['moves between link-local addresses', { has: { eth0: '169.254.1.1' }, known: '169.254.1.2' }, '169.254.1.1'],
  [
    'prefers its device',
    { has: { eth1: '10.2.0.5', eth0: '10.1.0.5' }, device: 'eth0', defaultRoutes: ['eth1'] },
    '10.1.0.5'
  ],
  ['moves to a default route', { has: { eth1: '10.1.0.5' }, device: 'eth0', defaultRoutes: ['eth1'] }, '10.1.0.5'],
  ['moves to a route to a peer', { has: { docker0: '172.17.0.1', eth1: '10.1.0.5' }, peers: ['10.1.0.6'] }, '10.1.0.5'],
  ['moves within its subnet', { has: { docker0: '172.17.0.1', eth1: '10.0.0.9' } }, '10.0.0.9'],
  ['abandons a stored address on its bridge', { has: { [BRIDGE]: '10.208.0.2', eth0: OLD }, known: '10.208.0.2' }, OLD],
  ['does not await the address of its router', { has: { eth0: '10.1.0.5' }, advertise: [`${OLD}:7400`] }, '10.1.0.5'],
  [
    'waits for its device behind a router',
    { has: { docker0: '172.17.0.1' }, device: 'eth0', known: 'a.test', advertise: ['a.test:7400'] },
    '127.0.0.1'
  ]
]

function networkOf({ has, defaultRoutes = [] }: NetworkCase): HostNetwork {
  const devices = Object.entries(has)
  const rowOf = (address: string): NetworkInterfaceInfo =>
    ({ address, internal: false, family: address.includes(':') ? 'IPv6' : 'IPv4' }) as NetworkInterfaceInfo
  const interfaces = Object.fromEntries(devices.map(([device, address]) => [device, [rowOf(address)]]))
  const routes = devices
    .filter(([, address]) => !address.includes(':'))
    .map(([device, address]) => ({ device, destination: address.replace(/\d+$/, '0'), prefix: 24 }))
  return { interfaces, defaultRoutes, routes }
}

for (const [title, given, host] of CASES) {
  t.test(`a node ${title}`, async t => {
    const { known = OLD, advertise = null } = given
    const settings = { listen: null, advertise }
    const { listen } = await chooseAddresses(settings, [`${known}:7400`], networkOf(given), undefined, given)
    t.same(listen, [`${host}:7400`])
  })
}

t.test('a starting node logs a change only from an address that it has had', async t => {
  const guessed = ['127.0.0.1:7400']
  const former = ['127.0.0.2:7400']
  const now = ['127.0.0.3:7400']
  const changesFrom = async (addresses: readonly string[]): Promise<readonly object[]> => {
    const changes: object[] = []
    const ignore = (): void => {}
    const control = { members: new Map([['a', { id: 'a', addresses }]]), resources: new Map(), idsByKind: new Map() }
    const options = {
      settings: { listen: now, advertise: null },
      directory: { file: () => '', nextBoot: () => 1 },
      runtime: { net: { self: 'a', moveTo: ignore }, control: () => control, feed: ignore, listen: ignore },
      startCheck: { run: ignore },
      log: { info: (change: object) => changes.push(change) }
    }
    await new AddressMonitor(options as never, { listen: guessed, advertise: guessed }).listen()
    return changes
  }
  t.strictSame(await changesFrom(now), [])
  t.strictSame(await changesFrom([]), [])
  t.strictSame(await changesFrom(former), [{ before: former, now }])
})
