/** A role learns from the leader for how long another node has been silent. */
import t from 'tap'
import * as z from 'zod'
import { defineRole } from '../../src/definition/definition.ts'
import { harness } from '../../src/harness.ts'

t.test('the silence of a node is known, unknown, or refused for something that is no node', async t => {
  const found: unknown[] = []
  const cluster = harness(
    defineRole({
      name: 'watcher',
      version: '1.0.0',
      holders: 'every',
      config: z.object({}),
      select: () => null,
      async reconcile(_view, { silentMs }) {
        for (const id of ['12D3KooWb', '12D3KooWc', 'no node'])
          found.push(await silentMs({ id }).catch((error: Error) => error.name))
      }
    })
  )
  t.teardown(() => cluster.stop())
  cluster.silentMs.set('12D3KooWb', 2_500)
  await cluster.grant().settled()
  t.same(found, [2_500, null, 'ZodError'])
})
