/**
 * Goal: no member can change the facts of another. Nothing is stored that its origin did not sign for this cluster and
 * topic, nothing is accepted that was not asked for, and the state kept for each peer is bounded.
 * Method: one replica among members that send anything, signed rightly, by others, for other clusters or not at all.
 */
import { clusterId, type NodeId, nodeId, prng, wallMs } from '@hivemind/base'
import * as fc from 'fast-check'
import t from 'tap'
import {
  type Contents,
  type ContentsDelta,
  FEED_LIMITS,
  type Feed,
  type FeedMessage,
  type Input,
  start,
  step
} from '../src/index.ts'
import { versionOf } from '../src/version.ts'
import { CLUSTER, check, publication, signatureOf, TOPIC, text, toolsOf } from './simulation.ts'

const SELF = nodeId('a')
const MEMBERS = ['a', 'b', 'c', 'd'].map(nodeId)
const REPLICAS = MEMBERS.slice(0, 2)

const anybody = fc.constantFrom(...MEMBERS, nodeId('stranger'))
/** Nobody else has our key, so no sender is this node. */
const speaker = anybody.filter(id => id !== SELF)
const number = fc.oneof(fc.nat(6), fc.constantFrom(Number.MAX_SAFE_INTEGER, 2 ** 31))
const fact = fc.record({
  key: fc.constantFrom('os', 'disks', '', 'UPPER', 'x'.repeat(400)),
  seq: number,
  value: fc.constantFrom(null, text('x'), text('y'), new Uint8Array(9_000))
})
const facts = fc.array(fact, { maxLength: 3 })
const contents: fc.Arbitrary<Contents> = fc.record({
  origin: anybody,
  boot: number,
  seq: number,
  floor: number,
  at: fc.constant(wallMs(0)),
  facts
})

/** How a forged message is signed: correctly, by another node, for another cluster or topic, or not at all. */
const signer = fc.constantFrom('itself', 'other', 'cluster', 'topic', 'nothing')
function signatureBy(how: string, forger: NodeId, one: Contents): Uint8Array {
  const scope = {
    cluster: how === 'cluster' ? clusterId('c2') : CLUSTER,
    topic: how === 'topic' ? 'another' : TOPIC
  }
  if (how === 'nothing') return new Uint8Array(32)
  return signatureOf(how === 'other' ? forger : one.origin === SELF ? forger : one.origin, scope, one)
}

const given = (forger: NodeId): fc.Arbitrary<ContentsDelta> =>
  fc
    .tuple(contents, signer, fc.nat(3))
    .map(([one, how, after]) => ({ ...one, after, signature: signatureBy(how, forger, one) }))
const version = fc.record({ origin: anybody, boot: number, seq: number, tag: number })
const versions = fc.array(version, { maxLength: 4 })
const buckets = fc.array(fc.nat(FEED_LIMITS.buckets), { maxLength: 3 })
const sums = fc.array(number, { maxLength: FEED_LIMITS.buckets + 1 })

const message = (forger: NodeId): fc.Arbitrary<FeedMessage> =>
  fc.oneof(
    fc.record({ type: fc.constant('digest'), sums }),
    fc.record({ type: fc.constant('heads'), versions, buckets }),
    fc.record({ type: fc.constant('pull'), wants: versions }),
    { weight: 4, arbitrary: fc.record({ type: fc.constant('give'), feeds: fc.array(given(forger), { maxLength: 3 }) }) }
  )
const sent: fc.Arbitrary<Input> = speaker.chain(from =>
  message(from).map(one => ({ type: 'message', from, message: one }))
)
const input: fc.Arbitrary<Input> = fc.oneof(
  { weight: 12, arbitrary: sent },
  { weight: 4, arbitrary: fc.constant({ type: 'tick' }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constantFrom('opened', 'closed'), peer: anybody }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('look'), origin: anybody }) }
)

function fresh(replicas: readonly NodeId[]): Feed {
  const feed = start({ self: SELF, topic: TOPIC, boot: 3, seed: prng(1), tools: toolsOf(SELF) })
  step(feed, { type: 'members', cluster: CLUSTER, members: new Set(MEMBERS), replicas: new Set(replicas) })
  step(feed, { type: 'publish', facts: [publication('os', 'mine')], at: wallMs(0) })
  return feed
}

for (const [name, replicas] of [
  ['a replica', REPLICAS],
  ['another member', MEMBERS.slice(1, 2)]
] as const) {
  t.test(`${name} stores nothing that its origin did not sign`, async t => {
    let taken = 0
    await fc.assert(
      fc.property(fc.array(input, { minLength: 50, maxLength: 200, size: 'max' }), inputs => {
        const feed = fresh(replicas)
        const own = feed.stored.get(SELF)?.contents
        for (const one of inputs) {
          const before = new Map(feed.stored)
          step(feed, one)
          check(feed, before, one)
          bounded(feed)
        }
        taken += feed.stored.size - 1
        return feed.stored.get(SELF)?.contents === own
      }),
      { numRuns: 120, seed: 20_261 }
    )
    t.ok(taken > 0, `${taken} honest facts were accepted`)
  })
}

function bounded(feed: Feed): void {
  for (const id of MEMBERS) {
    const asked = [...feed.pendingPulls.values()].filter(({ peer }) => peer === id).length
    if (asked > FEED_LIMITS.pullMax) throw new Error(`${asked} pulled from ${id}`)
  }
  for (const [name, size] of Object.entries({
    shunned: feed.backoffs.size,
    given: feed.bytesSent.size,
    more: feed.incomplete.size
  }))
    if (size > MEMBERS.length) throw new Error(`${size} ${name}`)
}

t.test('of 100,000 forged facts none is accepted, and their sender is ignored for a while', async t => {
  const feed = fresh(REPLICAS)
  const origin = nodeId('d')
  let unheard = 0
  for (let boot = 1; boot <= 100_000; boot++) {
    const one: Contents = {
      origin,
      boot,
      seq: 1,
      floor: 0,
      at: wallMs(0),
      facts: [{ key: 'os', seq: 1, value: text('lie') }]
    }
    const signature = signatureOf(nodeId('b'), { cluster: CLUSTER, topic: TOPIC }, one)
    const announced = { origin, ...versionOf({ contents: one, signature }) }
    const from = nodeId('b')
    const versions: FeedMessage = { type: 'heads', versions: [announced], buckets: [] }
    const give: FeedMessage = { type: 'give', feeds: [{ ...one, after: 0, signature }] }
    for (const message of [versions, give])
      unheard += step(feed, { type: 'message', from, message }).filter(({ type }) => type === 'unheard').length
    if (boot % 100 === 0) step(feed, { type: 'tick' })
  }
  t.notOk(feed.stored.has(origin))
  t.equal(unheard, 100_000)
})

t.test('facts that were not asked for are ignored, even when they are honest', async t => {
  const feed = fresh(REPLICAS)
  const [origin, b, c] = ['d', 'b', 'c'].map(nodeId) as [NodeId, NodeId, NodeId]
  const one: Contents = {
    origin,
    boot: 1,
    seq: 1,
    floor: 0,
    at: wallMs(0),
    facts: [{ key: 'os', seq: 1, value: text('true') }]
  }
  const signature = signatureOf(origin, { cluster: CLUSTER, topic: TOPIC }, one)
  const give: FeedMessage = { type: 'give', feeds: [{ ...one, after: 0, signature }] }
  const unheard = (from: NodeId): unknown => [{ type: 'unheard', from, reason: 'unasked' }]
  t.same(step(feed, { type: 'message', from: b, message: give }), unheard(b))
  const versions = [{ origin, ...versionOf({ contents: one, signature }) }]
  step(feed, { type: 'message', from: b, message: { type: 'heads', versions, buckets: [] } })
  t.same(step(feed, { type: 'message', from: c, message: give }), unheard(c), 'another peer was asked')
  t.notOk(feed.stored.has(origin))
  step(feed, { type: 'message', from: b, message: give })
  t.ok(feed.stored.has(origin))
})

t.test('a replica answers another one with the versions that are missing there', async t => {
  const feed = fresh(REPLICAS)
  const b = nodeId('b')
  const all = Array.from({ length: FEED_LIMITS.buckets }, (_, bucket) => bucket)
  const shown = (buckets: readonly number[]): unknown =>
    step(feed, { type: 'message', from: b, message: { type: 'heads', versions: [], buckets } })
  const versions = [{ origin: SELF, ...feed.stored.get(SELF)?.version }]
  t.same(shown(all), [{ type: 'send', to: b, message: { type: 'heads', versions, buckets: [] } }])
  t.same(shown([]), [], 'without a complete bucket nothing is known to be missing')
})

t.test('a member that is no replica only announces its own facts, and its digest is ignored', async t => {
  const feed = fresh(REPLICAS)
  const versions = [{ origin: nodeId('b'), boot: 9, seq: 9, tag: 9 }]
  t.same(step(feed, { type: 'message', from: nodeId('d'), message: { type: 'heads', versions, buckets: [] } }), [])
  const digest: FeedMessage = { type: 'digest', sums: feed.sums.map(() => 1) }
  t.same(step(feed, { type: 'message', from: nodeId('d'), message: digest }), [
    { type: 'unheard', from: 'd', reason: 'no-holder' }
  ])
  t.equal(step(feed, { type: 'message', from: nodeId('b'), message: digest }).length, 1)
})

t.test('one peer gets a limited number of bytes in a round', async t => {
  const feed = fresh(REPLICAS)
  const value = new Uint8Array(8_000)
  step(feed, { type: 'publish', facts: ['b', 'c', 'd'].map(key => ({ key, value })), at: wallMs(0) })
  const want: FeedMessage = { type: 'pull', wants: [{ origin: SELF, boot: 0, seq: 0, tag: 0 }] }
  const pulls = (): number => {
    let given = 0
    for (let count = 0; count < 1_000; count++)
      given += step(feed, { type: 'message', from: nodeId('d'), message: want }).filter(
        ({ type }) => type === 'send'
      ).length
    return given
  }
  const most = Math.floor(FEED_LIMITS.bytesPerRoundMax / 24_000)
  const given = pulls()
  t.ok(given > most - 10 && given <= most, `${given} of at most ${most}`)
  t.equal(pulls(), 0)
  for (let tick = 0; tick < FEED_LIMITS.roundTicksMax; tick++) step(feed, { type: 'tick' })
  t.ok(pulls() > 0, 'and more after the next round')
})
