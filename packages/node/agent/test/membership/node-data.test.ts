/** Data that a role keeps on a node, and that no resource describes. */
import t from 'tap'
import { declaredObservations, ObservationFeed } from '../../src/facts/observations.ts'
import { dataNames, expectNoData } from '../../src/membership/node-data.ts'

const control = {
  roles: new Map(),
  resources: new Map(),
  children: new Map(),
  members: new Map(),
  failures: new Map()
}

/** What the node `N1` says when a role observes this. */
function said(seen: Readonly<Record<string, unknown>>) {
  const facts = new Map<string, Uint8Array>()
  const feed = new ObservationFeed(all => {
    for (const { key, value } of all) if (value) facts.set(key, value)
  })
  feed.publish('store', declaredObservations(control, ['vm'], seen, 'N1'), 0)
  return { facts }
}

t.test('data that a role observes on a node prevents the removal of that node', async t => {
  const facts = said({ N1: { data: ['vm/web', 'vm/db'] } })
  t.throws(() => expectNoData(control, { id: 'N1', name: 'a' }, facts), /"a" has the data of vm\/db, vm\/web/)
})

t.test('other observations do not prevent the removal of a node', async t => {
  for (const value of [null, 'text', { data: 'vm/db' }, { data: [1] }])
    t.same(dataNames(control, 'N1', said({ N1: value })), [])
  t.same(dataNames(control, 'N2', said({ N2: { data: ['vm/db'] } })), [])
})
