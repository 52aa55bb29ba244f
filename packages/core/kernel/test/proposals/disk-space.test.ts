/** What the leader refuses while no majority of the voters has disk space, and what it still accepts. */
import { fenceOf } from '@hivemind/control'
import t from 'tap'
import { degradedReason, type SpaceLevel, spaceFact } from '../../src/index.ts'
import { draft } from '../fixtures/drafts.ts'
import { events, Writers } from '../fixtures/writers.ts'

const one = (type: string, body: unknown) => [draft(type, body, {}, 0)]
const note = (id: string) => ({ id, kind: 'note', name: id, definition: {}, tags: {}, parent: '', keys: [] })

function report(cluster: Writers, nodes: string, level: SpaceLevel = 'low'): void {
  for (const id of nodes) cluster.give(cluster.at(id), { type: 'publish', facts: [spaceFact(level)] })
  cluster.run(2)
}

/** @returns a function that makes a write of the role on a node */
function enableRole(cluster: Writers, role: string, source: object, more: object = {}) {
  cluster.write(
    'a',
    one('role-enabled', {
      role,
      version: '1.0.0',
      source,
      holders: 0,
      performs: [],
      requires: [],
      bootstrapRequires: [],
      members: [],
      degraded: 'continue',
      watches: { members: false, resources: [] },
      config: {},
      from: 0,
      proposes: { events: ['*'], resources: ['note'], keys: [] },
      ...more
    })
  )
  return (member: string, type: string, body: unknown, actor = `role:${role}@${member}`) => {
    const fence = fenceOf(cluster.at('a').kernel.control, role, cluster.at(member).id)
    const wrote = one('role-wrote', { role, member, fence, fact: { type, body } })
    return cluster.write(
      member,
      wrote.map(written => ({ ...written, actor }))
    )
  }
}

t.test('events are refused while a majority of the voters is low on space, whoever sends them', async t => {
  const cluster = new Writers()
  report(cluster, 'am')
  t.equal(cluster.write('m', events(1)), 'written')
  report(cluster, 'c')
  t.strictSame(
    [...'abm'].map(from => cluster.write(from, events(1))),
    Array(3).fill('HIVE_LOW_SPACE')
  )
  t.match([...cluster.answers.values()].at(-1), { error: { changed: 'no', message: /voters a, c are nearly full/ } })
  report(cluster, 'a', 'enough')
  t.equal(cluster.write('m', events(1)), 'written')
  t.equal(cluster.at('a').kernel.control.eventCount, 2)
})

t.test('voters still write resources and keys, and other nodes only remove them', async t => {
  const cluster = new Writers()
  cluster.write('m', one('resource-created', note('old')))
  report(cluster, 'abc')
  const writes = (from: string) =>
    [
      one('resource-created', note(from)),
      one('resource-changed', { ...note('old'), from: 1 }),
      one('key-claimed', { key: `port-tcp/${from}`, holder: from })
    ].map(drafts => cluster.write(from, drafts))
  t.strictSame(writes('m'), Array(3).fill('HIVE_LOW_SPACE'))
  t.strictSame(writes('b'), Array(3).fill('written'))
  t.equal(cluster.write('m', one('resource-removed', { id: 'old', from: 2 })), 'written')
})

t.test("a team's role is refused unless it writes for an admin, and a shipped role is not", async t => {
  const cluster = new Writers()
  const team = enableRole(cluster, 'fleet', { type: 'path', at: '/opt/fleet' })
  const shipped = enableRole(cluster, 'host', { type: 'package', at: 'host' })
  report(cluster, 'abc')
  const event = { event: 'tick', payload: 1 }
  t.equal(team('b', 'event-appended', event), 'HIVE_LOW_SPACE')
  t.equal(team('m', 'resource-created', note('one')), 'HIVE_LOW_SPACE')
  t.equal(team('b', 'resource-created', note('two')), 'HIVE_LOW_SPACE')
  t.equal(team('b', 'resource-created', note('two'), 'account:root@a via role:fleet@b'), 'written')
  t.equal(team('m', 'resource-created', note('one'), 'account:root@a via role:fleet@m'), 'HIVE_LOW_SPACE')
  t.equal(shipped('m', 'event-appended', event), 'written')
  t.equal(shipped('m', 'resource-created', note('three')), 'written')
})

t.test('a role with consumers can finish its batch, until little of the reserve is left', async t => {
  const cluster = new Writers('abc', '0.1.8')
  const consumes = [{ name: 'mail', events: ['signed-up'], from: 'now', resumes: false }]
  const team = enableRole(cluster, 'mailer', { type: 'path', at: '/opt/mailer' }, { consumes })
  const writes = (name: string) => [
    team('m', 'event-appended', { event: 'sent', payload: 1 }),
    team('b', 'resource-created', note(name))
  ]
  report(cluster, 'abc')
  t.strictSame(writes('one'), ['written', 'written'])
  report(cluster, 'ab', 'tight')
  t.strictSame(writes('two'), ['HIVE_LOW_SPACE', 'HIVE_LOW_SPACE'])
  t.equal(team('b', 'resource-removed', { id: 'one', from: 1 }), 'written')
})

t.test('the last part of the reserve is open only to admins and removals', async t => {
  const cluster = new Writers()
  const shipped = enableRole(cluster, 'host', { type: 'package', at: 'host' })
  report(cluster, 'a', 'last')
  report(cluster, 'bc', 'tight')
  t.equal(shipped('b', 'resource-created', note('one')), 'written', 'a majority still has more room')
  report(cluster, 'b', 'last')
  t.equal(shipped('b', 'resource-created', note('two')), 'HIVE_LOW_SPACE')
  t.equal(shipped('b', 'resource-created', note('two'), 'token:unknown@a via role:host@b'), 'HIVE_LOW_SPACE')
  t.equal(shipped('b', 'resource-created', note('two'), 'account:root@a via role:host@b'), 'written')
  t.equal(shipped('m', 'resource-removed', { id: 'one', from: 1 }), 'written')
  for (const type of ['consumer-checkpointed', 'task-begun', 'task-reported'])
    t.equal(cluster.write('b', one(type, {})), 'HIVE_LOW_SPACE', type)
  t.equal(cluster.write('b', one('resource-created', note('three'))), 'written')
})

t.test('a repeated event gets its first answer, also while its entry is not committed', async t => {
  const cluster = new Writers()
  const applied = cluster.send('a', events(1, null, 'applied'))
  report(cluster, 'b')
  const open = cluster.send('a', events(1, null, 'open'))
  cluster.give(cluster.at('a'), { type: 'publish', facts: [spaceFact('low')] })
  const again = ['applied', 'open', 'new'].map(session => cluster.send('a', events(1, null, session)))
  cluster.run(2)
  t.strictSame(
    again.map(id => cluster.outcome(id)),
    [cluster.outcome(applied), cluster.outcome(open), 'HIVE_LOW_SPACE']
  )
})

t.test('the space of an unreachable voter does not count', async t => {
  const cluster = new Writers()
  report(cluster, 'b')
  cluster.crash(cluster.at('c'))
  for (let second = 0; second < 60 && cluster.at('a').kernel.control.failures.size === 0; second++) cluster.run(50)
  t.equal(cluster.write('a', events(1)), 'HIVE_LOW_SPACE')
})

t.test('a cluster that has lost its quorum names the full disks', async t => {
  const cluster = new Writers()
  report(cluster, 'ab')
  for (const id of 'ab') cluster.crash(cluster.at(id))
  const id = cluster.send('c', events(1))
  cluster.run(300)
  t.match(degradedReason(cluster.at('c').kernel), /; the disks of voters a, b are nearly full$/)
  t.match(cluster.answers.get(id), { error: { code: 'HIVE_DEGRADED', hint: /^Free some space/ } })
})

t.test('a node that does not vote cannot use the space with drains, or with padded reports', async t => {
  const cluster = new Writers()
  cluster.write('m', one('resource-created', note('old')))
  report(cluster, 'abc')
  t.equal(cluster.write('m', one('member-drained', { member: 'm', draining: true })), 'HIVE_LOW_SPACE')
  t.equal(cluster.write('m', one('resource-removed', { id: 'old', from: 1, pad: 'x'.repeat(9_000) })), 'HIVE_LOW_SPACE')
})

t.test('the refusal of a request that an earlier leader has got does not say that nothing was written', async t => {
  const cluster = new Writers()
  const id = cluster.send('m', events(1))
  cluster.deliverRequests()
  cluster.crash(cluster.at('a'))
  report(cluster, 'bc')
  cluster.run(200)
  t.match(cluster.answers.get(id), { error: { code: 'HIVE_LOW_SPACE', changed: 'unknown' } })
})
