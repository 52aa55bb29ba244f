/** Guests get only nodes that reach the rest of their network. `a` is public; `b` and `c` have their own routers. */
import { APPLICATION_TAG, REPLICAS_FEATURE, startedReplica, volumeDefinition } from '@hivemind/contracts'
import t from 'tap'
import { ClusterCapacity } from '../../../src/placement/scheduler/rank.ts'
import type { Host } from '../../../src/placement/view.ts'
import { NETWORKS_FEATURE, WIREGUARD_FEATURE } from '../../../src/shared/exposure.ts'
import { hypervisorFact } from '../../../src/shared/facts.ts'
import { type Network, readNetwork } from '../../../src/shared/network.ts'
import { readVm, type Vm } from '../../../src/shared/vm.ts'
import { OFFER } from '../placement-cluster.ts'
import { replicaOf } from '../replica-order.ts'

const offer = hypervisorFact.parse({
  ...OFFER,
  features: [REPLICAS_FEATURE, NETWORKS_FEATURE, WIREGUARD_FEATURE]
})

const row = (name: string, definition: Readonly<Record<string, unknown>>, parent = '') => ({
  id: name,
  kind: 'vm',
  name,
  parent,
  tags: { [APPLICATION_TAG]: 'shop' },
  keys: [],
  version: 1,
  definition
})
const replica = (service: string, node = '', order = {}): Vm =>
  readVm(row(service + node, startedReplica(replicaOf({}, { service, networks: ['net'], ...order })), node)) as Vm
const volume = (node = ''): Vm => readVm(row('volume.data', volumeDefinition(16), node)) as Vm

type Changes = Readonly<Record<string, Partial<Host>>>

function refusals(vm: Vm, placed: readonly Vm[], changes: Changes = {}, encrypted = true): string {
  const hosts = ['a', 'b', 'c'].map(
    (id): Host => ({
      id,
      name: id,
      reachable: true,
      isDraining: false,
      tags: {},
      fence: null,
      offer,
      guests: new Map(),
      observedAddress: id === 'a' ? undefined : id,
      ...changes[id]
    })
  )
  const network = row('net', { subnet: '10.208.0.0/22', encrypted })
  const capacity = new ClusterCapacity({
    hosts: new Map(hosts.map(host => [host.id, host])),
    vms: new Map(placed.map(one => [one.id, one])),
    networks: [readNetwork(network) as Network],
    rows: new Map([['net', network]])
  })
  return capacity
    .rank(vm)
    .filter(({ score }) => score === null)
    .map(one => `${one.name}: ${one.reasons}`)
    .join('; ')
}

const failing = (node: string) => ({ tunnels: { working: [], failing: [node] } })
const WEB = replica('web')
const DB_ON_B = [replica('db', 'b')]

t.test('two routers separate a network until their tunnel is proven', async t => {
  const refusal = 'c: it would not reach dbb on b: b and c are behind NAT, and no tunnel between them works'
  t.equal(refusals(WEB, DB_ON_B), `${refusal} yet`)
  t.equal(refusals(WEB, DB_ON_B, { b: failing('c') }), refusal)
  t.equal(refusals(WEB, DB_ON_B, { b: { tunnels: { working: ['c'], failing: [] } } }), '')
  t.equal(refusals(WEB, DB_ON_B, { c: { observedAddress: 'b' } }), '', 'they share a router')
})

t.test('a volume counts like the replica that will follow it', async t => {
  t.match(refusals(WEB, [volume('b')]), /^c: it would not reach volume.data on b[^;]*$/)
  t.match(refusals(volume(), DB_ON_B), /^c: it would not reach dbb on b[^;]*$/)
})

t.test('a replica need not reach a lost node, or the replica that it replaces', async t => {
  t.equal(refusals(WEB, DB_ON_B, { b: { reachable: false } }), 'b: it is unreachable')
  t.equal(refusals(WEB, [replica('web', 'b', { revision: '0' })]), '')
  t.equal(refusals(WEB, [replica('web', 'b')], { b: { isDraining: true } }), 'b: it is drained')
})

t.test('the public side of a split application still takes replicas', async t => {
  t.match(refusals(WEB, [replica('web', 'a'), replica('web', 'b')], { a: failing('b') }), /^b: [^;]*; c: [^;]*$/)
})

t.test('a replica of a split application still gets the node of its volume', async t => {
  const onB = readVm(row('volume.data', { ...volumeDefinition(16), installed: true }, 'b')) as Vm
  const refusalsWith = (name: string): string => {
    const db = { ...replica('db'), volumes: [{ name, path: '/data', readOnly: false }] } as Vm
    return refusals(db, [db, onB, replica('web', 'c')], { b: failing('c') })
  }
  t.match(refusalsWith('data'), /^a: [^;]*; c: [^;]*$/)
  t.match(refusalsWith('other'), /b: it would not reach webc on c/)
})

t.test('a replica with a route stays where the public balancers reach it', async t => {
  const routed = replica('web', '', { services: [{ name: 'web', port: 80 }] })
  t.equal(
    refusals(routed, [], { a: failing('b') }),
    'b: a balancer on a would not reach it: b is behind NAT, and no tunnel between a and b works'
  )
  t.match(refusals(routed, [], {}, false), /^b: .*only encrypted networks cross; c: /)
})

t.test('a node with only IPv6 gets replicas only if no node has IPv4, and then all of them', async t => {
  const ipv6 = { addresses: ['[2001:db8::1]:7400'], observedAddress: undefined }
  t.equal(refusals(WEB, [], { c: ipv6 }), 'c: it advertises only IPv6, and tunnels between hypervisors need IPv4')
  t.match(refusals(WEB, DB_ON_B, { a: ipv6, b: ipv6, c: ipv6 }), /^a: [^;]*; c: [^;]*$/)
})
