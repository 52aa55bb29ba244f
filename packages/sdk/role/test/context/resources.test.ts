/** `context.resources`: a repeated create makes no second resource, and a change is tried again after a conflict. */
import { HivemindError } from '@hivemind/base'
import t, { type Test } from 'tap'
import * as z from 'zod'
import { BATCH_MAX, type BatchInput, makeProposeAll } from '../../src/context/writes.ts'
import { defineRole } from '../../src/definition/definition.ts'
import { errorOf } from '../../src/errors.ts'
import { type Harness, harness } from '../../src/harness.ts'
import type { ProposeAll, ResourceRow, Resources } from '../../src/index.ts'
import { site } from '../fixtures/roles.ts'

/** A role that holds the context's functions for the test. */
async function start(t: Test, resources: readonly ResourceRow[] = []): Promise<readonly [Harness, Resources]> {
  const given = Promise.withResolvers<Resources>()
  const cluster = harness(
    defineRole({
      name: 'writer',
      version: '1.0.0',
      holders: 'one',
      config: z.object({}),
      watches: { resources: ['site'] },
      proposes: { resources: ['site', 'vm'] },
      select: ({ resources }) => resources.length,
      reconcile: (_view, { resources }) => given.resolve(resources)
    })
  )
  cluster.apply({ resources }).grant()
  t.teardown(() => cluster.stop())
  return [cluster, await given.promise]
}

t.test('creating a resource again returns it, unless another one has its name', async t => {
  const [cluster, resources] = await start(t)
  const fields = { definition: { port: 80, tls: { on: true } }, keys: ['mac-02:42:0A:00:00:01'] }
  const made = await resources.create('vm', 'web', fields)
  t.match(made, { kind: 'vm', name: 'web', definition: fields.definition, version: 1, tags: {}, parent: '' })
  t.same(await resources.create('vm', 'web', fields), made)
  t.same(await resources.create('vm', 'web', { keys: ['mac-02:42:0a:00:00:01'] }), made, 'other spelling')
  t.same(await resources.find('vm', 'web'), made)
  t.equal(await resources.find('vm', 'other'), null)
  const others = [{ definition: { port: 81 } }, { tags: { env: 'prod' } }, { parent: 'x' }, { keys: ['ip-10.0.0.1'] }]
  for (const other of others)
    await t.rejects(resources.create('vm', 'web', other), { code: 'HIVE_KEY_TAKEN' }, JSON.stringify(other))
  t.equal(cluster.written.length, 1)
})

t.test('after a conflict, a change by a function is retried and a change by fields is refused', async t => {
  const [cluster, resources] = await start(t, [site('a')])
  const [old = site('a')] = [(await resources.find('site', 'a')) ?? undefined]
  let conflicts = 0
  const changed = await resources.change(old, present => {
    // Somebody else is quicker the first two times.
    const definition = { others: ++conflicts }
    if (conflicts < 3) cluster.apply({ resources: [{ ...present, definition, version: present.version + 1 }] })
    return { definition: { ...present.definition, mine: true } }
  })
  t.match([conflicts, changed.definition, changed.version], [3, { others: 2, mine: true }, 4])
  await t.rejects(resources.change(old, { tags: { a: 'b' } }), { code: 'HIVE_RESOURCE_CHANGED' })
  await t.rejects(resources.remove(old), { code: 'HIVE_RESOURCE_CHANGED' })
  const tagged = await resources.change(changed, { tags: { a: 'b' } })
  t.match(tagged, { tags: { a: 'b' }, definition: { mine: true }, version: 5 })
  const { length } = cluster.written
  t.match(await resources.change(old, () => null), { version: 5 })
  t.match(await resources.change(old, ({ tags }) => ({ tags })), { version: 5 })
  t.equal(cluster.written.length, length, 'nothing to change, nothing written')
})

t.test('removing a resource that is gone succeeds, and changing it fails', async t => {
  const [, resources] = await start(t, [site('a')])
  const row = await resources.find('site', 'a')
  if (row === null) throw new Error('there is no site')
  await resources.remove(row)
  t.equal(await resources.find('site', 'a'), null)
  await resources.remove(row)
  await t.rejects(
    resources.change(row, () => ({})),
    { code: 'HIVE_RESOURCE_UNKNOWN' }
  )
})

t.test('of many writes, one that is refused does not affect the others', async t => {
  const given = Promise.withResolvers<ProposeAll>()
  const cluster = harness(
    defineRole({
      name: 'writer',
      version: '1.0.0',
      holders: 'one',
      config: z.object({}),
      proposes: { resources: ['vm'] },
      select: () => 0,
      reconcile: (_view, { proposeAll }) => given.resolve(proposeAll)
    })
  ).grant()
  t.teardown(() => cluster.stop())
  const vm = (id: string, name: string) =>
    ({
      type: 'resource-created',
      body: { id, kind: 'vm', name, definition: {}, tags: {}, parent: '', keys: [] }
    }) as const
  const results = await (await given.promise)([vm('R1', 'a'), vm('R2', 'a'), vm('R3', 'b')])
  t.match(results, [
    { position: { index: Number } },
    { error: { code: 'HIVE_KEY_TAKEN' } },
    { position: { index: Number } }
  ])
  t.equal(cluster.written.length, 2)
})

t.test('when a batch of writes fails, the results of those before it are known', async t => {
  const position = { index: 1, term: 1, epoch: 1 }
  const error = new HivemindError(errorOf('HIVE_ROLE_PROTOCOL', 'no answer'))
  const failAt = (failing: number): ProposeAll => {
    let batches = 0
    return makeProposeAll(
      async (_, input) => {
        if (++batches === failing) throw error
        return (input as BatchInput).facts.map(() => position)
      },
      new AbortController().signal,
      ''
    )
  }
  const facts = Array.from(
    { length: 3 * BATCH_MAX },
    (_, at) => ({ type: 'resource-removed', body: { id: `R${at}`, from: 1 } }) as const
  )
  const results = await failAt(2)(facts)
  t.same(
    results.slice(0, BATCH_MAX),
    Array.from({ length: BATCH_MAX }, () => ({ position }))
  )
  t.same(
    results.slice(BATCH_MAX),
    Array.from({ length: 2 * BATCH_MAX }, () => ({ error }))
  )
  await t.rejects(failAt(1)(facts), error)
})
