/** No guest goes to a node whose machine the role `fleet` deletes. */
import t from 'tap'
import { Cluster } from './placement-cluster.ts'

function setMachine({ role }: Cluster, name: string, state: string): void {
  const definition = { pool: 'px', provider: 'local', state }
  const machine = { id: `M-${name}`, kind: 'machine', name, definition, tags: {}, parent: '', keys: [], version: 1 }
  role.apply({ resources: [...role.resources, machine] })
}

t.test('no guest starts on a machine that is being deleted, or moves there', async t => {
  const cluster = new Cluster()
  t.teardown(async () => await cluster.role.stop())
  for (const [name, state] of Object.entries({ a: 'draining', b: 'deleting', c: 'ready' }))
    setMachine(cluster, name, state)
  await cluster.run('define', { name: 'db', hint: 'a' })
  await cluster.run('start', { names: ['db'] })
  t.equal(cluster.vm('db').parent, 'c')
  await t.rejects(cluster.run('migrate', { names: ['db'], to: 'b' }), /its machine is being deleted/)
})

t.test('a move to a machine that is being deleted is given up, even after a complete transfer', async t => {
  const cluster = new Cluster()
  t.teardown(async () => await cluster.role.stop())
  await cluster.run('define', { name: 'db', hint: 'a' })
  await cluster.run('start', { names: ['db'] })
  cluster.role.apply({
    resources: cluster.role.resources.map(row =>
      row.kind !== 'vm'
        ? row
        : { ...row, version: row.version + 1, definition: { ...row.definition, moveTo: 'b', move: 1 } }
    )
  })
  setMachine(cluster, 'b', 'deleting')
  cluster.update()
  await cluster.role.settled()
  t.match(cluster.vm('db'), { parent: 'a', problem: /the machine b is being deleted/ })
  t.equal(cluster.vm('db').moveTo, '')
})
