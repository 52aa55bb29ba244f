/**
 * Goal: a compromised member that does not vote is one lost node. Its agent sends entries of every type, and none that
 * it may not write is committed.
 *
 * Method: real nodes. The member's frames are made by hand, since its own agent would refuse some of them.
 */
import { nodeId, ticks } from '@hivemind/base'
import type { Draft } from '@hivemind/control'
import { stamp } from '@hivemind/kernel'
import * as fc from 'fast-check'
import t from 'tap'
import { bodyOf, TYPES } from '../../packages/core/control/test/fixtures/random-history.ts'
import { Cluster } from '../../packages/core/kernel/test/fixtures/cluster.ts'
import { clusterDisk, copyOf } from '../../packages/core/kernel/test/fixtures/disk.ts'
import { decodeEnvelope } from '../../packages/core/kernel/test/fixtures/json-tools.ts'

const BODIES = 25
/** What a member writes for itself; the rules for their content are tested in packages/core/control. */
const ALLOWED: ReadonlySet<string> = new Set([
  'event-appended',
  'key-claimed',
  'key-released',
  'resource-created',
  'resource-changed',
  'resource-removed'
])

t.test('of all types, only entries about the member itself and its own data are committed', async t => {
  const cluster = new Cluster(() => {})
  const voter = nodeId('voter')
  const member = nodeId('member')
  const disk = clusterDisk([voter], [member], cluster.now)
  for (const id of [voter, member]) cluster.begin(id, copyOf(disk), null).kernel.raft.leaseGrantTicks = ticks(0)
  cluster.connectPeers()
  const leader = cluster.at(voter)
  cluster.elect(leader)
  const run = (): void => {
    for (let rounds = 5; rounds > 0; rounds--) cluster.tickAll()
  }
  run()
  const before = leader.disk.entries.length
  for (const type of TYPES) {
    for (const body of await fc.sample(bodyOf(type), { numRuns: BODIES, seed: 7 })) {
      const draft: Draft = {
        type,
        version: 1,
        txid: '7a',
        actor: 'leader',
        cause: '',
        reason: '',
        trace: '',
        session: '',
        sequence: 0,
        body
      }
      const request = { type: 'propose', drafts: [draft] } as const
      const message = { type: 'ask', id: 1, deadlineTicks: 100, request } as const
      const framed = { protocol: 'ask', message } as const
      cluster.give(leader, { type: 'frame', from: member, stamp: stamp(leader.kernel), framed })
    }
    run()
  }
  const written = leader.disk.entries.slice(before).map(({ payload }) => decodeEnvelope(payload))
  const foreign = written.filter(one => one?.actor.endsWith('@member') === true && !ALLOWED.has(one.type))
  t.same(foreign, [])
  t.ok(
    written.some(one => one?.type === 'event-appended'),
    'what it may write is committed'
  )
  t.equal(leader.kernel.control.members.size, 2)
})
