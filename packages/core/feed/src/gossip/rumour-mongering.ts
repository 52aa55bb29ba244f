/**
 * Rumour mongering: the version of a changed origin goes to three replicas at once, and on from each that learns it.
 *
 * Pure. Source: Demers et al. 1987, 1.4. A rumour that dies out early is repaired by anti-entropy.
 */
import { draw, type NodeId } from '@hivemind/base'
import type { Effect } from '../effect.ts'
import { FEED_LIMITS } from '../limits.ts'
import { isReplica, storedVersion } from '../replica.ts'
import type { Feed } from '../state.ts'

/** Send a few replicas the versions that changed since the last tick. */
export function spreadChanges(feed: Feed, effects: Effect[]): void {
  if (feed.changed.size === 0) return
  const changed = [...feed.changed].slice(0, FEED_LIMITS.versionsMax)
  for (const origin of changed) feed.changed.delete(origin)
  // A member that is no replica has the facts of others for itself, not to pass them on.
  const origins = isReplica(feed) ? changed : changed.filter(origin => origin === feed.self)
  if (origins.length === 0) return
  const replicas = connectedReplicas(feed)
  for (let count = Math.min(FEED_LIMITS.fanout, replicas.length); count > 0; count--) {
    const [to] = replicas.splice(draw(feed, replicas.length), 1)
    if (to !== undefined) sendVersions(feed, to, origins, [], effects)
  }
}

/** @param buckets - those of which `origins` has every origin that is stored here */
export function sendVersions(
  feed: Feed,
  to: NodeId,
  origins: readonly NodeId[],
  buckets: readonly number[],
  effects: Effect[]
): void {
  const versions = origins.map(origin => ({ origin, ...storedVersion(feed, origin) }))
  effects.push({ type: 'send', to, message: { type: 'heads', versions, buckets } })
}

export const connectedReplicas = (feed: Feed): NodeId[] =>
  [...feed.replicas].filter(id => id !== feed.self && feed.open.has(id))
