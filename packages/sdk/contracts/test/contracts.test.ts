import { readFileSync } from 'node:fs'
import t from 'tap'
import * as z from 'zod'
import {
  ADDRESS,
  CERTIFICATE,
  CONNECTIONS,
  defineKind,
  type Kind,
  logSchemas,
  MACHINE,
  PACKAGE,
  POOL,
  pickFields,
  publishFacts,
  ROUTE,
  readDefinition,
  readFacts,
  readRows,
  USER,
  WAITS,
  withoutDefaults
} from '../src/index.ts'

t.test('the schemas for the log are those of release 0.1.1, with optional fields that have no default', async t => {
  const released: Record<string, { properties: object }> = JSON.parse(
    readFileSync(new URL('kinds-0.1.1.json', import.meta.url), 'utf8')
  )
  const clouds = ['digitalocean', 'hetzner', 'vultr']
  const provider = z.enum([...clouds, 'local'])
  const narrowed = [POOL, MACHINE].map(({ name, schema }): Kind => defineKind(name, { ...schema.shape, provider }))
  const address = defineKind(ADDRESS.name, { ...ADDRESS.schema.shape, provider: z.enum(['', ...clouds]).default('') })
  const kinds = [CERTIFICATE, ROUTE, PACKAGE, USER, address, ...narrowed].map((kind): Kind => {
    const [before, later] = [true, false].map(isOld =>
      Object.entries(kind.schema.shape).filter(([name]) => name in (released[kind.name]?.properties ?? {}) === isOld)
    )
    t.strictSame(z.object(Object.fromEntries(later ?? [])).parse({}), {}, kind.name)
    return { ...kind, schema: z.object(Object.fromEntries(before ?? [])) }
  })
  t.strictSame(logSchemas(...kinds), released)
})

t.test('a reader gets defaults, and skips other kinds, invalid rows and fields of later releases', async t => {
  const rows = [
    { kind: 'machine', definition: { state: 'draining', provider: 7, later: true } },
    { kind: 'machine', definition: {} },
    { kind: 'machine', definition: { state: 'asleep' } },
    { kind: 'pool', definition: {} }
  ]
  const read = readRows(pickFields(MACHINE, 'state'), rows).map(({ definition }) => definition)
  t.strictSame(read, [{ state: 'draining' }, { state: 'wanted' }])
})

t.test('an invalid definition is reported with its field', async t => {
  t.match(readDefinition(PACKAGE, { sha256: 'x'.repeat(64), bytes: 1 }), /^sha256: /)
})

t.test('options without defaults contain only what was given', async t => {
  t.strictSame(z.object(withoutDefaults(POOL.schema.shape)).partial().parse({ minimum: 2 }), { minimum: 2 })
})

t.test('invalid facts and those of other topics are skipped', async t => {
  const feeds = [
    { topic: 'connections', origin: 'a', facts: { active: 1, capacity: 2 } },
    { topic: 'connections', origin: 'b', facts: { active: -1, capacity: 2 } },
    { topic: 'other', origin: 'c', facts: { active: 1, capacity: 2 } }
  ]
  t.strictSame([...readFacts(CONNECTIONS, feeds).keys()], ['a'])
})

t.test('a report of waits is published in parts of 100 nodes, and read as a whole', async t => {
  const open = Object.fromEntries(Array.from({ length: 250 }, (_, at) => [`web-${at}`, at]))
  const routes = [{ route: 'shop', requests: 9, medianMs: 12, baselineMs: null }]
  const report = { at: 5, services: { shop: { perSecond: 1.5, routes, open } } }
  const feeds: Array<{ topic: string; origin: string; facts: Readonly<Record<string, unknown>> }> = []
  publishFacts(
    {
      publish: (topic, facts) => {
        feeds.push({ topic, origin: 'a', facts })
      }
    },
    WAITS,
    report
  )
  const keys = ['at', 'service/shop', 'open/shop/0', 'open/shop/1', 'open/shop/2']
  t.strictSame(Object.keys(feeds[0]?.facts ?? {}), keys)
  t.strictSame(readFacts(WAITS, feeds).get('a')?.facts, report)
})
