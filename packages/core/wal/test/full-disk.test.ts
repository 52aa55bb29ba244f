/** On a full disk appends wait without partial writes, and continue when there is space. */
import t from 'tap'
import type { Wal } from '../src/index.ts'
import { batch, contents, entry, openSmall, SMALL } from './fixtures/logs.ts'
import { MemoryDisk } from './fixtures/memory-disk.ts'

interface Filled {
  readonly disk: MemoryDisk
  readonly wal: Wal
  /** Index of the last entry that is durable. */
  readonly last: number
  readonly waiting: Promise<void>
}

/** Append until the disk, which has space for so many segments, is full. */
async function fillDisk(segments: number): Promise<Filled> {
  const disk = new MemoryDisk()
  disk.capacity = segments * SMALL.segmentBytes
  let full = (): void => {}
  const isFull = new Promise<'full'>(resolve => {
    full = () => resolve('full')
  })
  const wal = await openSmall(disk, error => {
    if (error !== null) full()
  })
  for (let at = 1; ; at++) {
    const waiting = wal.append(batch([entry(at, 1)]))
    if ((await Promise.race([waiting, isFull])) === 'full') return { disk, wal, last: at - 1, waiting }
  }
}

t.test('an append waits while the disk is full, and is written when there is space', async t => {
  const { disk, wal, last, waiting } = await fillDisk(2.5)
  t.match(wal.full(), { code: 'HIVE_WAL_FULL', details: { changed: 'no', retry: 'yes' } })
  const behind = wal.append(batch([entry(last + 2, 1)], { hard: [2, 'a'] }))
  const image = await openSmall(disk.survivor('none'))
  t.equal(image.restored.lastIndex, last, 'the waiting append is not on the disk')
  t.strictSame(image.restored.damage, [], 'nor is a part of it')
  disk.capacity = Number.POSITIVE_INFINITY
  await Promise.all([waiting, behind])
  t.equal(wal.full(), null)
  const again = await openSmall(disk.survivor('none'))
  t.equal((await contents(again)).length, last + 2)
  t.match(again.restored, { hard: { term: 2, votedFor: 'a' }, damage: { length: 0 } })
})

t.test('space for one more segment remains free for other files', async t => {
  const { disk, wal, waiting } = await fillDisk(3.5)
  t.ok((await disk.free()) >= SMALL.segmentBytes)
  await Promise.all([t.rejects(waiting, { code: 'HIVE_WAL_FULL' }), wal.close()])
})

t.test('log compaction does not wait, and frees space for the waiting append', async t => {
  const { disk, wal, last, waiting } = await fillDisk(3.5)
  t.ok((await wal.dropBefore(entry(last, 1).index)) > 1)
  await waiting
  t.equal(wal.full(), null)
  t.equal((await openSmall(disk.survivor('none'))).restored.lastIndex, last + 1)
})

t.test('waiting appends are rejected when the log is closed', async t => {
  const { disk, wal, last, waiting } = await fillDisk(2.5)
  const behind = wal.append(batch([entry(last + 2, 1)]))
  const rejected = Promise.all([waiting, behind].map(one => t.rejects(one, { code: 'HIVE_WAL_FULL' })))
  await wal.close()
  await rejected
  const again = await openSmall(disk)
  t.equal(again.restored.lastIndex, last)
  t.strictSame(again.restored.damage, [])
})

t.test('a log cannot be created without space for its first segment', async t => {
  const disk = new MemoryDisk()
  disk.capacity = 1000
  await t.rejects(openSmall(disk), { code: 'HIVE_WAL_FULL' })
})
