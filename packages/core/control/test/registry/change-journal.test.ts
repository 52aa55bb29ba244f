/** The journal of changed resources has every write, so that a watcher misses none without a scan. */
import { index, wallMs } from '@hivemind/base'
import t from 'tap'
import { resourcesSince } from '../../src/indexes/change-journal.ts'
import { start } from '../../src/start.ts'
import type { Resource } from '../../src/state.ts'
import { drop, put } from '../../src/state-hash.ts'

const resource = (id: string): Resource => ({
  id,
  kind: 'vm',
  name: id,
  definition: {},
  tags: {},
  parent: '',
  keys: [],
  version: 1,
  createdIndex: index(1),
  createdAt: wallMs(0),
  changedIndex: index(1),
  changedAt: wallMs(0)
})

t.test('a watcher finds the resources that were written or removed since its last look', async t => {
  const control = start()
  for (const id of ['R1', 'R2', 'R3']) put(control, 'resources', id, resource(id))
  const position = { journal: control.changedResources, count: control.changedResources.count }
  t.same([...resourcesSince(control, position)], [])
  put(control, 'resources', 'R1', resource('R1'))
  drop(control, 'resources', 'R2')
  t.same([...resourcesSince(control, position)], ['R1', 'R2'])
})

t.test('a watcher that has seen nothing, another state, or too little looks at all resources', async t => {
  const control = start()
  put(control, 'resources', 'R1', resource('R1'))
  const position = { journal: control.changedResources, count: control.changedResources.count }
  t.same([...resourcesSince(control, null)], ['R1'])
  t.same([...resourcesSince({ ...start(), resources: control.resources }, position)], ['R1'])
  for (let times = 0; times < 5_000; times++) put(control, 'resources', 'R2', resource('R2'))
  t.same([...resourcesSince(control, position)], ['R1', 'R2'])
})
