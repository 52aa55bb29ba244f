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

t.test('the remedy for a member before 0.1.8 names both ways forward', async t => {
  const control = start()
  control.members.set(nodeId('c'), { id: 'c', name: 'c', version: '0.1.7' } as Member)
  t.match(releaseFindings(control)[0]?.remedy, /stop all nodes.* to 0\.1\.8 first.* hivemind node remove c$/)
})

t.test('a member that went back to a release before what the log needs is critical at once', async t => {
  const control = start()
  control.members.set(nodeId('b'), { id: 'b', name: 'b', version: '0.1.8' } as Member)
  control.releases.set('0.1.9', { id: '0.1.9', addition: 'updating a process', index: 7 } as never)
  t.match(releaseFindings(control), [{ type: 'node-too-old', object: 'node/b', cause: /needs 0\.1\.9/, afterMs: 0 }])
})
