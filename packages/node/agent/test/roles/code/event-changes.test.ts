/** Goal: a change of a role says what it means for events, and the same change says nothing a second time. */
import { type EventAuthor, index, lossId, nodeId } from '@hivemind/base'
import { type Consumer, type ConsumerSpec, declaredBy, type EventType, type Role } from '@hivemind/control'
import t from 'tap'
import { type NextRole, replayError } from '../../../src/roles/code/consumer-changes.ts'
import { eventLosses, eventWarnings } from '../../../src/roles/code/event-changes.ts'
import { applied, MANIFEST } from '../../http/fixtures/applied.ts'

const VOTER = nodeId('12D3KooWa')
const PLAIN = nodeId('12D3KooWb')
const schema = { type: 'object' } as const

const version = (parts: Partial<NextRole> = {}): NextRole => ({ ...MANIFEST, role: 'shop', members: [], ...parts })
const declaring = (needs?: EventAuthor, parts: Partial<NextRole> = {}): NextRole =>
  version({ events: { declares: [{ type: 'sold', schema, needs }], imports: [] }, ...parts })
const consuming = (parts: Partial<ConsumerSpec> = {}, role = 'shop'): NextRole =>
  version({
    role,
    sdk: '0.1.7',
    consumes: [{ name: 'sales', events: ['sold'], from: 'now', resumes: false, ...parts }]
  })

function clusterWith(enabled: readonly NextRole[]) {
  const base = applied(VOTER)
  const { consumes: _others, ...stored } = base.roles.get('lead') as Role
  const types = enabled.flatMap(one =>
    declaredBy(one).map(
      ({ type, needs }): EventType => ({
        id: type,
        role: one.role,
        schema,
        versions: [],
        declaredIndex: index(1),
        ...(needs && { restriction: { needs, sinceIndex: index(1) } })
      })
    )
  )
  return {
    ...base,
    voters: [VOTER],
    eventTypes: new Map(types.map(one => [one.id, one])),
    roles: new Map(enabled.map(one => [one.role, { ...stored, ...one, id: one.role }]))
  }
}

const withSchema = (more: object): NextRole =>
  version({ events: { declares: [{ type: 'sold', schema: { ...schema, ...more } }], imports: [] } })

const STORE = { resumes: true, rechecks: true, startsEmpty: true } as const
const importing = version({ role: 'bill', events: { declares: [], imports: ['sold'] } })
const producing = version({ role: 'till', proposes: { ...MANIFEST.proposes, events: ['sold'] } })

const CASES: Readonly<Record<string, readonly [NextRole[], NextRole, ...RegExp[]]>> = {
  'an entry about nodes': [[], consuming({ events: ['member-removed'] }), /use NODE_LEFT from/],
  'another entry': [[], consuming({ events: ['resource-created'] }), /use "watches"/],
  'an undeclared import': [[], importing, /^uses sold, which no role has declared/],
  'an undeclared consumed type': [[], consuming(), /^uses sold, which no role has declared.* list it in .*"events"/],
  'a type that is imported and consumed': [[], { ...importing, ...consuming() }, /^uses sold/],
  'a consumed type of another role': [[declaring()], consuming({}, 'bill')],
  'a consumed type of its own': [[], declaring(undefined, consuming())],
  'events about nodes': [[], consuming({ events: ['node:joined', 'node:left'] })],
  'a declared import': [[declaring()], importing],
  'a type in use': [[consuming({}, 'bill')], declaring(), /^declares sold, which other roles use: bill$/],
  'an excluded producer': [[producing], declaring('admin'), /till cannot append it/],
  'a stricter type': [
    [declaring('operator'), consuming({}, 'bill')],
    declaring('admin'),
    /^changes sold/,
    /consumer of bill still has/
  ],
  'a stricter type without consumers': [[declaring()], declaring('admin')],
  'an owner on every node': [[], declaring('admin', { holders: 0 }), /^lets root on every node append/],
  'an owner on tagged nodes': [[], declaring('admin', { selector: 'db' }), /^lets root on every node with db /],
  'an owner on a plain node': [[], declaring('operator', { members: [VOTER, PLAIN] }), /^lets root on b append/],
  'an owner on fewer nodes': [[declaring('admin', { holders: 0 })], declaring('admin', { members: [PLAIN] })],
  'a type for roles on every node': [[], declaring('role', { holders: 0 })],
  'a new field': [[declaring()], withSchema({ properties: { z: { type: 'integer' } } }), /^adds payload\.z to sold/],
  'an earlier schema': [[declaring()], withSchema({ required: ['z'] }), /^keeps the wider schema/],
  'a gained type': [
    [consuming()],
    consuming({ events: ['sold', 'paid'] }),
    /^uses paid/,
    /^adds paid .* role seek shop sales/
  ]
}

t.test('a change gives its warnings once', async t => {
  for (const [name, [enabled, next, ...expected]] of Object.entries(CASES)) {
    const warnings = eventWarnings(clusterWith(enabled), next)
    t.equal(warnings.length, expected.length, name)
    t.match(warnings, expected, name)
    t.strictSame(eventWarnings(clusterWith([...enabled, next]), next), [], name)
  }
})

t.test('a change that lets more callers append a restricted type is a loss', async t => {
  const cases: ReadonlyArray<readonly [NextRole[], NextRole, ...RegExp[]]> = [
    [[declaring('admin')], declaring('operator'), /^opens:event-type\/sold lets operators append sold.* to admins$/],
    [[declaring('role')], declaring(), /^opens:event-type\/sold lets every node and operator append sold/],
    [[declaring('admin')], declaring('admin', { members: [PLAIN] }), /^opens:event-type\/sold lets root on b append/],
    [[], declaring('admin', { members: [PLAIN] })],
    [[declaring()], declaring('admin')]
  ]
  for (const [enabled, next, ...expected] of cases) {
    const losses = eventLosses(clusterWith(enabled), next).map(loss => `${lossId(loss)} ${loss.text}`)
    t.equal(losses.length, expected.length)
    t.match(losses, expected)
    t.strictSame(eventLosses(clusterWith([...enabled, next]), next), [])
  }
})

t.test('an empty store cannot take over a consumer', async t => {
  const errorOf = (present: Partial<ConsumerSpec>, next: Partial<ConsumerSpec>) =>
    replayError(clusterWith([consuming(present)]), consuming(next))
  for (const resumes of [true, false]) t.match(errorOf({ resumes }, STORE), { hint: /initialPosition/ })
  t.ok(errorOf({ resumes: true, rechecks: true }, STORE))
  t.equal(errorOf({}, { ...STORE, startsEmpty: false }), null)
  t.equal(errorOf({}, { ...STORE, name: 'other' }), null)
  t.equal(errorOf(STORE, { ...STORE, name: 'other', from: 'oldest' }), null, 'it continues as a successor')
  t.equal(errorOf(STORE, STORE), null)
})

t.test('a consumer cannot change its holders, or return to a store that it has left', async t => {
  t.match(replayError(clusterWith([consuming(STORE)]), { ...consuming(STORE), holders: 0 })?.message, /every node/)
  const consumers = new Map([['', { role: 'shop', name: 'sales', member: '', hadSdkStore: true } as Consumer]])
  const rolledBack = { ...clusterWith([consuming({ resumes: true })]), consumers }
  t.match(replayError(rolledBack, consuming({ ...STORE, startsEmpty: false }))?.message, /outdated position/)
})
