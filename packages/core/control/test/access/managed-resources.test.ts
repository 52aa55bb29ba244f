/** Resources that a role manages, such as replicas: who writes them, and what they mean for their node. */
import t from 'tap'
import { adminsPartOf, type Control, hasData, start } from '../../src/index.ts'

const guest = (id: string, definition: object) => ({ id, kind: 'vm', name: id, parent: 'N1', definition })
const replica = guest('replica', { replica: {}, installed: true })
const plain = guest('plain', {})

const stateWith = (change: object = {}): Control =>
  ({
    ...start(),
    resources: new Map([replica, plain].map(one => [one.id, one])),
    children: new Map([['N1', new Set(['replica', 'plain'])]]),
    ...change
  }) as unknown as Control

t.test('an operator cannot create, change or remove one, nor give it a child', async t => {
  const partOf = (type: string, body: object): unknown => adminsPartOf(stateWith(), { type, body } as never)
  const refused = [
    partOf('resource-created', guest('own', { secret: 'hivemind-deployer.one' })),
    partOf('resource-changed', { ...plain, definition: { secret: 'hivemind-deployer.one' } }),
    partOf('resource-changed', { ...plain, definition: { replica: {} } }),
    partOf('resource-changed', { ...replica, parent: 'N2' }),
    partOf('resource-changed', { ...replica, definition: {} }),
    partOf('resource-removed', { id: 'replica' }),
    partOf('resource-created', { id: 'note', kind: 'note', name: 'note', parent: 'replica', definition: {} })
  ]
  for (const part of refused) t.match(part, /which a role manages/)
  t.equal(partOf('resource-changed', { ...plain, definition: { cpus: 2 } }), null)
})

t.test('it holds its node only during a drain, while that is reachable', async t => {
  const members = new Map([['N1', { drainedIndex: 5 }]])
  t.notOk(hasData(stateWith(), 'N1'))
  t.ok(hasData(stateWith({ members }), 'N1'))
  t.notOk(hasData(stateWith({ members, failures: new Map([['N1', { returned: null }]]) }), 'N1'))
})

t.test('an operator cannot open the network of an application', async t => {
  const network = { id: 'shop', kind: 'network', name: 'shop', parent: '', definition: { isolated: true } }
  const state = stateWith({ resources: new Map([['shop', network]]) })
  t.match(adminsPartOf(state, { type: 'resource-changed', body: { ...network, definition: {} } } as never), /manages/)
})
