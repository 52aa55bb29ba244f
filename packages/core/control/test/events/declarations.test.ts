/** Goal: a declared type has one owner, only gets wider, and keeps wrong authors and payloads out of the log. */
import type { EventAuthor } from '@hivemind/base'
import t from 'tap'
import {
  type Control,
  checkWriter,
  consumerAt,
  type EventTypeSpec,
  exportState,
  importState,
  isTooOld,
  mayHold,
  precheck,
  type Role
} from '../../src/index.ts'
import { apply, claimOf, draftOf, enabling } from '../fixtures/entries.ts'
import { a, b, declare, eventCluster, loadBy, upgrade } from '../fixtures/event-cluster.ts'

const load = (properties = {}, more = {}): EventTypeSpec => ({
  type: 'load',
  schema: { type: 'object', properties, ...more }
})
const errorFor = (control: Control, body: object, writer = a, type = 'event-appended') =>
  checkWriter(control, writer, draftOf(type, { event: 'load', payload: {}, ...body }))

t.test('a wrong payload is refused by its field, and unknown fields and types are accepted', async t => {
  const control = eventCluster()
  declare(control, 'web', [load({ cpu: { type: 'integer' } }, { required: ['cpu'] })])
  t.equal(errorFor(control, { payload: { cpu: '1' } })?.message, 'payload.cpu of load is "1", expected a whole number')
  t.equal(errorFor(control, loadBy(control, 'web'), a, 'role-wrote')?.code, 'HIVE_EVENT_INVALID')
  t.equal(errorFor(control, { payload: { cpu: 1, more: null } }, b), null)
  t.equal(errorFor(control, { event: 'other', payload: 5 }, b), null)
})

const AUTHORS: ReadonlyArray<[EventAuthor | undefined, string]> = [
  [undefined, 'admin operator unstated member owner listing wildcard'],
  ['operator', 'admin operator owner'],
  ['admin', 'admin owner'],
  ['role', 'owner listing']
]

t.test('each restriction admits only its authors, whatever members may write', async t => {
  for (const [needs, expected] of AUTHORS) {
    for (const value of ['own', 'all']) {
      const control = eventCluster()
      t.equal(apply(control, 'setting-changed', { key: 'members.write', value }).error, null)
      declare(control, 'owner', [{ ...load(), needs }])
      declare(control, 'listing', [])
      declare(control, 'wildcard', [], { proposes: { events: ['*'], resources: [], keys: [] } })
      const ofRole = (role: string) => errorFor(control, loadBy(control, role), a, 'role-wrote')
      const errors = {
        admin: errorFor(control, { permission: 'admin' }),
        operator: errorFor(control, { permission: 'operator' }),
        unstated: errorFor(control, {}),
        member: errorFor(control, { permission: 'admin' }, b),
        owner: ofRole('owner'),
        listing: ofRole('listing'),
        wildcard: ofRole('wildcard')
      }
      t.equal(
        Object.entries(errors)
          .flatMap(([who, error]) => (error ? [] : who))
          .join(' '),
        expected
      )
    }
  }
})

t.test('the elected owner of an admin-only type gets to a plain node only if an admin chooses that', async t => {
  const control = eventCluster()
  for (const members of [[], [b]]) {
    declare(control, 'web', [{ ...load(), needs: 'admin' }], { holders: 1, members })
    t.equal(mayHold(control, control.roles.get('web') as Role, b), members.length > 0)
  }
})

t.test('a new version must accept what the previous one did', async t => {
  const int = { type: 'integer' }
  const text = { type: 'string' }
  for (const [before, after, flaw] of [
    [int, { type: 'number' }],
    [{ ...int, maximum: 5 }, int],
    [
      { ...text, enum: ['a'] },
      { ...text, enum: ['a', 'b'] }
    ],
    [{ type: 'object' }, { type: 'object', properties: { y: int } }],
    [{ type: 'object' }, { type: 'object', properties: { y: int }, required: ['y'] }, '.y becomes required'],
    [{ type: 'number' }, int, ' changes from number to integer'],
    [int, { ...int, minimum: 0 }, ' gets a minimum of 0'],
    [{ ...text, maxLength: 9 }, { ...text, maxLength: 8 }, ' gets a maxLength of 8'],
    [text, { ...text, enum: ['a'] }, ' accepts only certain values'],
    [{ ...text, enum: ['a', 'b'] }, { ...text, enum: ['a'] }, ' no longer accepts "b"'],
    [{ type: 'array' }, { type: 'array', items: int }, ' restricts its items'],
    [{ type: 'array', items: text }, { type: 'array', items: int }, '[] changes from string to integer']
  ]) {
    const control = eventCluster()
    declare(control, 'web', [load({ x: before })])
    t.equal(declare(control, 'web', [load({ x: after })]).error?.message.split('payload.x')[1], flaw)
  }
})

t.test('a rollback keeps the wider schema, and a dropped field keeps its type', async t => {
  const control = eventCluster()
  for (const type of ['integer', 'number', 'integer'])
    t.equal(declare(control, 'web', [load({ x: { type } })]).error, null)
  t.equal(errorFor(control, { payload: { x: 0.5 } }), null)
  t.equal(declare(control, 'web', [load()]).error, null)
  t.equal(declare(control, 'web', [load({ x: { type: 'string' } })]).error?.code, 'HIVE_EVENT_TYPE_NARROWED')
})

t.test('a restriction counts from the entry that has last made it stricter', async t => {
  const control = eventCluster()
  const first = control.appliedIndex
  const since = (['operator', 'operator', 'admin', 'operator', 'role'] as const).map(needs => {
    declare(control, 'web', [{ ...load(), needs }])
    return Number(control.eventTypes.get('load')?.restriction?.sinceIndex) - first
  })
  t.strictSame(since, [1, 1, 3, 1, 5])
})

t.test('an aborted update brings the restriction back', async t => {
  const control = eventCluster()
  declare(control, 'web', [{ ...load(), needs: 'admin' }])
  apply(
    control,
    'role-update-begun',
    enabling('web', { holders: 0, from: 1, events: { declares: [load()], imports: [] } })
  )
  t.equal(errorFor(control, {}, b), null)
  apply(control, 'role-update-decided', { role: 'web', revision: 2, go: false })
  t.equal(errorFor(control, {}, b)?.code, 'HIVE_EVENT_FORBIDDEN')
})

t.test('a declaration outlasts its role and a snapshot, until an admin removes it', async t => {
  const before = eventCluster()
  declare(before, 'web', [{ ...load(), needs: 'admin' }])
  t.equal(apply(before, 'event-type-removed', { type: 'load' }).error?.code, 'HIVE_EVENT_TYPE_IN_USE')
  apply(before, 'role-disabled', { role: 'web', from: 1 })
  const control = importState(exportState(before)) as Control
  t.equal(errorFor(control, {}, b)?.code, 'HIVE_EVENT_FORBIDDEN')
  t.equal(declare(control, 'other', [load()]).error?.code, 'HIVE_EVENT_TYPE_TAKEN')
  apply(control, 'event-type-removed', { type: 'load' })
  t.equal(declare(control, 'other', [load()]).error, null)
})

const RESTRICTED: EventTypeSpec = { ...load({ x: { type: 'integer' } }), needs: 'operator' }
const TAKEOVERS: ReadonlyArray<readonly [string, EventTypeSpec, RegExp?]> = [
  ['the same declaration', RESTRICTED],
  ['a wider schema', { ...RESTRICTED, ...load({ x: { type: 'number' } }) }],
  ['a narrower schema', { ...RESTRICTED, ...load({ x: { type: 'string' } }) }, /another schema: payload\.x changes/],
  ['a stricter restriction', { ...RESTRICTED, needs: 'admin' }, /declared with needs: 'operator'$/],
  ['no restriction', { ...RESTRICTED, needs: undefined }, /declared with needs: 'operator'$/]
]

/** The `web` role has declared the type, and is disabled. */
function abandoned(...upgraded: ReadonlyArray<typeof a>): Control {
  const control = eventCluster()
  upgrade(control, ...upgraded)
  declare(control, 'web', [RESTRICTED])
  apply(control, 'role-disabled', { role: 'web', from: 1 })
  return control
}

t.test('a role takes over the type of a disabled one, if it keeps the restriction and accepts its events', async t => {
  for (const [name, spec, message] of TAKEOVERS) {
    const control = abandoned(a, b)
    const before = control.eventTypes.get('load')
    const { error } = declare(control, 'shop', [spec])
    const after = control.eventTypes.get('load')
    t.strictSame(
      [error?.code, after?.role, isTooOld(control, '0.1.7')],
      message === undefined ? [undefined, 'shop', true] : ['HIVE_EVENT_TYPE_TAKEN', 'web', false],
      name
    )
    if (message !== undefined) t.match(error?.message, message, name)
    t.strictSame([after?.restriction, after?.declaredIndex], [before?.restriction, before?.declaredIndex], name)
  }
})

t.test('the former owner gets its type back only when the present one is disabled', async t => {
  const control = abandoned(a, b)
  const before = control.eventTypes.get('load')
  declare(control, 'shop', [RESTRICTED])
  t.equal(declare(control, 'web', [RESTRICTED]).error?.code, 'HIVE_EVENT_TYPE_TAKEN')
  apply(control, 'role-disabled', { role: 'shop', from: 1 })
  t.equal(declare(control, 'web', [RESTRICTED]).error, null)
  t.strictSame(control.eventTypes.get('load'), before)
})

t.test('a kind that both roles define goes with the type, so that the new owner can change it', async t => {
  const control = eventCluster()
  upgrade(control, a, b)
  const defining = (properties = {}) => ({ kinds: [{ kind: 'customer', schema: load(properties).schema }] })
  declare(control, 'web', [RESTRICTED], defining())
  apply(control, 'role-disabled', { role: 'web', from: 1 })
  declare(control, 'shop', [RESTRICTED], defining())
  t.equal(apply(control, 'kind-removed', { kind: 'customer', from: 1 }).error?.code, 'HIVE_KIND_OF_ROLE')
  t.equal(declare(control, 'shop', [RESTRICTED], defining({ plan: { type: 'string' } })).error, null)
})

t.test('beside a member of 0.1.7, a takeover is not written, and is refused if it is in the log', async t => {
  const control = abandoned(a)
  const body = enabling('shop', { events: { declares: [RESTRICTED], imports: [] } })
  t.equal(precheck(control, draftOf('role-enabled', body))?.code, 'HIVE_UPGRADE_PENDING')
  t.equal(apply(control, 'role-enabled', body).error?.code, 'HIVE_EVENT_TYPE_TAKEN')
  t.equal(declare(control, 'web', [RESTRICTED]).error, null)
  t.notOk(isTooOld(control, '0.1.7'), 'the return of the owner is no takeover')
})

t.test('after a takeover, the consumer of the former owner waits when it returns', async t => {
  const consumerOf = (name: string) => ({ name, events: ['load'], from: 'now', resumes: false }) as const
  for (const holders of [0, 1]) {
    for (const isFinished of [false, true]) {
      const control = eventCluster()
      upgrade(control, a, b)
      if (isFinished) apply(control, 'upgrade-finished', { release: '0.1.8' })
      for (const role of ['web', 'shop']) {
        declare(control, role, [RESTRICTED], { holders, consumes: [consumerOf('sums'), consumerOf('mails')] })
        apply(control, 'role-disabled', { role, from: 1 })
      }
      const restored = importState(exportState(control)) as Control
      declare(restored, 'web', [RESTRICTED], { holders, consumes: [consumerOf('sums')] })
      const { isWaiting, successors } = consumerAt(restored, { id: 'web', holders }, 'sums', b)?.retirement ?? {}
      t.strictSame({ isWaiting, successors }, { isWaiting: true, successors: ['shop/sums'] })
    }
  }
})

t.test('the leader refuses the name of an entry, and any declaration beside an earlier release', async t => {
  const declaring = (type: string) =>
    draftOf('role-enabled', enabling('web', { events: { declares: [{ ...load(), type }], imports: [] } }))
  t.match(precheck(eventCluster(), declaring('token-created'))?.message, /cluster's own entries/)
  t.equal(
    precheck(eventCluster({ ...claimOf('b'), version: '0.1.6' }), declaring('load'))?.code,
    'HIVE_UPGRADE_PENDING'
  )
})

t.test('a role for the SDK of 0.1.8 waits until no member runs 0.1.7', async t => {
  const draft = draftOf('role-enabled', enabling('web', { sdk: '0.1.8' }))
  t.equal(precheck(eventCluster(), draft)?.code, 'HIVE_UPGRADE_PENDING')
})

t.test(
  'a plain node that holds a role when an update restricts its type can append none, and loses the role',
  async t => {
    const control = eventCluster()
    const { index: after } = declare(control, 'web', [load()], { holders: 1 })
    apply(control, 'role-granted', { role: 'web', member: b, replaces: '', after })
    const events = { declares: [{ ...load(), needs: 'admin' as const }], imports: [] }
    apply(control, 'role-update-begun', enabling('web', { from: 1, events }))
    t.equal(errorFor(control, loadBy(control, 'web', b), b, 'role-wrote')?.code, 'HIVE_EVENT_FORBIDDEN')
    t.equal(mayHold(control, control.roles.get('web') as Role, b), false)
  }
)

t.test('a number that JSON cannot store is refused, with its path', async t => {
  const control = eventCluster()
  declare(control, 'web', [load({ cpus: { type: 'array', items: load({ use: { type: 'number' } }).schema } })])
  t.match(
    errorFor(control, { payload: { cpus: [{}, { use: Infinity }] } })?.message,
    /^payload\.cpus\[1\]\.use of load/
  )
})

t.test('only its owner appends the type of a shipped role, even before it is declared', async t => {
  const event = 'hivemind.ssh-usage'
  const control = eventCluster()
  for (const role of ['accounts', 'forger'])
    declare(control, role, [], { proposes: { events: [event], resources: [], keys: [] } })
  const fact = { type: 'event-appended', body: { event, payload: {} } }
  const ofRole = (role: string) => errorFor(control, { ...loadBy(control, role), fact }, a, 'role-wrote')?.code
  t.strictSame(
    [errorFor(control, { event, permission: 'admin' })?.code, ofRole('forger'), ofRole('accounts')],
    ['HIVE_EVENT_FORBIDDEN', 'HIVE_EVENT_FORBIDDEN', undefined]
  )
})

t.test('the setting of the usage events waits for release 0.1.8, and their declaration does not', async t => {
  const errorWith = (config: Role['config'], performs = ['accounts.usage-events/1']) =>
    precheck(eventCluster(), draftOf('role-enabled', enabling('accounts', { performs, config })))?.code
  t.equal(errorWith({ usageEvents: '1h' }), 'HIVE_UPGRADE_PENDING')
  t.equal(errorWith({}), undefined)
  t.equal(errorWith({ usageEvents: '1h' }, []), undefined, "a team's role may have a setting of that name")
})
