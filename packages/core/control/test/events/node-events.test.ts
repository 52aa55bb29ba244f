/** Goal: the events about nodes are the leader's own, and begin when every member runs 0.1.7. */
import t from 'tap'
import { nodeEventsIn, withNodeEvents } from '../../src/index.ts'
import { asking } from '../fixtures/entries.ts'
import { b, claim, declare, eventCluster } from '../fixtures/event-cluster.ts'

type Entry = Parameters<typeof nodeEventsIn>[0]
const textOf = (entry: Entry): string =>
  nodeEventsIn(entry)
    .map(({ type, id, name }) => `${type} ${id} ${name}`)
    .join(', ')

t.test('a replacement and a recovery name the nodes that leave, and then the new one', async t => {
  const request = { type: 'join-requested', body: { ...asking('J2', 'n'), claim: claim('n', 'b'), replaces: true } }
  for (const entry of [
    { type: 'join-approved', body: { request: 'J2', by: 'token' } },
    { type: 'cluster-recovered', body: { lost: [b], survivor: claim('n', 'b') } }
  ])
    t.equal(textOf(withNodeEvents(eventCluster(), entry, request)), 'node:left b b, node:joined n b')
})

t.test('a leaving node cannot add events about others, under any leader', async t => {
  const forged = { type: 'member-left', body: { member: b, nodes: [{ type: 'node:left', id: 'a', name: 'a' }] } }
  t.equal(textOf(withNodeEvents(eventCluster(), forged)), 'node:left b b')
  t.strictSame(withNodeEvents(eventCluster({ ...claim('b'), version: '0.1.6' }), forged).body, { member: b })
  t.equal(textOf(forged), '')
})

t.test('a member that claims an earlier release does not end the events that a role depends on', async t => {
  const control = eventCluster({ ...claim('b'), version: '0.1.6' })
  declare(control, 'web', [])
  t.equal(textOf(withNodeEvents(control, { type: 'member-removed', body: { member: b } })), 'node:left b b')
})
