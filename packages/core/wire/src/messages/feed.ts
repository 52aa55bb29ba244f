/** Messages of feeds (proto/feed.proto), and the bytes that an origin signs. */
import { LIMITS } from '@hivemind/base'
import {
  type Contents,
  type ContentsDelta,
  type Fact,
  FEED_LIMITS,
  type FeedMessage,
  type OriginVersion,
  type Scope
} from '@hivemind/feed'
import { BOUNDS } from '../bounds.ts'
import { malformed, outOfRange } from '../errors.ts'
import { boundedBytes, count, fixedBytes, list, node, required, text, wallField } from '../fields.ts'
import { hivemind } from '../generated/messages.js'
import { encodedBytes } from '../protobuf.ts'

const U32_MAX = 2 ** 32 - 1
/** Of the largest topic that a role may declare. The feed knows the size of each topic. */
const FACTS_MAX = (LIMITS.feedKiBMax * 1_024) / LIMITS.feedFactBytes

/** Separates signatures of feed contents from all others. */
const DOMAIN = new TextEncoder().encode('hivemind feed 1\n')

/**
 * The bytes to sign. They are the same only for equal contents of the same cluster and topic.
 *
 * @throws {HivemindError} HIVE_WIRE_TOO_LARGE
 */
export function signedContentsBytes(scope: Scope, contents: Contents): Uint8Array {
  const signed = hivemind.FeedSigned.encode({ ...scope, contents: fromContents(contents) })
  const body = encodedBytes('feed contents', signed, BOUNDS.feedFrameBytesMax)
  const bytes = new Uint8Array(DOMAIN.length + body.length)
  bytes.set(DOMAIN)
  bytes.set(body, DOMAIN.length)
  return bytes
}

export function fromFeed(message: FeedMessage): hivemind.FeedFrame.$Properties {
  switch (message.type) {
    case 'digest':
      return { digest: { sums: [...message.sums] } }
    case 'heads':
      return { heads: { heads: [...message.versions], buckets: [...message.buckets] } }
    case 'pull':
      return { pull: { wants: [...message.wants] } }
    case 'give':
      return { give: { feeds: message.feeds.map(fromGiven) } }
  }
}

const fromGiven = (given: ContentsDelta): hivemind.FeedGiven.$Properties => ({
  contents: fromContents(given),
  after: given.after,
  signature: given.signature
})

const fromContents = ({ origin, boot, seq, floor, at, facts }: Contents): hivemind.FeedContents.$Properties => ({
  origin,
  boot,
  seq,
  floor,
  at,
  facts: facts.map(fromFact)
})

const fromFact = ({ key, seq, value }: Fact): hivemind.FeedFact.$Properties =>
  value === null ? { key, seq, takenBack: true } : { key, seq, value }

/** @throws {HivemindError} HIVE_WIRE_* */
export function toFeed(raw: hivemind.FeedFrame.$Properties): FeedMessage {
  if (raw.digest != null) return { type: 'digest', sums: sums(raw.digest.sums) }
  if (raw.heads != null) {
    const { heads, buckets } = raw.heads
    const bucket = (value: number): number => count(value, 'bucket', FEED_LIMITS.buckets - 1)
    return {
      type: 'heads',
      versions: list(heads, 'heads', FEED_LIMITS.versionsMax, toHead),
      buckets: list(buckets, 'buckets', FEED_LIMITS.buckets, bucket)
    }
  }
  if (raw.pull != null) return { type: 'pull', wants: list(raw.pull.wants, 'wants', FEED_LIMITS.pullMax, toHead) }
  if (raw.give != null) return { type: 'give', feeds: list(raw.give.feeds, 'feeds', FEED_LIMITS.pullMax, toGiven) }
  throw malformed('feed frame has no message')
}

function sums(raw: readonly number[] | null | undefined): number[] {
  const found = list(raw, 'sums', FEED_LIMITS.buckets, value => count(value, 'sum', U32_MAX))
  if (found.length !== FEED_LIMITS.buckets) throw outOfRange('number of sums', found.length, `${FEED_LIMITS.buckets}`)
  return found
}

const toHead = (raw: hivemind.FeedHead.$Properties): OriginVersion => ({
  origin: node(raw.origin, 'origin'),
  boot: count(raw.boot, 'boot'),
  seq: count(raw.seq, 'seq'),
  tag: count(raw.tag, 'tag', U32_MAX)
})

const toGiven = (raw: hivemind.FeedGiven.$Properties): ContentsDelta => ({
  ...toContents(required(raw.contents, 'contents')),
  after: count(raw.after, 'after'),
  signature: fixedBytes(raw.signature, 'signature', BOUNDS.signatureBytes)
})

const toContents = (raw: hivemind.FeedContents.$Properties): Contents => ({
  origin: node(raw.origin, 'origin'),
  boot: count(raw.boot, 'boot'),
  seq: count(raw.seq, 'seq'),
  floor: count(raw.floor, 'floor'),
  at: wallField(raw.at, 'at'),
  facts: list(raw.facts, 'facts', FACTS_MAX, toFact)
})

/** Values are copied, because they are kept longer than the frame. */
const toFact = (raw: hivemind.FeedFact.$Properties): Fact => ({
  key: text(raw.key, 'key', LIMITS.feedKeyBytesMax, 1),
  seq: count(raw.seq, 'seq'),
  value: raw.takenBack === true ? null : boundedBytes(raw.value, 'value', LIMITS.feedValueBytesMax).slice()
})
