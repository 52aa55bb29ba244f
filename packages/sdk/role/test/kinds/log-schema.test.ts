/** The schema that the log gets for a kind from `defineKind`, and the checks that are refused instead. */
import t from 'tap'
import * as z from 'zod'
import { defineKind, defineRole } from '../../src/index.ts'

const roleWith = (kinds: unknown) =>
  defineRole({
    name: 'sites',
    version: '1.0.0',
    holders: 'every',
    config: z.object({}),
    select: () => null,
    reconcile() {},
    kinds: kinds as []
  })
const schemaOf = (field: z.ZodType): unknown => roleWith([defineKind('site', { field })]).manifest.kinds[0]?.schema

t.test('each check of a field reaches the log', async t => {
  const closed = { type: 'object', additionalProperties: false }
  const port = { type: 'integer', default: 80 }
  const cases: ReadonlyArray<readonly [z.ZodType, object]> = [
    [z.string().min(1).max(9).describe('Name'), { type: 'string', minLength: 1, maxLength: 9, description: 'Name' }],
    [z.string().meta({ key: 'ip' }), { type: 'string', key: 'ip' }],
    [z.int(), { type: 'integer' }],
    [z.int().positive().lt(10), { type: 'integer', minimum: 1, maximum: 9 }],
    [z.number().min(0.5), { type: 'number', minimum: 0.5 }],
    [z.enum(['on', 'off']), { type: 'string', enum: ['on', 'off'] }],
    [z.literal(true), { type: 'boolean', enum: [true] }],
    [z.array(z.int()).length(2).readonly(), { type: 'array', items: { type: 'integer' }, minItems: 2, maxItems: 2 }],
    [z.array(z.unknown()), { type: 'array' }],
    [z.object({ port: z.int().default(80) }), { ...closed, properties: { port } }],
    [z.looseObject({}), { type: 'object', properties: {} }],
    [z.record(z.string(), z.unknown()), { type: 'object' }]
  ]
  for (const [field, expected] of cases)
    t.strictSame(schemaOf(field), { ...closed, properties: { field: expected }, required: ['field'] })
  t.strictSame(schemaOf(z.int().optional()), { ...closed, properties: { field: { type: 'integer' } } })
  t.strictSame(schemaOf(z.object({ port: z.int().default(80) }).prefault({})), {
    ...closed,
    properties: { field: { ...closed, properties: { port }, default: {} } }
  })
})

t.test('a check that the log cannot make is refused with its field and its name', async t => {
  const tree: z.ZodType = z.object({
    get child() {
      return tree.optional()
    }
  })
  const cases: ReadonlyArray<readonly [z.ZodType, string]> = [
    [z.string().regex(/a/), 'field uses regex'],
    [z.url().optional(), 'field uses url'],
    [z.string().trim().default(''), 'field uses trim'],
    [z.array(z.object({ ip: z.ipv4() })), 'field[].ip uses ipv4'],
    [z.object({}).refine(() => true), 'field uses refine'],
    [z.string().transform(Number), 'field uses transform'],
    [z.coerce.number(), 'field uses coerce'],
    [z.int().catch(0), 'field uses catch'],
    [z.int().multipleOf(2), 'field uses multipleOf'],
    [z.number().positive(), 'field uses gt or positive'],
    [z.string().nullable(), 'field uses nullable'],
    [z.union([z.string(), z.int()]), 'field uses union'],
    [z.date(), 'field uses date'],
    [z.record(z.string(), z.int()), 'field uses a record'],
    [z.record(z.string().max(1), z.unknown()), 'field uses a record'],
    [z.object({}).catchall(z.int()), 'field uses catchall'],
    [z.array(z.strictObject({})), 'field[] uses strictObject'],
    [tree, 'child uses more than 8 levels']
  ]
  for (const [field, message] of cases)
    t.throws(() => schemaOf(field), { code: 'HIVE_ROLE_MANIFEST', message }, message)
})

t.test('kinds are a list from defineKind or JSON Schemas by name, and nothing between', async t => {
  t.strictSame(roleWith({ site: { type: 'object' } }).manifest.kinds, [{ kind: 'site', schema: { type: 'object' } }])
  for (const kinds of [['site'], { site: defineKind('site', {}) }])
    t.throws(() => roleWith(kinds), { code: 'HIVE_ROLE_MANIFEST', message: 'expected a list from defineKind' })
})
