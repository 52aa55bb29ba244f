/** Each write of `placement` names what has led to it, also when many are written at once. */
import t from 'tap'
import { Cluster } from './placement-cluster.ts'

/** The writes from a given position on, as `NAME CAUSE: REASON`. */
const writesOf = ({ role }: Cluster, from: number): readonly string[] =>
  role.written.slice(from).map(({ fact, cause, reason }) => `${Object(fact.body).name} ${cause}: ${reason}`)

t.test('a revision names the order or drain that has caused it, and no cause for a report of a node', async t => {
  const cluster = new Cluster()
  t.teardown(() => cluster.role.stop())
  const guest = (name: string, changedIndex: number) => ({
    id: `R${name}`,
    kind: 'vm',
    name,
    tags: {},
    parent: '',
    keys: [],
    version: 1,
    changedIndex,
    definition: { cpus: 1, memoryMiB: 128, wanted: 'running', run: 1, installed: true, install: 1 }
  })
  await cluster.role.apply({ resources: [guest('one', 11), guest('two', 12)] }).settled()
  t.match(writesOf(cluster, 0), [/^one 11: it fits best on [abc]: /, /^two 12: it fits best on [abc]: /])
  cluster.update()
  await cluster.role.settled()

  const before = cluster.role.written.length
  const one = cluster.vm('one')
  const two = cluster.vm('two')
  Object.assign(cluster.nodes.find(({ id }) => id === one.parent) ?? {}, { isDraining: true, drainedIndex: 77 })
  cluster.more[two.parent] = { rtwo: { state: 'stopped', install: 1, origin: 0, run: 1, ended: 1 } }
  cluster.update()
  await cluster.role.settled()
  t.match(writesOf(cluster, before), [
    /^one 77: its node is drained, so it moves to [abc]$/,
    'two undefined: it shut itself down'
  ])
})
