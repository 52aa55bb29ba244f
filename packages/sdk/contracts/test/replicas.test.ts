/** What the deployer makes of the facts about a replica, and which network an application gets. */
import t from 'tap'
import { networkDefinition, newNetworkLosses, replicaStatus } from '../src/index.ts'

const STARTED = { installed: true, placed: 1, wanted: 'running', run: 1 }
const STOPPED = { ...STARTED, wanted: 'stopped' }
const RUNS = { state: 'running', install: 1, run: 1, problem: '' }
const RESTS = { ...RUNS, state: 'stopped', run: 0 }

t.test('the phase of a replica follows from its order and its fact', async t => {
  const table = [
    [{ ...STOPPED, run: 0 }, { ...RESTS, state: 'installing', install: 0 }, 'preparing'],
    [{ ...STOPPED, run: 0 }, RESTS, 'prepared'],
    [STARTED, { ...RUNS, young: true }, 'starting'],
    [STARTED, { ...RUNS, young: true, health: 'healthy' }, 'running'],
    [{ ...STARTED, run: 2 }, RUNS, 'starting'],
    [STOPPED, RUNS, 'stopping'],
    [STOPPED, { ...RESTS, calledOff: 0 }, 'stopping'], // From before its start.
    [STOPPED, { ...RESTS, calledOff: 1 }, 'stopped'],
    [STOPPED, { ...RESTS, state: 'installing', install: 0, calledOff: 1 }, 'stopped'],
    [STOPPED, undefined, 'unknown'],
    [{ ...STOPPED, exit: { run: 1, code: 0, outcome: 'finished' } }, undefined, 'ended']
  ] as const
  for (const [definition, fact, phase] of table) {
    const found = replicaStatus({ id: 'R1', name: 'web', parent: 'a', definition }, fact && { r1: fact })
    t.equal(found.phase, phase, JSON.stringify([definition, fact]))
  }
})

const offer = (origin: string, ...features: string[]) => ({
  topic: 'hypervisors',
  origin,
  facts: { node: { drivers: [], features } }
})

t.test('a network of an application avoids other networks, and that of the nodes', async t => {
  const around = {
    networks: [{ subnet: '10.209.0.0/23' }, { subnet: '10.209.4.0/22', vxlan: 2 }],
    members: [{ addresses: ['10.208.77.5:7400'] }],
    feeds: [offer('a')]
  }
  t.strictSame(networkDefinition(around, false), {
    subnet: '10.209.8.0/22',
    vxlan: 3,
    isolated: true,
    gateway: '10.209.8.1'
  })
  t.equal(networkDefinition({ ...around, networks: [{ subnet: '10.0.0.0/8' }] }, false), null)
})

t.test('a network is encrypted unless no hypervisor supports that', async t => {
  const encrypted = (...feeds: Array<ReturnType<typeof offer>>): unknown =>
    networkDefinition({ networks: [], members: [], feeds }, true)?.['encrypted']
  t.same([encrypted(offer('a', 'wireguard'), offer('b')), encrypted(offer('a'), offer('b'))], [true, undefined])
})

t.test('a network of an application avoids the routes of hypervisors, as far as they leave room', async t => {
  for (const [routes, subnet] of [
    [['192.168.0.0/16'], '10.208.0.0/22'],
    [['10.208.0.0/16', '10.209.0.7/32'], '10.209.4.0/22'],
    [['10.0.0.0/8', '10.208.1.0/24'], '10.208.4.0/22'],
    [['10.208.0.0/13', '10.216.0.0/13'], '10.208.0.0/22'],
    [['no route'], '10.208.0.0/22']
  ] as const) {
    const feeds = [offer('a'), { ...offer('b'), facts: { ...offer('b').facts, routes } }]
    t.equal(networkDefinition({ networks: [], members: [], feeds }, true)?.['subnet'], subnet, routes.join())
  }
})

t.test('a new network tells which routes it hides, and what a missing WireGuard costs', async t => {
  const hosts = [{ name: 'a', features: ['wireguard'], routes: ['10.0.0.0/8'] }, { name: 'b' }]
  const losses = (definition: object) => newNetworkLosses('lan', { subnet: '172.20.0.0/24', ...definition }, hosts)
  t.same(losses({}), [])
  t.same(losses({ subnet: '10.1.0.0/16' }), [
    'assigns 10.1.0.0/16 to the guest network lan, which hides those addresses in the route to 10.0.0.0/8 on a'
  ])
  t.same(losses({ encrypted: true }), [
    'keeps b out of the encrypted network lan until wireguard-tools is installed there'
  ])
  t.same(losses({ isolated: true }), [
    'creates the network lan permanently unencrypted; first install wireguard-tools on b'
  ])
})
