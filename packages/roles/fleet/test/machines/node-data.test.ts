/** Which nodes hold data of users. */
import t from 'tap'
import { DataGuard } from '../../src/machines/provisioner.ts'
import { selectView } from '../../src/view.ts'

t.test('a node holds data if it has disks without a guest, or its disks are unknown', async t => {
  const offers = { empty: {}, kept: { keptDisks: 2 } }
  const { nodes } = selectView({
    self: { id: 'plain', name: 'plain' },
    degraded: false,
    resources: [],
    members: ['plain', 'empty', 'kept', 'silent'].map(name => ({
      id: name,
      name,
      addresses: [],
      reachable: true,
      publishes: name === 'plain' ? [] : ['hypervisors']
    })),
    feeds: Object.entries(offers).map(([origin, node]) => ({
      topic: 'hypervisors',
      origin,
      boot: 1,
      seq: 1,
      at: 1,
      facts: { node }
    }))
  })
  t.same(
    nodes.filter(({ contents }) => contents !== '').map(({ name }) => name),
    ['kept', 'silent']
  )
})

t.test('a guest that the holder has not seen yet keeps the machine', async t => {
  const node = { id: 'M', name: 'px-1', reachable: true, hasConnections: false, contents: '' }
  const cluster = {
    view: { nodes: [node] },
    async refresh() {
      cluster.view = { nodes: [{ ...node, contents: 'guests' }] }
    }
  }
  t.equal(await new DataGuard().allows('px-1', cluster, 0), false)
})
