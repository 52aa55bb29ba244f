/** Goal: one `defineEvent` gives the manifest its declaration, and producers and consumers their types. */
import pg from 'pg'
import t from 'tap'
import * as z from 'zod'
import { defineEvent, defineRole, inPostgres, NODE_JOINED } from '../../src/index.ts'

const BASE = { name: 'billing', version: '1.0.0', holders: 'one' } as const
const USAGE = defineEvent('usage', { user: z.string(), at: z.object({ zone: z.string() }).optional() })
const INVOICED = defineEvent('invoiced', { cents: z.int() }, { needs: 'role' })

t.test('the manifest separates declared types from imported ones, and accepts unknown fields', async t => {
  const { manifest } = defineRole({
    ...BASE,
    config: z.object({ url: z.string() }),
    events: [USAGE],
    proposes: { events: [INVOICED, 'plain'] },
    consumes: {
      stored: inPostgres(
        ({ config }) => new pg.Client(config.url),
        [USAGE, NODE_JOINED],
        async (event, sql, context) => {
          const name = event.type === 'node:joined' ? event.payload.name : event.payload.user
          const { rows } = await sql.query<{ cents: number }>('SELECT 1 AS cents', [name, new Date()])
          context.append(INVOICED, { cents: rows[0]?.cents ?? 0 }, { after: event })
          // @ts-expect-error The field has another type.
          context.append(INVOICED, { cents: name }, { after: event })
        }
      ),
      plain: {
        events: [USAGE, INVOICED],
        apply: ([first]) => first.type === 'invoiced' && first.payload.cents.toFixed()
      }
    }
  })
  const at = { type: 'object', properties: { zone: { type: 'string' } }, required: ['zone'] }
  const schema = { type: 'object', properties: { user: { type: 'string' }, at }, required: ['user'] }
  t.strictSame(manifest.events, { declares: [{ type: 'usage', schema }], imports: ['invoiced'] })
  t.strictSame(manifest.proposes.events, ['invoiced', 'plain', 'usage'])
  t.strictSame(
    manifest.consumes?.map(({ events }) => events),
    [
      ['usage', 'node:joined'],
      ['usage', 'invoiced']
    ]
  )
})

t.test('only a role that the SDK of 0.1.6 cannot run is marked', async t => {
  const whole = { ...BASE, config: z.object({}), select: () => null, reconcile() {} }
  const consumer = { events: { usage: z.unknown() }, resume: () => null, apply() {} }
  t.equal('sdk' in defineRole({ ...whole, consumes: { consumer } }).manifest, false)
  for (const over of [
    { config: undefined },
    { select: undefined },
    { reconcile: undefined },
    { proposes: { events: [USAGE] } },
    { consumes: { consumer: { ...consumer, recheck: true } } },
    { consumes: { consumer: { ...consumer, events: { 'node:left': z.unknown() } } } }
  ])
    t.equal(defineRole({ ...whole, ...(over as object) }).manifest.sdk, '0.1.7', Object.keys(over).join())
})

t.test('a declaration that would not protect its type is refused', async t => {
  t.throws(() => defineEvent('a', {}, { need: 'admin' } as object), /the only option is "needs"/)
  t.throws(() => defineEvent('a', z.object({}) as never), /without z\.object/)
  for (const [over, message] of [
    [{ events: [defineEvent('a', {}, { needs: 'root' as never })] }, /needs/],
    [{ events: [defineEvent('a', { to: z.email() })] }, /^events: a\.to uses email/],
    [{ events: ['usage'] }, /^events: expected a list from defineEvent/],
    [{ proposes: { events: [NODE_JOINED] } }, /only the cluster appends node:joined/],
    [{ watches: { members: true }, reconcile() {} }, /^select/]
  ] as const)
    t.throws(() => defineRole({ ...BASE, ...(over as object) }), { code: 'HIVE_ROLE_MANIFEST', message })
})
