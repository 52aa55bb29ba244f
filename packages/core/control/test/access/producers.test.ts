/** Goal: the leader gives a producer's token its own types, never one for roles, and a share of the sessions. */
import { clusterId, type EventAuthor, LIMITS } from '@hivemind/base'
import t from 'tap'
import { SHIPPED_EVENT_OWNERS } from '../../src/generated/shipped-protections.ts'
import { type Control, checkDeclaredEvent, precheck, producerSession, start } from '../../src/index.ts'
import { apply, draftOf } from '../fixtures/entries.ts'
import { a, b, claim, declare, eventCluster } from '../fixtures/event-cluster.ts'

const HASH = 'ab'.repeat(32)

const definitionOf = (events: unknown) => ({ hash: HASH, permission: 'producer', owner: '', expiresAt: 1, events })
const creation = (definition: Record<string, unknown>) =>
  ({ id: 'R1', kind: 'access-token', name: 'web', definition, tags: {}, parent: '', keys: [] }) as const
const change = (definition: Record<string, unknown>) =>
  draftOf('resource-changed', { id: 'R1', name: 'web', from: 1, definition, tags: {}, parent: '', keys: [] })

function newCluster(): Control {
  const control = start()
  const founder = { ...claim('a'), version: '0.1.8' }
  apply(control, 'cluster-created', { cluster: clusterId('c1'), name: 'prod', founder })
  return control
}

function withToken(control = newCluster()): Control {
  apply(control, 'resource-created', creation(definitionOf(['paid'])))
  return control
}

const restrict = (control: Control, type: string, needs: EventAuthor) =>
  declare(control, 'shop', [{ type, schema: { type: 'object' }, needs }])

const appendError = (control: Control, event: string, writer = a) =>
  checkDeclaredEvent(control, writer, draftOf('event-appended', { event, payload: {}, producer: 'web' }))?.message

t.test('the token waits until every member runs 0.1.8, and then keeps older releases out', async t => {
  const draft = draftOf('resource-created', creation(definitionOf(['paid'])))
  t.strictSame([precheck(eventCluster(), draft)?.code, precheck(newCluster(), draft)], ['HIVE_UPGRADE_PENDING', null])
  t.strictSame([newCluster().releases.has('0.1.8'), withToken().releases.has('0.1.8')], [false, true])
})

t.test('a token with wrong types or an owner is refused, and no other token becomes a producer', async t => {
  const wrong = [[], ['node:joined'], ['paid.*'], 'paid', undefined].map(definitionOf)
  for (const definition of [...wrong, { ...definitionOf(['paid']), owner: 'ann' }])
    t.equal(precheck(newCluster(), draftOf('resource-created', creation(definition)))?.code, 'HIVE_FACT_MALFORMED')
  const control = newCluster()
  apply(control, 'resource-created', creation({ hash: HASH, permission: 'viewer', owner: '', expiresAt: 1 }))
  t.match(precheck(control, change(definitionOf(['paid'])))?.message, /cannot become a producer/)
})

t.test('the latest declaration decides whether a producer may append its type', async t => {
  const control = withToken()
  const errors = (['operator', 'role', 'admin'] as const).map(needs => {
    restrict(control, 'paid', needs)
    return appendError(control, 'paid')
  })
  t.strictSame(errors, [
    undefined,
    'paid may be appended only by a role, and this event comes from a client',
    undefined
  ])
  t.match(appendError(control, 'paid', b), /does not vote/)
})

t.test('the leader refuses a foreign type, and the events of a revoked token', async t => {
  const control = withToken()
  t.equal(appendError(control, 'refunded'), 'the token web was revoked, or may not append refunded')
  apply(control, 'resource-removed', { id: 'R1', from: 1 })
  t.equal(appendError(control, 'paid'), 'the token web was revoked, or may not append paid')
})

t.test('a token gets no type that is reserved for roles, but can still be changed if it has one', async t => {
  const control = withToken()
  restrict(control, 'paid', 'role')
  restrict(control, 'billed', 'role')
  t.equal(precheck(control, change({ ...definitionOf(['paid']), usedOn: '2027-01-04' })), null)
  for (const type of ['billed', ...SHIPPED_EVENT_OWNERS.keys()])
    t.equal(precheck(control, change(definitionOf(['paid', type])))?.code, 'HIVE_EVENT_FORBIDDEN', type)
})

t.test('a producer with many sessions displaces only its own', async t => {
  const control = withToken()
  const append = (session: string) =>
    apply(control, 'event-appended', { event: 'paid', payload: {} }, { session, sequence: 1 })
  const others = ['client', producerSession('cd'.repeat(32), '0')]
  const own = Array.from({ length: LIMITS.producerSessionsMax + 2 }, (_, at) => producerSession(HASH, String(at)))
  for (const session of [...others, ...own]) append(session)
  t.strictSame([...control.sessions.keys()], [...others, ...own.slice(2)])
})
