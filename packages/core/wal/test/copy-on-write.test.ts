/**
 * Goal: on btrfs and ZFS, where overwriting a preallocated file needs free space, the log behaves as on any other full
 * disk: appends wait, nothing is lost, and the log can be opened.
 * Method: a disk in memory that becomes full in the middle of a segment, and then writes only a part.
 */
import t from 'tap'
import { openWal, type Wal, type WalOptions } from '../src/index.ts'
import { batch, contents, entry, openSmall, SMALL, texts } from './fixtures/logs.ts'
import { MemoryDisk } from './fixtures/memory-disk.ts'

const FIRST = [entry(1, 1), entry(2, 1)]

/** A log with two entries on a disk that is full. */
async function fullDisk(options: Partial<WalOptions> = {}): Promise<{ readonly disk: MemoryDisk; readonly wal: Wal }> {
  const disk = new MemoryDisk()
  disk.copiesOnWrite = true
  const wal = await openWal({ ...SMALL, fs: disk, ...options })
  await wal.append(batch(FIRST, { hard: [1, 'a'] }))
  disk.capacity = 0
  return { disk, wal }
}

const untilFull = (): { readonly isFull: Promise<void>; readonly onFull: () => void } => {
  const { promise, resolve } = Promise.withResolvers<void>()
  return { isFull: promise, onFull: resolve }
}

t.test('an append waits for space in the middle of a segment', async t => {
  const { isFull, onFull } = untilFull()
  const { disk, wal } = await fullDisk({ onFull })
  const append = wal.append(batch([entry(3, 1)], { hard: [2, 'b'] }))
  await isFull
  t.match(wal.full(), { code: 'HIVE_WAL_FULL' })
  disk.capacity = Number.POSITIVE_INFINITY
  await append
  t.equal(wal.full(), null)
  const { restored } = await openSmall(disk.survivor('none'))
  t.match(restored, { lastIndex: 3, hard: { term: 2, votedFor: 'b' }, damage: { length: 0 } })
})

t.test('the preallocated segment is deleted to make space for the current one', async t => {
  const segmentBytes = 60_000
  const { disk, wal } = await fullDisk({ segmentBytes })
  disk.capacity = Number.POSITIVE_INFINITY
  let last = FIRST.length
  while (!disk.names.has('prepared.next') && last < 1_000) await wal.append(batch([entry(++last, 1)]))
  disk.capacity = disk.names.size * segmentBytes
  await wal.append(batch([entry(++last, 1)]))
  t.notOk(disk.names.has('prepared.next'))
  t.equal((await openSmall(disk.survivor('none'))).restored.lastIndex, last)
})

t.test('a log that was closed while it waited opens on a disk that is still full', async t => {
  const { isFull, onFull } = untilFull()
  const { disk, wal } = await fullDisk({ onFull })
  const append = wal.append(batch([entry(3, 1, 'x'.repeat(100)), entry(4, 1)]))
  await isFull
  await Promise.all([t.rejects(append, { code: 'HIVE_WAL_FULL' }), wal.close()])
  const again = await openSmall(disk)
  t.strictSame(await contents(again), texts(FIRST))
  const next = again.append(batch([entry(3, 2)], { hard: [2, null] }))
  disk.capacity = Number.POSITIVE_INFINITY
  await next
  const { restored } = await openSmall(disk.survivor('none'))
  t.match(restored, { lastIndex: 3, lastTerm: 2, damage: { length: 0 } }, 'the partial write was erased')
})

t.test('a rejected vote does not come back after a shorter write', async t => {
  const { disk, wal } = await fullDisk({ waitsForRoom: false })
  const votes = [2, 3, 4].map(term => wal.append(batch([], { hard: [term, 'b'] })))
  for (const vote of votes) await t.rejects(vote, { code: 'HIVE_WAL_FULL' })
  disk.capacity = Number.POSITIVE_INFINITY
  await wal.append(batch([], { hard: [2, 'c'] }))
  const { restored } = await openSmall(disk.survivor('none'))
  t.match(restored, { hard: { term: 2, votedFor: 'c' }, damage: { length: 0 } })
})

t.test('everything is written again when a sync finds no space', async t => {
  const { disk, wal } = await fullDisk()
  disk.capacity = Number.POSITIVE_INFINITY
  disk.failSyncWith = 'ENOSPC'
  disk.failSyncAt = disk.syncs + 1
  await wal.append(batch([entry(3, 1)]))
  t.equal((await openSmall(disk.survivor('none'))).restored.lastIndex, 3)
})
