/**
 * What a healthy cluster must achieve after the faults: make progress under a partial partition, or complete leadership
 * transfers and membership changes without losing its leader.
 *
 * Pure. Part of the seeds have this phase.
 */
import { draw, type NodeId } from '@hivemind/base'
import { type Configuration, status, stepToward } from '@hivemind/raft'
import { bytesOf } from '../marks.ts'
import { cut, type Link } from '../network.ts'
import { pick } from '../random.ts'
import { hasFailed, note, tally } from '../simulation.ts'
import { drawConfiguration, leaderOf, requestChange, runningNodes } from './fault-injection.ts'
import { failLiveness, membersOf, runUntil } from './liveness-phase.ts'
import { deliver, type RaftNode } from './node.ts'
import { type RaftSimulation, runTick } from './simulation.ts'
import { commandText } from './state-machine.ts'

export function runHealthyPhase(sim: RaftSimulation): void {
  if (sim.workload.healthyPhase === 'cuts') return checkPartialPartition(sim)
  if (sim.workload.healthyPhase === 'none') return
  endTransfer(sim)
  for (let tasks = 0; tasks < 4 && !hasFailed(sim); tasks++)
    draw(sim, 2) === 0 ? checkTransfer(sim) : checkMembershipChange(sim)
}

/** With default times: progress within three seconds, at most two leader changes in ten. */
const PROGRESS_ELECTIONS = 14
const WATCHED_ELECTIONS = 45
const CHANGES_MAX = 2
const DRAWN_MAX = 20

/** If some voter can exchange messages with a quorum, the cluster must commit soon and keep its leader. */
function checkPartialPartition(sim: RaftSimulation): void {
  const links = drawConnected(sim)
  if (links === null) return
  tally(sim, 'partial partitions of a healthy cluster')
  cut(sim, sim.net, links)
  const { electionTicksMin } = sim.workload.times
  const before = committed(sim)
  let leader = leaderText(sim)
  let changes = 0
  let got = false
  for (let tick = 1; tick <= WATCHED_ELECTIONS * electionTicksMin && !hasFailed(sim); tick++) {
    if (tick % 5 === 0) for (const node of runningNodes(sim)) command(sim, node)
    runTick(sim)
    // Messages that were sent before the partition do not count.
    got ||= committed(sim) > before + 2
    if (!got && tick >= PROGRESS_ELECTIONS * electionTicksMin)
      return failLiveness(sim, `a leader connected to a quorum commits within ${tick} ticks`)
    const now = leaderText(sim)
    if (now === '' || now === leader) continue
    leader = now
    if (++changes > CHANGES_MAX) return failLiveness(sim, `leadership stays stable, and it changed ${changes} times`)
  }
}

/** Random one-way cuts that leave some voter connected to a quorum; null if none were found. */
function drawConnected(sim: RaftSimulation): readonly Link[] | null {
  const ids = membersOf(sim)
  const leader = leaderOf(sim)?.raft
  if (leader == null || ids.length < 2) return null
  const { voters } = status(leader).configuration
  for (let drawn = 0; drawn < DRAWN_MAX; drawn++) {
    const links = ids.flatMap(from => ids.filter(to => to !== from && draw(sim, 2) === 0).map((to): Link => [from, to]))
    const isCut = (one: NodeId, other: NodeId): boolean =>
      links.some(([from, to]) => (from === one && to === other) || (from === other && to === one))
    const connects = (id: NodeId): boolean => voters.filter(other => !isCut(id, other)).length * 2 > voters.length
    if (voters.some(connects)) return links
  }
  return null
}

function command(sim: RaftSimulation, node: RaftNode): void {
  const id = sim.nextNumber++
  const payload = bytesOf(commandText('epilogue', id, id))
  if (node.raft?.role === 'leader')
    deliver(sim, node, { type: 'propose', id, proposals: [{ kind: 'command', payload }] })
}

const committed = ({ nodes }: RaftSimulation): number =>
  Math.max(...[...nodes.values()].map(({ raft }) => raft?.commit ?? 0))

function leaderText(sim: RaftSimulation): string {
  const leader = leaderOf(sim)
  return leader === undefined ? '' : `${leader.id} ${leader.raft?.term}`
}

const STEP_ELECTIONS = 30

/** Time for one operation: a new member may need the whole log, one entry at a time. */
const stepTicks = (sim: RaftSimulation): number =>
  STEP_ELECTIONS * sim.workload.times.electionTicksMin + 3 * committed(sim)

/** Let a transfer finish that began before this phase, since it would move leadership later. */
function endTransfer(sim: RaftSimulation): void {
  const isOver = (): boolean => {
    const leader = leaderOf(sim)?.raft
    return leader != null && status(leader).transferTo === null
  }
  if (isOver()) return
  if (!runUntil(sim, stepTicks(sim), isOver)) return failLiveness(sim, 'a pending transfer ends')
  catchUpAll(sim)
}

/** Transfer leadership although the first TimeoutNow is lost. */
function checkTransfer(sim: RaftSimulation): void {
  const leader = leaderOf(sim)
  if (leader?.raft == null) return
  const others = status(leader.raft).configuration.voters.filter(id => id !== leader.id)
  if (others.length === 0) return
  const to = pick(sim, others)
  tally(sim, 'transfers in a healthy cluster')
  note(sim, `${leader.id} is asked to transfer leadership to ${to}`)
  sim.net.loses = 'timeout-now'
  deliver(sim, leader, { type: 'transfer', to, id: sim.nextNumber++ })
  const done = (): boolean => leaderOf(sim)?.id === to
  if (!runUntil(sim, stepTicks(sim), done)) failLiveness(sim, `${leader.id} transfers leadership to ${to}`)
  sim.net.loses = null
  catchUpAll(sim)
}

/** Change the voters. The leader must stay, unless it removes itself or a new member has seen a later term. */
function checkMembershipChange(sim: RaftSimulation): void {
  const leader = leaderOf(sim)
  if (leader?.raft == null) return
  const wanted = drawConfiguration(sim, status(leader.raft).configuration)
  const before = leaderText(sim)
  const stays = wanted.voters.includes(leader.id) && leader.raft.term >= latestTerm(sim)
  tally(sim, 'membership changes in a healthy cluster')
  const next = stepToward(status(leader.raft).configuration, wanted)
  requestChange(sim, leader, next)
  const done = (): boolean => {
    const now = leaderOf(sim)?.raft
    return now != null && status(now).changePending === false && sameVoters(status(now).configuration, wanted)
  }
  if (!runUntil(sim, stepTicks(sim), done)) return failLiveness(sim, `voters become ${wanted.voters.join(' ')}`)
  if (stays && leaderText(sim) !== before)
    return failLiveness(sim, `a membership change keeps the leader; ${before} led, ${leaderText(sim)} leads`)
  catchUpAll(sim)
}

const latestTerm = ({ nodes }: RaftSimulation): number =>
  Math.max(...[...nodes.values()].map(({ raft }) => raft?.term ?? 0))

const sameVoters = (one: Configuration, other: Configuration): boolean =>
  one.outgoing === undefined &&
  one.voters.join() === other.voters.join() &&
  one.learners.join() === other.learners.join()

/** Wait until all members have applied everything. */
function catchUpAll(sim: RaftSimulation): void {
  const level = (): boolean => {
    const leader = leaderOf(sim)?.raft
    return (
      leader != null &&
      status(leader).configuration.voters.includes(leader.self) &&
      leader.commit === status(leader).lastIndex &&
      membersOf(sim).every(id => (sim.nodes.get(id)?.machine.index ?? 0) >= leader.commit)
    )
  }
  if (!hasFailed(sim) && !runUntil(sim, stepTicks(sim), level))
    failLiveness(sim, 'all members of a healthy cluster apply all committed entries')
}
