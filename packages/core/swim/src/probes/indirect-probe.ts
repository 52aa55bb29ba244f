/**
 * Indirect probes: requested when our own probe was missed, and made at the request of others.
 *
 * Pure. Sources: SWIM 3.1 (ping-req); Lifeguard IV-A: an indirect prober always answers, so its silence is a sign that
 * our own node or network is slow.
 */
import { draw, type NodeId, ticks } from '@hivemind/base'
import type { Effect } from '../effect.ts'
import { send } from '../gossip.ts'
import { isRestarting } from '../graceful-stop.ts'
import type { SwimMessage } from '../input.ts'
import type { IndirectProbe, Peer, Swim } from '../state.ts'
import { isDistant } from './distant-peers.ts'
import { ACK_TIMEOUT_TICKS, probe } from './probe.ts'

/** SWIM's k. With three, when one message of ten is lost, about one in two thousand suspicions is wrong. */
export const INDIRECT_PROBERS = 3

/** Indirect probes in progress. Further requests are answered at once with "not heard". */
export const INDIRECT_PROBES_MAX = 64

/** The answer leaves a little before the requester gives up. */
const INDIRECT_PROBE_TICKS = ACK_TIMEOUT_TICKS - 2

/** Ask a few random members that we consider alive to probe a peer. */
export function requestIndirectProbes(swim: Swim, peer: Peer, effects: Effect[]): void {
  const probers = isDistant(swim, peer) ? swim.voters : swim.indirectProbers
  const able = probers.filter(id => id !== peer.id && id !== swim.self && isAvailable(swim, id))
  peer.unanswered.clear()
  peer.denied = 0
  peer.requestSequence = ++swim.sequence
  for (let left = INDIRECT_PROBERS; left > 0 && able.length > 0; left--) {
    const [prober] = able.splice(draw(swim, able.length), 1) as [NodeId]
    peer.unanswered.add(prober)
    send(swim, prober, { type: 'ping-request', sequence: peer.requestSequence, target: peer.id }, effects)
  }
}

const isAvailable = (swim: Swim, id: NodeId): boolean =>
  swim.open.has(id) && (swim.peers.get(id)?.condition ?? 'alive') === 'alive'

/**
 * How many indirect probers have not answered although we consider them alive: a measure of our own health
 * (Lifeguard IV-A). It makes sense after the time of two probes: theirs, and the way there and back.
 */
export const silentProbers = (swim: Swim, { unanswered: asked }: Peer): number =>
  [...asked].filter(id => isAvailable(swim, id)).length

/** Another member asks for an indirect probe. If the target is in our probe set, the probe counts for us as well. */
export function probeForPeer(
  swim: Swim,
  from: NodeId,
  request: SwimMessage & { type: 'ping-request' },
  effects: Effect[]
): void {
  const { sequence, target } = request
  // An observer without a connection has not heard the announcement, and would take a restart for a failure.
  if (isRestarting(swim, target)) return answerRequest(swim, { from, sequence, target }, true, effects)
  const asked = swim.indirectProbes.some(one => one.from === from && one.target === target)
  if (target === swim.self || (!asked && swim.indirectProbes.length >= INDIRECT_PROBES_MAX))
    return answerRequest(swim, { from, sequence, target }, target === swim.self, effects)
  // A repeated request replaces the one before.
  swim.indirectProbes = swim.indirectProbes.filter(one => one.from !== from || one.target !== target)
  swim.indirectProbes.push({ from, sequence, target, until: ticks(swim.now + INDIRECT_PROBE_TICKS) })
  const peer = swim.peers.get(target)
  if (peer === undefined) return send(swim, target, { type: 'ping', sequence: 0 }, effects)
  if (peer.awaiting === 0) probe(swim, peer, effects)
}

type ProbeRequest = Pick<IndirectProbe, 'from' | 'sequence' | 'target'>

function answerRequest(swim: Swim, { from, sequence, target }: ProbeRequest, heard: boolean, effects: Effect[]): void {
  send(swim, from, { type: 'ping-answer', sequence, target, heard }, effects)
}

/** A target was heard: answer all who asked for it. */
export function reportHeard(swim: Swim, target: NodeId, effects: Effect[]): void {
  if (swim.indirectProbes.length === 0) return
  const done = swim.indirectProbes.filter(one => one.target === target)
  if (done.length === 0) return
  swim.indirectProbes = swim.indirectProbes.filter(one => one.target !== target)
  for (const one of done) answerRequest(swim, one, true, effects)
}

/** Answer "not heard" to requests that timed out. */
export function expireIndirectProbes(swim: Swim, effects: Effect[]): void {
  if (swim.indirectProbes.length === 0) return
  const late = swim.indirectProbes.filter(({ until }) => swim.now >= until)
  if (late.length === 0) return
  swim.indirectProbes = swim.indirectProbes.filter(({ until }) => swim.now < until)
  for (const one of late) answerRequest(swim, one, false, effects)
}
