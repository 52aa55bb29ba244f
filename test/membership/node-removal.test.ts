/**
 * Goal: a node whose process has FAILED can be removed, and so can the process alone. Method: two real agents, and a
 * role
 * with a process that exits at once.
 */
import { writeFileSync } from 'node:fs'
import t from 'tap'
import { Site, until } from '../rig/index.ts'

const site = new Site({ t })

t.test('failed processes do not keep their node in the cluster', async t => {
  await site.init('a')
  await site.join('b', 'a')
  const source = site.path('broken.ts')
  writeFileSync(
    source,
    `import { defineRole } from '@hivemind/role'
  import { z } from 'zod'
  export const role = defineRole({
    name: 'broken', version: '1.0.0', holders: 'every', config: z.object({}), select: () => 0, reconcile () {},
    processes: { server: { opens: ['instances'], command: ['/bin/false'], restarts: 0 } }
  })`
  )
  await site.a.run('role enable', source, '--on', 'b', '--timeout', '60s')
  await site.a.try('process add broken --on b --set instances=2 --detach')
  await until('both processes to fail', async () => {
    const { items } = await site.a.client.call('process-list')
    return items.length === 2 && items.every(({ state, settled }) => settled && state === 'FAILED')
  })
  t.match(await site.a.run('process remove b.server-1 --dry-run'), /b\.server-1 would be removed/)
  t.match(await site.a.run('process remove b.server-1 --yes'), /removed b\.server-1/)
  t.match(await site.a.run('node remove b --yes'), /removed b\nindex/)
  t.match(await site.a.try('node remove a --dry-run'), { code: 6, stderr: /HIVE_MEMBER_IS_VOTER/ })
})
