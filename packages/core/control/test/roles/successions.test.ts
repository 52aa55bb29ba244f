/** Goal: the work of a consumer changes hands only with the entry of its successor, which gets all of it. */
import { index, nodeId } from '@hivemind/base'
import t from 'tap'
import {
  type ConsumerSpec,
  type Control,
  type EntryBodies,
  exportState,
  fenceOf,
  highWaterMark,
  importState
} from '../../src/index.ts'
import { apply, enabling } from '../fixtures/entries.ts'
import { a, b, eventCluster, upgrade } from '../fixtures/event-cluster.ts'

const USAGE: ConsumerSpec = { name: 'usage', events: ['load'], from: 'now', resumes: false }
const CHARGES = { ...USAGE, name: 'charges' }
const DECLARES = { declares: [{ type: 'load', schema: { type: 'object' } }], imports: [] }

function cluster(): Control {
  const control = eventCluster()
  upgrade(control, a, b)
  apply(control, 'upgrade-finished', { release: '0.1.9' })
  enable(control, 'web', [USAGE], { events: DECLARES })
  return control
}

function enable(
  control: Control,
  role: string,
  consumes: ConsumerSpec[],
  more: Partial<EntryBodies['role-enabled']> = {}
) {
  const from = control.roles.get(role)?.revision ?? 0
  return apply(control, 'role-enabled', enabling(role, { holders: 0, sdk: '0.1.7', from, consumes, ...more }))
}

const recordOf = (control: Control, path: string, member = a) => control.consumers.get(`${path}/${member}`)
const predecessorsOf = (control: Control, path: string, member = a) =>
  recordOf(control, path, member)?.succession?.from.map(({ id }) => id.split('/', 2).join('/'))
const fence = (control: Control, role: string) => fenceOf(control, role, a) ?? index(0)

function takeOver(control: Control, role: string, consumer: string) {
  const changedIndex = recordOf(control, `${role}/${consumer}`)?.succession?.index ?? index(1)
  const place = { applied: null, scanned: index(5) }
  return apply(control, 'consumer-succeeded', {
    role,
    consumer,
    member: a,
    fence: fence(control, role),
    changedIndex,
    ...place
  })
}

const append = (control: Control, role: string, once: NonNullable<EntryBodies['role-wrote']['once']>) =>
  apply(control, 'role-wrote', {
    ...{ role, member: a, fence: fence(control, role), once },
    fact: { type: 'event-appended', body: { event: 'load', payload: {} } }
  })

const skip = (control: Control, target: number) =>
  apply(control, 'consumer-moved', { role: 'web', consumer: 'usage', member: a, target: index(target), skips: true })

t.test('a rollback finds nothing to undo on a node whose successor has not taken over', async t => {
  const control = cluster()
  enable(control, 'web', [CHARGES])
  t.equal(takeOver(control, 'web', 'charges').error, null)
  enable(control, 'web', [USAGE])
  t.strictSame(
    [a, b].map(node => predecessorsOf(control, 'web/usage', node)),
    [['web/charges'], undefined]
  )
  t.strictSame(exportState(importState(exportState(control)) as Control), exportState(control))
})

t.test('a successor in another role takes over only when its predecessor has ended, and only once', async t => {
  const control = cluster()
  enable(control, 'post', [{ ...CHARGES, formerly: 'web/usage' }])
  t.equal(takeOver(control, 'post', 'charges').error?.code, 'HIVE_CONSUMER_POSITION')
  apply(control, 'role-disabled', { role: 'web', from: 1 })
  t.equal(takeOver(control, 'post', 'charges').error, null)
  t.equal(takeOver(control, 'post', 'charges').error?.code, 'HIVE_CONSUMER_POSITION')
})

t.test(
  'a role that takes over the event types gets the consumers, their marks and skips, and the sequences',
  async t => {
    const control = cluster()
    const source = control.appliedIndex
    t.equal(append(control, 'web', { consumer: 'usage', ordinal: [source, 1], after: [0, 0] }).error, null)
    t.equal(append(control, 'web', { sequence: 1 }).error, null)
    skip(control, 4)
    apply(control, 'role-disabled', { role: 'web', from: 1 })
    enable(control, 'shop', [CHARGES], { events: DECLARES })
    t.strictSame(highWaterMark(control, 'shop', a, 'load')?.ordinal[0], 1)
    t.equal(takeOver(control, 'shop', 'charges').error, null)
    t.ok(source > 5, 'the mark is beyond the position')
    t.strictSame(highWaterMark(control, 'shop', a, 'consumer:charges')?.ordinal, [source, 1])
    t.strictSame(recordOf(control, 'shop/charges')?.skipped, [4])
  }
)

t.test('a successor waits for the confirmation of a restore if its predecessor did', async t => {
  const control = cluster()
  const record = recordOf(control, 'web/usage')
  if (record !== undefined) control.consumers.set(record.id, { ...record, isUnconfirmed: true })
  enable(control, 'web', [CHARGES])
  t.equal(recordOf(control, 'web/charges')?.isUnconfirmed, true)
})

t.test('an update drops a type on each node in its turn, and not when that turn fails', async t => {
  const control = cluster()
  const both = { ...USAGE, events: ['load', 'old'] }
  enable(control, 'web', [both])
  const consumes = [{ ...USAGE, events: ['load', 'new'] }]
  apply(control, 'role-update-begun', { ...enabling('web', { holders: 0, from: 2, consumes }), drops: ['usage'] })
  const report = (member: string, problem: string) =>
    apply(control, 'role-update-reported', { role: 'web', member: nodeId(member), revision: 3, problem })
  report('a', '')
  report('b', 'it fails')
  t.strictSame(
    [a, b].map(node => recordOf(control, 'web/usage', node)?.owed),
    [undefined, ['new']]
  )
})

t.test('a consumer that returns beside a reader of its type is in doubt, unless it was split off by name', async t => {
  for (const formerly of [undefined, 'web/usage']) {
    const control = cluster()
    const sibling = { ...CHARGES, formerly }
    for (const consumes of [[USAGE, sibling], [USAGE], [USAGE, sibling]]) enable(control, 'web', consumes)
    const [{ id = '', doubt = undefined } = {}] = recordOf(control, 'web/charges')?.succession?.from ?? []
    t.strictSame([id, doubt?.sibling], formerly ? ['web/usage/a', undefined] : ['web/charges/a', 'usage'])
  }
})

t.test('a part that was split off does not take over its sibling when that is renamed', async t => {
  const control = cluster()
  const part = { ...CHARGES, formerly: 'web/usage' }
  enable(control, 'web', [USAGE, part])
  takeOver(control, 'web', 'charges')
  enable(control, 'web', [{ ...USAGE, name: 'totals' }, part])
  t.strictSame(
    [predecessorsOf(control, 'web/totals'), predecessorsOf(control, 'web/charges')],
    [['web/usage'], undefined]
  )
})

t.test('a consumer remembers its latest skips, and the entry of the last one that it has forgotten', async t => {
  const control = cluster()
  for (let target = 1; target <= 258; target++) skip(control, target)
  const { skipped = [], barrier } = recordOf(control, 'web/usage') ?? {}
  t.strictSame([skipped.length, skipped[0], barrier], [256, 3, 2])
})

t.test('a consumer that 0.1.8 has renamed gets its work back from the new name', async t => {
  const control = eventCluster()
  apply(control, 'upgrade-finished', { release: '0.1.8' })
  for (const consumes of [[USAGE], [CHARGES]]) enable(control, 'web', consumes)
  t.equal(predecessorsOf(control, 'web/charges'), undefined)
  apply(control, 'upgrade-finished', { release: '0.1.9' })
  enable(control, 'web', [USAGE])
  t.strictSame(predecessorsOf(control, 'web/usage'), ['web/charges'])
})
