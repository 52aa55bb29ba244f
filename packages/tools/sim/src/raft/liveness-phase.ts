/**
 * Checks after the faults end: a leader is elected, new commands reach all members, and every client gets its answer.
 *
 * Pure.
 */
import type { NodeId } from '@hivemind/base'
import { status } from '@hivemind/raft'
import { NO_FAULTS } from '../faults.ts'
import { fail, hasFailed, note, observe } from '../simulation.ts'
import { healNetwork, leaderOf, restart } from './fault-injection.ts'
import { type RaftSimulation, runTick } from './simulation.ts'

/** Ten of the longest election timeouts, and the same time again to offer and fetch a snapshot. */
const LEADER_TICKS = 400
const APPLIED_BY_ALL_TICKS = 1_000

/** A slow follower may need the whole log, a few entries at a time, before it gets a new one. */
function appliedByAllTicks(sim: RaftSimulation): number {
  const leader = leaderOf(sim)?.raft
  return APPLIED_BY_ALL_TICKS + 3 * (leader == null ? 0 : status(leader).lastIndex)
}

export function runLivenessPhase(sim: RaftSimulation): void {
  sim.faults = NO_FAULTS
  note(sim, 'calm')
  for (const node of [...sim.nodes.values()]) {
    node.disk.hangsUntil = 0
    node.pausedUntil = Math.min(node.pausedUntil, sim.tick)
    if (node.raft === null) restart(sim, node)
  }
  healNetwork(sim)
  const ticks = LEADER_TICKS + 3 * backlog(sim)
  if (!runUntil(sim, ticks, () => hasLeader(sim)))
    return failLiveness(sim, `after the faults end, a leader is elected and commits within ${ticks} ticks`)
  const goal = (leaderOf(sim)?.raft?.commit ?? 0) + 1
  const answered = sim.clients.map(({ sequence }) => sequence)
  const done = (): boolean =>
    isAppliedByAll(sim, goal) && sim.clients.every(({ sequence }, at) => sequence > (answered[at] ?? 0))
  if (!runUntil(sim, appliedByAllTicks(sim), done))
    return failLiveness(
      sim,
      `after the faults end, all members apply new commands within ${appliedByAllTicks(sim)} ticks`
    )
  finishRequests(sim)
}

/**
 * Entries that a new leader may have to replicate before it can commit its own first entry. After membership changes
 * that can be the whole log: those who had it may no longer be voters.
 */
const backlog = ({ nodes }: RaftSimulation): number =>
  Math.max(0, ...[...nodes.values()].map(({ raft }) => (raft === null ? 0 : status(raft).lastIndex)))

export function runUntil(sim: RaftSimulation, ticks: number, holds: () => boolean): boolean {
  for (const end = sim.tick + ticks; sim.tick < end && !hasFailed(sim);) {
    runTick(sim)
    if (holds()) return true
  }
  return hasFailed(sim)
}

function hasLeader(sim: RaftSimulation): boolean {
  const leader = leaderOf(sim)?.raft
  return leader?.leaderState != null && leader.commit >= leader.leaderState.firstIndex
}

export function membersOf(sim: RaftSimulation): readonly NodeId[] {
  const leader = leaderOf(sim)?.raft
  if (leader == null) return []
  const { voters, learners } = status(leader).configuration
  return [...voters, ...learners]
}

const isAppliedByAll = (sim: RaftSimulation, goal: number): boolean =>
  membersOf(sim).every(id => (sim.nodes.get(id)?.machine.index ?? 0) >= goal)

/** Stop the clients, and wait until all members have applied the same entries. */
function finishRequests(sim: RaftSimulation): void {
  for (const one of sim.clients) one.nextAt = Number.POSITIVE_INFINITY
  const level = (): boolean => {
    const leader = leaderOf(sim)?.raft
    return (
      leader != null &&
      status(leader).configuration.outgoing === undefined &&
      sim.clients.every(({ attempt }) => attempt === null) &&
      leader.commit === status(leader).lastIndex &&
      isAppliedByAll(sim, leader.commit)
    )
  }
  if (!runUntil(sim, appliedByAllTicks(sim), level))
    return failLiveness(
      sim,
      'after the faults end, all members apply all committed entries, and no configuration stays joint'
    )
  observe(sim, { type: 'ended', members: membersOf(sim) })
}

export function failLiveness(sim: RaftSimulation, promise: string): void {
  const shown = [...sim.nodes.values()].map(({ id, raft, machine }) =>
    raft === null ? `${id} down` : `${id} ${raft.role} term ${raft.term} commit ${raft.commit} applied ${machine.index}`
  )
  fail(sim, 'liveness', `${promise}; ${shown.join('; ')}`)
}
