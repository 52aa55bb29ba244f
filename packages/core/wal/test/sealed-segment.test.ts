/**
 * Goal: a sealed segment is parsed to the same result by its checksum and record by record.
 * Method: seal a log with states, truncations and entries, then corrupt its seal or the records before it.
 */
import t from 'tap'
import { segmentSeed } from '../src/format/format.ts'
import { encodeGroup, sealRecord } from '../src/format/record-encoder.ts'
import { type ParsedSegment, parseSegment } from '../src/format/segment-parser.ts'
import { ownerOf } from '../src/recovery.ts'
import { batch, entry, openSmall, SMALL } from './fixtures/logs.ts'
import { MemoryDisk } from './fixtures/memory-disk.ts'

const NAME = '0000000000000001.wal'
const owner = ownerOf(SMALL.identity)

function parsed(bytes: Buffer): ParsedSegment {
  const result = parseSegment(Buffer.from(bytes), 1, owner)
  if (typeof result === 'string') throw new Error(result)
  return result
}

/** The first segment of a log, before and after it was sealed. */
async function segment(): Promise<{ open: Buffer; sealed: Buffer }> {
  const disk = new MemoryDisk()
  const wal = await openSmall(disk)
  await wal.append(batch([entry(1, 1), entry(2, 1), entry(3, 1)], { hard: [1, 'a'] }))
  await wal.append(batch([entry(2, 2)], { from: 2, hard: [2, null], commit: 1 }))
  await wal.append(batch([entry(3, 2)], { commit: 2 }))
  const open = disk.image().get(NAME) as Buffer
  for (let at = 4; disk.image().size === 1; at++) await wal.append(batch([entry(at, 2, 'x'.repeat(300))]))
  return { open, sealed: disk.image().get(NAME) as Buffer }
}

/** The result without what only the newest segment needs. */
const resultOf = ({ offsets, last, state, commit, isSealed, lost, isStateLost, cursor }: ParsedSegment) => ({
  offsets,
  last,
  state,
  commit,
  isSealed,
  lost,
  isStateLost,
  cursor: { ...cursor, checksum: 0, link: 0 }
})

/** Position of the seal, the last record. */
const sealAt = (bytes: Buffer): number => parsed(bytes).cursor.position - 96

t.test('a sealed segment has the same result by its checksum and record by record', async t => {
  const { sealed } = await segment()
  const corrupt = Buffer.from(sealed)
  corrupt[sealAt(sealed) + 88]! ^= 1
  t.match(parsed(sealed), { isSealed: true, isCorrupt: false, lost: null, commit: 2 })
  t.equal(parsed(corrupt).isCorrupt, true, 'the seal is corrupt, and its slot replaces it')
  t.same(resultOf(parsed(sealed)), resultOf(parsed(corrupt)))
})

t.test('a changed byte before the seal is found', async t => {
  const { sealed } = await segment()
  const first = parsed(sealed).offsets[0] ?? 0
  for (const at of [first, first + 60, first + 90, sealAt(sealed) - 10]) {
    const corrupt = Buffer.from(sealed)
    corrupt[at]! ^= 0x10
    t.notSame(resultOf(parsed(corrupt)), resultOf(parsed(sealed)), `byte ${at}`)
  }
})

t.test('a seal without a checksum, from an earlier release, is valid', async t => {
  const { open } = await segment()
  const { cursor, last, commit, superblock } = parsed(open)
  const geometry = { seed: segmentSeed(owner, 1), ringSlots: superblock.ringSlots }
  const bytes = Buffer.from(open)
  const { writes } = encodeGroup(geometry, cursor, [sealRecord(last, commit, null)])
  for (const write of writes) bytes.set(write.bytes, write.at)
  t.match(parsed(bytes), { isSealed: true, isCorrupt: false, lost: null, commit: 2, last: { index: 3 } })
})

t.test('bytes after the seal are found', async t => {
  const { sealed } = await segment()
  const corrupt = Buffer.from(sealed)
  corrupt[parsed(sealed).cursor.position + 8] = 7
  t.match(parsed(corrupt), { isSealed: true, torn: { bytes: 9 } })
})
