/** `checkResource` while a role takes up its work. */
import t from 'tap'
import { z } from 'zod'
import { defineRole, type ResourceRow } from '../../src/index.ts'
import { Runner } from '../../src/runner/runner.ts'

t.test('a check waits for the first reconcile under a new fence', async t => {
  let reconciling = Promise.resolve()
  const role = defineRole({
    name: 'strict',
    version: '1.0.0',
    holders: 'every',
    config: z.object({}),
    select: () => 0,
    checkResource: () => 'never',
    reconcile: async () => await reconciling
  })
  const runner = new Runner(role, {
    self: { id: '12D3KooWa', name: 'a' },
    cluster: { id: 'c1', name: 'lab' },
    config: {},
    lease: { leftMs: () => Infinity, waitFor: async () => {} },
    emit() {},
    publish() {},
    observe() {},
    propose: async () => ({ index: 1, term: 1, epoch: 1 }),
    request: async () => null
  })
  t.teardown(() => runner.stop())
  runner.update({ index: 1, fence: 1, degraded: false })
  await runner.settled()

  let finish = (): void => {}
  reconciling = new Promise(resolve => {
    finish = resolve
  })
  runner.update({ index: 2, fence: 2, degraded: false })
  const checked = runner.checkResource({ kind: 'site', name: 'a' } as ResourceRow)
  finish()
  t.equal(await checked, 'never')
})
