/**
 * A Raft node with its disk, its state machine and its clock.
 *
 * Pure. Performs the effects of Raft as the agent does (agent/storage/log-lane.ts, agent/runtime/runtime.ts), and
 * reports them to the checkers.
 */
import { index, type NodeId, term as toTerm } from '@hivemind/base'
import {
  type Configuration,
  checkInvariants,
  type Effect,
  entriesBetween,
  type Input,
  type Message,
  type Proposal,
  type Raft,
  type SnapshotPoint,
  start,
  status,
  step,
  termAt
} from '@hivemind/raft'
import { markOf, marksOf } from '../marks.ts'
import { post } from '../network.ts'
import { between, percent, seedFor } from '../random.ts'
import { fail, hasFailed, observe, tally } from '../simulation.ts'
import { afterWrites, type Disk, write } from './disk.ts'
import type { RaftSimulation } from './simulation.ts'
import type { Fetch } from './snapshot-fetch.ts'
import { apply, copyOf, newStateMachine, type StateMachine, stateText } from './state-machine.ts'

export interface RaftNode {
  readonly id: NodeId
  readonly disk: Disk<StateMachine>
  /** Null while the node is down. */
  raft: Raft | null
  machine: StateMachine
  /** Number of process starts; answers to an earlier one are ignored. */
  boot: number
  upAt: number
  readonly inputs: Input[]
  stepping: boolean
  fetch: Fetch | null
  /** Node ticks per hundred simulated ones, and the remainder. */
  readonly rate: number
  tickRemainder: number
  /** The process is stopped until this tick, as by SIGSTOP; 0 if it is running. */
  pausedUntil: number
}

/** Start a node from its disk. */
export function startNode(sim: RaftSimulation, id: NodeId, disk: Disk<StateMachine>, lost = false): RaftNode {
  const before = sim.nodes.get(id)
  const saved = disk.saved
  const point: SnapshotPoint | null = saved === null ? null : { ...saved }
  const node: RaftNode = {
    id,
    disk,
    machine: saved === null ? newStateMachine() : copyOf(saved),
    boot: (before?.boot ?? 0) + 1,
    upAt: 0,
    inputs: [],
    stepping: false,
    fetch: null,
    rate: before?.rate ?? rateOf(sim),
    tickRemainder: 0,
    pausedUntil: 0,
    raft: start({
      self: id,
      seed: seedFor(sim),
      times: sim.workload.times,
      hard: disk.hard,
      snapshot: point,
      entries: disk.log.slice(saved?.index ?? 0),
      commit: disk.commit,
      repair: disk.repair
    })
  }
  sim.nodes.set(id, node)
  observe(sim, { type: 'started', node: id, hard: disk.hard, log: marksOf(disk.log), lost })
  if (saved !== null) observe(sim, { type: 'installed', node: id, index: saved.index, state: stateText(saved) })
  applyThrough(sim, node, status(raftOf(node)).commit)
  return node
}

function rateOf(sim: RaftSimulation): number {
  const { driftPercent } = sim.workload
  if (driftPercent > 0) tally(sim, 'clocks that drift')
  return between(sim, 100 - driftPercent, 100 + driftPercent)
}

export const isPaused = ({ tick }: RaftSimulation, { pausedUntil }: RaftNode): boolean => tick < pausedUntil

/** Continue a stopped process. */
export function resume(sim: RaftSimulation, node: RaftNode): void {
  if (node.pausedUntil !== 0) drain(sim, node)
}

function raftOf({ raft }: RaftNode): Raft {
  if (raft === null) throw new Error('the node is down')
  return raft
}

/** Give a node an input. Inputs that arise while it is busy wait. */
export function deliver(sim: RaftSimulation, node: RaftNode, input: Input): void {
  node.inputs.push(input)
  if (!node.stepping && !isPaused(sim, node)) drain(sim, node)
}

/** After a pause, Raft learns of the pause before it gets the waiting inputs. */
function drain(sim: RaftSimulation, node: RaftNode): void {
  if (node.pausedUntil !== 0) node.inputs.unshift({ type: 'clock-jumped' })
  node.pausedUntil = 0
  node.stepping = true
  for (let next = node.inputs.shift(); next !== undefined; next = node.inputs.shift()) {
    if (node.raft === null || hasFailed(sim)) break
    if (!isBlockedByFetch(node, next)) stepNode(sim, node, node.raft, next)
  }
  node.stepping = false
}

/** While a node fetches history, only the fetch may change its log; as in kernel/step.ts. */
const isBlockedByFetch = ({ fetch }: RaftNode, input: Input): boolean =>
  fetch !== null &&
  input.type === 'message' &&
  ['append-request', 'log-tail', 'snapshot-offer'].includes(input.message.type)

function stepNode(sim: RaftSimulation, node: RaftNode, raft: Raft, input: Input): void {
  const { role, term, commit, persisted } = raft
  const before = { role, term, commit }
  try {
    const effects = step(raft, input)
    checkInvariants(raft)
    if (input.type === 'persisted' && raft.persisted !== persisted) observeCounted(sim, node, raft)
    const leads = before.role === 'leader' && raft.role === 'leader' && before.term === raft.term
    for (const effect of effects) {
      if (effect.type === 'persist') {
        const { truncateFrom, entries } = effect
        observe(sim, { type: 'wrote', node: node.id, term: raft.term, leads, truncateFrom, entries: marksOf(entries) })
      }
    }
    if (raft.role !== before.role || raft.term !== before.term) observeRole(sim, node, raft)
    const led = before.role === 'leader' && before.term === raft.term
    if (raft.commit !== before.commit) observeCommit(sim, node, raft, led)
    for (const effect of effects) handleEffect(sim, node, effect)
  } catch (error) {
    fail(sim, 'invariants', `${node.id} stopped on ${input.type}: ${(error as Error).message}`)
  }
}

function observeCounted(sim: RaftSimulation, { id }: RaftNode, raft: Raft): void {
  observe(sim, { type: 'counted', node: id, index: raft.persisted, term: termAt(raft, raft.persisted) ?? toTerm(0) })
}

function observeRole(sim: RaftSimulation, { id, disk }: RaftNode, raft: Raft): void {
  const { role, term } = raft
  observe(sim, { type: 'role-changed', node: id, role, term })
  const { lastIndex } = status(raft)
  if (role === 'pre-candidate' && disk.log.length < lastIndex)
    fail(
      sim,
      'candidate-log-is-durable',
      `a candidate's log is on its disk; ${id} has ${lastIndex} entries in memory and ${disk.log.length} on disk`
    )
  if (role !== 'leader') return
  tally(sim, 'leaders elected')
  sim.hasNewLeader = true
}

function observeCommit(sim: RaftSimulation, { id }: RaftNode, raft: Raft, led: boolean): void {
  // A leader that commits its own removal becomes a follower in the same step.
  const { configuration } = status(raft)
  observe(sim, {
    type: 'committed',
    node: id,
    index: raft.commit,
    term: raft.term,
    leads: led || raft.role === 'leader',
    voters: configuration.voters,
    outgoing: configuration.outgoing ?? []
  })
}

function handleEffect(sim: RaftSimulation, node: RaftNode, effect: Effect): void {
  if (effect.lane === 'early') return perform(sim, node, effect)
  if (effect.type !== 'persist') return afterWrites(node.disk, () => perform(sim, node, effect))
  const { hard, truncateFrom, entries } = effect
  if (truncateFrom !== null) tally(sim, 'logs truncated')
  const last = entries.at(-1)
  write(sim, node.disk, { hard, truncateFrom, entries, commit: node.machine.index }, () => {
    observe(sim, { type: 'synced', node: node.id, hard, truncateFrom, entries: marksOf(entries) })
    if (last !== undefined) deliver(sim, node, { type: 'persisted', index: last.index, term: last.term })
  })
}

function perform(sim: RaftSimulation, node: RaftNode, effect: Effect): void {
  switch (effect.type) {
    case 'persist':
      return // Done in handleEffect.
    case 'send':
      return send(sim, node, effect.to, effect.message)
    case 'commit':
      return applyThrough(sim, node, effect.index)
    case 'accepted':
    case 'refused':
    case 'read-ready':
      return sim.onAnswer(sim, node, effect)
    case 'leave-joint':
      return leaveJoint(sim, node, effect.configuration)
    case 'role-changed':
      return
    case 'fetch-snapshot':
      node.fetch ??= { from: effect.from, through: effect.index, at: sim.tick + sim.faults.delayTicksMax }
      return
    case 'repaired':
      if (node.disk.repair !== null) observe(sim, { type: 'repaired', node: node.id, lost: node.disk.repair })
      node.disk.repair = null
      tally(sim, 'damaged logs repaired')
  }
}

/** As kernel/consensus/consensus.ts, but sometimes the proposal is lost and Raft has to ask again. */
function leaveJoint(sim: RaftSimulation, node: RaftNode, configuration: Configuration): void {
  if (percent(sim, 40)) return
  tally(sim, 'joint configurations left')
  const leaves: Proposal = { kind: 'configuration', payload: new Uint8Array(0), configuration }
  deliver(sim, node, { type: 'propose', id: sim.nextNumber++, proposals: [leaves] })
}

function send(sim: RaftSimulation, node: RaftNode, to: NodeId, message: Message): void {
  observe(sim, { type: 'sent', node: node.id, to, message })
  post(sim, sim.net, node.id, to, message)
}

function applyThrough(sim: RaftSimulation, node: RaftNode, through: number): void {
  for (const entry of entriesBetween(raftOf(node), node.machine.index, index(through))) {
    const mark = markOf(entry)
    const command = apply(node.machine, mark, entry.configuration)
    observe(sim, { type: 'applied', node: node.id, mark, state: stateText(node.machine) })
    if (command !== null) observe(sim, { type: 'effect', node: node.id, command, index: mark.index })
    if (mark.kind === 'command')
      observe(sim, { type: 'effect', node: node.id, command: mark.content, index: mark.index })
    sim.onAnswer(sim, node, { type: 'applied', mark })
  }
}
