/**
 * Goal: the log opens to the same content when one checksum covers most of the newest segment, and a wrong checksum is
 * not used.
 * Method: a log of some thousand records, with truncations and new terms, in which bytes are changed.
 */
import t from 'tap'
import { type ChecksummedRange, readCheckedPrefix } from '../src/format/checksummed-range.ts'
import { contentEnd, decodeSuperblock, segmentSeed } from '../src/format/format.ts'
import { openWal, type Wal } from '../src/index.ts'
import { ownerOf } from '../src/recovery.ts'
import { batch, contents, entry, SMALL } from './fixtures/logs.ts'
import { MemoryDisk } from './fixtures/memory-disk.ts'

const NAME = '0000000000000001.wal'
const ENTRIES = 3_000
const RING = 64

const open = (fs: MemoryDisk): Promise<Wal> =>
  openWal({ ...SMALL, segmentBytes: 1_000_000, ringSlots: RING, fs, onFull: () => undefined })

const disk = new MemoryDisk()
const wal = await open(disk)
for (let at = 1; at <= ENTRIES; at += 10) {
  const term = 1 + Math.floor(at / 1_000)
  const entries = Array.from({ length: 10 }, (_, nth) => entry(at + nth, term))
  await wal.append(batch(entries, at % 1_000 === 1 ? { hard: [term, 'a'] } : { commit: at - 1 }))
  if (at % 500 === 1) await wal.append(batch(entries.slice(5), { from: at + 5 }))
}
const original = disk.image().get(NAME) as Buffer

function readRange(bytes: Buffer): ChecksummedRange | null {
  const block = decodeSuperblock(bytes, 0)
  if (block === null || block === 'version') throw new Error('the superblock is corrupt')
  return readCheckedPrefix(bytes, block, segmentSeed(ownerOf(SMALL.identity), 1), contentEnd(bytes))
}

/** The segment with one byte changed in the payload of an entry. */
function corruptAt(at: number): Buffer {
  const bytes = Buffer.from(original)
  const place = bytes.lastIndexOf(`entry ${at} of`)
  bytes[place] = 0x45
  return bytes
}

t.test('one checksum covers most of the segment, and the log opens with all entries', async t => {
  t.ok((readRange(original)?.carrier.index ?? 0) > ENTRIES - RING, 'everything before the last copy of the state')
  const again = await open(MemoryDisk.of(new Map([[NAME, original]])))
  t.match(again.restored, {
    damage: { length: 0 },
    lastIndex: ENTRIES,
    commit: ENTRIES - 10,
    hard: { term: 3, votedFor: 'a' }
  })
  t.same(await contents(again), await contents(wal))
  await again.append(batch([entry(ENTRIES + 1, 3)]))
  t.same(again.last().chain, (await again.read(again.last().index, again.last().index, 1_000))[0]?.chain)
})

t.test('a wrong checksum is not used, and the corrupt record is found', async t => {
  for (const at of [3, 2_000]) {
    t.equal(readRange(corruptAt(at)), null)
    const { restored } = await open(MemoryDisk.of(new Map([[NAME, corruptAt(at)]])))
    t.match(restored, { lastIndex: at - 1, damage: [{ type: 'damaged', through: ENTRIES }] })
  }
  t.not(readRange(corruptAt(ENTRIES)), null, 'records after the copy are not covered')
})
