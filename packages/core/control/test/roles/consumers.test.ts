/** Goal: the log keeps the start, the checkpoints and the moves of consumers, and refuses what would undo them. */
import { index, nodeId } from '@hivemind/base'
import t from 'tap'
import {
  type ConsumerSpec,
  type Control,
  checkUnderstood,
  consumerAt,
  type EntryBodies,
  exportState,
  fenceOf,
  importState,
  type Role,
  roleAt
} from '../../src/index.ts'
import { apply, asking, claimOf, enabling, founded } from '../fixtures/entries.ts'

const a = nodeId('a')
const b = nodeId('b')
const ORDERS: ConsumerSpec = { name: 'orders', events: ['load'], from: 'now', resumes: true }
const ABOUT = { role: 'web', consumer: 'orders' }
const consumes = [ORDERS]

const web = (control: Control): Role => control.roles.get('web') as Role
const orders = (control: Control, member = a) => consumerAt(control, web(control), 'orders', member)
const enable = (control: Control, over: Partial<EntryBodies['role-enabled']> = {}) =>
  apply(control, 'role-enabled', enabling('web', { consumes, ...over }))
const grant = (control: Control, member = a, replaces: typeof a | '' = '') =>
  apply(control, 'role-granted', { role: 'web', member, replaces, after: web(control).grantedIndex })
const checkpointOf = (control: Control): EntryBodies['consumer-checkpointed'] => ({
  ...ABOUT,
  member: a,
  fence: fenceOf(control, 'web', a) ?? index(1),
  applied: '2-ab',
  scanned: control.appliedIndex,
  movedIndex: orders(control)?.movedIndex ?? index(1)
})

function join(control: Control, name: string): number {
  apply(control, 'join-requested', asking(`J-${name}`, name))
  return apply(control, 'join-approved', { request: `J-${name}`, by: 'operator' }).index
}

function held(): Control {
  const control = founded()
  enable(control)
  grant(control)
  return control
}

t.test('a consumer starts where it appears, or where its node gets a role for every node', async t => {
  const control = founded()
  const enabled = enable(control, { holders: 0, consumes: [ORDERS, { ...ORDERS, name: 'all', from: 'oldest' }] })
  const joined = join(control, 'b')
  t.same([orders(control, a)?.start, orders(control, b)?.start], [enabled.index, joined])
  t.equal(consumerAt(control, web(control), 'all', b)?.start, null)
  t.same(exportState(importState(exportState(control)) as Control), exportState(control))
  apply(control, 'member-removed', { member: b })
  t.equal(orders(control, b), undefined)
})

t.test('a position survives an update that removes the last consumer, and the end of the role', async t => {
  const control = held()
  t.equal(apply(control, 'consumer-checkpointed', checkpointOf(control)).error, null)
  const before = orders(control)
  t.equal(before?.checkpoint.applied, '2-ab')
  apply(control, 'role-update-begun', enabling('web', { version: '1.1.0', from: 1 }))
  t.equal(roleAt(web(control), a).consumes, undefined)
  apply(control, 'role-update-reported', { role: 'web', member: a, revision: 2, problem: '' })
  t.equal(web(control).consumes, undefined)
  apply(control, 'role-disabled', { role: 'web', from: 2 })
  t.equal(enable(control).error, null)
  t.same(orders(control), before)
})

t.test('a checkpoint is refused beyond the end, after a move, and from a former holder', async t => {
  const control = held()
  const codeOf = (body: EntryBodies['consumer-checkpointed']) =>
    apply(control, 'consumer-checkpointed', body).error?.code
  const beforeMove = checkpointOf(control)
  t.equal(codeOf({ ...beforeMove, scanned: index(99) }), 'HIVE_CONSUMER_POSITION')
  t.equal(codeOf({ ...beforeMove, consumer: 'other' }), 'HIVE_CONSUMER_UNKNOWN')
  apply(control, 'consumer-moved', { ...ABOUT, member: '', target: index(1) })
  t.equal(codeOf(beforeMove), 'HIVE_CONSUMER_POSITION')
  const beforeGrant = checkpointOf(control)
  join(control, 'b')
  grant(control, b, a)
  t.equal(codeOf(beforeGrant), 'HIVE_ROLE_FENCED')
  t.equal(orders(control)?.checkpoint.applied, null)
})

t.test('after a restore each node waits for a move, also one that joins later', async t => {
  const control = founded()
  enable(control, { holders: 0 })
  apply(control, 'cluster-recovered', {
    how: 'restore',
    plan: 'f'.repeat(64),
    from: control.epoch,
    lineage: 7,
    survivor: claimOf('a'),
    voters: [a],
    lost: []
  })
  join(control, 'b')
  const waiting = () => [...control.members.keys()].filter(member => orders(control, member)?.isUnconfirmed)
  t.same(waiting(), [a, b])
  apply(control, 'consumer-moved', { ...ABOUT, member: a, target: null })
  t.same(waiting(), [b])
  apply(control, 'consumer-moved', { ...ABOUT, member: '', target: null })
  join(control, 'c')
  t.same(waiting(), [])
})

t.test('consumers are refused for a role that two nodes may hold at once', async t => {
  const code = 'HIVE_FACT_MALFORMED'
  t.equal(enable(founded(), { holders: 2 }).error?.code, code)
  t.equal(enable(founded(), { degraded: 'continue' }).error?.code, code)
  const update = enabling('web', { consumes, degraded: 'continue', from: 1 })
  t.equal(apply(held(), 'role-update-begun', update).error?.code, code)
})

t.test('each entry that brings a consumer waits for members of earlier releases', async t => {
  const role = enabling('web', { consumes })
  const entries = { 'role-enabled': role, 'role-update-begun': role, 'processes-added': { enables: [role] } }
  for (const [type, body] of Object.entries(entries))
    t.match(checkUnderstood(founded(), { type, body }), { message: 'consumes events needs release 0.1.6' }, type)
})

t.test('a checkpoint cannot finish an upgrade, or note a stop before that', async t => {
  const control = held()
  const checkpoint = { ...checkpointOf(control), stoppedAt: control.appliedIndex }
  t.equal(apply(control, 'consumer-checkpointed', checkpoint).error, null)
  t.same([control.releases.has('0.1.9'), orders(control)?.checkpoint.stoppedAt], [false, undefined])
})
