/** Requests to a role, and the facts that it publishes: checked, limited, and only while the role is held. */
import { writeFileSync } from 'node:fs'
import t from 'tap'
import { z } from 'zod'
import { harness } from '../../src/harness.ts'
import { defineAsk, defineRole } from '../../src/index.ts'
import { greeter } from '../fixtures/roles.ts'

const makeRole = () =>
  greeter({
    publishes: ['greetings'],
    observes: ['site'],
    async reconcile(names, { publish }) {
      publish('greetings', Object.fromEntries(names.map(name => [name, { name }])))
    },
    asks: {
      double: defineAsk(z.strictObject({ of: z.number() }), ({ of }, { self }) => ({ by: self.name, is: of * 2 }), {
        reads: true
      }),
      fail: defineAsk(z.object({}), () => {
        throw new Error('the well is dry')
      }),
      shout: defineAsk(z.object({}), (_input, { publish }) => publish('elsewhere', {})),
      see: defineAsk(z.object({ count: z.number(), text: z.string() }), ({ count, text }, { observe }) =>
        observe(Object.fromEntries(Array.from({ length: count }, (_, at) => [`R${at}`, text])))
      ),
      flood: defineAsk(z.object({}), (_input, { publish }) =>
        publish('greetings', Object.fromEntries(Array.from({ length: 300 }, (_, at) => [`k${at}`, at])))
      )
    }
  })

t.test('a request is answered while the role is held, and its input is checked', async t => {
  const cluster = harness(makeRole())
  await t.rejects(cluster.ask('double', { of: 2 }), { code: 'HIVE_ROLE_ELSEWHERE' })
  cluster.grant()
  await cluster.settled()
  t.same(await cluster.ask('double', { of: 2 }), { by: 'a', is: 4 })
  await t.rejects(cluster.ask('double', { of: 'x' }), { code: 'HIVE_ROLE_ASK', message: /of: / })
  await t.rejects(cluster.ask('halve'), { code: 'HIVE_ROLE_ASK', message: /its requests are: double, fail/ })
  await t.rejects(cluster.ask('fail'), { code: 'HIVE_ROLE_DECLINED', message: 'the well is dry' })
  await cluster.revoke()
  await t.rejects(cluster.ask('double', { of: 2 }), { code: 'HIVE_ROLE_ELSEWHERE' })
  await cluster.stop()
})

t.test('a request that changes something needs write access', async t => {
  const cluster = harness(makeRole()).grant()
  await cluster.settled()
  t.same(await cluster.ask('double', { of: 1 }, true), { by: 'a', is: 2 })
  await t.rejects(cluster.ask('fail', {}, true), { code: 'HIVE_ROLE_ASK', message: /only with write access/ })
  await cluster.stop()
})

t.test('published facts replace earlier ones, and are limited', async t => {
  const site = (name: string) => ({
    id: name,
    kind: 'site',
    name,
    definition: {},
    tags: {},
    parent: '',
    keys: [],
    version: 1
  })
  const cluster = harness(makeRole())
    .apply({ resources: [site('x'), site('y')] })
    .grant()
  await cluster.settled()
  t.same(cluster.published.get('greetings'), { x: { name: 'x' }, y: { name: 'y' } })
  cluster.apply({ resources: [site('y')] })
  await cluster.settled()
  t.same(cluster.published.get('greetings'), { y: { name: 'y' } })
  await t.rejects(cluster.ask('shout'), { code: 'HIVE_ROLE_FACTS', message: /does not declare topic elsewhere/ })
  await t.rejects(cluster.ask('flood'), { code: 'HIVE_ROLE_FACTS', message: /300 facts, expected at most 256/ })
  await cluster.ask('see', { count: 2, text: 'up' })
  t.same(cluster.observed, { R0: 'up', R1: 'up' })
  await t.rejects(cluster.ask('see', { count: 129, text: '' }), { code: 'HIVE_ROLE_FACTS', message: /at most 128/ })
  await t.rejects(cluster.ask('see', { count: 2, text: 'x'.repeat(7_000) }), { message: /at most 12288/ })
  t.same(cluster.observed, { R0: 'up', R1: 'up' }, 'observations beyond the limit change nothing')
  await cluster.stop()
})

t.test('a dry run sees its own writes, and leaves nothing', async t => {
  const cluster = harness(
    defineRole({
      name: 'sites',
      version: '1.0.0',
      holders: 'one',
      config: z.object({ port: z.int().default(80) }),
      proposes: { resources: ['site'] },
      select: () => 0,
      reconcile() {},
      asks: {
        add: defineAsk(
          z.object({}),
          async (_input, { resources, config }) => {
            const row = await resources.create('site', 'shop')
            await resources.change(row, () => ({ definition: { port: config.port } }))
            const changed = await resources.find('site', 'shop')
            await resources.remove(changed ?? row)
            return [changed?.definition, await resources.find('site', 'shop')]
          },
          { dryRun: true }
        )
      }
    })
  ).grant()
  t.teardown(async () => await cluster.stop())
  t.same(await cluster.ask('add', {}, { dryRun: true }), [{ port: 80 }, null])
  t.same(cluster.written, [])
})

t.test('an ask that fails on a full disk advises to free space', async t => {
  const asks = { save: defineAsk(z.object({}), () => writeFileSync('/dev/full', 'x')) }
  const cluster = harness(greeter({ asks })).apply({}).grant()
  await cluster.settled()
  await t.rejects(cluster.ask('save'), { code: 'HIVE_ROLE_DECLINED', details: { hint: /Free some space/ } })
  await cluster.stop()
})
