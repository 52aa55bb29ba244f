/** The facts of one node are compacted by key, limited in size, and transferred as deltas. */
import { LIMITS, nodeId, wallMs } from '@hivemind/base'
import t from 'tap'
import { applyDelta, emptyContents, isWellFormed, publish } from '../src/contents.ts'
import type { Contents, Publication } from '../src/index.ts'
import { FEED_LIMITS } from '../src/limits.ts'
import { deltaSuffices } from '../src/version.ts'
import { publication, text } from './simulation.ts'

const ORIGIN = nodeId('d')
const NONE = emptyContents(ORIGIN, 1)

function published(contents: Contents, ...facts: readonly Publication[]): Contents {
  const next = publish(contents, facts, wallMs(1))
  if ('code' in next) throw new Error(`${next.code}: ${next.message}`)
  return next
}
const rows = (contents: Contents): unknown[] =>
  contents.facts.map(({ key, seq, value }) => [key, seq, value === null ? null : Buffer.from(value).toString()])
const code = (facts: readonly Publication[]): string => {
  const next = publish(NONE, facts, wallMs(1))
  return 'code' in next ? next.code : 'published'
}

t.test('the newest value of each key is kept in order of numbers, and an unchanged value gets no number', async t => {
  let one = published(NONE, publication('os', 'x'), publication('disks', 'y'))
  t.same(rows(one), [
    ['os', 1, 'x'],
    ['disks', 2, 'y']
  ])
  one = published(one, publication('os', 'z'), publication('disks', 'y'))
  t.same(rows(one), [
    ['disks', 2, 'y'],
    ['os', 3, 'z']
  ])
  t.equal(published(one, publication('os', 'z'), publication('none', null)), one)
  one = published(one, publication('os', null))
  t.same(rows(one), [
    ['disks', 2, 'y'],
    ['os', 4, null]
  ])
  t.ok(isWellFormed(one))
})

t.test('tombstones are kept up to a limit, then all dropped at once', async t => {
  let one = published(NONE, publication('kept', 'x'))
  for (let at = 0; at <= FEED_LIMITS.tombstonesMax; at++) {
    one = published(one, publication(`k${at}`, 'x'))
    one = published(one, publication(`k${at}`, null))
    if (at < FEED_LIMITS.tombstonesMax) t.equal(one.facts.length, at + 2)
  }
  t.same(rows(one), [['kept', 1, 'x']])
  t.equal(one.floor, one.seq)
  t.ok(isWellFormed(one))
  t.notOk(deltaSuffices(one, { boot: 1, seq: one.seq - 1, tag: 0 }), 'an older version needs the complete contents')
})

t.test('tombstones give way to facts that fit without them', async t => {
  const fullTopic = (prefix: string): Publication[] =>
    Array.from({ length: 4 }, (_, at) => publication(`${prefix}${at}`, 'x'.repeat(LIMITS.feedBytesMax / 4 - 2)))
  const deletions = fullTopic('a').map(({ key }) => publication(key, null))
  const one = published(published(NONE, ...fullTopic('a')), ...deletions, ...fullTopic('b'))
  t.strictSame(
    one.facts.map(({ key }) => key),
    ['b0', 'b1', 'b2', 'b3']
  )
  t.ok(isWellFormed(one))
  t.notOk(deltaSuffices(one, { boot: 1, seq: 4, tag: 0 }), 'a replica that has the deleted facts needs all contents')
})

t.test('stored contents and a delta make the complete contents', async t => {
  const steps = [
    [publication('os', 'x'), publication('disks', 'y')],
    [publication('os', 'z')],
    [publication('disks', null)],
    [publication('memory', 'm')]
  ]
  const lives = [NONE]
  for (const facts of steps) lives.push(published(lives.at(-1) ?? NONE, ...facts))
  const whole = lives.at(-1) ?? NONE
  const signature = new Uint8Array(0)
  for (const held of lives.slice(1, -1)) {
    t.ok(deltaSuffices(whole, { ...held, tag: 0 }))
    const facts = whole.facts.filter(({ seq }) => seq > held.seq)
    t.same(applyDelta(held, { ...whole, facts, after: held.seq, signature }), whole)
  }
  const given = { ...whole, facts: [], after: 3, signature }
  t.equal(applyDelta(undefined, given), null, 'nothing is stored')
  t.equal(applyDelta(published(NONE, publication('os', 'x')), given), null, 'an older version is stored')
  t.equal(applyDelta({ ...whole, boot: 2 }, given), null, 'another boot is stored')
})

t.test('names and sizes have limits, and a refused publication changes nothing', async t => {
  const long = (bytes: number): Publication => ({ key: 'os', value: new Uint8Array(bytes) })
  t.equal(code([long(LIMITS.feedValueBytesMax)]), 'published')
  t.equal(code([long(LIMITS.feedValueBytesMax + 1)]), 'HIVE_FEED_FACT')
  for (const key of ['', 'UPPER', '-x', 'a b', 'é', 'x'.repeat(LIMITS.feedKeyBytesMax + 1)])
    t.equal(code([publication(key, 'x')]), 'HIVE_FEED_FACT', key.slice(0, 20))
  t.equal(code([publication('x'.repeat(LIMITS.feedKeyBytesMax), 'x')]), 'published')
  const many = (count: number): Publication[] => Array.from({ length: count }, (_, at) => publication(`k${at}`, 'x'))
  t.equal(code(many(LIMITS.feedFactsMax)), 'published')
  t.equal(code(many(LIMITS.feedFactsMax + 1)), 'HIVE_FEED_FULL')
  const large = Array.from({ length: 5 }, (_, at) => ({ key: `k${at}`, value: new Uint8Array(8_000) }))
  t.equal(code(large.slice(0, 4)), 'published')
  t.equal(code(large), 'HIVE_FEED_FULL')
})

t.test('malformed contents are detected', async t => {
  const good = published(NONE, publication('os', 'x'), publication('disks', 'y'))
  const [os, disks] = good.facts as [Contents['facts'][number], Contents['facts'][number]]
  const bad: readonly Partial<Contents>[] = [
    { boot: 0 },
    { seq: 0 },
    { floor: 9 },
    { seq: 1 },
    { facts: [disks, os] },
    { facts: [os, { ...disks, key: 'os' }] },
    { facts: [{ ...os, value: null }, disks], floor: 1 },
    { facts: [{ ...os, key: 'A' }] },
    { facts: [{ ...os, seq: 0 }] },
    { facts: [{ ...os, value: text('x'.repeat(9_000)) }] }
  ]
  t.ok(isWellFormed(good))
  for (const change of bad) t.notOk(isWellFormed({ ...good, ...change }), JSON.stringify(change).slice(0, 60))
})
