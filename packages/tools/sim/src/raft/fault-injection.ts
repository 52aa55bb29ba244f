/**
 * Faults of one tick, and requests of an operator.
 *
 * Pure.
 */
import { draw, index, type NodeId } from '@hivemind/base'
import { type Configuration, status, stepToward } from '@hivemind/raft'
import { marksOf } from '../marks.ts'
import { cut, drawCuts, heal, isCut } from '../network.ts'
import { between, percent, permille, pick } from '../random.ts'
import { note, observe, tally } from '../simulation.ts'
import { loseEntries, powerCut } from './disk.ts'
import { deliver, isPaused, type RaftNode, startNode } from './node.ts'
import type { RaftSimulation } from './simulation.ts'
import { copyOf } from './state-machine.ts'

/** Share of crashes after which a peer can prove that the process is gone. */
const GONE_PERCENT = 50

export function injectFaults(sim: RaftSimulation): void {
  const { faults } = sim
  for (const node of [...sim.nodes.values()]) {
    if (node.raft === null) {
      if (sim.tick >= node.upAt) restart(sim, node)
    } else if (permille(sim, faults.crashPermille)) {
      crash(sim, node)
    } else if (permille(sim, faults.diskHangPermille)) {
      node.disk.hangsUntil = sim.tick + between(sim, 5, 80)
      tally(sim, 'disks that hung')
    } else if (permille(sim, sim.workload.pausePermille)) {
      pause(sim, node)
    }
  }
  if (permille(sim, faults.blackoutPermille)) blackout(sim)
  injectPartitions(sim)
  if (faults.changePermille > 0) runOperator(sim)
  if (permille(sim, faults.transferPermille)) transfer(sim)
  if (permille(sim, faults.compactPermille)) compact(sim)
}

export const runningNodes = (sim: RaftSimulation): RaftNode[] =>
  [...sim.nodes.values()].filter(({ raft }) => raft !== null)

function crash(sim: RaftSimulation, node: RaftNode): void {
  const { faults } = sim
  observe(sim, { type: 'crashed', node: node.id })
  tally(sim, 'crashes')
  for (const { hard, truncateFrom, entries } of powerCut(sim, node.disk))
    observe(sim, { type: 'synced', node: node.id, hard, truncateFrom, entries: marksOf(entries) })
  node.raft = null
  node.upAt = sim.tick + between(sim, 1, faults.downTicksMax)
  for (const other of runningNodes(sim)) {
    if (!percent(sim, faults.closeToldPercent)) continue
    deliver(sim, other, { type: 'peer-closed', peer: node.id })
    if (percent(sim, GONE_PERCENT)) deliver(sim, other, { type: 'peer-gone', peer: node.id })
  }
}

function pause(sim: RaftSimulation, node: RaftNode): void {
  if (isPaused(sim, node)) return
  node.pausedUntil = sim.tick + between(sim, 5, sim.workload.pauseTicksMax)
  tally(sim, 'processes paused')
  note(sim, `${node.id} is paused until ${node.pausedUntil}`)
}

function blackout(sim: RaftSimulation): void {
  tally(sim, 'blackouts')
  for (const node of runningNodes(sim)) crash(sim, node)
}

/** Restart a node, sometimes with a damaged disk. */
export function restart(sim: RaftSimulation, node: RaftNode): void {
  const before = node.disk.log.length
  // One damaged disk at a time: if two of three voters may not vote, nothing can ever be committed.
  const others = [...sim.nodes.values()].filter(other => other.id !== node.id)
  const damaged = others.some(({ disk }) => disk.repair !== null)
  if (!damaged && sim.faults.damagePermille > 0 && percent(sim, 30)) loseEntries(sim, node.disk)
  const started = startNode(sim, node.id, node.disk, node.disk.log.length < before)
  for (const other of runningNodes(sim)) {
    if (other.id === node.id) continue
    deliver(sim, other, { type: 'peer-opened', peer: node.id })
    deliver(sim, started, { type: 'peer-opened', peer: other.id })
  }
}

function injectPartitions(sim: RaftSimulation): void {
  const { faults, net } = sim
  const whole = permille(sim, faults.cutPermille)
  const oneWay = !whole && permille(sim, faults.oneWayPermille)
  if (whole || oneWay) {
    cut(sim, net, drawCuts(sim, [...sim.nodes.keys()], leaderOf(sim)?.id, oneWay))
    tally(sim, oneWay ? 'one-way partitions' : 'two-way partitions')
    reportCuts(sim)
  } else if (net.cuts.size > 0 && permille(sim, 1_000 / faults.cutTicksMax)) {
    healNetwork(sim)
  }
}

/** Both ends of a broken link may be told that the connection closed. */
function reportCuts(sim: RaftSimulation): void {
  for (const one of runningNodes(sim)) {
    for (const other of runningNodes(sim)) {
      if (!isCut(sim.net, one.id, other.id) && !isCut(sim.net, other.id, one.id)) continue
      if (percent(sim, sim.faults.closeToldPercent)) deliver(sim, one, { type: 'peer-closed', peer: other.id })
    }
  }
}

/** End all partitions, and report the connections as open again. */
export function healNetwork(sim: RaftSimulation): void {
  heal(sim, sim.net)
  for (const one of runningNodes(sim)) {
    for (const peer of [...(one.raft?.closedPeers ?? [])]) {
      if (sim.nodes.get(peer)?.raft != null) deliver(sim, one, { type: 'peer-opened', peer })
    }
  }
}

export const leaderOf = (sim: RaftSimulation): RaftNode | undefined => {
  const leaders = runningNodes(sim).filter(({ raft }) => raft?.role === 'leader')
  return leaders.sort((one, other) => (other.raft?.term ?? 0) - (one.raft?.term ?? 0))[0]
}

/** Change the voters now and then; an eager operator asks each new leader at once and repeatedly. */
function runOperator(sim: RaftSimulation): void {
  const {
    faults: { changePermille },
    workload: { eagerPercent }
  } = sim
  const eager = sim.hasNewLeader && percent(sim, eagerPercent)
  sim.hasNewLeader = false
  if (!eager && !permille(sim, changePermille)) return
  do changeVoters(sim)
  while (percent(sim, eagerPercent))
}

/** Ask a leader, not always the current one, to change one or several voters and learners. */
function changeVoters(sim: RaftSimulation): void {
  const leaders = runningNodes(sim).filter(({ raft }) => raft?.role === 'leader')
  if (leaders.length === 0) return
  const node = pick(sim, leaders)
  if (node.raft === null) return
  const before = status(node.raft).configuration
  const wanted = percent(sim, 30) ? drawConfiguration(sim, before) : drawChange(sim, before)
  if (wanted !== null) requestChange(sim, node, percent(sim, 10) ? wanted : stepToward(before, wanted))
}

/** A leader refuses a change of too many members at once. */
export function requestChange(sim: RaftSimulation, node: RaftNode, configuration: Configuration): void {
  tally(sim, configuration.outgoing === undefined ? 'voter changes requested' : 'joint changes requested')
  const id = sim.nextNumber++
  const joint = configuration.outgoing === undefined ? '' : ` with ${configuration.outgoing.join(' ')}`
  const next = `${configuration.voters.join(' ')}${joint} / ${configuration.learners.join(' ')}`
  note(sim, `${node.id} is asked to change to ${next}`)
  const payload = new Uint8Array(0)
  deliver(sim, node, { type: 'propose', id, proposals: [{ kind: 'configuration', payload, configuration }] })
}

/** A random configuration with about as many voters as before; the other nodes may become learners. */
export function drawConfiguration(sim: RaftSimulation, { voters }: Configuration): Configuration {
  const ids = [...sim.nodes.keys()].map(id => ({ id, at: draw(sim, 1_000) })).sort((a, b) => a.at - b.at)
  const count = Math.max(sim.votersMin, Math.min(ids.length, voters.length + draw(sim, 3) - 1))
  const rest = draw(sim, 2) === 0 ? ids.slice(count) : []
  return {
    voters: ids
      .slice(0, count)
      .map(({ id }) => id)
      .sort(),
    learners: rest.map(({ id }) => id).sort()
  }
}

function drawChange(sim: RaftSimulation, { voters, learners }: Configuration): Configuration | null {
  const strangers = [...sim.nodes.keys()].filter(id => !voters.includes(id) && !learners.includes(id))
  const without = (ids: readonly NodeId[], id: NodeId): NodeId[] => ids.filter(one => one !== id)
  switch (draw(sim, 4)) {
    case 0:
      return strangers.length === 0 ? null : { voters, learners: [...learners, pick(sim, strangers)].sort() }
    case 1: {
      if (learners.length === 0) return null
      const id = pick(sim, learners)
      return { voters: [...voters, id].sort(), learners: without(learners, id) }
    }
    case 2: {
      if (voters.length <= sim.votersMin) return null
      const id = pick(sim, voters)
      return { voters: without(voters, id), learners: draw(sim, 2) === 0 ? learners : [...learners, id].sort() }
    }
    default:
      return learners.length === 0 ? null : { voters, learners: without(learners, pick(sim, learners)) }
  }
}

function transfer(sim: RaftSimulation): void {
  const leader = leaderOf(sim)
  if (leader === undefined) return
  const to = draw(sim, 3) === 0 ? null : pick(sim, [...sim.nodes.keys()])
  tally(sim, 'transfers requested')
  deliver(sim, leader, { type: 'transfer', to, id: sim.nextNumber++ })
}

/** Save a snapshot on some node and compact its log in memory. */
function compact(sim: RaftSimulation): void {
  const up = runningNodes(sim)
  if (up.length === 0) return
  const node = pick(sim, up)
  if (node.machine.index === 0) return
  node.disk.saved = copyOf(node.machine)
  tally(sim, 'snapshots taken')
  deliver(sim, node, { type: 'compact', index: index(node.machine.index), trailing: draw(sim, 12) })
}
