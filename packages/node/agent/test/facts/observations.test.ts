/**
 * Observations on a feed: only changes are published, removed ones are withdrawn, and those of other nodes are checked.
 */
import type { Publication } from '@hivemind/feed'
import t from 'tap'
import { ObservationFeed, readObservations } from '../../src/facts/observations.ts'

/** A feed that keeps the present facts. */
function feed() {
  const facts = new Map<string, Uint8Array>()
  const published: string[][] = []
  const observations = new ObservationFeed((publications: readonly Publication[]) => {
    published.push(publications.map(({ key }) => key))
    for (const { key, value } of publications) {
      if (value === null) facts.delete(key)
      else facts.set(key, value)
    }
  })
  return { facts, published, observations }
}

t.test('only changed observations are published, and unchanged ones keep their time', async t => {
  const { facts, published, observations } = feed()
  t.equal(observations.publish('hosting', { R1aF: { state: 'running' }, r2: 'off' }, 1_000), null)
  t.equal(observations.publish('hosting', { R1aF: { state: 'running' }, r2: 'on' }, 2_000), null)
  t.equal(observations.publish('hosting', { R1aF: { state: 'running' }, r2: 'on' }, 3_000), null)
  t.same(published, [['seen/hosting/:r1a:f', 'seen/hosting/r2'], ['seen/hosting/r2']])
  t.same(readObservations(facts), [
    { role: 'hosting', resource: 'R1aF', at: 1_000, value: { state: 'running' } },
    { role: 'hosting', resource: 'r2', at: 2_000, value: 'on' }
  ])
  observations.publish('other', { r2: 1 }, 4_000)
  t.equal(observations.publish('hosting', {}, 5_000), null)
  t.same(readObservations(facts), [{ role: 'other', resource: 'r2', at: 4_000, value: 1 }], 'each withdraws its own')
})

t.test('observations beyond the limits of a node are refused, and earlier ones stay', async t => {
  const { facts, observations } = feed()
  const many = (count: number, value: unknown): Record<string, unknown> =>
    Object.fromEntries(Array.from({ length: count }, (_, at) => [`r${at}`, value]))
  t.equal(observations.publish('one', many(100, 0), 1), null)
  t.match(observations.publish('two', many(29, 0), 1), /would observe 129 resources, at most 128/)
  t.equal(observations.publish('two', many(28, 0), 1), null)
  t.match(observations.publish('two', { r1: 'x'.repeat(13_000) }, 1), /bytes, at most 12288/)
  t.equal(facts.size, 128)
})

t.test('facts that are no valid observation are left out', async t => {
  const facts = Object.entries({
    cpu: '{}',
    'seen/a': '{"at":1,"value":1}',
    'seen/a/r1': '{',
    'seen/a/r2': 'null',
    'seen/a/r3': '{"at":1}',
    'seen/a/r4': '{"at":1e300,"value":1}',
    'seen/a/r5': '{"at":-1,"value":1}',
    'seen/a/r6': '{"at":"1","value":1}',
    'seen/a/r7': '{"at":8640000000000001,"value":1}',
    'seen/a/r8': '{"at":5,"value":null}'
  }).map(([key, text]) => [key, new Uint8Array(Buffer.from(text))] as const)
  t.same(readObservations(new Map(facts)), [{ role: 'a', resource: 'r8', at: 5, value: null }])
})
