/**
 * The entry point of a feed: the only branching on inputs and messages.
 *
 * Pure.
 */
import { LIMITS, type NodeId, ticks } from '@hivemind/base'
import { publish, withBoot } from './contents.ts'
import type { Effect } from './effect.ts'
import { compareWith, onDigest, onVersions, runRound, scheduleRoundSoon } from './gossip/anti-entropy.ts'
import { cancelPulls, expirePulls, onGive, onPull, pull } from './gossip/pull.ts'
import { spreadChanges } from './gossip/rumour-mongering.ts'
import type { FeedMessage, Input } from './input.ts'
import { dropUnwanted, isReplica, storeOwn, subscribe } from './replica.ts'
import type { Feed } from './state.ts'

/** @param feed - mutated in place */
export function step(feed: Feed, input: Input): readonly Effect[] {
  const effects: Effect[] = []
  switch (input.type) {
    case 'tick':
      tick(feed, effects)
      break
    case 'message':
      onMessage(feed, input.from, input.message, effects)
      break
    case 'opened':
      onOpened(feed, input.peer, effects)
      break
    case 'closed':
      onClosed(feed, input.peer)
      break
    case 'members':
      onMembers(feed, input, effects)
      break
    case 'publish':
      onPublish(feed, input, effects)
      break
    case 'renumbered':
      onRenumbered(feed, input.boot, effects)
      break
    case 'look':
      onLook(feed, input.origin, effects)
  }
  return effects
}

function tick(feed: Feed, effects: Effect[]): void {
  feed.now = ticks(feed.now + 1)
  expirePulls(feed)
  expireSubscriptions(feed, effects)
  spreadChanges(feed, effects)
  runRound(feed, effects)
}

function onMessage(feed: Feed, from: NodeId, message: FeedMessage, effects: Effect[]): void {
  if (!feed.members.has(from)) return // It was removed a moment ago.
  switch (message.type) {
    case 'digest':
      return onDigest(feed, from, message, effects)
    case 'heads':
      return onVersions(feed, from, message, effects)
    case 'pull':
      return onPull(feed, from, message, effects)
    case 'give':
      return onGive(feed, from, message, effects)
  }
}

function onOpened(feed: Feed, peer: NodeId, effects: Effect[]): void {
  feed.open.add(peer)
  if (!feed.replicas.has(peer)) return
  compareWith(feed, peer, effects)
  scheduleRoundSoon(feed)
}

function onClosed(feed: Feed, peer: NodeId): void {
  feed.open.delete(peer)
  cancelPulls(feed, peer)
}

function onMembers(
  feed: Feed,
  { cluster, members, replicas, bytesMax = LIMITS.feedBytesMax }: Input & { type: 'members' },
  effects: Effect[]
): void {
  const haveReplicasChanged = replicas.size !== feed.replicas.size || [...replicas].some(id => !feed.replicas.has(id))
  const isUnsigned = !feed.stored.has(feed.self)
  feed.cluster = cluster
  feed.members = members
  feed.replicas = replicas
  feed.bytesMax = bytesMax
  dropUnwanted(feed, effects)
  if (isUnsigned) storeOwn(feed, effects)
  if (haveReplicasChanged) scheduleRoundSoon(feed)
}

function onPublish(feed: Feed, { facts, at }: Input & { type: 'publish' }, effects: Effect[]): void {
  const contents = publish(feed.own, facts, at, feed.bytesMax)
  if ('code' in contents) return void effects.push({ type: 'refused', error: contents })
  if (contents === feed.own) return
  feed.own = contents
  storeOwn(feed, effects)
  scheduleRoundSoon(feed)
}

function onRenumbered(feed: Feed, boot: number, effects: Effect[]): void {
  if (boot <= feed.own.boot) return
  feed.own = withBoot(feed.own, boot)
  storeOwn(feed, effects)
  scheduleRoundSoon(feed)
}

function onLook(feed: Feed, origin: NodeId, effects: Effect[]): void {
  if (isReplica(feed) || !feed.members.has(origin) || origin === feed.self) return
  subscribe(feed, origin)
  // A repeated request may wait for a change, so it pulls at once as well.
  const from = [...feed.replicas].find(id => feed.open.has(id))
  if (from !== undefined) pull(feed, from, [origin], false, effects)
}

function expireSubscriptions(feed: Feed, effects: Effect[]): void {
  let hasExpired = false
  for (const [origin, until] of feed.subscriptions) {
    if (feed.now < until) continue
    feed.subscriptions.delete(origin)
    hasExpired = true
  }
  if (hasExpired) dropUnwanted(feed, effects)
}
