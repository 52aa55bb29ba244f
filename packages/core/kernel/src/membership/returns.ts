/**
 * Remembers with which start of its agent a member has returned. The log and the feeds travel separately, so the entry
 * can arrive before the member's new facts, and the old ones must not pass for current meanwhile. Pure.
 */
import { type NodeId, ticks } from '@hivemind/base'
import type { Envelope, EnvelopeOf } from '@hivemind/control'
import { REFUTATIONS_MAX } from '@hivemind/swim'
import type { Kernel } from '../state.ts'

/** A return is remembered for 30 s, which are six rounds of anti-entropy. */
const AWAITED_TICKS = 1_500

export function recordReturn({ observing: { returns }, tick }: Kernel, envelope: Envelope | null): void {
  if (envelope?.type !== 'member-returned') return
  for (const [id, { until }] of returns) if (until <= tick) returns.delete(id)
  const { member, incarnation } = (envelope as EnvelopeOf<'member-returned'>).body
  returns.set(member, { boot: Math.floor(incarnation / REFUTATIONS_MAX), until: ticks(tick + AWAITED_TICKS) })
}

/** The members that have just returned, and whose stored facts on a topic are from an earlier start. */
export function outdatedOrigins({ observing: { returns }, topics, tick }: Kernel, topic: string): readonly NodeId[] {
  const storedBoot = (id: NodeId): number => topics.get(topic)?.stored.get(id)?.contents.boot ?? Infinity
  return [...returns].filter(([id, { boot, until }]) => tick < until && storedBoot(id) < boot).map(([id]) => id)
}
