/** Goal: only a new type refuses unknown fields, and no version of it is refused for that. Method: the real log. */
import { type Control, checkDeclaredEvent } from '@hivemind/control'
import t from 'tap'
import { withClosedEvents } from '../../../src/roles/code/closed-events.ts'
import { declare, NODE, newCluster } from './shop-cluster.ts'

type Schema = Record<string, unknown>

const TEXT = { type: 'string' }
const object = (properties: Schema): Schema => ({ type: 'object', properties })
const loose = (properties: Schema): Schema => ({ ...object(properties), additionalProperties: true })
const versionOf = (schema: Schema) => ({ events: { declares: [{ type: 'signed-up', schema }], imports: [] } })

const release = (control: Control, schema: Schema): boolean =>
  declare(control, withClosedEvents(control, versionOf(schema)).events.declares)

const errorFor = (control: Control, payload: unknown): string | undefined =>
  checkDeclaredEvent(control, NODE, { type: 'event-appended', body: { event: 'signed-up', payload } })?.message

t.test('a new type refuses unknown fields at each level, except in open objects', t => {
  const control = newCluster()
  const people = { type: 'array', items: object({ name: TEXT }) }
  t.ok(release(control, object({ people, extra: loose({}), map: { type: 'object' } })))
  t.equal(errorFor(control, { password: 'hunter2' }), 'payload.password is not a field of signed-up')
  t.equal(errorFor(control, { people: [{ pin: 1 }] }), 'payload.people[0].pin is not a field of signed-up')
  t.equal(errorFor(control, { people: [{ name: 'ada' }], extra: { a: 1 }, map: { b: 2 } }), undefined)
  t.end()
})

t.test('a field of any version stays allowed after it is dropped or rolled back', t => {
  const control = newCluster()
  for (const fields of [{ a: TEXT }, { b: TEXT }, { a: TEXT }]) t.ok(release(control, object(fields)))
  t.equal(errorFor(control, { a: '', b: '' }), undefined)
  t.equal(errorFor(control, { c: '' }), 'payload.c is not a field of signed-up')
  t.end()
})

t.test('an object that was open is never closed, and the version before it can come back', t => {
  const control = newCluster()
  const first = object({ a: { type: 'string', maxLength: 5 } })
  for (const schema of [first, loose({ a: TEXT }), first, object({ a: TEXT, b: TEXT })]) t.ok(release(control, schema))
  t.equal(errorFor(control, { c: '' }), undefined)
  t.end()
})

t.test('a type of an earlier release keeps its schema, and stays open in later versions', t => {
  const control = newCluster()
  const earlier = versionOf(object({ a: object({}) }))
  declare(control, earlier.events.declares)
  t.strictSame(withClosedEvents(control, versionOf(object({ a: loose({}) }))), earlier)
  t.ok(release(control, object({ a: object({}), b: object({}) })))
  t.equal(errorFor(control, { a: { x: 1 }, b: { x: 1 }, c: 1 }), undefined)
  t.end()
})
