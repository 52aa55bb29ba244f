/** Broadcasts of a role: it sends on declared topics only, and handles those that it receives. */
import t from 'tap'
import * as z from 'zod'
import { defineRole, type RoleDefinition } from '../../src/definition/definition.ts'
import { harness } from '../../src/harness.ts'

const define = (over: Partial<RoleDefinition<z.ZodObject, null>>) =>
  defineRole({
    name: 'cache',
    version: '1.0.0',
    holders: 'every',
    config: z.object({}),
    select: () => null,
    reconcile: () => {},
    ...over
  })

t.test('a role handles a broadcast and sends one on a declared topic', async t => {
  const cluster = harness(
    define({
      broadcasts: ['purged'],
      receives: {
        purge: async (page, from, { broadcast }) => await broadcast('purged', { page, by: from.name }),
        wrong: async (page, _from, { broadcast }) => await broadcast('other', page)
      }
    })
  )
  t.teardown(() => cluster.stop())
  await t.rejects(cluster.receive('purge', '/a'), { code: 'HIVE_ROLE_ELSEWHERE' }, 'not before it holds the role')
  await cluster.grant().settled()
  await cluster.receive('purge', '/a', { id: '12D3KooWb', name: 'b' })
  t.same(cluster.broadcasts, [{ topic: 'purged', value: { page: '/a', by: 'b' } }])
  await t.rejects(cluster.receive('wrong', 1), { message: 'cache does not declare topic other in "broadcasts"' })
  await t.rejects(cluster.receive('unknown', 1), { code: 'HIVE_ROLE_ASK', message: /its requests are: none$/ })
})

t.test('an invalid topic is reported when the role is defined', async t => {
  const error = { code: 'HIVE_ROLE_MANIFEST', message: /^receives: Purge is no topic/ }
  t.throws(() => define({ receives: { Purge: () => {} } }), error)
  t.throws(() => define({ broadcasts: ['a b'] }), { message: /^broadcasts: a b is no topic/ })
})
