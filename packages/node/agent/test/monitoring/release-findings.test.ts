/** The problem of a member whose release cannot work beside this one. */
import { nodeId } from '@hivemind/base'
import { type Member, start } from '@hivemind/control'
import t from 'tap'
import { releaseFindings } from '../../src/monitoring/cluster-findings.ts'

t.test('a member before 0.1.8 is critical while it is alive', async t => {
  const control = start()
  for (const [name, version] of Object.entries({ a: '0.1.9', b: '0.1.8', c: '0.1.7' }))
    control.members.set(nodeId(name), { id: name, name, version } as Member)
  t.strictSame(
    releaseFindings(control).map(({ type, object, severity }) => [type, object, severity]),
    [['node-too-old', 'node/c', 'critical']]
  )
  control.failures.set(nodeId('c'), { id: 'c', returned: null } as never)
  t.strictSame(releaseFindings(control), [])
})
