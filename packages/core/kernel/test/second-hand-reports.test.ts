/**
 * Goal: second-hand reports of one member about another are not believed: not that it is dead, has left, has stopped,
 * is alive again or has other addresses.
 *
 * Method: in a running cluster, one member sends 100,000 false reports to the leader and to other members, with valid
 * stamps, and also repeats real messages of the other member. The log and the view of all nodes must stay the same.
 * Frames from other clusters and earlier epochs: frame-fence.test.ts.
 */
import { clusterId, draw, type NodeId, nodeId, prng, ticks } from '@hivemind/base'
import t from 'tap'
import { type Framed, type SwimFrameMessage, stamp, view } from '../src/index.ts'
import { Cluster, type Node } from './fixtures/cluster.ts'
import { clusterDisk, copyOf } from './fixtures/disk.ts'
import { addressesSignature } from './fixtures/json-tools.ts'

const MESSAGES = 100_000
/** Messages between two ticks. */
const BATCH = 500
const LIAR = nodeId('e')
const VICTIM = nodeId('d')

/** Real messages of d, which e repeats. */
const recorded: Framed[] = []

function startCluster(): Cluster {
  const cluster = new Cluster((node, effect) => {
    if (node.id === VICTIM && effect.type === 'send' && recorded.length < 500) recorded.push(effect.framed)
  })
  const disk = clusterDisk(['a', 'b', 'c'].map(nodeId), ['d', 'e'].map(nodeId), cluster.now)
  for (const id of ['a', 'b', 'c', 'd', 'e'])
    cluster.begin(nodeId(id), copyOf(disk), null).kernel.raft.leaseGrantTicks = ticks(0)
  cluster.connectPeers()
  cluster.elect(cluster.at('a'))
  const run = (rounds: number): void => {
    for (; rounds > 0; rounds--) cluster.tickAll()
  }
  run(60)
  // d stops and returns, so that there are recorded messages about a stop.
  cluster.give(cluster.at(VICTIM), { type: 'stopping' })
  run(5)
  cluster.crash(cluster.at(VICTIM))
  run(20)
  cluster.restart(cluster.at(VICTIM))
  cluster.connectPeers()
  run(200)
  return cluster
}

/** A false message about the victim, with an incarnation near its real one. */
function falseMessage(random: { prng: ReturnType<typeof prng> }, cluster: Cluster): Framed {
  const own = cluster.at(VICTIM).kernel.swim.incarnation
  const incarnation = Math.max(0, own + draw(random, 5) - 2)
  const updates = [
    {
      subject: VICTIM,
      status: (['suspect', 'dead', 'left', 'stopped'] as const)[draw(random, 4)] ?? 'dead',
      incarnation,
      witness: nodeId(['b', 'c', 'd', 'e'][draw(random, 4)] ?? 'e')
    }
  ]
  const piggyback = { sequence: draw(random, 9), incarnation: cluster.at(LIAR).kernel.swim.incarnation, updates }
  const message: SwimFrameMessage = [
    { type: 'ping', ...piggyback } as const,
    { type: 'ack', ...piggyback } as const,
    { type: 'ping-answer', target: VICTIM, heard: draw(random, 2) === 0, ...piggyback } as const,
    {
      type: 'report',
      incarnation: piggyback.incarnation,
      accusations: [
        {
          subject: VICTIM,
          incarnation,
          unreachable: true,
          missed: 9,
          denied: 3,
          silentTicks: 999,
          connected: false,
          stopped: true
        }
      ]
    } as const,
    falseAddresses(random, piggyback.incarnation)
  ][draw(random, 5)] ?? { type: 'ping', ...piggyback }
  return { protocol: 'swim', message }
}

/** Wrong addresses of the victim, signed by the liar or an unknown node. */
function falseAddresses(random: { prng: ReturnType<typeof prng> }, incarnation: number): SwimFrameMessage {
  const advertised = {
    cluster: clusterId('c1'),
    member: VICTIM,
    boot: 1 + draw(random, 9),
    addresses: ['evil.example:1'],
    version: '9.9.9'
  }
  const signer: NodeId = draw(random, 2) === 0 ? LIAR : nodeId('z')
  const signed = { advertised, signature: addressesSignature(signer, advertised) }
  return { type: 'whereabouts', incarnation, signed }
}

/** Whether a node has the victim as failed, or with wrong addresses. */
function isDeceived({ kernel }: Node): boolean {
  const seen = kernel.swim.peers.get(VICTIM)
  const status = seen?.reported.status
  const gone = seen?.condition === 'unreachable' || status === 'left' || status === 'stopped'
  return gone || kernel.advertised.get(VICTIM)?.advertised.addresses[0] === 'evil.example:1'
}

t.test('100,000 false reports of one member about another change nothing', async t => {
  const cluster = startCluster()
  const leader = cluster.at('a')
  const before = leader.kernel.control.appliedIndex
  const places = JSON.stringify([...leader.kernel.control.members])
  const stops = recorded.filter(
    ({ message }) => 'updates' in message && message.updates.some(one => one.status === 'stopped')
  )
  t.ok(stops.length > 0, 'd has announced a stop')
  const random = { prng: prng(11) }
  let deceived = 0
  for (let sent = 0; sent < MESSAGES; sent++) {
    const to = cluster.at(['a', 'b', 'd'][draw(random, 3)] ?? 'a')
    const again = draw(random, 4) === 0 ? recorded[draw(random, recorded.length)] : undefined
    const framed = again?.protocol === 'swim' && again.message.type !== 'report' ? again : falseMessage(random, cluster)
    cluster.give(to, { type: 'frame', from: LIAR, stamp: stamp(to.kernel), framed })
    if (isDeceived(to)) deceived++
    if (sent % BATCH === 0) cluster.tickAll()
  }
  for (let rounds = 200; rounds > 0; rounds--) cluster.tickAll()
  for (const id of ['a', 'b', 'c', 'd']) {
    const seen = view(cluster.at(id).kernel)
    t.same(
      seen.members.filter(({ condition }) => condition !== 'alive' && condition !== 'self').map(one => one.id),
      []
    )
    t.same([seen.failures.length, seen.tombstones.length, seen.phase], [0, 0, 'member'], id)
  }
  t.equal(deceived, 0)
  t.equal(leader.kernel.control.appliedIndex, before, 'nothing was written')
  t.equal(JSON.stringify([...leader.kernel.control.members]), places)
})
