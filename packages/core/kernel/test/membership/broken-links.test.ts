/** What a cluster does about a link that stays broken. The leader is `a`, and the nodes `m` and `n` do not vote. */
import { nodeId, ticks } from '@hivemind/base'
import { grantsOf } from '@hivemind/control'
import { step as stepRaft } from '@hivemind/raft'
import t from 'tap'
import { brokenLinks, degradedReason, hasLostQuorum, linkFact } from '../../src/index.ts'
import { startPull } from '../../src/replication/log-follower.ts'
import { Cluster } from '../fixtures/cluster.ts'
import { clusterDisk, copyOf } from '../fixtures/disk.ts'
import { draft } from '../fixtures/drafts.ts'

const ROLE = {
  role: 'lead',
  version: '1.0.0',
  source: { type: 'path', at: '/r' },
  holders: 1,
  performs: [],
  requires: [],
  bootstrapRequires: [],
  degraded: 'continue',
  watches: { members: false, resources: [] },
  proposes: { events: [], resources: [], keys: [] },
  config: {},
  from: 0
}

class Site extends Cluster {
  /** @param eligible - the nodes of the role, of which the first gets it */
  constructor(eligible: string, voters = 'abc', members = 'mn') {
    super(() => undefined)
    const disk = clusterDisk([...voters].map(nodeId), [...members].map(nodeId), this.now)
    for (const id of voters + members) this.begin(nodeId(id), copyOf(disk), null).kernel.raft.leaseGrantTicks = ticks(0)
    this.connectPeers()
    this.elect(this.at('a'))
    const drafts = [draft('role-enabled', { ...ROLE, members: [...eligible] }, {}, 0)]
    this.give(this.at('a'), { type: 'request', id: 1, deadlineTicks: 50, request: { type: 'propose', drafts } })
    this.run(1)
  }

  run(seconds: number): void {
    for (let second = 0; second < seconds; second++) {
      for (const node of this.nodes.values()) this.give(node, { type: 'publish', facts: [linkFact(node.kernel)] })
      for (let tick = 0; tick < 50; tick++) this.tickAll()
    }
  }

  cut(pairs: string, seconds: number): void {
    for (const pair of pairs.split(' ')) this.setLink([...pair], false)
    this.run(seconds)
  }

  holder(on = 'a'): string {
    return grantsOf(this.at(on).kernel.control, 'lead')
      .map(({ member }) => member)
      .join()
  }
  links(on: string): string {
    return brokenLinks(this.at(on).kernel)
      .map(one => one.voter + one.member)
      .sort()
      .join()
  }
  leaders(on: string): string {
    return this.at(on)
      .kernel.leaders.map(({ leader }) => leader)
      .join()
  }
}

t.test('a role moves after 15 seconds without contact, and its former holder learns that', async t => {
  for (const holder of 'cm') {
    const site = new Site(`${holder}n`)
    site.cut(`a${holder}`, 13)
    t.equal(site.holder(), holder)
    site.run(4)
    t.strictSame([site.holder(), site.holder(holder)], ['n', 'n'])
    t.equal(site.at('a').kernel.control.failures.size, 0, 'no node has failed')
  }
})

t.test('short interruptions do not add up', async t => {
  const site = new Site('mn')
  for (let round = 0; round < 2; round++) {
    site.cut('am', 10)
    site.setLink(['a', 'm'], true)
    site.run(1)
  }
  t.equal(site.holder(), 'm')
})

t.test('a role does not move to a node that is cut off too, and such nodes cause no election', async t => {
  const site = new Site('mn')
  site.cut('am an', 41)
  t.strictSame([site.holder(), site.leaders('b')], ['m', 'a'])
})

t.test('every voter knows the broken links until they are repaired, and a member its own', async t => {
  const site = new Site('a')
  site.cut('ac bm', 10)
  t.strictSame(
    [...'abcmn'].map(on => site.links(on)),
    ['ac,bm', 'ac,bm', 'ac,bm', 'bm', '']
  )
  t.equal(degradedReason(site.at('c').kernel), 'c does not reach the leader a, which other voters follow')
  site.setLink(['a', 'c'], true)
  site.tickAll()
  t.strictSame(
    [...'abc'].map(on => site.links(on)),
    ['bm', 'bm', 'bm']
  )
})

t.test('a voter that fetches the log from another one does not take that for contact with the leader', async t => {
  const site = new Site('a')
  site.cut('ac bm', 17)
  const c = site.at('c')
  const leader = nodeId('a')
  const commit = c.kernel.control.appliedIndex
  startPull(c.kernel, nodeId('b'), 'snapshot', commit, [])
  const pull = c.kernel.pull?.id ?? 0
  site.give(c, { type: 'upstream-status', pull, commit, leader, ageTicks: ticks(0), degraded: false })
  t.ok(hasLostQuorum(c.kernel))
  t.equal(degradedReason(c.kernel), 'c does not reach the leader a, which other voters follow')
})

t.test('voters that are down have no broken links, although no quorum can record their failure', async t => {
  const site = new Site('a')
  for (const id of 'bc') site.crash(site.at(id))
  site.run(6)
  t.strictSame([site.links('a'), site.links('m')], ['', ''])
})

t.test('a leader that is cut off from a voter hands over once, and only to a voter that reaches all', async t => {
  for (const [pairs, leaders] of [
    ['ac', 'a,b'],
    ['ac bm', 'a']
  ] as const) {
    const site = new Site('c', 'abc', 'm')
    site.cut(pairs, 81)
    t.equal(site.leaders('b'), leaders, pairs)
  }
})

t.test('a leader behind NAT that a member does not reach hands over to a voter that is not behind NAT', async t => {
  for (const [behindNat, pairs, leaders] of [
    ['ab', 'am', 'a,c'],
    ['abc', 'am', 'a'],
    ['a', 'bm', 'a']
  ] as const) {
    const site = new Site('c', 'abc', 'm')
    site.give(site.at('a'), { type: 'behind-nat', members: [...behindNat].map(nodeId) })
    site.cut(pairs, 41)
    t.equal(site.leaders('b'), leaders, `${behindNat} behind NAT, ${pairs} broken`)
  }
})

t.test('the only voter that reaches a majority is elected, although what it lacks has been compacted', async t => {
  const site = new Site('a', 'abcd', '')
  site.cut('ab bc bd', 4)
  site.cut('ac ad cd', 1)
  for (const id of 'acd') {
    const { raft } = site.at(id).kernel
    stepRaft(raft, { type: 'compact', index: raft.commit, trailing: 0 })
    site.setLink(['b', id], true)
  }
  site.run(7)
  t.strictSame(
    [...'abcd'].filter(id => !hasLostQuorum(site.at(id).kernel)),
    [],
    'until then, no node claims a quorum'
  )
  site.run(5)
  t.equal(site.leaders('c'), 'a,b')
})
