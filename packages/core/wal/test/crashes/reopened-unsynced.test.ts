/**
 * A process that is killed between write and sync leaves entries in the page cache. The next process reads and uses
 * them, so recovery must make them durable, or a later power cut would remove them.
 */
import { prng } from '@hivemind/base'
import t from 'tap'
import { batch, contents, entry, openSmall, SMALL } from '../fixtures/logs.ts'
import { MemoryDisk, PowerCut } from '../fixtures/memory-disk.ts'

async function killedBeforeSync(): Promise<MemoryDisk> {
  const disk = new MemoryDisk()
  const wal = await openSmall(disk)
  await wal.append(batch([entry(1, 1)]))
  disk.failSyncAt = disk.syncs + 1
  disk.cutAt = disk.operations + 2
  await t.rejects(wal.append(batch([entry(2, 1), entry(3, 1)])), { code: 'HIVE_WAL_FAILED' })
  disk.cutAt = Number.POSITIVE_INFINITY
  return disk
}

t.test('restored entries are durable', async t => {
  const disk = await killedBeforeSync()
  const found = await contents(await openSmall(disk))
  t.equal(found.length, 3)
  t.strictSame(await contents(await openSmall(disk.survivor('none'))), found)
})

t.test('restored entries are durable after a failed sync, which marks their pages as clean', async t => {
  const disk = new MemoryDisk()
  const wal = await openSmall(disk)
  await wal.append(batch([entry(1, 1)]))
  disk.failSyncAt = disk.syncs + 1
  await t.rejects(wal.append(batch([entry(2, 1)])), { code: 'HIVE_WAL_FAILED' })
  const found = await contents(await openSmall(disk))
  t.equal(found.length, 2, 'the page cache still has it')
  t.strictSame(await contents(await openSmall(disk.survivor('none'))), found)
})

t.test('restored entries are durable when the log continues in a new segment after damage', async t => {
  const disk = new MemoryDisk()
  await (await openSmall(disk)).append(batch([entry(1, 1), entry(2, 1), entry(3, 1)]))
  const inode = disk.names.get('0000000000000001.wal')
  const at = inode?.bytes.indexOf('entry 3 of') as number
  inode?.unsynced.push({ at, bytes: Buffer.from('ENTRY') })
  inode?.bytes.write('ENTRY', at)
  const wal = await openSmall(disk)
  const found = await contents(wal)
  t.equal(found.length, 2)
  t.match(wal.restored.damage, [{ type: 'damaged', through: 3 }])
  const again = await openSmall(disk.survivor('none'))
  t.strictSame(await contents(again), found)
  t.match(again.restored.repair, { index: 3 })
})

t.test('restored entries are durable when a corrupt record is restored from its header', async t => {
  const disk = await killedBeforeSync()
  const inode = disk.names.get('0000000000000001.wal')
  const first = 8192 + 128 * SMALL.ringSlots // A state record: its header has a second copy.
  for (const bytes of [inode?.bytes, inode?.durable]) bytes?.fill(0xff, first + 90, first + 96)
  const wal = await openSmall(disk)
  const found = await contents(wal)
  t.equal(found.length, 3)
  t.ok(disk.names.has('0000000000000002.wal'))
  const again = await openSmall(disk.survivor('none'))
  t.strictSame(await contents(again), found)
  t.equal(again.restored.repair, null)
})

t.test('a power cut during recovery leaves a torn write at most', async t => {
  const opened = await killedBeforeSync()
  const before = opened.operations
  await openSmall(opened)
  const wrong: string[] = []
  for (let step = 1; step <= opened.operations - before; step++) {
    for (let seed = 1; seed <= 50; seed++) {
      const disk = await killedBeforeSync()
      disk.cutAt = disk.operations + step
      await t.rejects(openSmall(disk), { code: 'HIVE_WAL_FAILED', cause: new PowerCut() })
      const { damage, lastIndex } = (await openSmall(disk.survivor({ prng: prng(seed) }))).restored
      if (lastIndex < 1 || damage.some(({ type }) => type === 'damaged' || type === 'amnesia'))
        wrong.push(`step ${step} seed ${seed}: ${JSON.stringify(damage)}`)
    }
  }
  t.strictSame(wrong, [])
})
