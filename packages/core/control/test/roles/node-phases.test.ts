/** The setup and the teardown of a member: which roles it holds in each phase, and what its removal leaves behind. */
import { epoch, nodeId } from '@hivemind/base'
import t from 'tap'
import {
  awaitedRoles,
  type Control,
  type EntryBodies,
  exportState,
  fenceOf,
  importState,
  isInService,
  resourcesOfKind,
  TEARDOWN_KIND,
  teardownFailures,
  withNodeEvents,
  writingFenceOf
} from '../../src/index.ts'
import { apply, asking, claimOf, enabling, founded, token } from '../fixtures/entries.ts'

const a = nodeId('a')
const b = nodeId('b')

type Fields = Partial<EntryBodies['role-enabled']>
const enable = (control: Control, role: string, fields: Fields = {}) =>
  apply(control, 'role-enabled', enabling(role, { holders: 0, ...fields }))

/** A founder with the role `web`, and with these preparing roles. */
function clusterWith(preparing: Readonly<Record<string, Fields>>): Control {
  const control = founded()
  enable(control, 'web')
  for (const [role, fields] of Object.entries(preparing)) enable(control, role, { prepares: true, ...fields })
  return control
}

function join(control: Control, id = 'b', over: Partial<EntryBodies['join-requested']> = {}): void {
  apply(control, 'join-requested', { ...asking(`r-${id}`, id), ...over })
  apply(control, 'join-approved', { request: `r-${id}`, by: 'operator' })
}

const held = (control: Control, id = b): string[] =>
  [...control.roles.keys()].filter(role => fenceOf(control, role, id) !== null).sort()
const prepare = (control: Control, role: string, since = control.members.get(b)?.setup?.index) =>
  apply(control, 'member-prepared', { member: b, role, since: since as never }).error?.code
const report = (control: Control, failed: readonly string[], since = control.members.get(b)?.departure?.index) =>
  apply(control, 'member-torn-down', { member: b, failed, since: since as never }).error?.code
const unfinished = (control: Control): unknown[] =>
  resourcesOfKind(control, TEARDOWN_KIND).map(({ definition }) => definition['roles'])
const fail = (control: Control) =>
  apply(control, 'member-failed', {
    member: b,
    incarnation: 0,
    observers: 1,
    accusers: [{ id: a, missed: 3, denied: 0, silentTicks: 9, connected: false }]
  })

t.test('a new member holds only the preparing roles until each has been ready', async t => {
  const control = clusterWith({ disks: {}, firewall: {}, elsewhere: { selector: 'zone=ams' } })
  join(control)
  t.strictSame(held(control), ['disks', 'firewall'])
  t.strictSame(held(control, a), ['disks', 'firewall', 'web'], 'the founder was there before them')
  t.equal(prepare(control, 'elsewhere'), 'HIVE_MEMBER_PHASE')
  prepare(control, 'firewall')
  t.strictSame([held(control), awaitedRoles(control, control.members.get(b))], [['disks', 'firewall'], ['disks']])
  t.notOk('code' in importState(JSON.parse(JSON.stringify(exportState(control)))), 'a snapshot keeps the setup')
  prepare(control, 'disks')
  t.strictSame(held(control), ['disks', 'firewall', 'web'])
  enable(control, 'later', { prepares: true })
  t.ok(isInService(control, b), 'a later role takes no member out of service')
})

const FREEING: Readonly<Record<string, (control: Control) => unknown>> = {
  'is disabled': control => apply(control, 'role-disabled', { role: 'firewall', from: 1 }),
  'is limited to other nodes': control => enable(control, 'firewall', { prepares: true, from: 1, members: [a] }),
  'no longer prepares': control => enable(control, 'firewall', { from: 1 }),
  'no longer selects it': control => apply(control, 'member-tagged', { member: b, put: { bare: '' }, drop: [] })
}
for (const [title, change] of Object.entries(FREEING))
  t.test(`a member is freed when its preparing role ${title}`, async t => {
    const control = clusterWith({ firewall: { selector: '!bare' } })
    join(control)
    t.notOk(isInService(control, b))
    change(control)
    t.ok(isInService(control, b))
  })

t.test('only a role for every node can prepare', async t =>
  t.equal(enable(founded(), 'one', { prepares: true, holders: 1 }).error?.code, 'HIVE_FACT_MALFORMED')
)

t.test('a successor waits for the preparing roles that named the member which it replaces', async t => {
  const control = clusterWith({})
  join(control)
  enable(control, 'firewall', { prepares: true, members: [a, b] })
  fail(control)
  join(control, 'n', { claim: claimOf('n', 'b'), replaces: true })
  enable(control, 'other')
  t.strictSame([held(control, nodeId('n')), unfinished(control)], [[], [['firewall']]])
  enable(control, 'firewall', { prepares: true, from: 1, members: [a, nodeId('n')] })
  t.strictSame(held(control, nodeId('n')), ['firewall'])
  enable(control, 'firewall', { prepares: true, from: 2, members: [a] })
  t.ok(isInService(control, nodeId('n')))
})

t.test('a leaving member holds no role but may write, and is set up again when its drain ends', async t => {
  const control = clusterWith({ firewall: {} })
  join(control)
  const first = control.members.get(b)?.setup?.index
  prepare(control, 'firewall')
  apply(control, 'member-leaving', { member: b })
  t.strictSame(held(control), [])
  t.equal(writingFenceOf(control, 'web', b), control.roles.get('web')?.changedIndex)
  apply(control, 'member-drained', { member: b, draining: false })
  t.equal(prepare(control, 'firewall', first), 'HIVE_MEMBER_PHASE', 'a report from before the teardown is void')
  t.strictSame([held(control), writingFenceOf(control, 'web', b)], [['firewall'], null])
})

t.test('a report counts only for the latest attempt at a teardown', async t => {
  const control = clusterWith({ firewall: {} })
  join(control)
  const { index: first } = apply(control, 'member-leaving', { member: b })
  report(control, ['web'])
  t.strictSame(teardownFailures(control.members.get(b)), ['web'])
  apply(control, 'member-leaving', { member: b })
  t.equal(report(control, [], first), 'HIVE_MEMBER_PHASE')
  t.equal(teardownFailures(control.members.get(b)), null)
})

const REMOVALS: ReadonlyArray<readonly [title: string, failed: readonly string[] | null, left: readonly unknown[]]> = [
  ['without a report', null, [['firewall']]],
  ['after a failure', ['web'], [['web']]],
  ['after a complete teardown', [], []]
]
for (const [title, failed, left] of REMOVALS)
  t.test(`a removal ${title} records what is not torn down`, async t => {
    const control = clusterWith({ firewall: {} })
    join(control)
    apply(control, 'member-leaving', { member: b })
    if (failed !== null) report(control, failed)
    apply(control, 'member-removed', { member: b })
    t.strictSame(unfinished(control), left)
    t.notOk('code' in importState(JSON.parse(JSON.stringify(exportState(control)))))
  })

for (const [how, left] of [['recovery', [['firewall']]] as const, ['restore', []] as const])
  t.test(`the survivor of a ${how} counts as prepared`, async t => {
    const control = clusterWith({ firewall: {} })
    join(control)
    const plan = '0'.repeat(64)
    const body = { how, plan, from: epoch(1), lineage: 1, survivor: claimOf('b'), voters: [b], lost: [a] }
    apply(control, 'cluster-recovered', body)
    t.strictSame([held(control), unfinished(control)], [['firewall', 'web'], left])
  })

t.test('the events about a node have its addresses and tags', async t => {
  const control = founded()
  apply(control, 'upgrade-finished', { release: '0.1.7' })
  apply(control, 'member-moved', { member: a, boot: 1, addresses: [], version: '0.1.9', signature: '00' })
  apply(control, 'token-created', token('t1', { tags: { zone: 'ams' } }))
  apply(control, 'join-requested', { ...asking('r1', 'b', 't1'), claim: { ...claimOf('b'), version: '0.1.9' } })
  const approval = { request: 'r1', by: 'token' } as const
  const node = { id: b, name: 'b', addresses: ['b.example:7400'], tags: { zone: 'ams' } }
  const eventsOf = (type: string, body: object): unknown => Object(withNodeEvents(control, { type, body }).body).nodes
  t.strictSame(eventsOf('join-approved', approval), [{ type: 'node:joined', ...node }])
  apply(control, 'join-approved', approval)
  t.strictSame(eventsOf('member-removed', { member: b }), [{ type: 'node:left', ...node }])
})
