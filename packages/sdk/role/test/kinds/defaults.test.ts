/** A role reads the defaults of its kinds in resources that were stored before it had them. */
import t from 'tap'
import * as z from 'zod'
import { harness } from '../../src/harness.ts'
import { defineAsk, defineRole, type ResourceRow, trackResources } from '../../src/index.ts'
import { defaultsOf } from '../../src/kinds/defaults.ts'
import type { RunnerHost } from '../../src/runner/host.ts'
import { Runner } from '../../src/runner/runner.ts'
import { conform } from '../../src/suite.ts'
import { row } from './rows.ts'

const weighted = { type: 'object', properties: { weight: { type: 'integer', default: 1 } } }
const site = {
  type: 'object',
  properties: {
    verifyTls: { type: 'boolean', default: true },
    first: { ...weighted, default: {} },
    spare: weighted,
    others: { type: 'array', items: weighted }
  }
}
const sitesRole = {
  name: 'sites',
  version: '2.0.0',
  holders: 'every',
  config: z.object({}),
  kinds: { site },
  watches: { resources: ['site'] }
} as const
const old = row('site', 'shop', {})
const FILLED = { verifyTls: true, first: { weight: 1 } }

t.test('defaults fill what is missing at every level, and replace nothing', async t => {
  const withDefaults = defaultsOf([{ kind: 'site', schema: site }])
  const read = (definition: ResourceRow['definition']) => withDefaults(row('site', 'shop', definition)).definition
  t.strictSame(read({}), FILLED)
  t.strictSame(read({ verifyTls: false, first: { weight: 0 }, spare: {}, others: [{ weight: 2 }, {}], later: 7 }), {
    verifyTls: false,
    first: { weight: 0 },
    spare: { weight: 1 },
    others: [{ weight: 2 }, { weight: 1 }],
    later: 7
  })
  for (const whole of [row('site', 'shop', { ...FILLED, others: [{ weight: 2 }] }), row('other', 'shop', {})])
    t.equal(withDefaults(whole), whole, 'a row that lacks nothing is not copied')
})

t.test('select, find and losses get the defaults, and the stored resource stays as it is', async t => {
  const cluster = harness(
    defineRole({
      ...sitesRole,
      select: ({ resources }) => resources.map(({ definition }) => definition),
      losses: change => (change.type === 'resource' ? [JSON.stringify(change.before?.definition)] : []),
      reconcile() {},
      asks: {
        read: defineAsk(z.object({}), async (_input, { view, resources }) => [
          view,
          (await resources.find('site', 'shop'))?.definition,
          await resources.find('site', 'absent')
        ])
      }
    })
  )
  t.teardown(() => cluster.stop())
  await cluster
    .apply({ resources: [old] })
    .grant()
    .settled()
  t.strictSame(await cluster.ask('read'), [[FILLED], FILLED, null])
  t.strictSame(await cluster.losses({ type: 'resource', before: old, after: null }), [JSON.stringify(FILLED)])
  t.strictSame([cluster.resources, cluster.written], [[row('site', 'shop', {})], []])
})

t.test('a tracker gets the defaults', async t => {
  const seen = Promise.withResolvers<unknown>()
  const cluster = harness(
    defineRole({
      ...sitesRole,
      track: trackResources,
      reconcile: ({ all }) => seen.resolve(all.get(old.id)?.definition)
    })
  )
  t.teardown(() => cluster.stop())
  cluster.apply({ resources: [old] }).grant()
  t.strictSame(await seen.promise, FILLED)
})

t.test('checkResource gets the defaults in the definition that a write replaces', async t => {
  const role = defineRole({
    ...sitesRole,
    select: () => null,
    reconcile() {},
    checkResource: (_resource, _view, _config, { before }) => JSON.stringify(before)
  })
  const runner = new Runner(role, { self: { id: 'a', name: 'a' }, config: {} } as RunnerHost)
  t.equal(await runner.checkResource(old, { before: {} }), JSON.stringify(FILLED))
})

t.test('the samples of role test get the defaults', async t => {
  const findings = await conform(
    defineRole({
      ...sitesRole,
      samples: [{ state: { resources: [old] } }],
      reconcile() {},
      select: ({ resources }) => resources.map(({ definition }) => z.boolean().parse(definition['verifyTls']))
    })
  )
  t.strictSame(
    findings.filter(({ ok }) => !ok),
    []
  )
})

t.test('role test takes a sample without a state, as code without types may have', async t => {
  const role = defineRole({ ...sitesRole, samples: [{} as never], select: () => null, reconcile() {} })
  t.strictSame(
    (await conform(role)).filter(({ ok }) => !ok),
    []
  )
})
