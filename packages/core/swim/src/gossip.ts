/**
 * Gossip: updates that travel on other messages, a few on each, each a few times, the least often sent first.
 *
 * Pure. Sources: SWIM 4.1 (piggybacking); Lifeguard IV-C (buddy system: a suspect is always told that it is suspected).
 */
import type { NodeId } from '@hivemind/base'
import type { Effect } from './effect.ts'
import type { SwimMessage } from './input.ts'
import type { Swim, Update } from './state.ts'

/** Updates on one message: with six it still fits into the smallest packet of a network. */
export const UPDATES_MAX = 6

/** Transmissions for each doubling of the probe set: enough to reach all but one member in a thousand. SWIM 4.1. */
const RETRANSMIT_FACTOR = 3

/** Gossip an update from now on, in place of the last one about its subject. */
export function queueGossip(swim: Swim, update: Update): void {
  swim.gossip.delete(update.subject)
  swim.gossip.set(update.subject, { update, sent: 0 })
}

/** How often an update is sent. */
export function transmissionsMax(swim: Swim): number {
  let doublings = 1
  for (let size = swim.peers.size; size > 1; size >>= 1) doublings++
  return RETRANSMIT_FACTOR * doublings
}

type MessageBody = SwimMessage extends infer One
  ? One extends SwimMessage
    ? Omit<One, 'incarnation' | 'updates'>
    : never
  : never

/** Send a message with our incarnation and gossip. */
export function send(swim: Swim, to: NodeId, body: MessageBody, effects: Effect[]): void {
  const updates = gossipFor(swim, to)
  effects.push({ type: 'send', to, message: { ...body, incarnation: swim.incarnation, updates } })
}

function gossipFor(swim: Swim, to: NodeId): readonly Update[] {
  const own = suspicionOf(swim, to)
  const updates = own === null ? [] : [own]
  if (swim.gossip.size === 0) return updates
  const most = transmissionsMax(swim)
  const rows = [...swim.gossip.values()].filter(({ update }) => update.subject !== to).sort((a, b) => a.sent - b.sent)
  for (const row of rows.slice(0, UPDATES_MAX - updates.length)) {
    updates.push(row.update)
    if (++row.sent >= most) swim.gossip.delete(row.update.subject)
  }
  return updates
}

/** The suspicion against the receiver itself, so that it can refute it. */
function suspicionOf(swim: Swim, to: NodeId): Update | null {
  const peer = swim.peers.get(to)
  if (peer === undefined) return null
  const {
    reported: { status, incarnation },
    condition,
    accusers
  } = peer
  const witness = condition === 'alive' ? [...accusers][0] : swim.self
  if (witness === undefined || status === 'left' || status === 'stopped') return null
  return { subject: to, status: status === 'dead' ? 'dead' : 'suspect', incarnation, witness }
}
