/**
 * What a node stores: its own facts; on a replica those of every member; elsewhere those it has subscribed to.
 *
 * Pure. Every change of `stored` goes through this file, which keeps the sums right.
 */
import { type NodeId, ticks } from '@hivemind/base'
import { bytesOf, isWellFormed, withBoot } from './contents.ts'
import type { Effect } from './effect.ts'
import { FEED_LIMITS } from './limits.ts'
import type { Feed, Signed, StoredContents, Version } from './state.ts'
import { addToSums, bucketOf, NO_VERSION, newerOf, versionOf } from './version.ts'

export const isReplica = (feed: Feed): boolean => feed.replicas.has(feed.self)

/** Whether this node should store the facts of an origin. */
export const wants = (feed: Feed, origin: NodeId): boolean =>
  feed.members.has(origin) &&
  (isReplica(feed) || origin === feed.self || feed.subscriptions.has(origin)) &&
  (feed.storedBytes < FEED_LIMITS.storedBytesMax || feed.stored.has(origin) || origin === feed.self)

/**
 * The version that this node has of an origin. For itself that is at least the current boot, even before it publishes
 * anything: facts of an earlier boot are never news to it.
 */
export function storedVersion({ stored, self, own }: Feed, origin: NodeId): Version {
  const found = stored.get(origin)?.version
  return found ?? (origin === self ? { ...NO_VERSION, boot: own.boot } : NO_VERSION)
}

/**
 * Store the contents of an origin if they are newer than the stored ones and the origin signed them.
 *
 * @returns false when they are forged; true also when they are ignored because they are old or not wanted
 */
export function accept(feed: Feed, signed: Signed, effects: Effect[]): boolean {
  const { self, cluster, topic, tools, stored } = feed
  const { origin } = signed.contents
  const found = toStored(signed)
  if (cluster === null || !wants(feed, origin)) return true
  const before = stored.get(origin)
  if (before !== undefined && newerOf(before, found) === before) return true
  if (!isWellFormed(signed.contents, feed.bytesMax) || !tools.verify({ cluster, topic }, signed)) return false
  if (origin === self) supersede(feed, found.version, effects)
  else store(feed, found, effects)
  return true
}

/** Sign and store this node's own facts, once it has published any. */
export function storeOwn(feed: Feed, effects: Effect[]): void {
  const { cluster, topic, own, tools } = feed
  if (cluster === null || own.seq === 0 || !feed.members.has(feed.self)) return
  const signed: Signed = { contents: own, signature: tools.sign({ cluster, topic }, own) }
  store(feed, toStored(signed), effects)
}

const toStored = (signed: Signed): StoredContents => ({
  ...signed,
  version: versionOf(signed),
  bucket: bucketOf(signed.contents.origin),
  bytes: bytesOf(signed.contents.facts)
})

function store(feed: Feed, found: StoredContents, effects: Effect[]): void {
  const { origin } = found.contents
  remove(feed, origin)
  feed.stored.set(origin, found)
  feed.storedBytes += found.bytes
  addToSums(feed.sums, found, 1)
  feed.changed.add(origin)
  effects.push({ type: 'changed', origin })
}

/**
 * Somebody has a newer version with our own signature. Either our disk is older than we thought (a restored backup), or
 * a copy of this node runs as well. What we publish now is true, so we publish it again under a higher boot. A copy
 * would do the same, hence the pause.
 */
function supersede(feed: Feed, { boot }: Version, effects: Effect[]): void {
  if (feed.now < feed.supersedeAfter) return
  feed.supersedeAfter = ticks(feed.now + FEED_LIMITS.supersedeTicks)
  feed.own = withBoot(feed.own, boot + 1)
  effects.push({ type: 'outbid', boot: boot + 1 })
  storeOwn(feed, effects)
}

function remove(feed: Feed, origin: NodeId): void {
  const stored = feed.stored.get(origin)
  if (stored === undefined) return
  addToSums(feed.sums, stored, -1)
  feed.stored.delete(origin)
  feed.storedBytes -= stored.bytes
  feed.changed.delete(origin)
}

/** Remove everything that this node should no longer store. */
export function dropUnwanted(feed: Feed, effects: Effect[]): void {
  for (const origin of feed.stored.keys()) {
    if (wants(feed, origin)) continue
    remove(feed, origin)
    effects.push({ type: 'changed', origin })
  }
}

/** Subscribe to an origin, or renew the subscription. At the limit the oldest one is dropped. */
export function subscribe(feed: Feed, origin: NodeId): void {
  feed.subscriptions.delete(origin)
  const [oldest] = feed.subscriptions.keys()
  if (feed.subscriptions.size >= FEED_LIMITS.subscriptionsMax && oldest !== undefined) feed.subscriptions.delete(oldest)
  feed.subscriptions.set(origin, ticks(feed.now + FEED_LIMITS.subscriptionTicks))
}
