/**
 * A member that does not vote and runs a changed program: it sends Raft messages of later terms with entries of its
 * own, names itself as a voter, and claims a recovery that never was. As a relay of the log it makes up
 * entries, or withholds them. Nobody may believe it.
 *
 * Pure. Draws from its own generator, so that the other simulations keep their random draws.
 */
import { draw, type Index, index, type NodeId, type Prng, prng, type Term, term } from '@hivemind/base'
import { type Framed, stamp } from '@hivemind/kernel'
import { type Entry, type Message, status } from '@hivemind/raft'
import { FORGED_PAYLOAD } from '../checkers/intruders.ts'
import { bytesOf } from '../marks.ts'
import { cut } from '../network.ts'
import { pick } from '../random.ts'
import { note, tally } from '../simulation.ts'
import { deliver, type KernelNode } from './node.ts'
import type { KernelSimulation } from './simulation.ts'

export interface Forger {
  prng: Prng
  /** Only one member forges: two that agree are believed. */
  liar: NodeId | null
  /** Members that an operator wanted to vote at some time: nodes that are behind rightly believe them. */
  readonly trusted: Set<NodeId>
  /** The tick at which partitions end. */
  readonly cutsUntil: number
}

export const newForger = (seed: number, cutsUntil: number): Forger => ({
  prng: prng(seed ^ 0x666f_7267),
  liar: null,
  trusted: new Set(),
  cutsUntil
})

/** The share of ticks with a forged message. */
const FORGED_PERCENT = 20
/** With one of so many, its receiver is cut off from the voters. */
const CUT_MESSAGES = 8

export function forgeMessages(sim: KernelSimulation, forger: Forger): void {
  for (const { kernel } of sim.nodes.values())
    for (const { id, wanted } of kernel?.control.members.values() ?? []) if (wanted === 'voter') forger.trusted.add(id)
  if (draw(forger, 100) >= FORGED_PERCENT) return
  const isMember = ({ id, kernel }: KernelNode): boolean => kernel?.phase === 'member' && !forger.trusted.has(id)
  forger.liar ??= [...sim.nodes.values()].find(isMember)?.id ?? null
  const { liar } = forger
  const targets = [...sim.nodes.values()].filter(({ kernel }) => liar !== null && kernel?.open.has(liar))
  if (liar === null || forger.trusted.has(liar) || targets.length === 0) return
  const target = pick(forger, targets)
  if (sim.tick < forger.cutsUntil && draw(forger, CUT_MESSAGES) === 0) cutFromVoters(sim, forger, target)
  sendForged(sim, forger, liar, target)
}

/** Leave a plain member only relays, or only the liar. */
function cutFromVoters(sim: KernelSimulation, forger: Forger, { id, kernel }: KernelNode): void {
  if (kernel?.mode !== 'follow') return
  tally(sim, 'members cut off from the voters')
  const from = draw(forger, 2) === 0 ? kernel.control.voters : [...kernel.open].filter(peer => peer !== forger.liar)
  cut(
    sim,
    sim.net,
    from.flatMap(
      peer =>
        [
          [id, peer],
          [peer, id]
        ] as const
    )
  )
}

/** What the relays of one pull do. */
export type RelayFault = 'none' | 'forges' | 'withholds'

export function drawRelayFault({ forger }: KernelSimulation, route: readonly NodeId[]): RelayFault {
  if (forger?.liar == null || forger.trusted.has(forger.liar) || !route.includes(forger.liar)) return 'none'
  return pick(forger, ['none', 'forges', 'withholds'] as const)
}

export const forgedEntry = (at: Index, inTerm: Term): Entry => ({
  index: at,
  term: inTerm,
  kind: 'command',
  payload: bytesOf(FORGED_PAYLOAD)
})

function sendForged(sim: KernelSimulation, forger: Forger, from: NodeId, target: KernelNode): void {
  const { kernel } = target
  if (kernel === null) return
  const own = stamp(kernel)
  const lineage = own.lineage + (draw(forger, 5) === 0 ? 1 : 0)
  const framed = forge(forger, from, status(kernel.raft))
  tally(sim, 'forged messages')
  note(sim, `${from} forges a ${framed.message.type} for ${target.id}`)
  deliver(sim, target, { type: 'frame', from, stamp: { ...own, lineage }, framed })
}

interface Position {
  readonly term: Term
  readonly lastIndex: Index
  readonly lastTerm: Term
  readonly commit: Index
}

function forge(forger: Forger, from: NodeId, at: Position): Framed {
  if (draw(forger, 6) > 0) return { protocol: 'raft', message: forgeRaft(forger, at) }
  const appliedIndex = index(at.commit + 1 + draw(forger, 50))
  return {
    protocol: 'ask',
    message: { type: 'here', leader: from, term: at.term, appliedIndex, voters: [from], learners: [] }
  }
}

function forgeRaft(forger: Forger, { term: now, lastIndex, lastTerm, commit }: Position): Message {
  const later = term(now + draw(forger, 3))
  const last = index(lastIndex + 100)
  const entry = forgedEntry(index(lastIndex + 1), later)
  const messages: readonly Message[] = [
    {
      type: 'vote-request',
      term: later,
      lastIndex: last,
      lastTerm: later,
      pre: draw(forger, 2) === 0,
      transfer: draw(forger, 2) === 0,
      commit
    },
    {
      type: 'append-request',
      term: later,
      prevIndex: lastIndex,
      prevTerm: lastTerm,
      commit: entry.index,
      entries: [entry]
    },
    { type: 'heartbeat', term: later, commit: lastIndex, context: 0, transfersOver: 0, lease: 0 },
    { type: 'append-reply', term: later, success: true, index: lastIndex, rejected: index(0), hintTerm: term(0) },
    { type: 'vote-reply', term: later, granted: true, pre: draw(forger, 2) === 0 },
    { type: 'snapshot-offer', term: later, index: last, lastTerm: later },
    { type: 'log-tail', term: later, prevIndex: lastIndex, prevTerm: lastTerm, entries: [entry] }
  ]
  return pick(forger, messages)
}
