/**
 * Goal: after damage, the commit index stays within the log, and later damage does not lower the repair mark.
 * Method: corrupt the payloads of certain entries.
 */
import t from 'tap'
import { openWal } from '../../src/index.ts'
import { batch, entry, openSmall, SMALL } from '../fixtures/logs.ts'
import { MemoryDisk } from '../fixtures/memory-disk.ts'

/** The disk with one byte changed in the payload of an entry. */
function corruptAt(disk: MemoryDisk, at: number): MemoryDisk {
  const image = disk.image()
  for (const bytes of image.values()) {
    const found = bytes.indexOf(`payload ${at}!`)
    if (found !== -1) bytes[found] = 0x50
  }
  return MemoryDisk.of(image)
}

async function six(commit: number): Promise<MemoryDisk> {
  const disk = new MemoryDisk()
  const wal = await openSmall(disk)
  for (let at = 1; at <= 5; at++) await wal.append(batch([entry(at, 1, `payload ${at}!`)]))
  await wal.append(batch([entry(6, 1, 'payload 6!')], { commit }))
  return disk.survivor('none')
}

t.test('the commit index is used up to the end of the readable log', async t => {
  const disk = await six(5)
  t.match((await openSmall(disk.survivor('none'))).restored, { lastIndex: 6, commit: 5 })
  const { restored } = await openSmall(corruptAt(disk, 3))
  t.match(restored, { lastIndex: 2, commit: 0 }, 'its record is behind the corrupt one')
  t.ok((restored.repair?.index ?? 0) >= 5, 'committed entries are reported as lost')
})

t.test('a truncated entry is not committed when the truncation and its replacement are lost', async t => {
  const disk = new MemoryDisk()
  const wal = await openWal({ ...SMALL, segmentBytes: 60_000, fs: disk })
  await wal.append(batch([entry(1, 1), entry(2, 1), entry(3, 1, 'truncated')], { commit: 2 }))
  await wal.append(batch([], { from: 3 }))
  await wal.append(batch([entry(3, 2, 'replacement')], { commit: 2 }))
  // Enough entries to push the truncation out of the header ring.
  for (let at = 4; at <= 12; at++) await wal.append(batch([entry(at, 2)], { commit: at - 1 }))
  const image = disk.survivor('none').image()
  for (const bytes of image.values()) {
    const place = bytes.indexOf('replacement')
    // As if the truncation and the next entry were never written.
    if (place !== -1) bytes.fill(0, bytes.indexOf('truncated') + 9, place + 11)
  }
  const { restored } = await openWal({ ...SMALL, segmentBytes: 60_000, fs: MemoryDisk.of(image) })
  t.match(restored, { lastIndex: 3, lastTerm: 1, commit: 2 })
  t.ok((restored.repair?.index ?? 0) >= 11)
})

t.test('later damage does not lower the repair mark', async t => {
  const once = corruptAt(await six(0), 3)
  const wal = await openSmall(once)
  t.match(wal.restored, { lastIndex: 2, repair: { index: 6 } })
  await wal.append(batch([entry(3, 1, 'payload 13!'), entry(4, 1, 'payload 14!')]))
  await wal.append(batch([entry(5, 1)])) // Makes the header of the previous one durable.
  const twice = corruptAt(once.survivor('none'), 14)
  const { restored } = await openSmall(twice)
  t.match(restored, { lastIndex: 3, damage: [{ type: 'damaged', through: 5 }], repair: { index: 6 } })
})
