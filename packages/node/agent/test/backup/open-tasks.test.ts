/** Goal: a restore lets no action run twice that is not repeatable. Method: restore a state, and open the new disk. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { clusterId, index, nodeId, term } from '@hivemind/base'
import { type Control, type EntryBodies, type EntryType, exportState, fenceOf, start, step } from '@hivemind/control'
import t from 'tap'
import { restoreState } from '../../src/backup/restore.ts'
import { openSurvivor } from '../../src/recovery/survivor.ts'
import { eventEnvelope } from '../fixtures/disk.ts'
import { MANIFEST } from '../http/fixtures/applied.ts'

const a = nodeId('a')
const TASK = { role: 'till', action: 'pay', input: {}, members: [], any: true, queue: '', holds: false, triesMax: 1 }
/** Each task with the state that it has after the restore. */
const CASES = [
  ['waiting', {}, 'cancelled'],
  ['repeatable', { action: 'count' }, 'open'],
  ['before', { action: 'count', queue: 'q' }, 'open'],
  ['queued', { queue: 'q' }, 'cancelled'],
  ['behind', { action: 'count', queue: 'q' }, 'cancelled'],
  ['pinned', { any: false }, 'failed'],
  ['begun', {}, 'failed']
] as const

function write<Type extends EntryType>(control: Control, type: Type, body: EntryBodies[Type]): void {
  const envelope = { ...eventEnvelope(''), type, body }
  const place = { index: index(control.appliedIndex + 1), term: term(Math.max(1, control.appliedTerm)) }
  const { error } = step(control, { ...place, kind: 'command', envelope })
  if (error !== null) throw new Error(error.message)
}

function stateWithTasks(): Control {
  const control = start()
  const founder = { id: a, name: 'a', addresses: [], version: '0.1.6' }
  write(control, 'cluster-created', { cluster: clusterId('c'), name: 'test', founder })
  write(control, 'role-enabled', {
    ...MANIFEST,
    role: 'till',
    source: { type: 'path', at: '/r' },
    holders: 0,
    requires: [],
    members: [],
    from: 0,
    actions: [
      { name: 'pay', about: '', repeatable: false },
      { name: 'count', about: '', repeatable: true }
    ]
  })
  for (const [id, task] of CASES) write(control, 'task-added', { ...TASK, ...task, id })
  const fence = fenceOf(control, 'till', a) ?? index(0)
  write(control, 'task-begun', { task: 'begun', target: '*', attempt: 1, member: a, fence, once: true })
  return control
}

t.test('a restore cancels the tasks that must not run twice, and they can be retried', async t => {
  const directory = t.testdir()
  const file = join(directory, 'state.json')
  writeFileSync(file, JSON.stringify({ chain: 'ab'.repeat(32), state: exportState(stateWithTasks()) }))
  const choices = { dataDir: join(directory, 'new'), name: 'n', reason: '', actor: 'test' }
  const { written, dataDir } = await restoreState(file, choices)
  const { control, close } = await openSurvivor(dataDir)
  await close()
  t.strictSame(written.cancelledTasks, ['waiting', 'queued', 'behind'])
  for (const [id, , state] of CASES) t.equal(control.tasks.get(id)?.state, state, id)
  write(control, 'task-retried', { task: 'waiting' })
  t.equal(control.tasks.get('waiting')?.state, 'open')
})
