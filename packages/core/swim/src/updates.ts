/**
 * Updates from other members. What a member reports about itself is accepted, what it reports about a third one only
 * triggers a probe, and what it reports about this node is refuted.
 *
 * Pure. Sources: SWIM 4.2; Lifeguard IV-B (confirmations). Divergence: second-hand reports never change a condition;
 * that takes our own missed probes. An incarnation is only accepted from its own member, so updates need no signature.
 */
import type { NodeId } from '@hivemind/base'
import type { Effect } from './effect.ts'
import { queueGossip, send } from './gossip.ts'
import { recordStop } from './graceful-stop.ts'
import { incarnationAbove, nextIncarnation } from './incarnation.ts'
import { worsenHealth } from './probes/local-health.ts'
import { probe } from './probes/probe.ts'
import { mergeStatus } from './reported-status.ts'
import type { Peer, Swim, Update } from './state.ts'
import { markStopped } from './suspicion.ts'

/** Accusers kept for one peer; more would change nothing. */
const ACCUSERS_MAX = 8

/** Whether a member reports about itself. */
const isFirstHand = (from: NodeId, subject: NodeId): boolean => from === subject

/** The sender's own incarnation. A higher one refutes all reports about earlier ones. */
export function learnIncarnation(swim: Swim, from: NodeId, incarnation: number): void {
  const peer = swim.peers.get(from)
  if (peer !== undefined) raiseIncarnation(swim, peer, incarnation)
}

function raiseIncarnation(swim: Swim, peer: Peer, incarnation: number): void {
  if (incarnation <= peer.reported.incarnation) return
  peer.reported = mergeStatus(peer.reported, { status: 'alive', incarnation })
  peer.accusers.clear()
  if (swim.gossip.get(peer.id)?.update.witness !== swim.self) swim.gossip.delete(peer.id)
}

export function applyUpdate(swim: Swim, from: NodeId, update: Update, effects: Effect[]): void {
  if (update.subject === swim.self) return applyOwnSuspicion(swim, update, effects)
  if (update.status === 'stopped' && isFirstHand(from, update.subject)) recordStop(swim, from)
  const peer = swim.peers.get(update.subject)
  if (peer === undefined) return
  const { status, incarnation } = update
  if (status !== 'left' && status !== 'stopped') return applySuspicion(swim, peer, update, effects)
  if (!isFirstHand(from, update.subject)) return
  // The message has the sender's current incarnation: a stop of a later one is forged, one of an earlier one is over.
  if (status === 'stopped' && incarnation !== peer.reported.incarnation) return
  const now = mergeStatus(peer.reported, { status, incarnation })
  if (now === peer.reported) return
  peer.reported = now
  if (status === 'stopped') markStopped(swim, peer, effects)
}

/** Another member suspects a peer of ours: probe it at once. */
function applySuspicion(swim: Swim, peer: Peer, update: Update, effects: Effect[]): void {
  const { reported, id } = peer
  if (update.incarnation < reported.incarnation || update.witness === id || reported.status === 'left') return
  const isNew = !peer.accusers.has(update.witness) && update.witness !== swim.self
  if (isNew && peer.accusers.size < ACCUSERS_MAX) peer.accusers.add(update.witness)
  if (update.incarnation === reported.incarnation) {
    const now = mergeStatus(reported, { status: update.status, incarnation: update.incarnation })
    if (now !== reported) {
      peer.reported = now
      queueGossip(swim, update)
    } else if (!isNew) return // A repetition: we have probed the peer since.
  }
  if (peer.condition === 'alive' && peer.awaiting === 0) probe(swim, peer, effects)
}

/** A suspicion against this node. Nobody can know a higher incarnation than ours: such an update is forged. */
function applyOwnSuspicion(swim: Swim, { incarnation, witness }: Update, effects: Effect[]): void {
  if (incarnation !== swim.incarnation) return
  refute(swim, witness, effects)
  worsenHealth(swim, 1) // A node that is suspected may well be slow. Lifeguard IV-A.
}

/** Refute a suspicion: tell the witness at once; the others see the new incarnation on our next messages. */
function refute(swim: Swim, by: NodeId, effects: Effect[]): void {
  swim.incarnation = nextIncarnation(swim.incarnation)
  effects.push({ type: 'refuted', by, incarnation: swim.incarnation })
  if (swim.open.has(by)) send(swim, by, { type: 'ping', sequence: 0 }, effects)
}

/** The log has this node as failed at an incarnation: go above it. */
export function riseAboveLog(swim: Swim, incarnation: number): void {
  if (incarnation >= swim.incarnation) swim.incarnation = incarnationAbove(swim.incarnation, incarnation)
}
