/** Goal: no checkpoint overtakes a later one, or undoes a seek. */
import { setImmediate as settle } from 'node:timers/promises'
import { index } from '@hivemind/base'
import type { Checkpoint } from '@hivemind/control'
import t from 'tap'
import { CheckpointWriter } from '../../../src/roles/consumers/checkpoints.ts'
import { MemoryLog } from './memory-log.ts'

async function makeWriter() {
  const { record } = new MemoryLog(false)
  const written: unknown[] = []
  const disk = Promise.withResolvers<void>()
  const writer = new CheckpointWriter(
    {
      read: async () => record.checkpoint,
      write(_record, { scanned }) {
        written.push(scanned)
        return disk.promise
      }
    },
    () => {}
  )
  const first = await writer.load(record)
  const at = (entry: number): Checkpoint => ({ ...first, applied: `${entry}-aaaaaaaaaaaa`, scanned: index(entry) })
  return { record, writer, written, at, sync: disk.resolve }
}

t.test('the next write and a flush wait for the write in progress', async t => {
  const { record, writer, written, at, sync } = await makeWriter()
  for (const nowMs of [0, 3_000]) writer.update(record, at(10), nowMs)
  writer.update(record, at(11), 9_000)
  const flushed = writer.flush(record, at(12))
  await settle()
  t.strictSame(written, [10])
  sync()
  await flushed
  t.strictSame(written, [10, 12])
})

t.test('progress from before a seek is not written', async t => {
  const { record, writer, written, at, sync } = await makeWriter()
  const moved = { ...record, movedIndex: index(20) }
  sync()
  for (const nowMs of [0, 3_000]) writer.update(moved, at(10), nowMs)
  await writer.flush(moved, at(10))
  t.strictSame(written, [])
})
