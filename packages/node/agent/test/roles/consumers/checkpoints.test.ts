/** Goal: a checkpoint in a file counts only for the node and the history that it was written in. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { index } from '@hivemind/base'
import t from 'tap'
import { localCheckpoints } from '../../../src/roles/consumers/checkpoints.ts'
import { MemoryLog } from './memory-log.ts'

t.test('a local checkpoint is not trusted if it is lost, foreign or damaged', async t => {
  const path = join(t.testdir(), 'checkpoints', 'ledger.orders')
  const log = new MemoryLog(false)
  const { record } = log
  const store = localCheckpoints(path, log)
  t.strictSame(await store.read(record), record.checkpoint)
  const checkpoint = { applied: '3-aaaaaaaaaaaa', scanned: log.append('sold'), movedIndex: log.append('other') }
  await store.write(record, checkpoint)
  t.strictSame(await store.read(record), checkpoint)
  const recovered = localCheckpoints(path, new MemoryLog(false))
  const found = await recovered.read({ ...record, recoveries: [index(2)] })
  t.strictSame(found, { applied: checkpoint.applied, scanned: null, movedIndex: 2 })
  t.strictSame(await store.read({ ...record, id: 'of another node' }), record.checkpoint)
  for (const text of ['{', 'null', JSON.stringify({ id: record.id, anchor: checkpoint.applied, checkpoint: {} })]) {
    writeFileSync(path, text)
    t.strictSame(await store.read(record), record.checkpoint, text)
  }
})
