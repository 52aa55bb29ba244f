/**
 * Connects members and the log: members report failures to the leader, the leader decides, and members apply its
 * entries.
 *
 * The decisions are those of `packages/core/swim`. A member applies an entry 20 to 60 ms after it is committed, or when
 * the leader can reach it again.
 *
 * Pure.
 */
import { type NodeId, ticks } from '@hivemind/base'
import {
  confirmationRequests,
  decideFailures,
  expireReports,
  FULL_MESH_MAX,
  OBSERVERS,
  observersOf,
  ownAccusations,
  REPORT_TICKS,
  recordReport,
  updateRings
} from '@hivemind/swim'
import { append, hasQuorum, type LogEntry, setObservers } from './membership-log.ts'
import { connect, give, send } from './network.ts'
import { leaderOf, type Member, type SwimSimulation } from './simulation.ts'

const DECIDE_TICKS = 2

/** The first member list, which all members know. */
export function settleDirectory(sim: SwimSimulation): void {
  const { rings } = sim.judging
  updateRings(
    rings,
    sim.members.filter(({ status }) => status !== 'away').map(({ id }) => id)
  )
  for (const { id } of sim.members) sim.observes.set(id, new Set())
  for (const id of rings.places.keys()) setObservers(sim, id, observersOf(rings, id), new Set())
  for (const member of sim.members) {
    member.probeSet = [...(sim.observes.get(member.id) ?? [])]
    watchProbeSet(sim, member)
  }
  for (const member of sim.members) for (const peer of peersOf(sim, member)) connect(sim, member, peer)
}

/** Members with a connection to this one: voters, members that it probes, and members that probe it. */
export function peersOf(sim: SwimSimulation, member: Member): readonly Member[] {
  const ids = new Set([...member.probeSet, ...(sim.observers.get(member.id) ?? [])])
  for (const { id } of sim.voters.includes(member) ? sim.members : sim.voters) ids.add(id)
  return [...ids].flatMap(id => sim.byId.get(id) ?? []).filter(({ status }) => status !== 'away')
}

export function watchProbeSet(sim: SwimSimulation, member: Member): void {
  const size = sim.judging.rings.places.size
  const small = size <= FULL_MESH_MAX
  const scouts = small ? member.probeSet : sim.voters.filter(one => one !== member).map(({ id }) => id)
  const confirmers = small ? Math.max(0, size - 2) : OBSERVERS - 1
  give(sim, member, { type: 'watch', peers: member.probeSet, indirectProbers: scouts, confirmers, arriving: [] })
}

/** One tick: reports, decisions, and applied entries. */
export function runLog(sim: SwimSimulation): void {
  const leader = leaderOf(sim)
  for (const member of sim.members) {
    if (member.status !== 'up') continue
    if (member.applied < sim.log.length) catchUp(sim, member)
    if (member.failedAt !== null) give(sim, member, { type: 'failed', incarnation: member.failedAt })
    if (member !== leader) sendReport(sim, member, leader)
  }
  noteKnown(sim)
  if (leader.status !== 'up') return
  if (leader.stale || sim.tick % REPORT_TICKS === 0) {
    leader.stale = false
    recordReport(sim.judging, leader.id, leader.id, ownAccusations(leader.swim), ticks(sim.tick))
  }
  sendQuestions(sim, leader)
  if (sim.tick % DECIDE_TICKS === 0 && hasQuorum(sim)) decide(sim, leader)
}

/**
 * As kernel/membership/failure-reports.ts: at once after a change, and repeatedly while there is something to report.
 */
function sendReport(sim: SwimSimulation, member: Member, leader: Member): void {
  if (!member.stale && sim.tick - member.reportedAt < REPORT_TICKS) return
  const accusations = ownAccusations(member.swim)
  if (!member.stale && accusations.length === 0 && member.failedAt === null) return
  member.stale = false
  member.reportedAt = sim.tick
  send(sim, member, leader, { type: 'report', incarnation: member.swim.incarnation, accusations })
}

function sendQuestions(sim: SwimSimulation, leader: Member): void {
  if (sim.judging.unconfirmed.size === 0) return
  for (const { target, to, updates } of confirmationRequests(sim.judging)) {
    const message = {
      type: 'ping-request',
      sequence: 0,
      target,
      incarnation: leader.swim.incarnation,
      updates
    } as const
    for (const id of to) {
      const observer = sim.byId.get(id)
      if (observer === leader) give(sim, leader, { type: 'suspected', updates })
      else if (observer !== undefined) send(sim, leader, observer, { type: 'swim', message })
    }
  }
}

function decide(sim: SwimSimulation, { id: self, swim }: Member): void {
  const now = ticks(sim.tick)
  expireReports(sim.judging, now)
  const isHeard = (id: NodeId): boolean =>
    id === self || (swim.open.has(id) && swim.peers.get(id)?.condition !== 'unreachable')
  for (const { subject, incarnation } of decideFailures(sim.judging, now, isHeard)) {
    const member = sim.byId.get(subject)
    if (member === undefined) continue
    sim.onFailed?.(member)
    append(sim, 'failed', member, incarnation)
  }
}

/** Whether leader and member can reach each other. */
const isReached = (sim: SwimSimulation, member: Member): boolean =>
  !sim.isCut(leaderOf(sim), member) && !sim.isCut(member, leaderOf(sim))

/** Apply the entries that have had time to arrive. */
function catchUp(sim: SwimSimulation, member: Member): void {
  if (!isReached(sim, member)) return
  for (;;) {
    const entry = sim.log[member.applied]
    if (entry === undefined) return
    const lag = member.at === 0 ? 0 : 1 + ((member.at * 31 + member.applied * 17) % 3)
    if (sim.tick < entry.tick + lag || sim.tick < member.since + lag) return
    member.applied++
    apply(sim, member, entry)
  }
}

function apply(sim: SwimSimulation, member: Member, { type, member: subject, incarnation, probeSets }: LogEntry): void {
  if (subject === member && (type === 'failed' || type === 'returned')) {
    member.failedAt = type === 'failed' ? incarnation : null
  }
  const slice = probeSets.get(member.id)
  if (slice === undefined) return
  const before = new Set(member.probeSet)
  member.probeSet = slice
  watchProbeSet(sim, member)
  for (const id of slice) {
    const peer = sim.byId.get(id)
    if (!before.has(id) && peer !== undefined) connect(sim, member, peer)
  }
}

/** Note when all running members have applied an entry. */
function noteKnown(sim: SwimSimulation): void {
  const { log } = sim
  let at = log.length
  while (at > 0 && log[at - 1]?.knownAt === null) at--
  if (at === log.length) return
  const through = Math.min(...sim.members.filter(({ status }) => status === 'up').map(({ applied }) => applied))
  for (; at < through; at++) {
    const entry = log[at]
    if (entry !== undefined) entry.knownAt = sim.tick
  }
}
