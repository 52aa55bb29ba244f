/**
 * Planted bugs in feeds.
 *
 * Pure.
 */
import type { Mutant } from '../mutant.ts'

export const FEED: readonly Mutant[] = [
  {
    id: 'feed-unsigned-is-taken',
    rows: ['M5'],
    file: 'replica.ts',
    bug: 'facts are accepted without a signature of their origin',
    text: '|| !tools.verify({ cluster, topic }, signed)) return false',
    becomes: '|| (!tools.verify({ cluster, topic }, signed) && feed.now < 0)) return false'
  },
  {
    id: 'feed-unasked-is-taken',
    rows: ['M5'],
    file: 'gossip/pull.ts',
    bug: 'facts are accepted from a peer that was not asked for them',
    text: 'if (feed.pendingPulls.get(origin)?.peer !== from) {',
    becomes: 'if (feed.self === from) {'
  },
  {
    id: 'feed-nobody-asks-again',
    rows: ['M6'],
    file: 'gossip/anti-entropy.ts',
    bug: 'anti-entropy never runs, so a lost message is never repaired',
    text: 'if (feed.now < feed.nextRoundAt) return',
    becomes: 'if (feed.now >= 0) return'
  },
  {
    id: 'feed-asks-for-its-last-life',
    rows: ['M6'],
    file: 'replica.ts',
    bug: 'a restarted replica that has not published yet pulls its own old facts for ever',
    text: '{ ...NO_VERSION, boot: own.boot }',
    becomes: '{ ...NO_VERSION, boot: Math.min(own.boot, 0) }'
  },
  {
    id: 'feed-one-bucket-is-compared',
    rows: ['M6'],
    file: 'gossip/anti-entropy.ts',
    bug: 'replicas only compare the first bucket',
    text: 'own === sums[bucket] ? [] : [bucket]',
    becomes: 'own === sums[bucket] || bucket > 0 ? [] : [bucket]'
  }
]
