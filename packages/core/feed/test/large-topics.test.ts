/** Topics with a declared size: a change of one fact of thousands costs one fact, and memory is limited. */
import { LIMITS, nodeId, prng, wallMs } from '@hivemind/base'
import t from 'tap'
import { type Effect, FEED_LIMITS, type Feed, start, step } from '../src/index.ts'
import { CLUSTER, publication, TOPIC, toolsOf } from './simulation.ts'

const a = nodeId('a')
const b = nodeId('b')
const KIB = LIMITS.feedKiBMax

/** Two connected replicas. */
function pair(bytesMax?: number): readonly [Feed, Feed] {
  const feeds = [a, b].map(self => start({ self, topic: TOPIC, boot: 1, seed: prng(1), tools: toolsOf(self) }))
  const members = new Set([a, b])
  for (const feed of feeds) {
    const size = bytesMax === undefined ? {} : { bytesMax }
    step(feed, { type: 'members', cluster: CLUSTER, members, replicas: members, ...size })
    step(feed, { type: 'opened', peer: feed.self === a ? b : a })
  }
  return feeds as unknown as readonly [Feed, Feed]
}

/** Let both work until nothing is sent. @returns the number of facts in each answer to a pull */
function settle(one: Feed, other: Feed): readonly number[] {
  const given: number[] = []
  const deliver = (from: Feed, to: Feed, effects: readonly Effect[]): void => {
    for (const effect of effects) {
      if (effect.type !== 'send') continue
      if (effect.message.type === 'give') given.push(...effect.message.feeds.map(({ facts }) => facts.length))
      deliver(to, from, step(to, { type: 'message', from: from.self, message: effect.message }))
    }
  }
  for (let tick = 0; tick < 3; tick++) {
    deliver(one, other, step(one, { type: 'tick' }))
    deliver(other, one, step(other, { type: 'tick' }))
  }
  return given
}

const users = (count: number, value = 'x'.repeat(80)) =>
  Array.from({ length: count }, (_, user) => publication(`user-${user}`, value))
const publish = (feed: Feed, facts: ReturnType<typeof users>) =>
  step(feed, { type: 'publish', facts, at: wallMs(1) }).find(({ type }) => type === 'refused')

t.test('the statistics of 5,000 users fit, and a change of one of them sends one fact', async t => {
  const [one, other] = pair(KIB * 1_024)
  t.equal(publish(one, users(5_000)), undefined)
  t.same(settle(one, other), [5_000])
  publish(one, [publication('user-7', 'changed')])
  t.same(settle(one, other), [1])
  t.same(other.stored.get(a)?.contents.facts.length, 5_000)
})

t.test('a topic without a declared size keeps its limit, for the publisher and for replicas', async t => {
  const [one, other] = pair()
  t.match(publish(one, users(257)), { error: { code: 'HIVE_FEED_FULL', message: '257 facts, expected at most 256' } })
  const [large] = pair(KIB * 1_024)
  publish(large, users(5_000))
  settle(large, other)
  t.equal(other.stored.size, 0, 'a replica ignores what is larger')
})

t.test('a replica takes no facts of further nodes when its memory for the topic is used up', async t => {
  const [one, other] = pair(KIB * 1_024)
  other.storedBytes = FEED_LIMITS.storedBytesMax
  publish(one, users(10))
  t.same(settle(one, other), [])
  other.storedBytes = 0
  publish(one, users(11))
  t.same(settle(one, other), [11])
  t.ok(other.storedBytes > 0)
})
