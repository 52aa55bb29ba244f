/** Which reports of kept disks can become advice. */
import t from 'tap'
import { dataSourcesOf } from '../src/recovery/data-sources.ts'

t.test('a kept disk with the ID of another resource is no source', async t => {
  const other = {
    id: 'R1',
    kind: 'vm',
    name: 'volume.bank',
    parent: '',
    definition: {},
    tags: {},
    keys: [],
    version: 1
  }
  const reportOf = (id: string) => ({ kept: { id, name: 'volume.shop_data', deleteAt: 0 } })
  const nodes = [{ id: 'A', name: 'a', reachable: true, facts: { r1: reportOf('R1'), r2: reportOf('R2') } }]
  const cluster = { resources: [other], nodes, now: 0, formatMoment: String }
  t.strictSame(
    dataSourcesOf({ name: 'shop_data', app: 'shop' }, cluster).kept.map(({ id }) => id),
    ['R2']
  )
})
