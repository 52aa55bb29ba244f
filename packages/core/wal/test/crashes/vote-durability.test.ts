/** A vote is durable, with and without entries, in a new term and in the current one. */
import t from 'tap'
import { batch, entry, openSmall } from '../fixtures/logs.ts'
import { MemoryDisk } from '../fixtures/memory-disk.ts'

t.test('a vote later in the same term is durable', async t => {
  const disk = new MemoryDisk()
  const wal = await openSmall(disk)
  await wal.append(batch([entry(1, 1)], { hard: [2, null] }))
  await wal.append(batch([], { hard: [2, 'b'] }))
  t.match((await openSmall(disk.survivor('none'))).restored.hard, { term: 2, votedFor: 'b' })
})

t.test('a new term without a vote clears the previous vote', async t => {
  const disk = new MemoryDisk()
  const wal = await openSmall(disk)
  await wal.append(batch([], { hard: [2, 'b'] }))
  await wal.append(batch([entry(1, 3)], { hard: [3, null] }))
  t.match((await openSmall(disk.survivor('none'))).restored.hard, { term: 3, votedFor: null })
})
