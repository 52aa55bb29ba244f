/** Goal: entries of the log read as phrases, whatever their payload. Method: a table, and seeded JSON. */
import * as fc from 'fast-check'
import t from 'tap'
import { type Entry, eventOf, headlines, requestersIn } from '../src/model/events.ts'

const NODES = new Map([['ID', 'px-1']])
const DEPLOYER = 'role:hivemind-deployer@a'

const entry = (type: string, payload: unknown, rest: Partial<Entry> = {}): Entry => ({
  index: 1,
  at: null,
  kind: 'decision',
  type,
  payload,
  actor: 'person:ann@a',
  reason: '',
  ...rest
})
const changed = (object: string, definition: object, actor = DEPLOYER): Entry =>
  entry('role-wrote', { fact: { type: 'resource-changed', body: { definition } } }, { object, actor })
const scaled = (actor: string): Entry =>
  entry(
    'fleet-scaled',
    { pool: 'web', change: { create: 0, drain: ['x'] }, reasons: ['idle'] },
    {
      kind: 'event',
      actor
    }
  )

t.test('an entry says what happened to which object, why, and by whom', async t => {
  const failed = { wanted: 3, serving: 2, rollout: { release: 3, failure: { reason: 'it crashed' } } }
  for (const [given, expected] of [
    [entry('member-failed', { member: 'ID' }, { actor: 'leader' }), 'node/px-1|became unreachable||leader'],
    [entry('member-drained', { member: 'ID', draining: true }, { reason: 'fan' }), 'node/px-1|is draining|fan|ann'],
    [entry('event-type-removed', { type: 'a.b' }), '|The declaration of a.b was removed||ann'],
    [entry('setting-changed', { key: 'x' }), '|Setting changed||ann'],
    [changed('hivemind-app/shop', { wanted: 2, serving: 1 }), 'hivemind-app/shop|rolls out release 2||deployer'],
    [changed('hivemind-app/shop', failed), 'hivemind-app/shop|gave up release 3|it crashed|deployer'],
    [changed('user/bob', { suspended: 'quota' }, 'role:accounts@a'), 'user/bob|is suspended|quota|accounts'],
    [entry('resource-changed', {}, { object: 'access-token/t', reason: 'used' }), 'access-token/t|was used||ann'],
    [scaled('role:fleet@a'), 'pool/web|shrinks by 1|idle|fleet']
  ] as const) {
    const { object, text, reason, actor } = eventOf(given, NODES)
    t.equal([object, text, reason, actor].join('|'), expected)
  }
})

t.test('a decision about a join request names the node that has asked', async t => {
  const asked = (name: string, rest = {}): Entry => entry('join-requested', { request: 'j1', claim: { name } }, rest)
  const names = requestersIn([asked('c'), asked('forged', { kind: 'event' })])
  t.match(eventOf(entry('join-approved', { request: 'j1' }), names), { object: 'node/c', text: 'was let in' })
  t.match(eventOf(entry('join-denied', { request: 'j1', message: 'no' }), names), { object: 'node/c', reason: 'no' })
  t.equal(eventOf(entry('join-approved', { request: 'j2' }), names).text, 'Join approved')
})

t.test('an event that a client appends does not pass for a decision', async t => {
  t.match(eventOf(entry('member-failed', { member: 'ID' }, { kind: 'event' }), NODES), { text: 'Event member-failed' })
  t.match(eventOf(scaled('token:ci@a'), NODES), { text: 'Event fleet-scaled' })
})

t.test('any payload gives texts', async t => {
  const types = fc.constantFrom('role-wrote', 'resource-changed', 'member-failed', 'join-requested', 'fleet-scaled')
  const objects = fc.constantFrom('', 'machine/x', 'user/x', 'hivemind-app/x', 'hivemind-release/x')
  const kinds = fc.constantFrom('event', 'decision')
  await fc.assert(
    fc.property(types, objects, kinds, fc.jsonValue(), (type, object, kind, value) => {
      const payload = { member: value, definition: value, fact: value, change: value, reasons: value }
      const event = eventOf(entry(type, payload, { object, kind, actor: 'role:fleet@a' }), NODES)
      return [event.object, event.text, event.reason].every(text => typeof text === 'string')
    }),
    { seed: 1, numRuns: 300 }
  )
  t.pass()
})

t.test('headlines have the steps of a rollout once, and not what carries them out', async t => {
  const events = [
    changed('hivemind-app/shop', { wanted: 2, serving: 2 }),
    changed('vm/shop.web.1.1', {}),
    changed('hivemind-app/shop', { wanted: 2, serving: 1 }),
    changed('hivemind-app/shop', { wanted: 2, serving: 1 }),
    changed('machine/m', { state: 'ready' }, 'role:fleet@a'),
    changed('machine/m', { state: 'booting' }, 'role:fleet@a'),
    changed('route/shop', {}, 'person:ann@a via role:nginx@a')
  ].map(one => eventOf(one, NODES))
  const texts = headlines(events).map(({ text }) => text)
  t.same(texts, ['serves release 2', 'rolls out release 2', 'is ready', 'was changed'])
})
