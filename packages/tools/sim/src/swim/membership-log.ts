/**
 * The part of the log that concerns membership: failures, returns, joins and removals.
 *
 * Raft is not simulated here. An entry is committed after a round trip if a quorum of voters is up.
 *
 * Pure.
 */
import { type NodeId, ticks } from '@hivemind/base'
import {
  type Accusation,
  dropRemovedSubjects,
  FULL_MESH_MAX,
  observersOf,
  probeSetOf,
  REPROPOSE_TICKS,
  recordReport,
  updateRings
} from '@hivemind/swim'
import { leaderOf, type Member, type SwimSimulation, schedule } from './simulation.ts'

export interface LogEntry {
  readonly type: 'failed' | 'returned' | 'joined' | 'left'
  readonly member: Member
  /** Incarnation of the member when it failed or came back. */
  readonly incarnation: number
  readonly tick: number
  /** New probe sets of all members whose probe set changes. */
  readonly probeSets: ReadonlyMap<NodeId, readonly NodeId[]>
  /** Tick at which the last running member applied the entry; null until then. */
  knownAt: number | null
}

const COMMIT_TICKS = 2

export function handleReport(
  sim: SwimSimulation,
  to: Member,
  from: Member,
  report: { incarnation: number; accusations: readonly Accusation[] }
): void {
  if (to !== leaderOf(sim)) return
  handleIncarnation(sim, to, from, report.incarnation)
  recordReport(sim.judging, to.id, from.id, report.accusations, ticks(sim.tick))
}

export const hasQuorum = ({ voters }: SwimSimulation): boolean =>
  voters.filter(({ status }) => status === 'up').length * 2 > voters.length

/** The leader hears from a member itself: if it was marked as failed, it comes back. */
export function handleIncarnation(sim: SwimSimulation, to: Member, from: Member, incarnation: number): void {
  if (to !== leaderOf(sim)) return
  const failed = sim.failures.get(from.id)
  const { proposedAt } = sim.judging
  if (failed === undefined || incarnation <= failed || proposedAt.has(`back ${from.id}`) || !hasQuorum(sim)) return
  proposedAt.set(`back ${from.id}`, ticks(sim.tick + REPROPOSE_TICKS))
  append(sim, 'returned', from, incarnation)
}

/** Append an entry, which is committed a round trip later. */
export function append(sim: SwimSimulation, type: LogEntry['type'], member: Member, incarnation: number): void {
  schedule(sim, COMMIT_TICKS, () => {
    const { judging, failures, log } = sim
    judging.proposedAt.delete(type === 'returned' ? `back ${member.id}` : member.id)
    if (type === 'failed') failures.set(member.id, incarnation)
    else failures.delete(member.id)
    const probeSets = moveMember(sim, member.id, type === 'returned' || type === 'joined')
    dropRemovedSubjects(judging)
    log.push({ type, member, incarnation, tick: sim.tick, probeSets, knownAt: null })
  })
}

/** Add a member to the rings or remove it. @returns the probe sets that change */
function moveMember(sim: SwimSimulation, id: NodeId, enters: boolean): ReadonlyMap<NodeId, readonly NodeId[]> {
  const { rings } = sim.judging
  const members = new Set(rings.places.keys())
  if (members.has(id) === enters) return new Map()
  const small = members.size <= FULL_MESH_MAX + 1
  const before = enters ? [] : probeSetOf(rings, id)
  if (enters) members.add(id)
  else members.delete(id)
  updateRings(rings, members)
  const subjects = small ? members : [...before, ...(enters ? probeSetOf(rings, id) : [])]
  const touched = new Set<NodeId>()
  for (const subject of new Set([id, ...subjects]))
    setObservers(sim, subject, rings.places.has(subject) ? observersOf(rings, subject) : [], touched)
  return new Map([...touched].map(one => [one, [...(sim.observes.get(one) ?? [])]]))
}

export function setObservers(sim: SwimSimulation, subject: NodeId, by: readonly NodeId[], touched: Set<NodeId>): void {
  for (const id of sim.observers.get(subject) ?? []) {
    if (by.includes(id)) continue
    sim.observes.get(id)?.delete(subject)
    touched.add(id)
  }
  for (const id of by) {
    const seen = sim.observes.get(id) ?? new Set()
    if (!seen.has(subject)) touched.add(id)
    sim.observes.set(id, seen.add(subject))
  }
  sim.observers.set(subject, by)
}
