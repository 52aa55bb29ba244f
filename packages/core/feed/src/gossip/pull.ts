/**
 * How facts move: a node asks one peer at a time for them, and accepts only what it asked for.
 *
 * Pure. A peer that announced a newer version and then sends nothing in time, or something forged, is ignored for a
 * while (backoff).
 */
import { type NodeId, ticks } from '@hivemind/base'
import { applyDelta, bytesOf } from '../contents.ts'
import type { Effect } from '../effect.ts'
import type { ContentsDelta, FeedMessage, OriginVersion } from '../input.ts'
import { FEED_LIMITS } from '../limits.ts'
import { accept, isReplica, storedVersion, wants } from '../replica.ts'
import type { Feed, StoredContents } from '../state.ts'
import { compareVersions, deltaSuffices, NO_VERSION } from '../version.ts'

/**
 * Ask a peer for facts that are not being pulled already, within the limit for one peer.
 *
 * @param announced - whether the peer said that it has something newer
 */
export function pull(
  feed: Feed,
  from: NodeId,
  origins: readonly NodeId[],
  announced: boolean,
  effects: Effect[]
): void {
  const free = FEED_LIMITS.pullMax - [...feed.pendingPulls.values()].filter(({ peer }) => peer === from).length
  const pulled = origins.filter(origin => wants(feed, origin) && !feed.pendingPulls.has(origin)).slice(0, free)
  if (pulled.length === 0) return
  for (const origin of pulled) addPendingPull(feed, from, origin, announced)
  const message: FeedMessage = {
    type: 'pull',
    wants: pulled.map(origin => ({ origin, ...storedVersion(feed, origin) }))
  }
  effects.push({ type: 'send', to: from, message })
}

function addPendingPull(feed: Feed, peer: NodeId, origin: NodeId, announced: boolean): void {
  feed.pendingPulls.set(origin, { peer, until: ticks(feed.now + FEED_LIMITS.pullTimeoutTicks), announced })
}

/** Send what is newer here, in as few messages as the size limits allow. */
export function onPull(
  feed: Feed,
  from: NodeId,
  { wants: wanted }: FeedMessage & { type: 'pull' },
  effects: Effect[]
): void {
  let feeds: ContentsDelta[] = []
  let bytes = 0
  let facts = 0
  const flush = (): void => {
    if (feeds.length > 0) effects.push({ type: 'send', to: from, message: { type: 'give', feeds } })
    feeds = []
    bytes = 0
    facts = 0
  }
  for (const version of wanted.slice(0, FEED_LIMITS.pullMax)) {
    const stored = feed.stored.get(version.origin)
    if (stored === undefined || compareVersions(stored.version, version) <= 0) continue
    const delta = deltaSince(stored, version)
    const size = bytesOf(delta.facts)
    const total = (feed.bytesSent.get(from) ?? 0) + size
    if (total > FEED_LIMITS.bytesPerRoundMax) {
      effects.push({ type: 'unheard', from, reason: 'over-budget' })
      break
    }
    feed.bytesSent.set(from, total)
    if (bytes + size > FEED_LIMITS.giveBytes || facts + delta.facts.length > FEED_LIMITS.giveFactsMax) flush()
    feeds.push(delta)
    bytes += size
    facts += delta.facts.length
  }
  flush()
}

/** The facts after a version, or all of them when that version is of another boot or too old. */
function deltaSince({ contents, signature }: StoredContents, version: OriginVersion): ContentsDelta {
  if (!deltaSuffices(contents, version)) return { ...contents, after: 0, signature }
  return { ...contents, facts: contents.facts.filter(({ seq }) => seq > version.seq), after: version.seq, signature }
}

/** Accept facts that were asked for. */
export function onGive(feed: Feed, from: NodeId, { feeds }: FeedMessage & { type: 'give' }, effects: Effect[]): void {
  for (const delta of feeds) {
    const { origin, signature } = delta
    if (feed.pendingPulls.get(origin)?.peer !== from) {
      effects.push({ type: 'unheard', from, reason: 'unasked' })
      continue
    }
    feed.pendingPulls.delete(origin)
    const contents = applyDelta(feed.stored.get(origin)?.contents, delta)
    if (contents !== null && accept(feed, { contents, signature }, effects)) continue
    // A delta may be honest and still not fit what is stored here. Ask for the whole contents before judging the peer.
    if (delta.after > 0) {
      addPendingPull(feed, from, origin, true)
      effects.push({ type: 'send', to: from, message: { type: 'pull', wants: [{ origin, ...NO_VERSION }] } })
      continue
    }
    effects.push({ type: 'unheard', from, reason: 'forged' })
    return backOff(feed, from)
  }
  const isPulling = [...feed.pendingPulls.values()].some(({ peer }) => peer === from)
  if (!isPulling && feed.incomplete.delete(from) && isReplica(feed)) sendDigest(feed, from, effects)
}

/** Send another replica the sums of everything that is stored here. */
export function sendDigest(feed: Feed, to: NodeId, effects: Effect[]): void {
  effects.push({ type: 'send', to, message: { type: 'digest', sums: [...feed.sums] } })
}

/** Ignore what a peer announces for a while, and let others be asked for what it was asked for. */
function backOff(feed: Feed, peer: NodeId): void {
  feed.backoffs.set(peer, ticks(feed.now + FEED_LIMITS.backoffTicks))
  cancelPulls(feed, peer)
}

export function cancelPulls(feed: Feed, peer: NodeId): void {
  for (const [origin, pending] of feed.pendingPulls) if (pending.peer === peer) feed.pendingPulls.delete(origin)
  feed.incomplete.delete(peer)
}

/** End pulls that timed out, and backoffs that are over. */
export function expirePulls(feed: Feed): void {
  for (const [origin, { peer, until, announced }] of [...feed.pendingPulls]) {
    if (feed.now < until) continue
    feed.pendingPulls.delete(origin)
    if (announced) backOff(feed, peer)
  }
  for (const [peer, until] of feed.backoffs) if (feed.now >= until) feed.backoffs.delete(peer)
}
