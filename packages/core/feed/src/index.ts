/**
 * Feeds: facts that each node publishes about itself, replicated by gossip, without the log. One feed is one topic.
 *
 * Read in this order: state.ts, input.ts, effect.ts, step.ts; then contents.ts and version.ts (the data), replica.ts
 * (who stores what), rumour-mongering.ts and anti-entropy.ts (how versions spread), pull.ts (how facts move).
 */
export type { Effect, IgnoredReason } from './effect.ts'
export { errors } from './errors.ts'
export type { ContentsDelta, FeedMessage, Input, OriginVersion, Publication } from './input.ts'
export { FEED_LIMITS } from './limits.ts'
export { advance, idleTicks } from './next-deadline.ts'
export { isReplica } from './replica.ts'
export { type FeedOptions, start } from './start.ts'
export type { Contents, Fact, Feed, Scope, SignatureTools, Signed, StoredContents, Version } from './state.ts'
export { step } from './step.ts'
export { type FactsView, factsOf } from './view.ts'
