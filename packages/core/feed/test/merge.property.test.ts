/**
 * Goal: contents merge to the newest, whatever the order in which they arrive and however often.
 * Method: all orders of small sets (two boots, two numbers, two signatures of one number), then random sequences, sent
 * as messages of the protocol.
 */
import { type NodeId, nodeId, prng, wallMs } from '@hivemind/base'
import * as fc from 'fast-check'
import t from 'tap'
import { type Contents, type Feed, type FeedMessage, type Signed, start, step, type Version } from '../src/index.ts'
import { compareVersions, newerOf, versionOf } from '../src/version.ts'
import { CLUSTER, signatureOf, TOPIC, text, toolsOf } from './simulation.ts'

const SELF = nodeId('a')
const PEER = nodeId('b')
const ORIGIN = nodeId('d')

function signed(boot: number, seq: number, value: string): Signed & { readonly version: Version } {
  const facts = [{ key: 'os', seq, value: text(value) }]
  const contents: Contents = { origin: ORIGIN, boot, seq, floor: 0, at: wallMs(0), facts }
  const one = { contents, signature: signatureOf(ORIGIN, { cluster: CLUSTER, topic: TOPIC }, contents) }
  return { ...one, version: versionOf(one) }
}
const ALL = [1, 2].flatMap(boot => [1, 2].flatMap(seq => ['x', 'y'].map(value => signed(boot, seq, value))))

function replica(): Feed {
  const feed = start({ self: SELF, topic: TOPIC, boot: 1, seed: prng(1), tools: toolsOf(SELF) })
  const members = new Set<NodeId>([SELF, PEER, ORIGIN])
  step(feed, { type: 'members', cluster: CLUSTER, members, replicas: new Set([SELF, PEER]) })
  step(feed, { type: 'opened', peer: PEER })
  return feed
}

/** Another replica announces its version, and sends the contents if they are pulled. */
function offer(feed: Feed, { contents, signature }: Signed): void {
  const version = { origin: ORIGIN, ...versionOf({ contents, signature }) }
  const message: FeedMessage = { type: 'heads', versions: [version], buckets: [] }
  const effects = step(feed, { type: 'message', from: PEER, message })
  for (const effect of effects) {
    if (effect.type !== 'send' || effect.message.type !== 'pull') continue
    const feeds = [{ ...contents, after: 0, signature }]
    step(feed, { type: 'message', from: PEER, message: { type: 'give', feeds } })
  }
}

const permutations = <One>(all: readonly One[]): One[][] =>
  all.length === 0
    ? [[]]
    : all.flatMap((one, at) => permutations(all.filter((_, other) => other !== at)).map(rest => [one, ...rest]))

t.test('newerOf is idempotent, commutative and associative', async t => {
  for (const a of ALL) {
    t.equal(newerOf(a, a), a)
    for (const b of ALL) {
      t.equal(newerOf(a, b), newerOf(b, a))
      t.equal(compareVersions(a.version, b.version) === 0, a === b, 'different contents have different versions')
      for (const c of ALL) if (newerOf(newerOf(a, b), c) !== newerOf(a, newerOf(b, c))) t.fail('associative')
    }
  }
})

t.test('all orders of five contents, and of any four of the eight, end with the newest', async t => {
  const sets = [ALL.slice(0, 5), ...Array.from({ length: 5 }, (_, at) => ALL.slice(at, at + 4))]
  let orders = 0
  for (const set of sets) {
    const newest = set.reduce((one, other) => newerOf(one, other))
    for (const order of permutations(set)) {
      const feed = replica()
      for (const one of order) offer(feed, one)
      orders++
      const held = feed.stored.get(ORIGIN)?.version
      if (held === undefined || compareVersions(held, newest.version) !== 0)
        t.fail(`order ${order.map(one => ALL.indexOf(one))}`)
    }
  }
  t.equal(orders, 120 + 5 * 24)
})

t.test('any sequence with repetitions ends with the newest', async () => {
  await fc.assert(
    fc.property(fc.array(fc.constantFrom(...ALL), { minLength: 1, maxLength: 12 }), sequence => {
      const feed = replica()
      for (const one of sequence) offer(feed, one)
      return feed.stored.get(ORIGIN)?.version.tag === sequence.reduce((one, other) => newerOf(one, other)).version.tag
    }),
    { numRuns: 1_000 }
  )
})
