/** When a feed has something to do next, so that an idle node can sleep. Pure. */
import { ticks } from '@hivemind/base'
import type { Feed } from './state.ts'

/** @returns how many ticks from now have no effect; it may be too low, never too high */
export function idleTicks(feed: Feed): number {
  const { changed, nextRoundAt, pendingPulls, backoffs, subscriptions, now } = feed
  if (changed.size > 0) return 0
  let deadline: number = nextRoundAt
  for (const { until } of pendingPulls.values()) deadline = Math.min(deadline, until)
  for (const until of backoffs.values()) deadline = Math.min(deadline, until)
  for (const until of subscriptions.values()) deadline = Math.min(deadline, until)
  return Math.max(0, deadline - now - 1)
}

/** Let ticks without effect pass at once. */
export function advance(feed: Feed, count: number): void {
  feed.now = ticks(feed.now + count)
}
