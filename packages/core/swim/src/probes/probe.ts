/**
 * Probes: one peer of the probe set each second, round-robin in an order that is shuffled after each round.
 *
 * Pure. Source: SWIM 3.1 (probe and ack), 4.3 (round-robin, so that detection time is bounded).
 */
import { draw, type NodeId, type Ticks, ticks } from '@hivemind/base'
import type { Effect } from '../effect.ts'
import { send } from '../gossip.ts'
import type { Peer, Swim } from '../state.ts'
import { improveHealth, scaledTimeout } from './local-health.ts'

/** One probe a second: the load of a node does not depend on the size of the cluster. */
export const PROBE_PERIOD_TICKS = ticks(50)

/** 300 ms cover a round trip around the world and a long garbage collection. Must be shorter than a period. */
export const ACK_TIMEOUT_TICKS = ticks(15)

/**
 * A new member loads the cluster's whole state first, which blocks its event loop for seconds. So for 30 s, or until it
 * reports that it is ready, it may be silent for ten seconds. An address that refuses connections counts as usual.
 */
const JOIN_GRACE_TICKS = ticks(1_500)
const JOIN_SILENCE_TICKS = 500

/** The first tick at which the silence of a peer may lead to a verdict. */
export const silenceCountsFrom = ({ noVerdictBefore, joinsUntil, heardAt }: Peer): number =>
  Math.max(noVerdictBefore, Math.min(joinsUntil, heardAt + JOIN_SILENCE_TICKS))

/** A peer that was heard within half a period needs no probe in this one. */
const FRESH_TICKS = PROBE_PERIOD_TICKS / 2

/** Send a ping. It replaces a probe that still waits for its ack, which then does not count as missed. */
export function probe(swim: Swim, peer: Peer, effects: Effect[]): void {
  peer.awaiting = ++swim.sequence
  peer.probedAt = swim.now
  peer.heardSince = false
  peer.missAt = ticks(swim.now + scaledTimeout(swim, ACK_TIMEOUT_TICKS))
  // Move it to the end, so that all suspects get their turn.
  swim.waiting.delete(peer.id)
  swim.waiting.add(peer.id)
  send(swim, peer.id, { type: 'ping', sequence: swim.sequence }, effects)
}

/**
 * A peer answered in time: the period that began then has its usual length after all. So the worst health is over eight
 * seconds after its cause, and not after the 45 that eight ever shorter periods would take.
 */
export function endPeriod(swim: Swim, began: Ticks): void {
  swim.nextProbeAt = ticks(Math.min(swim.nextProbeAt, Math.max(swim.now, began + PROBE_PERIOD_TICKS)))
}

/** Once a period, probe the next peer. Suspects are skipped: they are probed all the time. */
export function probeNext(swim: Swim, effects: Effect[]): void {
  if (swim.now < swim.nextProbeAt) return
  swim.nextProbeAt = ticks(swim.now + scaledTimeout(swim, PROBE_PERIOD_TICKS))
  let fresh = 0
  for (let tried = 0; tried < swim.order.length; tried++) {
    const next = swim.peers.get(nextInOrder(swim))
    if (next === undefined || next.awaiting !== 0 || next.condition === 'suspect') continue
    if (!isFresh(swim, next)) return probe(swim, next, effects)
    if (++fresh > 1) continue
    improveHealth(swim) // As good as an ack, once a period.
    endPeriod(swim, swim.now)
  }
}

const isFresh = ({ now }: Swim, { condition, heardAt, since }: Peer): boolean =>
  condition === 'alive' && heardAt > since && now - heardAt < FRESH_TICKS

function nextInOrder(swim: Swim): NodeId {
  if (swim.orderIndex >= swim.order.length) {
    shuffle(swim)
    swim.orderIndex = 0
  }
  return swim.order[swim.orderIndex++] as NodeId
}

/** Fisher-Yates, in place. */
function shuffle(swim: Swim): void {
  const { order } = swim
  for (let last = order.length - 1; last > 0; last--) {
    const other = draw(swim, last + 1)
    const moved = order[last] as NodeId
    order[last] = order[other] as NodeId
    order[other] = moved
  }
}

/** Replace the probe set. Peers that stay keep their state. */
export function setProbeSet(swim: Swim, peers: readonly NodeId[], arriving: readonly NodeId[]): void {
  const wanted = new Set(peers)
  wanted.delete(swim.self)
  for (const id of swim.peers.keys()) {
    if (wanted.has(id)) continue
    swim.peers.delete(id)
    swim.waiting.delete(id)
    swim.gossip.delete(id)
  }
  // Peers that were probed in this round stay in front of the current position.
  const kept = (id: NodeId): boolean => wanted.has(id)
  const probed = swim.order.slice(0, swim.orderIndex).filter(kept)
  swim.order = [...probed, ...swim.order.slice(swim.orderIndex).filter(kept)]
  swim.orderIndex = probed.length
  for (const id of wanted) if (!swim.peers.has(id)) addPeer(swim, id, arriving.includes(id) ? JOIN_GRACE_TICKS : 0)
}

/** A new member is ready: from now on its silence counts. */
export function endJoinGrace(swim: Swim, id: NodeId): void {
  const peer = swim.peers.get(id)
  if (peer !== undefined) peer.joinsUntil = swim.now
}

/** A new peer enters the rest of the round at a random place (SWIM 4.3). */
function addPeer(swim: Swim, id: NodeId, graceTicks: number): void {
  const { now } = swim
  swim.peers.set(id, {
    id,
    condition: 'alive',
    reported: { status: 'alive', incarnation: 0 },
    accusers: new Set(),
    awaiting: 0,
    probedAt: now,
    heardSince: false,
    missAt: now,
    missed: 0,
    requestSequence: 0,
    unanswered: new Set(),
    denied: 0,
    refused: false,
    isDirect: swim.open.has(id),
    heardAt: now,
    since: now,
    noVerdictBefore: now,
    joinsUntil: ticks(now + graceTicks)
  })
  swim.order.splice(swim.orderIndex + draw(swim, swim.order.length - swim.orderIndex + 1), 0, id)
}
