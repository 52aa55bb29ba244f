/**
 * Goal: neither the work nor the message for a value grows with the size of its schema. Method: the schemas count how
 * often their lists and fields are read.
 */
import t from 'tap'
import { conform, mismatchIn } from '../../src/registry/schema.ts'
import type { Schema } from '../../src/state.ts'
import { apply, founded } from '../fixtures/entries.ts'

const numbers = (count: number): number[] => Array.from({ length: count }, (_, at) => at)
const fields = (count: number, field: object) => Object.fromEntries(numbers(count).map(at => [`f${at}`, field]))
const listOf = (items: object, more = {}) =>
  ({ type: 'object', properties: { list: { type: 'array', items, ...more } } }) as Schema
const empty = (count: number): object[] => numbers(count).map(() => ({}))

function createWith(schema: object, definition: object) {
  const control = founded()
  const defined = apply(control, 'kind-defined', { kind: 'box', schema: schema as never, from: 0 })
  const body = { id: 'R1', kind: 'box', name: 'one', tags: {}, parent: '', keys: [], definition: definition as never }
  return { control, error: defined.error ?? apply(control, 'resource-created', body).error }
}

t.test('the items of a list do not each read all of their schema', async t => {
  const SIZE = 500
  let reads = 0
  const counted = <Part extends object>(part: Part): Part =>
    new Proxy(part, {
      get(target, key) {
        reads++
        return Reflect.get(target, key)
      }
    })
  const a = { type: 'integer' }
  const cases = {
    enum: [{ type: 'integer', enum: counted(numbers(SIZE)) }, SIZE - 1],
    required: [{ type: 'object', properties: { a }, required: counted(Array(SIZE).fill('a')) }, { a: 1 }],
    properties: [{ type: 'object', properties: counted(fields(SIZE, a)) }, {}]
  } as const
  for (const [name, [items, item]] of Object.entries(cases)) {
    const value = { list: Array(SIZE).fill(item) }
    reads = 0
    t.equal(mismatchIn(listOf(items), value, 'payload'), null)
    t.strictSame(conform(listOf(items), value), { definition: value, claims: [] })
    t.ok(reads < 20 * SIZE, `${name} was read ${reads} times`)
  }
})

t.test('a message lists only the first values and fields of a large schema', async t => {
  const { error } = createWith(listOf({ type: 'integer', enum: numbers(2_000) }), { list: [-1] })
  t.equal(
    error?.message,
    `definition.list[0] of box/one is -1, expected ${numbers(36).join(' or ')} or ... (1964 more)`
  )
  const closed = { type: 'object', additionalProperties: false, properties: fields(500, { type: 'string' }) }
  t.match(
    createWith(closed, { ['x'.repeat(10_000)]: 1 }).error?.message,
    /^definition\.x{100} of box\/one is 1, expected one of the fields f0, f1, .* f42, \.\.\. \(457 more\)$/
  )
})

/** An empty object would get four million values from its defaults. */
const MULTIPLYING = listOf(listOf({ type: 'object' }, { default: empty(2_000) }), { default: empty(2_000) })

t.test('defaults stop being filled in when a definition is too large', async t => {
  t.ok(conform(MULTIPLYING, {}) === 'too-large')
  t.match(createWith(MULTIPLYING, {}).error, {
    code: 'HIVE_RESOURCE_DEFINITION',
    message: /too large with its defaults/
  })
  t.equal(createWith(MULTIPLYING, { list: [] }).error, null)
})

t.test('defaults may fill a definition to its last byte', async t => {
  const text = (length: number) => ({
    type: 'object',
    properties: { t: { type: 'string', default: 'x'.repeat(length) } }
  })
  t.equal(createWith(listOf(text(8_178)), { list: empty(2) }).error, null)
  t.equal(createWith(listOf(text(8_179)), { list: empty(2) }).error?.code, 'HIVE_RESOURCE_DEFINITION')
})

t.test('a new schema accepts a resource that its defaults would make too large', async t => {
  const { control } = createWith({ type: 'object' }, {})
  t.equal(apply(control, 'kind-defined', { kind: 'box', schema: MULTIPLYING as never, from: 1 }).error, null)
})

t.test('keys are claimed in the order of the schema', async t => {
  const properties = { b: { type: 'integer', key: 'port' }, a: { type: 'integer', key: 'port' } }
  const { control } = createWith({ type: 'object', properties }, { a: 1, b: 2 })
  t.strictSame(control.resources.get('R1')?.claims, ['port-2', 'port-1'])
})
