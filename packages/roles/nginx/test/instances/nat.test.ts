/** Which instances NAT keeps from a balancer, and where it connects to those of its own node. Tables. */
import type { MemberRow, PublishedService } from '@hivemind/role'
import t from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import { InstanceTests } from '../../src/instances/instance-tests.ts'
import { OwnInstances } from '../../src/instances/own-instances.ts'
import { measureInstance } from '../../src/instances/test-request.ts'
import { routeProblem } from '../../src/problems.ts'
import { type Instance, instanceAt } from '../../src/routes/instance.ts'
import { natNotes, natOf, separatedOffers, withoutNamesakes } from '../../src/selection/nat.ts'
import { route } from '../nginx.ts'

process.chdir(t.testdir())

const member = (name: string, observedAddress?: string): MemberRow => ({
  id: name,
  name,
  addresses: ['192.168.1.1:7400'],
  reachable: true,
  ...(observedAddress !== undefined && { isBehindNat: true, observedAddress })
})
const CLOUD = member('cloud')
const HOME = member('home', '198.18.0.1')
const NEIGHBOUR = member('neighbour', '198.18.0.1')
const OFFICE = member('office', '198.18.0.2')
const WIKI: PublishedService = {
  name: 'wiki',
  port: 80,
  protocol: 'tcp',
  tags: [],
  address: null,
  health: 'passing',
  reason: '',
  standby: false
}

const PAIRS: ReadonlyArray<readonly [string, Partial<PublishedService>, MemberRow, MemberRow, Instance['nat']]> = [
  ['a public service needs no test', {}, CLOUD, HOME, undefined],
  ['a service behind the same router needs no test', {}, HOME, NEIGHBOUR, undefined],
  ['a guest is tested between two routers', { instance: 'r1', address: '10.208.0.5' }, HOME, OFFICE, 'tunnelled'],
  ['a public balancer has a tunnel to every guest', { instance: 'r1', address: '10.208.0.5' }, HOME, CLOUD, undefined],
  ['a public balancer tests a service behind NAT', {}, HOME, CLOUD, 'unproven'],
  ['a balancer never tries the private address of another home', {}, HOME, OFFICE, 'unusable'],
  ['a forwarded port is tested', { address: '198.18.0.1' }, HOME, OFFICE, 'unproven'],
  ['a private port of UDP is not used', { protocol: 'udp' }, HOME, CLOUD, 'unusable'],
  ['a forwarded port of UDP is used', { protocol: 'udp', address: '198.18.0.1' }, HOME, CLOUD, undefined]
]
for (const [title, service, node, balancer, expected] of PAIRS)
  t.test(title, async t => t.equal(natOf({ ...WIKI, ...service }, node, balancer), expected))

t.test('an instance in another home does not take traffic from a near one with the same address', async t => {
  const near = { host: '192.168.1.1', port: 80 }
  const far = { host: '192.168.1.2', port: 80, nat: 'unusable' } as const
  t.strictSame(withoutNamesakes([{ ...far, ...near }, near, far]), [near, far])
})

t.test('the note of a route names the balancers that do not share the router of its service', async t => {
  const members = [OFFICE, CLOUD, HOME, NEIGHBOUR]
  const offers = ['192.168.1.1', '10.208.0.5'].map(host => ({ service: 'wiki', node: 'home', host }))
  const separated = separatedOffers(offers, members, members)
  t.strictSame(separated, [{ service: 'wiki', node: 'home', balancers: ['cloud', 'office'] }])
  t.strictSame(
    ['wiki', 'wiki/docs', 'wiki2'].map(name => natNotes([`service:${name}`], separated).length),
    [1, 1, 0]
  )
})

t.test('an instance behind NAT gets traffic only if it answers, and is a problem otherwise', async t => {
  const wiki = route('wiki.test', '/', 'service:wiki')
  const open = instanceAt('127.0.0.1', 1, 'cloud')
  const [routed, hidden] = (['unproven', 'unusable'] as const).map((nat, at) => ({
    ...instanceAt('127.0.0.1', 2 + at, nat),
    nat
  })) as [Instance, Instance]
  const pools = { 'service:wiki': [open, routed, hidden] }
  const tests = new InstanceTests(async (one, route) => (one === routed ? 0 : await measureInstance(one, route)))
  t.strictSame(tests.admit([wiki], pools, {}), { 'service:wiki': [open] })
  tests.run([wiki], pools, true, () => {})
  await until(() => !tests.isPending)
  t.strictSame(tests.admit([wiki], pools, {}), { 'service:wiki': [open, routed] })
  const status = { route: wiki, untested: tests.problemOf(wiki, pools), errors: null, ejected: [] }
  const problems = [[], [{ ...open, failure: '' }]].map(instances =>
    routeProblem({ ...status, instances, behindNat: tests.unreachedBehindNat(wiki, pools) })
  )
  t.strictSame(
    problems.map(one => `${one?.severity} ${one?.type}`),
    ['critical instance-behind-nat', 'warning instance-behind-nat']
  )
})

const ADVERTISED = '198.18.0.1'
const PRIVATE = '10.0.0.5'
/** Each case has the addresses of the devices, and where the service listens at each update. */
const OWN: ReadonlyArray<readonly [string, readonly string[], readonly string[][], string]> = [
  ['an address that a device has stays', [PRIVATE, ADVERTISED], [['0.0.0.0']], ADVERTISED],
  ['a service on all addresses gets the private one', [PRIVATE], [['::']], PRIVATE],
  ['a service that starts late gets the private address', [PRIVATE], [[], [PRIVATE]], PRIVATE],
  ['a service keeps the private address while it restarts', [PRIVATE], [['0.0.0.0'], []], PRIVATE],
  ['a service that does not listen here keeps its address', [PRIVATE], [[]], ADVERTISED],
  ['a server on the loopback stays closed', [PRIVATE], [['127.0.0.1']], ADVERTISED]
]
for (const [title, devices, updates, address] of OWN) {
  t.test(title, async t => {
    const instance = instanceAt(ADVERTISED, 80, 'a')
    let hosts: readonly string[] = []
    const own = new OwnInstances({
      addresses: () => ['127.0.0.1', ...devices],
      listeners: () => hosts.map(host => ({ host, port: 80 }))
    })
    for (hosts of updates)
      own.update({ ownServices: [instance], agents: { a: { isReachable: true, boot: 1, addresses: [ADVERTISED] } } })
    t.strictSame(own.redirect({ pool: [instance] }), { pool: [{ ...instance, address }] })
  })
}
