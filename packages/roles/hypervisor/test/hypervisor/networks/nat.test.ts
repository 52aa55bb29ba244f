/** Where a tunnel sends to, what its silence means, and what is reported. test/nat has real routers. */
import t from 'tap'
import type { Links } from '../../../src/hypervisor/networks/links.ts'
import { underlayOf } from '../../../src/hypervisor/networks/plan.ts'
import {
  addressOf,
  chooseEndpoint,
  type DevicePeer,
  planPeers,
  type TunnelPeer
} from '../../../src/hypervisor/networks/tunnel/peers.ts'
import { NatProbes } from '../../../src/hypervisor/networks/watch/nat-probes.ts'
import { type PathEnd, tunnelProblems } from '../../../src/hypervisor/networks/watch/problems.ts'

const ADVERTISED = '192.168.1.2:7457'
const OBSERVED = '192.0.2.1:7457'
const LEARNED = '192.0.2.1:40000'
const PEER: TunnelPeer = { node: 'b', publicKey: 'KEY', host: '192.168.1.2', isHostNew: false }
const PRESENT: DevicePeer = {
  publicKey: 'KEY',
  endpoint: LEARNED,
  allowedIps: [`${addressOf('KEY')}/128`],
  hasSession: true,
  keepaliveSeconds: 0
}

t.test('a learned endpoint is kept while it works', async t => {
  const table: ReadonlyArray<[Partial<TunnelPeer>, Partial<DevicePeer>, string]> = [
    [{}, {}, LEARNED],
    [{}, { hasSession: false }, ADVERTISED],
    [{ isHostNew: true }, {}, ADVERTISED],
    [{ observed: OBSERVED, isHostNew: true }, {}, LEARNED],
    [{ observed: OBSERVED }, { endpoint: undefined }, ADVERTISED],
    [{ observed: OBSERVED, host: undefined }, { endpoint: undefined }, OBSERVED],
    [{ observed: OBSERVED, attempt: 'observed' }, {}, OBSERVED],
    [{ observed: OBSERVED, attempt: 'advertised' }, {}, ADVERTISED]
  ]
  for (const [peer, present, expected] of table)
    t.equal(chooseEndpoint({ ...PEER, ...peer }, { ...PRESENT, ...present }), expected, JSON.stringify([peer, present]))
})

t.test('only a node behind NAT sends keepalives', async t => {
  const sends = (isBehindNat: boolean) => planPeers([PEER], [], isBehindNat).changes.includes('persistent-keepalive')
  t.strictSame([sends(true), sends(false)], [true, false])
})

t.test('a peer whose role is down keeps its key, and another node at the same address does not get it', async t => {
  const silent = { ...PEER, publicKey: undefined }
  const labelled = { ...PRESENT, allowedIps: planPeers([PEER], [], false).changes.at(-1)?.split(',') ?? [] }
  t.strictSame(planPeers([silent], [labelled], false), { changes: [], keys: new Map([['b', 'KEY']]) })
  t.strictSame(planPeers([{ ...silent, node: 'c' }], [labelled], false).changes, ['peer', 'KEY', 'remove'])
  t.equal(planPeers([silent], [{ ...PRESENT, endpoint: ADVERTISED }], false).keys.get('b'), 'KEY', 'from 0.1.4')
})

t.test('silence leads to the other address, and later counts as a failure', async t => {
  for (const [answers, needsHole, state, attempt] of [
    ['-', true, 'trying', 'observed'],
    ['-+', true, 'working', undefined],
    ['+-', true, 'working', undefined],
    ['+--', true, 'working', 'observed'],
    ['+------', true, 'failing', 'observed'],
    ['----------', true, 'failing', 'advertised'],
    ['------------', true, 'failing', 'observed'],
    ['------+', true, 'working', undefined],
    ['------', false, 'failing', undefined]
  ] as const) {
    const left = [...answers]
    const probes = new NatProbes(async () => left.shift() === '+')
    while (left.length > 0) await probes.round([{ node: 'b', address: 'fe80::1', needsHole }])
    const fact = { working: [], failing: [], ...(state !== 'trying' && { [state]: ['b'] }) }
    t.strictSame([probes.stateOf('b'), probes.attemptFor('b'), probes.fact], [state, attempt, fact], answers)
  }
})

const linksWith = (mtu: number): Links =>
  new Map([
    [
      'eth0',
      {
        ifindex: 2,
        ifname: 'eth0',
        mtu,
        flags: [],
        hasDefaultRoute: true,
        addr_info: [{ local: '10.0.0.2', prefixlen: 24 }]
      }
    ]
  ])

t.test('a node whose address is on its router takes the MTU of its default route, up to 1500', async t => {
  for (const [host, mtu, expected] of [
    ['192.0.2.1', 1_460, 1_460],
    ['192.0.2.1', 9_001, 1_500],
    ['10.0.0.2', 9_000, 9_000],
    ['127.0.0.1', 1_460, 1_500]
  ] as const)
    t.equal(underlayOf({ hosts: [host] }, linksWith(mtu)).mtu, expected)
})

t.test('a node with the same address behind another router is another machine', async t => {
  const own = { hosts: ['10.0.0.2'], observedAddress: '192.0.2.1' }
  const others = [own, { ...own, observedAddress: '192.0.2.2' }]
  t.strictSame(others.map(underlayOf(own, linksWith(1_500)).sharesNamespace), [true, false])
})

t.test('a missing tunnel names NAT, and is critical only if a guest or a public balancer needs it', async t => {
  const end = (name: string, ...networks: string[]): PathEnd => ({
    name,
    networks,
    observedAddress: name === 'a' ? undefined : `router of ${name}`
  })
  for (const [own, peer, isEncrypted, expected] of [
    [end('b', 'shop'), end('c', 'blog'), true, /^warning .*both are behind NAT[^;]*$/],
    [end('b', 'shop'), end('c', 'shop'), true, /^critical .*both are behind NAT.*;critical the network shop/],
    [end('a'), end('b', 'shop'), true, /^critical .*b is behind NAT/],
    [end('a'), end('b', 'shop'), false, /^critical .*only encrypted networks can cross/],
    [end('a', 'shop'), end('b'), false, /^$/]
  ] as const) {
    const problems = tunnelProblems(own, peer, { isEncrypted, passingBytes: 0 })
    t.match(problems.map(({ severity, cause }) => `${severity} ${cause}`).join(';'), expected)
  }
})
