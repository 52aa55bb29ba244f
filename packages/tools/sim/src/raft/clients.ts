/**
 * Clients that send one command at a time, retry it until they know its outcome, and read now and then.
 *
 * Pure. They talk to nodes directly, and lose an answer when the node crashes.
 */
import { draw, type Index, type NodeId, type Term } from '@hivemind/base'
import type { Effect, Proposal } from '@hivemind/raft'
import type { Mark } from '../history.ts'
import { bytesOf } from '../marks.ts'
import { between, percent, permille, pick } from '../random.ts'
import { observe, tally } from '../simulation.ts'
import { deliver, type RaftNode } from './node.ts'
import type { RaftSimulation } from './simulation.ts'
import { commandText, type StateMachine } from './state-machine.ts'

interface Attempt {
  readonly id: number
  readonly node: NodeId
  readonly boot: number
  readonly until: number
  readonly text: string
  /** Where the node appended the command. */
  place: { readonly index: Index; readonly term: Term } | null
}

export interface Client {
  readonly name: string
  sequence: number
  /** The pending command, as the state machine names it; null between commands. */
  command: string | null
  attempt: Attempt | null
  nextAt: number
}

export const newClient = (name: string): Client => ({ name, sequence: 0, command: null, attempt: null, nextAt: 1 })

export type NodeAnswer =
  (Effect & { type: 'accepted' | 'refused' | 'read-ready' }) | { readonly type: 'applied'; readonly mark: Mark }

const TIMEOUT_TICKS_MAX = 150
const BURST_MAX = 60

/** One tick of a client. */
export function runClient(sim: RaftSimulation, one: Client): void {
  const up = [...sim.nodes.values()].filter(node => node.raft !== null)
  if (up.length === 0) return
  if (permille(sim, sim.workload.readPermille)) read(sim, pickNode(sim, up))
  if (permille(sim, sim.faults.burstPermille)) burst(sim, pickNode(sim, up))
  if (one.attempt !== null && sim.tick >= one.attempt.until) {
    tally(sim, 'answers that never came')
    one.attempt = null
  }
  if (one.attempt !== null || sim.tick < one.nextAt) return
  one.command ??= `${one.name}#${++one.sequence}`
  propose(sim, one, pickNode(sim, up))
}

/** Mostly a leader, since other nodes refuse requests. */
function pickNode(sim: RaftSimulation, up: readonly RaftNode[]): RaftNode {
  const leaders = up.filter(({ raft }) => raft?.role === 'leader')
  return leaders.length > 0 && percent(sim, 85) ? pick(sim, leaders) : pick(sim, up)
}

function read(sim: RaftSimulation, node: RaftNode): void {
  const id = sim.nextNumber++
  observe(sim, { type: 'asked', read: id })
  deliver(sim, node, { type: 'read', id })
}

/** Send many commands at once without waiting for answers, so that logs diverge by more than a few entries. */
function burst(sim: RaftSimulation, node: RaftNode): void {
  const id = sim.nextNumber++
  const count = between(sim, 2, BURST_MAX)
  tally(sim, 'bursts of commands')
  const proposals = Array.from({ length: count }, (_, at): Proposal => {
    return { kind: 'command', payload: bytesOf(commandText('burst', id * BURST_MAX + at, id)) }
  })
  deliver(sim, node, { type: 'propose', id, proposals })
}

function propose(sim: RaftSimulation, one: Client, node: RaftNode): void {
  const id = sim.nextNumber++
  const text = commandText(one.name, one.sequence, id)
  const until = sim.tick + between(sim, 10, TIMEOUT_TICKS_MAX)
  one.attempt = { id, node: node.id, boot: node.boot, until, text, place: null }
  deliver(sim, node, { type: 'propose', id, proposals: [{ kind: 'command', payload: bytesOf(text) }] })
}

/** Handle an answer or an applied entry of a node. */
export function answered(sim: RaftSimulation, node: RaftNode, word: NodeAnswer): void {
  if (word.type === 'read-ready') {
    tally(sim, 'reads served')
    return observe(sim, { type: 'served', read: word.id, index: word.index })
  }
  for (const one of sim.clients) {
    if (one.attempt?.node === node.id && one.attempt.boot === node.boot)
      handleAnswer(sim, one, one.attempt, node.machine, word)
  }
}

function handleAnswer(
  sim: RaftSimulation,
  one: Client,
  attempt: Attempt,
  machine: StateMachine,
  word: NodeAnswer
): void {
  switch (word.type) {
    case 'accepted':
      if (word.id === attempt.id) attempt.place = { index: word.firstIndex, term: word.term }
      return
    case 'refused':
      if (word.id !== attempt.id) return
      observe(sim, { type: 'refused', command: attempt.text })
      one.attempt = null
      one.nextAt = sim.tick + between(sim, 1, 10)
      return
    case 'applied':
      if (attempt.place === null || word.mark.index !== attempt.place.index) return
      if (word.mark.term === attempt.place.term) return acknowledged(sim, one, machine)
      tally(sim, 'proposals overwritten')
      one.attempt = null
      return
    default:
  }
}

/** The state machine knows the result, also if an earlier attempt was applied first. */
function acknowledged(sim: RaftSimulation, one: Client, machine: StateMachine): void {
  const last = machine.last.get(one.name)
  if (one.command !== null && last?.sequence === one.sequence) {
    observe(sim, { type: 'acknowledged', command: one.command, index: last.index })
    tally(sim, 'commands acknowledged')
  }
  one.command = null
  one.attempt = null
  one.nextAt = sim.tick + draw(sim, 20)
}
