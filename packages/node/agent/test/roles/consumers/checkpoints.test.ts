/** Goal: a checkpoint in a file counts only for its own node and history, and one that stays unwritten is reported. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setImmediate as settle } from 'node:timers/promises'
import { index } from '@hivemind/base'
import t from 'tap'
import { CheckpointWriter, localCheckpoints } from '../../../src/roles/consumers/checkpoints.ts'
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

t.test('writes that hang or fail for a minute are reported until one succeeds', async t => {
  const { record } = new MemoryLog(false)
  let write = Promise.withResolvers<void>()
  const writer = new CheckpointWriter({ read: async () => record.checkpoint, write: () => write.promise }, () => {})
  const moved = { ...(await writer.load(record)), movedIndex: index(9) }
  writer.update(record, moved, 0)
  t.equal(writer.lastingError(59_999), '')
  t.equal(writer.lastingError(60_000), 'the write has not completed')
  write.reject(new Error('no space'))
  await settle()
  write = Promise.withResolvers()
  writer.update(record, moved, 60_000)
  t.equal(writer.lastingError(60_000), 'no space')
  write.resolve()
  await settle()
  t.equal(writer.lastingError(60_000), '')
})

t.test('a consumer without a store goes back to its last follow-up that a recovery has kept', async t => {
  const path = join(t.testdir(), 'ledger.orders')
  const log = new MemoryLog(false)
  const storeWith = (source: number, followUp: number) =>
    localCheckpoints(path, log, {
      mark: () => ({ id: '', member: '', ordinal: [source, 1], index: index(followUp) }),
      mayRepeat: () => true
    })
  for (const type of ['sold', 'sold', 'billed', 'sold']) log.append(type)
  await storeWith(6, 7).write(log.record, { applied: '6-aaaaaaaaaaaa', scanned: index(6), movedIndex: index(2) })
  t.hasStrict(await storeWith(4, 5).read(log.record), { applied: null, scanned: 3 })
})
