/**
 * Kinds from `defineKind` in `select`, in checks and in writes. This file needs no cast, and the type check of the
 * repository fails if a line marked as an error compiles.
 */
import t, { type Test } from 'tap'
import * as z from 'zod'
import { harness } from '../../src/harness.ts'
import { type Context, defineKind, defineRole, type ResourceOf, type ResourceRow } from '../../src/index.ts'
import { row } from './rows.ts'

const SITE = defineKind('site', {
  port: z.int().min(1),
  verifyTls: z.boolean().default(true),
  note: z.string().optional()
})
const ZONE = defineKind('zone', { domain: z.string() })
const sitesRole = { name: 'sites', version: '2.0.0', holders: 'every', config: z.object({}) } as const

/** `oldPort` is a field of another version. */
const shop = row('site', 'shop', { port: 80, oldPort: '80' })

async function start(t: Test, resources: readonly ResourceRow[] = [shop]) {
  const given = Promise.withResolvers<Context<unknown, ReadonlyArray<ResourceOf<typeof SITE>>>>()
  const views: string[][] = []
  const cluster = harness(
    defineRole({
      ...sitesRole,
      kinds: [SITE],
      watches: { resources: [SITE] },
      proposes: { resources: [SITE] },
      select: ({ resources }) => resources,
      reconcile(sites, context) {
        views.push(sites.map(({ name }) => name))
        given.resolve(context)
      }
    })
  )
  t.teardown(() => cluster.stop())
  cluster.apply({ resources }).grant()
  const context = await given.promise
  const stored = (): unknown => cluster.resources.map(({ definition }) => definition)
  return { cluster, context, views, stored, sites: context.resources.of(SITE) }
}

t.test('select gets each watched kind with its type and defaults, and without unknown fields', async t => {
  const role = defineRole({
    ...sitesRole,
    kinds: [SITE],
    watches: { resources: [SITE, ZONE, 'server'] },
    reconcile() {},
    select: ({ resources }) =>
      resources.map(one => {
        if (one.kind === 'zone') return one.definition.domain.toUpperCase()
        if (one.kind === 'server') return one.definition['anything']
        // @ts-expect-error: a site has no domain
        void one.definition.domain
        return [one.definition.port.toFixed(1), one.definition]
      })
  })
  t.strictSame(role.manifest.watches.resources, ['site', 'zone', 'server'])
  const resources = [shop, row('zone', 'main', { domain: 'a.test' }), row('server', 'db', { anything: 7 })]
  t.strictSame(role.select({ self: { id: 'a', name: 'a' }, members: [], feeds: [], degraded: false, resources }, {}), [
    ['80.0', { port: 80, verifyTls: true }],
    'A.TEST',
    7
  ])
})

t.test('a write has the type of its kind, and is checked by it', async t => {
  const { sites, cluster } = await start(t, [])
  const made = await sites.create('blog', { definition: { port: 81, note: undefined } })
  t.strictSame([made.definition.verifyTls, (await sites.find('blog'))?.definition.port], [true, 81])
  t.equal(await sites.find('absent'), null)
  const refused = { code: 'HIVE_RESOURCE_DEFINITION', message: /site\/\w+ cannot be written: port: / }
  // @ts-expect-error: the port is a number
  await t.rejects(sites.create('wiki', { definition: { port: '82' } }), refused)
  await t.rejects(sites.change(made, { definition: { ...made.definition, port: 0 } }), refused)
  t.equal(cluster.written.length, 1)
  // @ts-expect-error: this would reset verifyTls
  await sites.change(made, () => ({ definition: { port: 82 } }))
})

t.test('a change keeps the fields of other versions, and removes an optional one that it leaves out', async t => {
  const { sites, stored } = await start(t, [row('site', 'shop', { ...shop.definition, note: 'old' })])
  const changed = await sites.change(shop, ({ definition: { port, verifyTls } }) => ({
    definition: { port: port + 1, verifyTls }
  }))
  t.strictSame(changed.definition, { port: 81, verifyTls: true })
  t.strictSame(stored(), [{ port: 81, verifyTls: true, oldPort: '80' }])
  await sites.change(changed, { definition: { port: 82, verifyTls: false } })
  await t.rejects(sites.change(changed, { tags: { late: 'yes' } }), { code: 'HIVE_RESOURCE_CHANGED' })
  t.strictSame(stored(), [{ port: 82, verifyTls: false, oldPort: '80' }])
})

t.test('a row of the view keeps its unknown fields in an untyped change too', async t => {
  const { context, stored } = await start(t)
  for (const site of context.view) await context.resources.change(site, { tags: { seen: 'yes' } })
  t.strictSame(stored(), [{ port: 80, verifyTls: true, oldPort: '80' }])
})

t.test('a resource of another kind is not changed', async t => {
  const { sites, cluster } = await start(t, [])
  const other = row('zone', 'main', { port: 80 })
  cluster.apply({ resources: [other] })
  await t.rejects(sites.change(other, { tags: { seen: 'yes' } }), { message: 'expected the kind site' })
})

t.test('an unreadable resource is a failure until it is corrected, and is never missing from a view', async t => {
  const { cluster, context, views } = await start(t)
  await cluster.settled()
  const told = (): readonly string[] => cluster.said.map(({ type }) => type)
  cluster.apply({ resources: [row('site', 'shop', { port: 'eighty' })] })
  t.match(cluster.failures.at(-1), /^site\/shop cannot be read \(port: .*expected number/)
  cluster.setSecret('any', 'reconciles the last view again')
  while (cluster.reconciled < 2) await new Promise(setImmediate)
  t.equal(told().at(-1), 'failed', 'success with the last view does not end the failure')
  await t.rejects(context.resources.of(SITE).find('shop'), { code: 'HIVE_RESOURCE_DEFINITION' })
  await cluster.apply({ resources: [shop] }).settled()
  t.equal(told().at(-1), 'reconciled', 'the correction ends it, although the view is as before')
  t.strictSame(views, [['shop'], ['shop'], ['shop']])
})

t.test('a role refuses a resource that it could not read, and checks the others with their type', async t => {
  const { checkResource } = defineRole({
    ...sitesRole,
    watches: { resources: [SITE] },
    select: () => null,
    reconcile() {},
    checkResource: ({ definition }) =>
      definition.port === 22 ? 'that is ssh' : { definition: { ...definition, port: definition.port + 1 } }
  })
  const verdictOn = (definition: ResourceRow['definition']) =>
    checkResource?.(row('site', 'shop', definition), null, {})
  t.match(verdictOn({}), /^port: /)
  t.equal(verdictOn({ port: 22 }), 'that is ssh')
  t.strictSame(verdictOn(shop.definition), { definition: { port: 81, verifyTls: true, oldPort: '80' } })
})
