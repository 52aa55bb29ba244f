/** Goal: where a role's zod would refuse what the cluster accepts, its author learns the field and what to do. */
import t from 'tap'
import * as z from 'zod'
import * as zod3 from 'zod/v3'
import { disagreementsIn } from '../../src/definition/disagreements.ts'
import { defineEvent, defineKind, defineRole } from '../../src/index.ts'

/** Their types would only slow the compiler down. */
const oldZod = async (version: string): Promise<typeof z> => await import(`zod-${version}`)
const zod40 = await oldZod('4.0')
const zod44 = await oldZod('4.4')

const BASE = { name: 'shop', version: '1.0.0', holders: 'one' } as const
const sold = (fields: object) => defineEvent('sold', fields as Record<string, z.ZodType>)
const declaring = (fields: object) => defineRole({ ...BASE, events: [sold(fields)] })
const consuming = (fields: object) => defineRole({ ...BASE, consumes: { all: { events: [sold(fields)], apply() {} } } })

t.test('each disagreement names its field and its remedy', async t => {
  for (const [fields, expected] of [
    [{ a: z.array(z.literal(['auto', 1])) }, /^sold\.a\[\] allows a set of values .* Use only strings/],
    [{ a: z.array(z.unknown().refine(Boolean)) }, /^sold\.a\[\] has a check that the cluster cannot enforce/],
    [{ a: z.number().max(Number.MAX_SAFE_INTEGER) }, /^sold\.a has a check that the cluster cannot enforce/],
    [{ a: z.string().meta({ type: 'number' }) }, /^sold\.a has a meta\(\)/],
    [{ a: z.int().max(1).default(1).prefault(2) }, /^sold may lack the field a, .* Correct the default/],
    [{ a: zod44.string().max(5) }, /^sold\.a has a maximum length, and zod 4\.4\.\d+ .* Install zod 4\.5 or later/],
    [{ a: zod44.number().min(1).max(5).int() }, /^sold\.a has a bound that zod 4\.4\.\d+ .* Install zod 4\.5/],
    [{ a: zod40.record(zod40.string(), zod40.unknown()) }, /^sold\.a is a record, in which zod 4\.0\.\d+ .* Install/]
  ] as ReadonlyArray<readonly [object, RegExp]>)
    t.match(disagreementsIn(declaring(fields))[0]?.problem, expected)
})

t.test('an optional field with an inherited name disagrees only if the SDK itself runs with an old zod', async t => {
  const fields = { valueOf: z.int().optional() }
  const old = { ...sold(fields), schema: zod44.object({ valueOf: zod44.int().optional() }) }
  const [found] = disagreementsIn(defineRole({ ...BASE, events: [old] }))
  t.match(found?.problem, /^sold may lack the field valueOf, .* Rename the field$/)
  t.strictSame(disagreementsIn(declaring(fields)), [])
})

t.test('an old zod is accepted for the fields on which it agrees', async t => {
  for (const zod of [zod40, zod44]) {
    const fields = {
      a: zod.string().min(1),
      b: zod.int().min(1).max(5),
      c: zod
        .array(zod.enum(['x']))
        .max(2)
        .optional()
    }
    t.strictSame(disagreementsIn(declaring(fields)), [])
  }
})

t.test('a role that only imports a type is judged by its own zod, if it consumes the type', async t => {
  const fields = { a: zod44.string().max(5) }
  t.match(disagreementsIn(consuming(fields))[0]?.problem, /^sold\.a has a maximum length/)
  t.strictSame(disagreementsIn(consuming({ a: z.string().max(5) })), [])
  t.strictSame(disagreementsIn(defineRole({ ...BASE, proposes: { events: [sold(fields)] } })), [])
})

t.test('a field that disagrees keeps the schema that 0.1.7 has logged for it', async t => {
  const fields = { a: z.array(z.literal(['auto', 1])), b: zod44.number().min(1).max(5).int() }
  t.strictSame(declaring(fields).manifest.events?.declares[0]?.schema['properties'], {
    a: { type: 'array' },
    b: { type: 'integer' }
  })
})

t.test('zod 3 is refused with the field and the version to install', async t => {
  const fields = { a: zod3.string() }
  const site = defineKind('site', fields as never)
  for (const define of [
    () => declaring(fields),
    () => declaring({ a: z.array(fields.a as never) }),
    () => consuming(fields),
    () => defineRole({ ...BASE, kinds: [site] }),
    () => defineRole({ ...BASE, watches: { resources: [site] } })
  ])
    t.throws(define, {
      code: 'HIVE_ROLE_MANIFEST',
      message: /(sold|site)\.a\S* is a schema of zod 3\. Install zod 4\.5/
    })
})
