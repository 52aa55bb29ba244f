/**
 * A member that reaches no voter asks for a voter's signature, whatever its relay says, and gets past relays that lie
 * or withhold. The signatures themselves are tested in packages/node/agent.
 */
import { index, nodeId, term } from '@hivemind/base'
import t from 'tap'
import { forgingRelays, nextHop, stamp, unreachedLeader } from '../src/index.ts'
import { memberAddresses } from '../src/membership/eviction.ts'
import { fetchSnapshot } from '../src/replication/log-follower.ts'
import { signersFor } from '../src/upstream/log-relay.ts'
import { Cluster, errorLike, type Node, type Observer } from './fixtures/cluster.ts'
import { clusterDisk, copyOf, recoverDisk } from './fixtures/disk.ts'
import { draft, planOf } from './fixtures/drafts.ts'

const VOTERS = ['a', 'b', 'c']
const MEMBERS = ['m', 'r', 's']

function run(cluster: Cluster, ticks: number): void {
  for (; ticks > 0; ticks--) cluster.tickAll()
}

function newCluster(version = '0.1.2', observe: Observer = () => {}): Cluster {
  const cluster = new Cluster(observe)
  const disk = clusterDisk(VOTERS.map(nodeId), MEMBERS.map(nodeId), cluster.now, version)
  for (const id of [...VOTERS, ...MEMBERS]) cluster.begin(nodeId(id), copyOf(disk), null)
  cluster.connectPeers()
  cluster.elect(cluster.at('a'))
  run(cluster, 20)
  return cluster
}

function cutOff(cluster: Cluster, id: string, from = VOTERS): Node {
  for (const other of from) cluster.setLink([id, other], false)
  run(cluster, 20)
  return cluster.at(id)
}

let requests = 0
function write(cluster: Cluster, type: string, body: unknown): void {
  const request = { type: 'propose', drafts: [draft(type, body, {}, 0)] } as const
  cluster.give(cluster.at('a'), { type: 'request', id: ++requests, deadlineTicks: 100, request })
  run(cluster, 60)
}

/** Start an agent again with another release. */
function install(cluster: Cluster, id: string, version: string): void {
  const node = cluster.at(id)
  cluster.crash(node)
  node.disk.version = version
  cluster.restart(node)
  run(cluster, 200)
}

const signersOf = ({ kernel }: Node): readonly string[] | null | undefined =>
  kernel.pull === null ? undefined : (kernel.pull.signers?.toSorted() ?? null)

t.test('a voter is believed, and a relay needs the signature of one', async t => {
  const cluster = newCluster()
  t.equal(signersOf(cluster.at('m')), null)
  t.same(signersOf(cutOff(cluster, 'm')), VOTERS)
})

t.test('relays that claim to be old do not switch the check off', async t => {
  const cluster = newCluster()
  for (const id of ['r', 's']) install(cluster, id, '0.1.1')
  t.equal(cluster.at('m').kernel.control.members.get(nodeId('r'))?.version, '0.1.1')
  const m = cutOff(cluster, 'm')
  t.same(signersOf(m), VOTERS)
  const from = m.kernel.pull?.from
  cluster.endPull(m, 'HIVE_PULL_FORGED')
  t.same(forgingRelays(m.kernel), [from])
})

t.test('a voter that loses its vote becomes a relay, and signs no more', async t => {
  const cluster = newCluster()
  const m = cutOff(cluster, 'm', ['a', 'b', 'r', 's'])
  const r = cutOff(cluster, 'r')
  t.same([m.kernel.pull?.from, signersOf(m), signersOf(r)], ['c', null, VOTERS])
  write(cluster, 'voter-unwanted', { member: 'c' })
  run(cluster, 400)
  t.same([m.kernel.pull?.from, signersOf(m), signersOf(r)], ['c', ['a', 'b'], ['a', 'b']])
})

t.test('a relay that forges is reported, and not asked for a minute', async t => {
  const cluster = newCluster()
  const m = cutOff(cluster, 'm', [...VOTERS, 's'])
  cluster.endPull(m, 'HIVE_PULL_FORGED')
  t.same([forgingRelays(m.kernel), m.kernel.refusedFrames['forged-log']], [['r'], 1])
  const { nextPullId } = m.kernel
  run(cluster, 2_900)
  t.equal(m.kernel.nextPullId, nextPullId)
  run(cluster, 200)
  t.ok(m.kernel.nextPullId > nextPullId)
})

for (const liar of ['r', 's']) {
  t.test(`a member gets past ${liar}, which withholds the log`, async t => {
    const cluster = newCluster()
    const m = cluster.at('m')
    m.manual = true
    cutOff(cluster, 'm')
    write(cluster, 'event-appended', { event: 'x', payload: null })
    for (let ticks = 0; ticks < 200; ticks++) {
      cluster.tickAll()
      if (m.pull?.from !== liar) cluster.feedPull(m)
    }
    t.equal(m.kernel.control.appliedIndex, cluster.at('a').kernel.control.appliedIndex)
  })
}

t.test('a request goes from relay to relay until it reaches a signer, and not in a circle', async t => {
  const cluster = newCluster()
  const r = cutOff(cluster, 'r', [...VOTERS, 'm'])
  const m = nodeId('m')
  const s = cluster.at('s')
  const asked = { signers: VOTERS.map(nodeId), hops: 0 }
  t.equal(nextHop(r.kernel, m, asked), 's')
  t.equal(nextHop(s.kernel, r.id, asked), s.kernel.pull?.from)
  t.equal(nextHop(cluster.at('b').kernel, s.id, asked), 'b')
  t.equal(nextHop(cluster.at('b').kernel, s.id, { ...asked, signers: [nodeId('c')] }), 'c', 'a voter that is not known')
  t.equal(nextHop(r.kernel, s.id, asked), null)
  t.equal(nextHop(r.kernel, m, { ...asked, hops: 8 }), null)
})

t.test('one member cannot name other voters, and two can', async t => {
  const cluster = newCluster()
  const m = cutOff(cluster, 'm')
  const signersAfterReportOf = (from: string): ReturnType<typeof signersOf> => {
    const voters = [nodeId('r')]
    const message = {
      type: 'here',
      leader: null,
      term: term(9),
      appliedIndex: index(99),
      voters,
      learners: []
    } as const
    cluster.give(m, {
      type: 'frame',
      from: nodeId(from),
      stamp: stamp(m.kernel),
      framed: { protocol: 'ask', message }
    })
    cluster.endPull(m, 'HIVE_PULL_NO_VOTER')
    cluster.network = []
    for (let ticks = 0; ticks < 300 && m.kernel.pull === null; ticks++) cluster.tick(m)
    return signersOf(m)
  }
  cluster.setLink(['m', 's'], false)
  t.same(signersAfterReportOf('r'), VOTERS)
  t.equal(signersAfterReportOf('s'), null)
})

t.test('members follow a recovered member once an operator has vouched for it on one of them', async t => {
  const cluster = newCluster()
  for (const id of [...VOTERS, 'r']) cluster.crash(cluster.at(id))
  recoverDisk(cluster.at('r').disk, nodeId('r'), [], VOTERS.map(nodeId))
  cluster.restart(cluster.at('r'))
  const epochs = (): number[] => MEMBERS.map(id => cluster.at(id).kernel.control.epoch)
  run(cluster, 600)
  t.same(epochs(), [1, 2, 1])
  cluster.give(cluster.at('s'), { type: 'vouched', peer: nodeId('r') })
  run(cluster, 900)
  t.same(epochs(), [2, 2, 2])
})

t.test('a joining node believes the voters of its approval, not those of the history that it replays', async t => {
  const cluster = newCluster('0.1.1')
  for (const id of ['b', 'c', 'a']) install(cluster, id, '0.1.2')
  run(cluster, 400)
  write(cluster, 'voter-unwanted', { member: 'c' })
  const { entries } = cluster.at('c').disk
  const beforeDemotion = entries.slice(0, entries.findLastIndex(({ term }) => term === 1) + 1)
  const n = cluster.newcomer(nodeId('n'), planOf('n', { via: 'r', version: '0.1.2' }))
  n.manual = true
  run(cluster, 40)
  const request = [...cluster.at('a').kernel.control.requests.values()].at(-1)?.id
  write(cluster, 'join-approved', { request, by: 'operator' })
  cluster.give(n, { type: 'pulled', pull: n.kernel.pull?.id ?? 0, entries: beforeDemotion })
  t.same(n.kernel.control.voters, VOTERS)
  cutOff(cluster, 'n', ['a', 'b'])
  t.same([n.kernel.pull?.from, signersOf(n)], ['c', ['a', 'b']])
})

t.test('a node that reaches no voter joins through a relay, and is told why it cannot write', async t => {
  const errors: unknown[] = []
  const cluster = newCluster('0.1.2', (node, effect) => {
    if (node.id === 'n' && effect.type === 'answer') errors.push(effect.answer)
  })
  for (const id of VOTERS) cluster.setLink(['n', id], false)
  const n = cluster.newcomer(nodeId('n'), planOf('n', { via: 'r', version: '0.1.2' }))
  run(cluster, 40)
  const request = [...cluster.at('a').kernel.control.requests.values()].at(-1)?.id
  write(cluster, 'join-approved', { request, by: 'operator' })
  run(cluster, 200)
  t.same([n.kernel.phase, signersOf(n), unreachedLeader(n.kernel)], ['member', VOTERS, 'a'])
  const drafts = [draft('event-appended', { event: 'x', payload: null }, {}, 0)]
  cluster.give(n, { type: 'request', id: 1, deadlineTicks: 10, request: { type: 'propose', drafts } })
  run(cluster, 20)
  t.match(errors, [{ error: { message: 'n does not reach the leader a', hint: 'Repair the network' } }])
})

t.test('a node that joins again does not believe the voters of the time of its first join', async t => {
  const cluster = newCluster()
  const entries = [...cluster.at('a').disk.entries]
  write(cluster, 'voter-unwanted', { member: 'c' })
  const m = cluster.newcomer(nodeId('m'), planOf('m', { via: 'a', version: '0.1.2' }))
  m.manual = true
  run(cluster, 40)
  cluster.give(m, { type: 'pulled', pull: m.kernel.pull?.id ?? 0, entries })
  t.same([m.kernel.control.members.has(m.id), m.kernel.control.voters], [true, VOTERS])
  t.same(signersFor(m.kernel, nodeId('c')), ['a', 'b'])
})

t.test('a member that claims a recovery is asked after the voters', async t => {
  const cluster = newCluster()
  const m = cluster.at('m')
  const framed = { protocol: 'ask', message: { type: 'where' } } as const
  for (const from of ['s', 'c'].map(nodeId))
    cluster.give(m, { type: 'frame', from, stamp: { ...stamp(m.kernel), lineage: 1 }, framed })
  const order = (): string =>
    memberAddresses(m.kernel)
      .map(address => address[0])
      .join('')
  t.equal(order(), 'cabsr')
  cluster.give(m, { type: 'vouched', peer: nodeId('r') })
  t.equal(order(), 'rcabs')
})

t.test('one relay cannot tell a voter that its log differs, and two can', async t => {
  const cluster = newCluster()
  const b = cluster.at('b')
  const phaseAfterErrorOf = (from: string): string => {
    fetchSnapshot(b.kernel, nodeId(from), index(99), [])
    cluster.give(b, { type: 'pull-ended', pull: b.kernel.pull?.id ?? 0, error: errorLike('HIVE_PULL_DIVERGED', '') })
    return b.kernel.phase
  }
  t.same(['r', 'r', 's'].map(phaseAfterErrorOf), ['member', 'member', 'fenced'])
})

for (const id of ['m', 'b']) {
  t.test(`${id} forgets an operator's word and a single report once it hears a leader`, async t => {
    const cluster = newCluster()
    const node = cluster.at(id)
    const evict = (from: string): void => {
      const reply = { type: 'refused', request: '', error: errorLike('HIVE_MEMBER_CUT', '') } as const
      cluster.give(node, { type: 'join-answered', id: 1, from: nodeId(from), reply })
    }
    evict('s')
    cluster.give(node, { type: 'vouched', peer: nodeId('r') })
    run(cluster, 60)
    t.equal(node.kernel.evictionNotice, null)
    evict('r')
    t.same([node.kernel.phase, signersFor(node.kernel, nodeId('r'))?.includes(nodeId('a'))], ['member', true])
  })
}

t.test('a member that missed the replacement of all voters doubts the new one until an operator vouches', async t => {
  const cluster = new Cluster(() => {})
  const disk = clusterDisk([nodeId('a')], ['m', 'r'].map(nodeId), cluster.now, '0.1.2')
  for (const id of ['a', 'm', 'r']) cluster.begin(nodeId(id), copyOf(disk), null)
  cluster.connectPeers()
  cluster.elect(cluster.at('a'))
  run(cluster, 20)
  cluster.crash(cluster.at('m'))
  write(cluster, 'voter-wanted', { member: 'r' })
  write(cluster, 'voter-unwanted', { member: 'a' })
  run(cluster, 200)
  cluster.crash(cluster.at('a'))
  const m = cluster.restart(cluster.at('m'))
  run(cluster, 900)
  t.same([...m.kernel.doubtedPeers], ['r'])
  cluster.give(m, { type: 'vouched', peer: nodeId('r') })
  run(cluster, 400)
  t.same([m.kernel.control.voters, m.kernel.doubtedPeers.size, m.kernel.vouchedPeers.size], [['r'], 0, 0])
})
