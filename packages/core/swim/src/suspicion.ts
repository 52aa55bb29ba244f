/**
 * Suspicion: from a missed probe to a verdict, and back. A suspect has some time in which any message from it ends the
 * suspicion.
 *
 * That time is shorter when others suspect it too, much shorter when its connection is closed, and longer while this
 * node is slow itself.
 *
 * Pure. Sources: SWIM 4.2 (suspicion before a verdict); Lifeguard IV-B (dynamic timeout, logarithmic in the group).
 */
import { type Ticks, ticks } from '@hivemind/base'
import type { Effect, Evidence } from './effect.ts'
import { queueGossip } from './gossip.ts'
import { isStopped } from './graceful-stop.ts'
import { isDistant, mayLackConnection } from './probes/distant-peers.ts'
import { requestIndirectProbes, silentProbers } from './probes/indirect-probe.ts'
import { scaledTimeout, worsenHealth } from './probes/local-health.ts'
import { PROBE_PERIOD_TICKS, probe, silenceCountsFrom } from './probes/probe.ts'
import { mergeStatus } from './reported-status.ts'
import type { Condition, Peer, Swim } from './state.ts'

/** Suspicion timeout when nobody else suspects the peer: three periods, in which it is probed ten times. */
export const SUSPICION_TICKS = 3 * PROBE_PERIOD_TICKS
/** The same when enough others do: each of them has missed two more probes. */
const CONFIRMED_TICKS = 30

/** The same with a closed connection: the time of two and a half probes, or of one when enough others agree. */
const CLOSED_TICKS = 40
const CLOSED_CONFIRMED_TICKS = 15

/**
 * After a verdict the peer is probed for five more seconds. Where many messages are lost, this ends a wrong verdict
 * before other observers reach theirs; the next probe of the round would be seconds away.
 */
const REPROBE_TICKS = 5 * PROBE_PERIOD_TICKS

/** Missed probes before a distant peer is suspect: the time of two requests to the voters. */
const DISTANT_MISSES = 5

/** Others that are enough for the shortest timeout. Lifeguard's K. */
const CONFIRMATIONS = 3

/** How far c confirmations go toward the shortest timeout: log(c + 1) / log(K + 1), Lifeguard IV-B. */
const SHARES = [0, 0.5, 0.7925, 1] as const

/** Suspects probed in one tick. When our own network fails, thousands may be suspect at once. */
export const SUSPECT_PROBES_PER_TICK = 8

/**
 * The suspicion timeout.
 *
 * @param peers - size of the probe set
 * @param share - how far others confirm the suspicion, 0 to 1
 */
export function suspicionTicks(peers: number, connected: boolean, share: number): Ticks {
  const most = connected ? SUSPICION_TICKS : CLOSED_TICKS
  const least = connected ? CONFIRMED_TICKS : CLOSED_CONFIRMED_TICKS
  return ticks(Math.ceil((most - (most - least) * share) * Math.max(1, decades(peers + 1))))
}

/** Roughly the decimal logarithm: exact at powers of ten, linear between them, and the same on every platform. */
function decades(size: number): number {
  let whole = 0
  let rest = size
  for (; rest >= 10; rest /= 10) whole++
  return whole + (rest - 1) / 9
}

/** How far others confirm a suspicion. In a small cluster there are fewer than CONFIRMATIONS others. */
function confirmedShare(swim: Swim, { accusers }: Peer): number {
  const wanted = Math.min(CONFIRMATIONS, swim.confirmers)
  if (wanted === 0) return 0
  return accusers.size >= wanted ? 1 : (SHARES[accusers.size] ?? 1)
}

function verdictAt(swim: Swim, peer: Peer): number {
  // No probe can be answered, so waiting is pointless, however slow this node is.
  if (peer.refused) return swim.now
  const isClosed = !swim.open.has(peer.id) && !mayLackConnection(swim, peer)
  const span = suspicionTicks(swim.peers.size, !isClosed, confirmedShare(swim, peer))
  return Math.max(silenceCountsFrom(peer), peer.since + scaledTimeout(swim, span))
}

/** Bytes arrived from the peer. A waiting probe will not count as missed, although only its ack ends it. */
export function markAlive(swim: Swim, peer: Peer, effects: Effect[]): void {
  // Messages that were on their way when the peer stopped are no sign of life.
  if (peer.condition !== 'alive' && !isStopped(swim, peer)) {
    setCondition(swim, peer, 'alive', effects)
    if (swim.gossip.get(peer.id)?.update.witness === swim.self) swim.gossip.delete(peer.id)
  }
  peer.heardAt = swim.now
  peer.heardSince = true
  peer.missed = 0
  peer.denied = 0
  peer.refused = false
  peer.unanswered.clear()
  updateWaiting(swim, peer)
}

/** Another member has heard the peer. Without a connection we never see its refutation, so this counts as one. */
export function markHeardIndirectly(swim: Swim, peer: Peer, effects: Effect[]): void {
  if (!swim.open.has(peer.id) && !isStopped(swim, peer)) peer.isDirect = false
  if (isDistant(swim, peer)) peer.accusers.clear()
  markAlive(swim, peer, effects)
}

/** The address of a suspect refuses connections: as good as a missed probe. */
export function markRefused(swim: Swim, peer: Peer): void {
  if (peer.condition !== 'suspect' || peer.refused || swim.open.has(peer.id)) return
  peer.refused = true
  peer.missed++
}

/**
 * Suspect the peer, and probe it at once, directly and indirectly. Nothing happens if it is suspect already or left.
 */
export function suspect(swim: Swim, peer: Peer, effects: Effect[]): void {
  if (peer.condition !== 'alive' || peer.reported.status === 'left') return
  setCondition(swim, peer, 'suspect', effects)
  reportSuspicion(swim, peer, 'suspect')
  if (peer.denied === 0 && peer.unanswered.size === 0) requestIndirectProbes(swim, peer, effects)
  probe(swim, peer, effects)
}

function reportSuspicion(swim: Swim, peer: Peer, status: 'suspect' | 'dead'): void {
  const { id: subject, reported } = peer
  peer.reported = mergeStatus(reported, { status, incarnation: reported.incarnation })
  queueGossip(swim, { subject, status, incarnation: reported.incarnation, witness: swim.self })
}

/** The peer announced its stop, so there is nothing to probe. */
export function markStopped(swim: Swim, peer: Peer, effects: Effect[]): void {
  peer.awaiting = 0
  peer.accusers.clear()
  swim.gossip.delete(peer.id)
  if (peer.condition === 'unreachable') peer.since = swim.now
  else setCondition(swim, peer, 'unreachable', effects)
  updateWaiting(swim, peer)
}

/** Handle all timeouts of this tick. */
export function checkTimeouts(swim: Swim, effects: Effect[]): void {
  let probesLeft = SUSPECT_PROBES_PER_TICK
  for (const id of swim.waiting) {
    const peer = swim.peers.get(id) as Peer
    if (peer.awaiting !== 0 && swim.now >= peer.missAt) onMissedProbe(swim, peer, effects)
    if (peer.condition === 'suspect') {
      if (peer.missed > 0 && swim.now >= verdictAt(swim, peer)) markUnreachable(swim, peer, effects)
      else if (peer.awaiting === 0 && probesLeft-- > 0) probe(swim, peer, effects)
    }
    updateWaiting(swim, peer)
  }
}

function markUnreachable(swim: Swim, peer: Peer, effects: Effect[]): void {
  setCondition(swim, peer, 'unreachable', effects)
  reportSuspicion(swim, peer, 'dead')
  reprobe(swim, peer, effects)
}

/** Keep probing for a while after a verdict, except after an announced stop. */
function reprobe(swim: Swim, peer: Peer, effects: Effect[]): void {
  const { condition, id, since, awaiting } = peer
  if (condition !== 'unreachable' || awaiting !== 0 || isStopped(swim, peer)) return
  if ((swim.open.has(id) || isDistant(swim, peer)) && swim.now - since < REPROBE_TICKS) probe(swim, peer, effects)
}

/**
 * The first miss leads to indirect probes and a second direct one. Only the second miss makes a suspect. SWIM 3.1, 4.2.
 */
function onMissedProbe(swim: Swim, peer: Peer, effects: Effect[]): void {
  peer.awaiting = 0
  if (peer.heardSince) return
  peer.missed++
  if (isDistant(swim, peer)) return askVoters(swim, peer, effects)
  if (peer.missed === 3) worsenHealth(swim, silentProbers(swim, peer))
  if (mayHaveMoved(swim, peer)) requestIndirectProbes(swim, peer, effects)
  if (peer.condition !== 'alive') return reprobe(swim, peer, effects)
  if (peer.missed === 1) {
    requestIndirectProbes(swim, peer, effects)
    return probe(swim, peer, effects)
  }
  suspect(swim, peer, effects)
}

/**
 * A peer that we lost long ago has not failed by the log, or it would have left the probe set. It may be distant now.
 */
const mayHaveMoved = (swim: Swim, peer: Peer): boolean =>
  peer.condition === 'unreachable' &&
  swim.now - peer.since >= REPROBE_TICKS &&
  !swim.open.has(peer.id) &&
  !isStopped(swim, peer) &&
  isDistant(swim, { ...peer, isDirect: false })

/**
 * Every probe of a distant peer is missed, and serves only as the timer. An answer of the voters travels over two
 * links, so it gets the time of two probes. Only their denial makes a suspect: their silence says nothing about the
 * peer.
 */
function askVoters(swim: Swim, peer: Peer, effects: Effect[]): void {
  const isDenied = peer.denied > 0
  if (peer.missed % 2 === 1) requestIndirectProbes(swim, peer, effects)
  if (peer.condition !== 'alive') reprobe(swim, peer, effects)
  else if (peer.missed < DISTANT_MISSES) probe(swim, peer, effects)
  else if (isDenied) suspect(swim, peer, effects)
  else peer.missed = 0
}

/** A peer that is not suspect and waits for no ack has no timeout. */
function updateWaiting(swim: Swim, { id, awaiting, condition }: Peer): void {
  if (awaiting === 0 && condition !== 'suspect') swim.waiting.delete(id)
}

function setCondition(swim: Swim, peer: Peer, condition: Condition, effects: Effect[]): void {
  peer.condition = condition
  peer.since = swim.now
  effects.push({ type: 'condition', peer: peer.id, condition, evidence: evidenceOf(swim, peer) })
}

/** The current evidence against a peer. */
export const evidenceOf = (swim: Swim, { id, missed, denied, heardAt }: Peer): Evidence => ({
  missed,
  denied,
  silentTicks: swim.now - heardAt,
  connected: swim.open.has(id)
})
