/**
 * The entry point of a SWIM node: the only branching on inputs and messages.
 *
 * Pure. Source: SWIM 3.1, 4. Divergence: probes use open connections, so a closed connection starts a suspicion at
 * once, and any bytes are as good as an ack.
 */
import { type NodeId, ticks } from '@hivemind/base'
import type { Effect } from './effect.ts'
import { send } from './gossip.ts'
import { announceDeparture } from './graceful-stop.ts'
import type { Input, SwimMessage } from './input.ts'
import { expireIndirectProbes, probeForPeer, reportHeard } from './probes/indirect-probe.ts'
import { improveHealth, scaledTimeout, stallPenalty, worsenHealth } from './probes/local-health.ts'
import { ACK_TIMEOUT_TICKS, endJoinGrace, endPeriod, probe, probeNext, setProbeSet } from './probes/probe.ts'
import type { Swim } from './state.ts'
import { checkTimeouts, markAlive, markHeardIndirectly, markRefused, suspect } from './suspicion.ts'
import { applyUpdate, learnIncarnation, riseAboveLog } from './updates.ts'

/**
 * @param swim - mutated in place
 * @returns effects with few messages. For a tick: one probe of the round, SUSPECT_PROBES_PER_TICK to suspects, and one
 *   probe with its indirect probes for each missed one. For a message: an answer, and a probe of each member that the
 *   message suspects.
 */
export function step(swim: Swim, input: Input): Effect[] {
  const effects: Effect[] = []
  switch (input.type) {
    case 'tick':
      tick(swim, effects)
      break
    case 'message':
      onMessage(swim, input.from, input.message, effects)
      break
    case 'heard':
      onHeard(swim, input.peer, effects)
      break
    case 'closed':
      onClosed(swim, input.peer, effects)
      break
    case 'opened':
      onOpened(swim, input.peer, effects)
      break
    case 'gone':
      onConnectRefused(swim, input.peer)
      break
    case 'watch':
      swim.indirectProbers = input.indirectProbers
      swim.voters = input.voters ?? []
      swim.confirmers = input.confirmers
      setProbeSet(swim, input.peers, input.arriving)
      break
    case 'ready':
      endJoinGrace(swim, input.peer)
      break
    case 'stalled':
      onStalled(swim, input.ticks)
      break
    case 'suspected':
      for (const update of input.updates) applyUpdate(swim, swim.self, update, effects)
      break
    case 'failed':
      riseAboveLog(swim, input.incarnation)
      break
    case 'leave':
      announceDeparture(swim, 'left', effects)
      break
    case 'stop':
      announceDeparture(swim, 'stopped', effects)
  }
  return effects
}

function tick(swim: Swim, effects: Effect[]): void {
  swim.now = ticks(swim.now + 1)
  checkTimeouts(swim, effects)
  expireIndirectProbes(swim, effects)
  probeNext(swim, effects)
}

/**
 * Answer a ping of any member: probe sets may differ for a moment while membership changes, and silence would look like
 * a failure. The sender's gossip is applied first, so that the answer can refute it.
 */
function onMessage(swim: Swim, from: NodeId, message: SwimMessage, effects: Effect[]): void {
  learnIncarnation(swim, from, message.incarnation)
  for (const update of message.updates) applyUpdate(swim, from, update, effects)
  answerMessage(swim, from, message, effects)
  onHeard(swim, from, effects)
}

function answerMessage(swim: Swim, from: NodeId, message: SwimMessage, effects: Effect[]): void {
  const { type, sequence } = message
  switch (type) {
    case 'ping':
      return send(swim, from, { type: 'ack', sequence }, effects)
    case 'ack':
      return onAck(swim, from, sequence)
    case 'ping-request':
      return probeForPeer(swim, from, message, effects)
    case 'ping-answer':
      return onIndirectAnswer(swim, from, message, effects)
  }
}

/** An ack that is late or forged does not end a probe. */
function onAck(swim: Swim, from: NodeId, sequence: number): void {
  const peer = swim.peers.get(from)
  if (peer === undefined || peer.awaiting === 0 || peer.awaiting !== sequence) return
  peer.awaiting = 0
  improveHealth(swim)
  endPeriod(swim, peer.probedAt)
}

/** The answer of an indirect prober. */
function onIndirectAnswer(
  swim: Swim,
  from: NodeId,
  answer: SwimMessage & { type: 'ping-answer' },
  effects: Effect[]
): void {
  const peer = swim.peers.get(answer.target)
  if (peer === undefined || peer.requestSequence !== answer.sequence || !peer.unanswered.delete(from)) return
  if (answer.heard) markHeardIndirectly(swim, peer, effects)
  else peer.denied++
}

function onHeard(swim: Swim, id: NodeId, effects: Effect[]): void {
  const peer = swim.peers.get(id)
  if (peer !== undefined) markAlive(swim, peer, effects)
  reportHeard(swim, id, effects)
}

/** A closed connection is a reason to suspect the peer. */
function onClosed(swim: Swim, id: NodeId, effects: Effect[]): void {
  swim.open.delete(id)
  const peer = swim.peers.get(id)
  if (peer !== undefined) suspect(swim, peer, effects)
}

function onConnectRefused(swim: Swim, id: NodeId): void {
  const peer = swim.peers.get(id)
  if (peer !== undefined) markRefused(swim, peer)
}

/** A new connection is a reason to probe again, but no sign of life by itself. */
function onOpened(swim: Swim, id: NodeId, effects: Effect[]): void {
  swim.open.add(id)
  swim.stops.delete(id)
  const peer = swim.peers.get(id)
  if (peer === undefined) return
  peer.isDirect = true
  if (peer.condition === 'alive') return
  peer.refused = false
  if (peer.awaiting === 0) return probe(swim, peer, effects)
  // The waiting probe was lost with the old connection. Send it again with the same deadline; otherwise a connection
  // that flaps would postpone the verdict for ever.
  send(swim, id, { type: 'ping', sequence: peer.awaiting }, effects)
}

/** Our event loop was late: every waiting probe gets its full time again, and no verdict comes before that. */
function onStalled(swim: Swim, delay: number): void {
  worsenHealth(swim, stallPenalty(delay))
  const again = ticks(swim.now + scaledTimeout(swim, ACK_TIMEOUT_TICKS))
  for (const id of swim.waiting) {
    const peer = swim.peers.get(id)
    if (peer === undefined) continue
    peer.missAt = again
    peer.noVerdictBefore = ticks(Math.max(peer.noVerdictBefore, again))
  }
}
