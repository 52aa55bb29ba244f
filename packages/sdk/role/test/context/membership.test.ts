/** A role lets nodes join and removes nodes that are gone, as far as its manifest declares it. */
import t from 'tap'
import * as z from 'zod'
import { until } from '../../../../../test/rig/until.ts'
import { defineRole, type RoleDefinition } from '../../src/definition/definition.ts'
import { harness } from '../../src/harness.ts'

const define = (over: Partial<RoleDefinition<z.ZodObject, null>>) =>
  defineRole({
    name: 'fleet',
    version: '1.0.0',
    holders: 'one',
    config: z.object({}),
    select: () => null,
    reconcile: () => {},
    watches: { members: true },
    ...over
  })
const member = (id: string, reachable: boolean) => ({ id, name: id, addresses: [`${id}:7400`], reachable })

t.test('a role creates a join token, and removes an unreachable node', async t => {
  const found: unknown[] = []
  const cluster = harness(
    define({
      proposes: { events: ['token-created', 'member-removed'] },
      async reconcile(_view, { membership }) {
        found.push(
          await membership.createToken({ tags: { zone: 'ams' } }).then(({ token, peers }) => ({ token, peers }))
        )
        found.push(await membership.removeNode({ id: 'b' }, 'deleted').then(() => 'removed'))
        found.push(await membership.removeNode({ id: 'c' }, 'deleted').catch((error: Error) => error.message))
      }
    }),
    { self: { id: 'a', name: 'a' } }
  )
  t.teardown(() => cluster.stop())
  await cluster
    .apply({ members: [member('a', true), member('b', false), member('c', true)] })
    .grant()
    .settled()
  t.same(found, [{ token: 'hmj_test', peers: ['a:7400'] }, 'removed', '"c" is not unreachable'])
})

t.test('a role cannot change the membership unless it declares the event by name', async t => {
  const cluster = harness(
    define({
      proposes: { events: ['*'] },
      reconcile: async (_view, { membership }) => {
        await membership.createToken()
      }
    })
  )
  t.teardown(() => cluster.stop())
  cluster.grant()
  await until(() => cluster.failures.length !== 0)
  t.match(cluster.failures[0], /^role fleet does not declare token-created in "proposes.events"/)
})
