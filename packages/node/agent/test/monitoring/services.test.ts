/** What voters make of the published services: the problems, and the list that they give to other nodes. */
import { nodeId } from '@hivemind/base'
import { start } from '@hivemind/control'
import t, { type Test } from 'tap'
import type { Published } from '../../src/monitoring/services/instances.ts'
import { serviceFindings } from '../../src/monitoring/services/service-findings.ts'
import { VoterRecords } from '../../src/monitoring/voter-records.ts'
import { callsOf, dispatcherOf } from '../fixtures/calls.ts'

const VOTERS = ['a', 'b', 'c'].map(name => nodeId(name))
const control = { ...start(), voters: VOTERS }
for (const id of VOTERS) control.members.set(id, { id, name: id, addresses: [], tags: {} } as never)

const FAILING = { port: 80, protocol: 'tcp', tags: [], health: 'failing', registered: true }
const value = Buffer.from(JSON.stringify(FAILING))

/** @param counts - how many failing services each node publishes */
const failing = (counts: Readonly<Record<string, number>>): Published =>
  new Map(
    Object.entries(counts).map(([node, length]) => {
      const facts = Array.from({ length }, (_, at) => ({ key: `service/${node}-${at}`, value }))
      return [node, { contents: { facts } } as never]
    })
  )

t.test('a node with thousands of failing services does not crowd out those of other nodes', async t => {
  const found = serviceFindings(control, failing({ a: 2_000, b: 1_000, c: 2 }))
  const countOn = (node: string): number => found.filter(({ object }) => object.startsWith(`service/${node}-`)).length
  t.strictSame(VOTERS.map(countOn), [49, 49, 2])
  t.match(found.at(-1), { type: 'more-problems', object: 'node/a', severity: 'critical', cause: /2902/ })
  t.equal(serviceFindings(control, failing({ a: 100 })).at(-1)?.type, 'service-down')
})

/** The records of a voter, and of a member whose calls that voter answers. */
function cluster(t: Test, { count = 2, isInformed = true, down = '' }) {
  const dataDirectory = t.testdir()
  const asked: string[] = []
  const recordsOf = (self: string, stored: Published, calls: object): VoterRecords => {
    const feed = { self, replicas: new Set(VOTERS) }
    const topics = new Map([['services', { stored }]])
    const kernel = { self, control, feed, topics, open: new Set() }
    return new VoterRecords({ dataDirectory, kernel, calls } as never, () => isInformed)
  }
  const voter = recordsOf('a', failing({ a: count }), {})
  const member = recordsOf(
    'd',
    new Map(),
    callsOf('d' as never, id => {
      asked.push(id)
      return down.includes(id) ? undefined : dispatcherOf({ self: id, control }, voter.handlers)
    })
  )
  return { voter, member, asked }
}

for (const [title, given, expected] of [
  ['a member asks only one voter', {}, { asked: ['a'], count: 2, complete: true }],
  ['a member asks the next voter if one fails', { down: 'a' }, { asked: ['a', 'b'], count: 2, complete: true }],
  ['a list is incomplete if no voter answers', { down: 'abc' }, { asked: VOTERS, count: 0, complete: false }],
  ['the list of a new voter is incomplete', { isInformed: false }, { asked: ['a'], count: 2, complete: false }],
  ['a truncated list is incomplete', { count: 50_001 }, { asked: ['a'], count: 50_000, complete: false }]
] as const) {
  t.test(title, async t => {
    const { member, asked } = cluster(t, given)
    const { items, complete } = await member.instances(60_000)
    t.strictSame({ asked, count: items.length, complete }, expected)
  })
}

t.test('a voter that has just started marks its own list as incomplete', async t => {
  t.equal((await cluster(t, { isInformed: false }).voter.instances(60_000)).complete, false)
})
