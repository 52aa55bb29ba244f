/** The kind of a role from one version to the next: the fields that stay, and the advice when resources do not fit. */
import t from 'tap'
import { adoptedKind } from '../../src/roles/kind-adoption.ts'
import { withDroppedFields } from '../../src/roles/kind-versions.ts'
import type { Control, Schema } from '../../src/state.ts'

const [text, whole] = [{ type: 'string' }, { type: 'integer' }] as const
const object = (properties: object, ...required: string[]) => ({
  type: 'object',
  additionalProperties: false,
  properties,
  required
})
const list = (items: object) => ({ type: 'array', items })

const next = (present: object | undefined, schema: Record<string, unknown>): unknown =>
  withDroppedFields([{ kind: 'site', schema }], () => present as Schema)[0]?.schema

t.test('a dropped field stays with its checks, optional and without its default, at every level', async t => {
  const ip = { ...text, key: 'ip' }
  const present = object(
    {
      ip,
      port: { ...whole, minimum: 1, default: 80 },
      name: text,
      backends: list(object({ host: text }, 'host'))
    },
    'ip'
  )
  const declared = object({ name: whole, backends: list(object({ url: text })) }, 'name')
  const kept = object(
    {
      ip,
      port: { ...whole, minimum: 1 },
      name: whole,
      backends: list(object({ host: text, url: text }))
    },
    'name'
  )
  t.strictSame(next(present, declared), kept)
  t.strictSame(next(kept, declared), kept, 'the same code gives the same schema again')
})

t.test('a first schema, an unchanged one and an invalid one stay as they are', async t => {
  const schema = object({ port: { ...whole, default: 80 } })
  t.strictSame([next(undefined, schema), next(schema, schema)], [schema, schema])
  t.strictSame(next({ type: 'object' }, { type: 'object' }), { type: 'object' })
  t.strictSame(next(schema, object({ port: null })), object({ port: null }))
})

function hintFor(present: object, schema: Record<string, unknown>, definition: object): string | undefined {
  const control = {
    kinds: new Map([['site', { id: 'site', schema: present, role: 'sites' }]]),
    roles: new Map(),
    resources: new Map([['R1', { kind: 'site', name: 'shop', definition }]])
  } as unknown as Control
  const found = adoptedKind(control, 'sites', { kind: 'site', schema })
  return found !== null && 'hint' in found ? found.hint : undefined
}

t.test('if no value fits both versions, the error names the steps add, copy and retire', async t => {
  const steps = (field: string): RegExp => new RegExp(`1\\. Add: leave ${field} as it is.*2\\. Copy: .*3\\. Retire: `)
  t.match(hintFor(object({ port: text }), object({ port: whole }), { port: '80' }), steps('port'))
  const nested = (port: object) => object({ to: text, 'to.all': list(object({ port })) })
  t.match(hintFor(nested(text), nested(whole), { 'to.all': [{ port: '80' }] }), steps('to.all.0..port'))
  const mode = (...values: string[]) => object({ mode: { ...text, enum: values } })
  t.match(hintFor(mode('on', 'off'), mode('yes', 'no'), { mode: 'on' }), steps('mode'))
  t.match(hintFor(mode('on', 'off'), mode('off', 'auto'), { mode: 'on' }), /^Correct that field/)
  t.match(hintFor(object({ port: { type: 'number' } }), object({ port: whole }), { port: 1.5 }), /^Correct that field/)
  t.equal(hintFor(object({ port: text }), object({ port: whole }), {}), undefined, 'a field without values may change')
})

t.test('a new required field needs a default, and a known one needs a value', async t => {
  t.match(hintFor(object({}), object({ port: whole }, 'port'), {}), /^Give the new field port a default/)
  t.match(hintFor(object({ port: whole }), object({ port: whole }, 'port'), {}), /^Correct that field/)
})
