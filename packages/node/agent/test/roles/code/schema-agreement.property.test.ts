/**
 * Goal: a consumer can read every event that the cluster accepts, or else its declaration is refused. Method: seeded
 * schemas, written with three versions of zod. Each is declared in the real state machine, and then the leader and zod
 * judge the values around all its bounds.
 */
import { checkDeclaredEvent } from '@hivemind/control'
import { defineEvent, defineRole, type Role, text } from '@hivemind/role'
import { disagreementsIn } from '@hivemind/role/protocol'
import * as fc from 'fast-check'
import t from 'tap'
import { declare, NODE, newCluster } from './shop-cluster.ts'

/** The source of a schema, so that a failure can be read, and the values to try. */
interface Case {
  readonly source: string
  readonly values: readonly unknown[]
}

const RUNS = 1_000
const STRINGS = ['', 'a', 'ab', 'abc', 'abcd', '😀', '😀😀', '😀😀😀', 'a\0', '\ud83d', 'a\ude00']
const NUMBERS = [-1, 0, 0.5, 1, 2, 2.5, 3, 4].concat([2 ** 31, 2 ** 32, 2 ** 53, 1e39].flatMap(one => [one, -one - 2]))
const VALUES: unknown[] = [...STRINGS, ...NUMBERS, true, false, null, [], {}, { constructor: 'a' }, { 'a\0': [null] }]

const oneOf = (words: string): fc.Arbitrary<string> => fc.constantFrom(...words.trim().split(/\s+/))
const rarely = <Value>(usual: fc.Arbitrary<Value>, odd: fc.Arbitrary<Value>): fc.Arbitrary<Value> =>
  fc.oneof({ arbitrary: usual, weight: 5 }, { arbitrary: odd, weight: 1 })
const chain = (call: fc.Arbitrary<string>): fc.Arbitrary<string> =>
  fc.array(call, { maxLength: 3 }).map(calls => calls.join(''))
const joined = (...parts: Array<fc.Arbitrary<string>>) => fc.tuple(...parts).map(all => all.join(''))

const lengths = chain(oneOf('.min(1) .min(2) .max(2) .max(3) .length(2)'))
const bounds = chain(
  rarely(
    oneOf('.int() .int() .min(1) .max(3) .min(0.5) .max(2.5) .gt(0) .lt(3) .gt(0.5) .lt(2.5) .nonnegative()'),
    oneOf('.min(Number.MIN_SAFE_INTEGER) .max(Number.MAX_SAFE_INTEGER) .max(1e30) .multipleOf(2) .safe()')
  )
)
const wrappers = chain(
  rarely(
    oneOf(".optional() .optional() .readonly() .nonoptional() .describe('a')"),
    oneOf(`.default('ab') .default(1) .prefault('a') .prefault(4) .prefault({}) .nullable() .catch(1) .refine(Boolean)
      .transform(String) .check(z.maxLength(1)) .check(z.gte(1)) .meta({type:'string'}) .meta({maxLength:9})`)
  )
)
const leaf = fc.oneof(
  joined(rarely(oneOf('z.string() text()'), oneOf('z.email() z.string().regex(/A/i) z.string().trim()')), lengths),
  joined(oneOf('z.number() z.number() z.int() z.int32() z.uint32() z.float32() z.float64()'), bounds),
  oneOf(`z.boolean() z.enum(['a','😀']) z.enum({a:1,b:2}) z.enum({a:1,b:'a'}) z.enum([]) z.literal('a') z.literal([1,2])
    z.literal(['a',1]) z.literal([true,null]) z.literal(null) z.unknown() z.any() z.unknown().refine(Boolean)
    z.record(z.string(),z.unknown()) z.record(text(),z.unknown()) z.record(z.string(),z.any().refine(Array.isArray))`)
)
const fieldName = rarely(oneOf('a b'), oneOf('constructor toString'))
const withField = (name: string, { values }: Case): unknown[] => [{}, ...values.map(value => ({ [name]: value }))]

const { field } = fc.letrec<{ field: Case; bare: Case; array: Case; object: Case }>(tie => ({
  field: fc.tuple(tie('bare'), wrappers).map(([{ source, values }, more]) => ({ source: source + more, values })),
  bare: fc.oneof(
    { maxDepth: 2 },
    { arbitrary: leaf.map(source => ({ source, values: VALUES })), weight: 3 },
    { arbitrary: tie('array'), weight: 1 },
    { arbitrary: tie('object'), weight: 1 }
  ),
  array: fc.tuple(tie('field'), lengths).map(([{ source, values }, more]) => ({
    source: `z.array(${source})${more}`,
    values: ['a', [], ...values.flatMap(value => [1, 2, 4].map(length => Array(length).fill(value)))]
  })),
  object: fc
    .tuple(
      oneOf('object object looseObject'),
      fieldName,
      tie('field'),
      rarely(fc.constant(''), oneOf('.catchall(z.any().refine(Boolean))'))
    )
    .map(([form, name, inner, more]) => ({
      source: `z.${form}({${name}:${inner.source}})${more}`,
      values: [[], ...withField(name, inner).flatMap(value => [value, { ...Object(value), unknown: 0 }])]
    }))
}))

/** @returns null if `defineRole` refuses the schema. An old zod itself throws if `min` is above `max`. */
function roleWith(zod: unknown, name: string, source: string): Role | null {
  const build = new Function('z', 'text', `return ${source}`)
  try {
    const schema = build(zod, text)
    return defineRole({
      name: 'shop',
      version: '1.0.0',
      holders: 'one',
      events: [defineEvent('sold', { [name]: schema })]
    })
  } catch (error) {
    if (Object(error).code === 'HIVE_ROLE_MANIFEST' || error instanceof SyntaxError) return null
    throw error
  }
}

for (const copy of ['zod', 'zod-4.4', 'zod-4.0']) {
  t.test(`the cluster and ${copy} agree on every declaration that is not refused`, async t => {
    const zod: unknown = await import(copy)
    let compared = 0
    const property = fc.property(fieldName, field, (name, one) => {
      const role = roleWith(zod, name, one.source)
      if (role === null || disagreementsIn(role).length > 0) return
      const control = newCluster()
      if (!declare(control, role.manifest.events?.declares ?? [])) return
      compared++
      for (const payload of withField(name, one)) {
        const entry = { type: 'event-appended', body: { event: 'sold', payload } }
        const isLogged = checkDeclaredEvent(control, NODE, entry) === null
        const isRead = role.typedEvents?.get('sold')?.schema.safeParse(payload).success
        // With an old zod or with meta(), the cluster may be the stricter one, which stops no consumer.
        if (isLogged === isRead || (isRead && (copy !== 'zod' || one.source.includes('.meta(')))) continue
        throw new Error(`only ${isLogged ? 'the cluster' : 'zod'} accepts ${JSON.stringify(payload)} for ${one.source}`)
      }
    })
    await fc.assert(property, { seed: 1, numRuns: RUNS })
    t.ok(compared > RUNS / 5, `${compared} declarations were compared`)
  })
}
