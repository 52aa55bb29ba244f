/** Settings that a node cannot use: refused while they are proposed, and later replaced by the last good ones. */
import t from 'tap'
import * as z from 'zod'
import { until } from '../../../../../test/rig/until.ts'
import { type ConfigCheck, defineRole } from '../../src/definition/definition.ts'
import { chooseSettings, waitUntilUsable } from '../../src/runner/settings-check.ts'

const self = { id: '12D3KooWa', name: 'a' }
const files = new Set(['old.key'])
const seen: Array<ConfigCheck<unknown>> = []
const role = defineRole({
  name: 'pages',
  version: '1.0.0',
  holders: 'one',
  select: () => 0,
  reconcile() {},
  config: z.object({ key: z.string(), port: z.int().default(80) }),
  checkConfig({ key }, node) {
    seen.push(node)
    if (key === 'broken') throw new Error('the key is broken')
    return node.runsHere && !files.has(key) ? `${key} does not exist` : null
  }
})
const lastGood = { config: { key: 'old.key' }, checkAgainMs: 1 }

t.test('proposed settings that the node cannot use are refused with the reason', async t => {
  const choose = async (key: string, runsHere: boolean) =>
    await chooseSettings(role, {
      self,
      config: { key },
      proposed: { runsHere, present: { pages: { key: 'old.key' } } }
    })
  t.match(await choose('new.key', true), {
    refusal: { code: 'HIVE_ROLE_CONFIG', message: 'pages on a: new.key does not exist' }
  })
  t.same(seen.at(-1), { self, runsHere: true, present: { key: 'old.key' } })
  t.match(await choose('broken', false), { refusal: { message: 'pages: the key is broken' } })
  t.same(await choose('new.key', false), { config: { key: 'new.key', port: 80 }, unusable: null })
})

t.test('a role that is enabled with settings that it cannot use keeps the last good ones', async t => {
  for (const config of [{ key: 'new.key' }, { key: 7 }]) {
    t.match(await chooseSettings(role, { self, config, lastGood }), {
      config: { key: 'old.key', port: 80 },
      unusable: { code: 'HIVE_ROLE_CONFIG' }
    })
  }
  t.same(
    await chooseSettings(role, { self, config: { key: 'new.key' } }),
    {
      config: { key: 'new.key', port: 80 },
      unusable: null
    },
    'without others it tries them'
  )
  t.match(await chooseSettings(role, { self, config: { key: 7 } }), { refusal: { code: 'HIVE_ROLE_CONFIG' } })
})

t.test('the new settings are used when they become usable', async t => {
  const checks = seen.length
  const usable = waitUntilUsable(role, { self, config: { key: 'late.key' }, lastGood }, lastGood.config)
  await until(() => seen.length >= checks + 2)
  files.add('late.key')
  await usable
  t.pass('it was noticed')
})

t.test('initialConfig adds settings only when the role is first enabled', async t => {
  const server = defineRole({
    name: 'names',
    version: '1.0.0',
    holders: 'every',
    select: () => 0,
    reconcile() {},
    config: z.object({ port: z.int().default(53), clients: z.string().optional() }),
    initialConfig: () => ({ clients: 'local' })
  })
  const begin = async (config: object, names: Record<string, unknown> | undefined) => {
    const enabled = names === undefined ? {} : { names }
    const proposed = { runsHere: false, present: {}, enabled }
    const chosen = await chooseSettings(server, { self, config: { ...config }, proposed })
    return 'config' in chosen ? chosen.config['clients'] : null
  }
  t.equal(await begin({}, undefined), 'local')
  t.equal(await begin({ clients: 'all' }, undefined), 'all')
  t.equal(await begin({}, { port: 53 }), undefined, 'it worked without')
  t.equal(await begin({}, { port: 53, clients: 'local' }), 'local')
})
