/**
 * Anti-entropy: every few seconds a node compares versions with one replica, which repairs what lost messages left out.
 *
 * Replicas compare everything: first 64 sums (a digest), then the versions in the buckets whose sums differ. Other
 * members compare their own facts only.
 *
 * Pure. Source: Demers et al. 1987, 1.3. Divergence: only versions are pushed. Facts move when they are pulled, so no
 * node has to accept more than it asked for.
 */
import { draw, type NodeId, ticks } from '@hivemind/base'
import type { Effect } from '../effect.ts'
import type { FeedMessage, OriginVersion } from '../input.ts'
import { FEED_LIMITS } from '../limits.ts'
import { isReplica, storedVersion, wants } from '../replica.ts'
import type { Feed } from '../state.ts'
import { compareVersions } from '../version.ts'
import { pull, sendDigest } from './pull.ts'
import { connectedReplicas, sendVersions } from './rumour-mongering.ts'

/** After a change the next round comes soon, in case the rumour about it is lost. */
export function scheduleRoundSoon(feed: Feed): void {
  feed.roundTicks = FEED_LIMITS.roundTicksMin
  feed.nextRoundAt = ticks(Math.min(feed.nextRoundAt, feed.now + FEED_LIMITS.roundTicksMin))
}

export function runRound(feed: Feed, effects: Effect[]): void {
  if (feed.now < feed.nextRoundAt) return
  feed.nextRoundAt = ticks(feed.now + feed.roundTicks)
  feed.roundTicks = ticks(Math.min(2 * feed.roundTicks, FEED_LIMITS.roundTicksMax))
  feed.bytesSent.clear()
  const replicas = connectedReplicas(feed)
  const to = replicas.length === 0 ? undefined : replicas[draw(feed, replicas.length)]
  if (to !== undefined) compareWith(feed, to, effects)
  refreshSubscriptions(feed, replicas, effects)
}

/** Start a comparison with a replica. */
export function compareWith(feed: Feed, to: NodeId, effects: Effect[]): void {
  if (isReplica(feed)) sendDigest(feed, to, effects)
  else if (feed.stored.has(feed.self)) sendVersions(feed, to, [feed.self], [], effects)
}

/** Pull subscribed facts again, in case they have changed. */
function refreshSubscriptions(feed: Feed, replicas: readonly NodeId[], effects: Effect[]): void {
  if (isReplica(feed) || replicas.length === 0) return
  const origins = [...feed.subscriptions.keys()].slice(0, FEED_LIMITS.pullMax)
  const from = replicas[draw(feed, replicas.length)]
  if (from !== undefined) pull(feed, from, origins, false, effects)
}

/** Answer a digest with the versions in the buckets that differ, as many as fit into a message. */
export function onDigest(
  feed: Feed,
  from: NodeId,
  { sums }: FeedMessage & { type: 'digest' },
  effects: Effect[]
): void {
  if (!isReplica(feed) || !feed.replicas.has(from)) {
    effects.push({ type: 'unheard', from, reason: 'no-holder' })
    return
  }
  const differing = feed.sums.flatMap((own, bucket) => (own === sums[bucket] ? [] : [bucket]))
  if (differing.length === 0) return
  const originsIn = new Map<number, NodeId[]>(differing.map(bucket => [bucket, []]))
  for (const [origin, { bucket }] of feed.stored) originsIn.get(bucket)?.push(origin)
  // Start at a random bucket, so that over several rounds each of them is sent.
  const first = draw(feed, differing.length)
  const buckets: number[] = []
  const origins: NodeId[] = []
  for (const bucket of [...differing.slice(first), ...differing.slice(0, first)]) {
    const more = originsIn.get(bucket) ?? []
    if (buckets.length > 0 && origins.length + more.length > FEED_LIMITS.versionsMax) break
    buckets.push(bucket)
    origins.push(...more)
  }
  // A single bucket that does not fit is sent in part; then the receiver must not conclude that the rest is missing.
  const isWhole = origins.length <= FEED_LIMITS.versionsMax
  sendVersions(feed, from, origins.slice(0, FEED_LIMITS.versionsMax), isWhole ? buckets : [], effects)
}

/** Pull what is newer at the sender, and send the versions of what is newer here. */
export function onVersions(
  feed: Feed,
  from: NodeId,
  { versions, buckets }: FeedMessage & { type: 'heads' },
  effects: Effect[]
): void {
  if (feed.backoffs.has(from)) return
  const fromReplica = feed.replicas.has(from)
  // A member that is no replica only speaks for itself.
  const relevant = fromReplica ? versions : versions.filter(({ origin }) => origin === from)
  const newer = relevant.filter(one => wants(feed, one.origin) && isNewer(feed, one)).map(({ origin }) => origin)
  pull(feed, from, newer, true, effects)
  if (newer.length > FEED_LIMITS.pullMax || (newer.length > 0 && buckets.length > 0)) feed.incomplete.add(from)
  const older = relevant.filter(one => isOlder(feed, one)).map(({ origin }) => origin)
  const missing = fromReplica && isReplica(feed) ? missingAtPeer(feed, versions, buckets) : []
  const origins = [...older, ...missing].slice(0, FEED_LIMITS.versionsMax)
  if (origins.length > 0) sendVersions(feed, from, origins, [], effects)
}

const isOlder = (feed: Feed, version: OriginVersion): boolean =>
  feed.stored.has(version.origin) && compareVersions(version, storedVersion(feed, version.origin)) < 0

const isNewer = (feed: Feed, version: OriginVersion): boolean =>
  compareVersions(version, storedVersion(feed, version.origin)) > 0

/** @param buckets - those that the peer listed in full */
function missingAtPeer(feed: Feed, versions: readonly OriginVersion[], buckets: readonly number[]): NodeId[] {
  if (buckets.length === 0) return []
  const listed = new Set(buckets)
  const known = new Set(versions.map(({ origin }) => origin))
  const missing = [...feed.stored].filter(([origin, { bucket }]) => listed.has(bucket) && !known.has(origin))
  return missing.map(([origin]) => origin)
}
