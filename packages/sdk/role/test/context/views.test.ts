/** What a role knows of its view: the newest one, the one before, and whether it works on an old one. */
import t from 'tap'
import * as z from 'zod'
import { makePropose } from '../../src/context/writes.ts'
import { defineRole } from '../../src/definition/definition.ts'
import { roleError } from '../../src/errors.ts'
import { harness } from '../../src/harness.ts'
import type { Context } from '../../src/index.ts'
import { site } from '../fixtures/roles.ts'

type View = readonly string[]
const lister = (reconcile: (view: View, context: Context<unknown, View>) => Promise<void> | void) =>
  defineRole({
    name: 'lister',
    version: '1.0.0',
    holders: 'one',
    config: z.object({}),
    watches: { resources: ['site'] },
    proposes: { resources: ['site'], events: ['*'] },
    select: ({ resources }) => resources.map(({ name }) => name),
    reconcile
  })

t.test('a role is told the view that it reconciled last, also after a failure, and none under a new fence', async t => {
  const seen: Array<readonly [View | null, View]> = []
  let fails = false
  const cluster = harness(
    lister((view, { before }) => {
      seen.push([before, view])
      if (fails) throw new Error('no')
    })
  )
  cluster.apply({ resources: [site('a')] }).grant()
  await cluster.settled()
  fails = true
  cluster.apply({ resources: [site('a'), site('b')] })
  while (seen.length < 3) await new Promise(resolve => setImmediate(resolve))
  fails = false
  await cluster.settled()
  t.same(seen[0], [null, ['a']])
  t.ok(seen.slice(1).every(([before, view]) => before?.join() === 'a' && view.join() === 'a,b'))
  await cluster.revoke()
  cluster.grant()
  await cluster.settled()
  t.same(seen.at(-1), [null, ['a', 'b']])
  await cluster.stop()
})

t.test('a write is in the view when it resolves, and the role knows that its own view is stale', async t => {
  const seen: unknown[] = []
  const cluster = harness(
    lister(async (view, context) => {
      if (view.includes('b')) return
      seen.push(context.stale)
      const { id, name } = await context.resources.create('site', 'b', {}, { cause: 7 })
      seen.push(context.stale, [...context.view], name, id.length)
    }),
    { cluster: { id: 'C9', name: 'prod' } }
  )
  cluster.apply({ resources: [site('a')] }).grant()
  await cluster.settled()
  t.same(seen, [false, true, ['a', 'b'], 'b', 17])
  t.match(cluster.written, [{ cause: '7' }])
  t.equal(cluster.reconciled, 2)
  await cluster.stop()
})

t.test('a write ends when the role is revoked, before anybody answers it', async t => {
  const revoked = new AbortController()
  const propose = makePropose(() => new Promise(() => {}), revoked.signal, '')
  const writing = propose({ type: 'event-appended', body: { event: 'x', payload: 0 } })
  revoked.abort(roleError('HIVE_ROLE_REVOKED', 'this node does not hold the role any more'))
  await t.rejects(writing, { code: 'HIVE_ROLE_REVOKED', details: { changed: 'unknown' } })
})

t.test('the view is there while a role cleans up', async t => {
  const seen: unknown[] = []
  const cluster = harness(
    defineRole({
      name: 'tidy',
      version: '1.0.0',
      holders: 'one',
      config: z.object({}),
      watches: { resources: ['site'] },
      select: ({ resources }) => resources.map(({ name }) => name),
      reconcile() {},
      release: (reason, { view }) => {
        seen.push(reason, view[0])
      }
    })
  )
  cluster.apply({ resources: [site('a')] }).grant()
  await cluster.settled()
  await cluster.revoke('removed')
  t.same(seen, ['removed', 'a'])
  await cluster.stop()
})
