/** What a node knows about the age of its state. The leader is `a`, and `m` does not vote. */
import { nodeId, TIMES, ticks } from '@hivemind/base'
import { grantsOf } from '@hivemind/control'
import t from 'tap'
import { isStale, lagFact, view } from '../src/index.ts'
import { Cluster } from './fixtures/cluster.ts'
import { clusterDisk, copyOf } from './fixtures/disk.ts'
import { draft } from './fixtures/drafts.ts'

function start(): Cluster {
  const cluster = new Cluster(() => {})
  const disk = clusterDisk([...'abc'].map(nodeId), [nodeId('m')], cluster.now)
  for (const id of 'abcm') cluster.begin(nodeId(id), copyOf(disk), null).kernel.raft.leaseGrantTicks = ticks(0)
  cluster.connectPeers()
  cluster.elect(cluster.at('a'))
  run(cluster, 1)
  return cluster
}

function run(cluster: Cluster, seconds: number): void {
  for (let tick = 0; tick < seconds * 50; tick++) cluster.tickAll()
}

let nextId = 1
function write(cluster: Cluster, type = 'event-appended', body: object = { event: 'test', payload: 1 }): void {
  const request = { type: 'propose', drafts: [draft(type, body, {}, nextId)] } as const
  cluster.give(cluster.at('a'), { type: 'request', id: nextId++, deadlineTicks: 50, request })
}

const staleNodes = (cluster: Cluster): string => [...'abcm'].filter(id => isStale(view(cluster.at(id).kernel))).join('')

t.test('a voter whose disk hangs is stale after five seconds, and every node knows that it stores nothing', async t => {
  const cluster = start()
  cluster.setLink(['b', 'm'], false)
  cluster.at('b').hangs = true
  run(cluster, 10)
  t.equal(staleNodes(cluster), '', 'it lacks nothing yet')
  write(cluster)
  run(cluster, 4)
  t.equal(staleNodes(cluster), '')
  run(cluster, 2)
  t.equal(staleNodes(cluster), 'b')
  for (const id of 'abcm') t.strictSame(view(cluster.at(id).kernel).stalled, ['b'], id)
})

t.test('a member inherits the lag of its upstream, and leaves it when it reaches another voter', async t => {
  const cluster = start()
  for (const id of 'ac') cluster.setLink([id, 'm'], false)
  run(cluster, 5)
  cluster.at('b').hangs = true
  write(cluster)
  run(cluster, 6)
  t.equal(staleNodes(cluster), 'bm')
  cluster.setLink(['c', 'm'], true)
  run(cluster, 1)
  t.strictSame([staleNodes(cluster), cluster.at('m').pull?.from], ['b', 'c'])
})

t.test('a node is stale from its start until it has applied what the leader has committed', async t => {
  const cluster = start()
  cluster.crash(cluster.at('b'))
  write(cluster)
  run(cluster, 1)
  const b = cluster.restart(cluster.at('b'))
  b.hangs = true
  cluster.connectPeers()
  run(cluster, 1)
  const { leader, lagTicks } = view(b.kernel)
  t.strictSame([leader?.id, lagTicks > TIMES.behindTicks], ['a', true])
})

t.test('a heartbeat without the commit index of the leader counts as proof, as one of 0.1.7', async t => {
  const cluster = start()
  const deliver = cluster.deliver.bind(cluster)
  cluster.deliver = packet => {
    if (packet.kind === 'frame') Reflect.deleteProperty(packet.framed.message, 'leaderCommit')
    deliver(packet)
  }
  cluster.at('b').hangs = true
  write(cluster)
  run(cluster, 10)
  t.equal(staleNodes(cluster), '')
})

t.test('what a node hears right after a long pause may be from before it', async t => {
  for (const id of 'abm') {
    const cluster = start()
    cluster.tick(cluster.at(id), 3_000)
    run(cluster, 1)
    t.match(staleNodes(cluster), id)
    run(cluster, 2)
    t.equal(staleNodes(cluster), '')
  }
})

t.test('a working voter stays while another one has not stored the order to remove it', async t => {
  const cluster = start()
  cluster.at('b').hangs = true
  write(cluster, 'voter-unwanted', { member: 'c' })
  run(cluster, 2)
  const { members, voters, outgoing } = view(cluster.at('a').kernel)
  t.strictSame([members.find(({ id }) => id === 'c')?.wanted, voters, outgoing], ['member', [...'abc'], []])
  t.strictSame(cluster.at('a').kernel.raft.log.configurations.at(-1)?.configuration.voters, [...'abc'])
})

t.test('a holder that stays behind loses a role with a lease, and keeps one without', async t => {
  const cluster = start()
  for (const degraded of ['stop', 'continue']) {
    write(cluster, 'role-enabled', {
      role: degraded,
      version: '1.0.0',
      source: { type: 'path', at: '/r' },
      holders: 1,
      members: ['b', 'c'],
      performs: [],
      requires: [],
      bootstrapRequires: [],
      degraded,
      watches: { members: false, resources: [] },
      proposes: { events: [], resources: [], keys: [] },
      config: {},
      from: 0
    })
    run(cluster, 1)
  }
  const holders = (): string =>
    ['stop', 'continue'].map(role => grantsOf(cluster.at('a').kernel.control, role)[0]?.member).join('')
  const report = (id: string, cause: 'backlog' | null): void => {
    cluster.give(cluster.at(id), { type: 'publish', facts: [lagFact(cause)] })
    run(cluster, 2)
  }
  t.equal(holders(), 'bc')
  report('b', 'backlog')
  t.equal(holders(), 'cc')
  report('b', null)
  report('c', 'backlog')
  t.equal(holders(), 'bc')
})
