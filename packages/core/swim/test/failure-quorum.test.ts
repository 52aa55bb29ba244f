/**
 * Goal: a member has failed when more than half of its observers that the leader can hear have reached a verdict, and
 * only then.
 */
import { type NodeId, nodeId, ticks } from '@hivemind/base'
import { test } from 'tap'
import {
  type Accusation,
  decideFailures,
  emptyRings,
  type FailureReports,
  recordReport,
  updateRings
} from '../src/index.ts'

const NOW = ticks(100)
const [LEADER, SUBJECT, ...OBSERVERS] = ['leader', 'subject', 'o1', 'o2', 'o3', 'o4'].map(nodeId) as [
  NodeId,
  NodeId,
  NodeId,
  NodeId,
  NodeId,
  NodeId
]

/** Six members, so five observers of each: the leader is one of them. */
function failureReports(): FailureReports {
  const rings = emptyRings()
  updateRings(rings, [LEADER, SUBJECT, ...OBSERVERS])
  return { rings, reports: new Map(), unconfirmed: new Set(), proposedAt: new Map(), decidableAt: null }
}

const accusation = (unreachable: boolean): Accusation => ({
  subject: SUBJECT,
  incarnation: 0,
  unreachable,
  missed: 2,
  denied: 1,
  silentTicks: 90,
  connected: true
})

const accuse = (one: FailureReports, from: NodeId, unreachable = true): void =>
  recordReport(one, LEADER, from, [accusation(unreachable)], NOW)

const failed = (one: FailureReports, heard: readonly NodeId[] = [LEADER, ...OBSERVERS]): readonly NodeId[] =>
  decideFailures(one, NOW, id => heard.includes(id)).map(({ subject }) => subject)

test('two of five observers are no quorum, three are', async t => {
  const one = failureReports()
  accuse(one, OBSERVERS[0])
  accuse(one, OBSERVERS[1])
  t.same(failed(one), [])
  accuse(one, OBSERVERS[2])
  t.same(failed(one), [SUBJECT])
})

test('a suspicion is no verdict', async t => {
  const one = failureReports()
  for (const from of OBSERVERS) accuse(one, from, false)
  t.same(failed(one), [])
})

test('observers that the leader cannot hear do not count', async t => {
  const one = failureReports()
  accuse(one, OBSERVERS[0])
  accuse(one, OBSERVERS[1])
  t.same(failed(one, [LEADER, OBSERVERS[0], OBSERVERS[1]]), [SUBJECT], 'two of three')
})

test('a later report without the accusation withdraws it', async t => {
  const one = failureReports()
  for (const from of OBSERVERS.slice(0, 3)) accuse(one, from)
  recordReport(one, LEADER, OBSERVERS[0], [], NOW)
  t.same(failed(one), [])
})
