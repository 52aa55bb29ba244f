/**
 * Protocol-aware recovery at the end of a log: the result depends on whether the header slot and the body survive.
 */
import t from 'tap'
import type { Damage } from '../../src/index.ts'
import { batch, contents, entry, openSmall } from '../fixtures/logs.ts'
import { MemoryDisk } from '../fixtures/memory-disk.ts'

const RING_AT = 8192
const SLOT = 128

/** A log of three entries. The header ring tells where each record is. */
async function threeEntries(): Promise<{
  name: string
  bytes: Buffer
  slot: (ordinal: number) => Buffer
  body: (ordinal: number) => Buffer
}> {
  const disk = new MemoryDisk()
  const wal = await openSmall(disk)
  await wal.append(batch([], { hard: [1, 'a'] }))
  await wal.append(batch([entry(1, 1), entry(2, 1), entry(3, 1)]))
  const [[name, bytes]] = [...disk.image()] as [[string, Buffer]]
  const slot = (ordinal: number): Buffer => bytes.subarray(RING_AT + ordinal * SLOT, RING_AT + (ordinal + 1) * SLOT)
  const body = (ordinal: number): Buffer => {
    const offset = slot(ordinal).readUInt32LE(8)
    const length = slot(ordinal).readUInt32LE(12)
    return bytes.subarray(offset, offset + 88 + length)
  }
  return { name, bytes, slot, body }
}

/** Open the file again. Records 0 and 1 are states; records 2 to 4 are entries 1 to 3. */
async function reopened(
  name: string,
  bytes: Buffer
): Promise<{ texts: string[]; damage: readonly Damage[]; disk: MemoryDisk }> {
  const disk = MemoryDisk.of(new Map([[name, bytes]]))
  const wal = await openSmall(disk)
  return { texts: await contents(wal), damage: wal.restored.damage, disk }
}

t.test('a record without header and body is a torn tail, which is reported and erased', async t => {
  const { name, bytes, slot, body } = await threeEntries()
  body(4).fill(0, 60)
  slot(4).fill(0)
  const { texts, damage, disk } = await reopened(name, bytes)
  t.equal(texts.length, 2)
  t.match(damage, [{ type: 'torn-tail', bytes: 60 }])
  t.equal(damage.length, 1)
  t.strictSame((await openSmall(disk)).restored.damage, [], 'it is reported once')
})

t.test('a header without its body is damage, because the entry may have been acknowledged', async t => {
  const { name, bytes, body } = await threeEntries()
  body(4).fill(0)
  const { texts, damage, disk } = await reopened(name, bytes)
  t.equal(texts.length, 2)
  t.match(damage, [{ type: 'damaged', through: 3, term: 1 }])
  const again = await openSmall(disk)
  t.strictSame(again.restored.damage, [])
  t.match(again.restored.repair, { index: 3, term: 1 }, 'the repair mark remains')
})

t.test('a body without its header is kept, and its header is written again', async t => {
  const { name, bytes, slot } = await threeEntries()
  slot(4).fill(0)
  const { texts, damage, disk } = await reopened(name, bytes)
  t.equal(texts.length, 3)
  t.strictSame(damage, [])
  disk.names.get(name)?.bytes.fill(0, bytes.readUInt32LE(RING_AT + 3 * SLOT + 8))
  t.match(
    (await openSmall(disk)).restored.damage,
    [{ type: 'damaged', through: 3 }],
    'the header proves that there was a body'
  )
})

t.test('a corrupt record before valid ones is damage through the last of them, if one has a slot', async t => {
  const { name, bytes, body, slot } = await threeEntries()
  const first = body(2)
  for (const ordinal of [2, 4]) slot(ordinal).fill(0)
  first.fill(0xff)
  const { texts, damage } = await reopened(name, bytes)
  t.strictSame(texts, [])
  t.match(damage, [{ type: 'damaged', through: 3 }])
})

t.test('a corrupt record before valid ones is a torn tail if none of them has a slot', async t => {
  const { name, bytes, body, slot } = await threeEntries()
  const first = body(2)
  for (const ordinal of [2, 3, 4]) slot(ordinal).fill(0)
  first.fill(0xff)
  const { texts, damage } = await reopened(name, bytes)
  t.strictSame(texts, [])
  t.match(damage, [{ type: 'torn-tail' }])
})

t.test('a corrupt state is restored from its header, a corrupt header from its state', async t => {
  for (const which of ['slot', 'body'] as const) {
    const written = await threeEntries()
    written[which](1).fill(0xee)
    const disk = MemoryDisk.of(new Map([[written.name, written.bytes]]))
    const { restored } = await openSmall(disk)
    t.match(restored.hard, { term: 1, votedFor: 'a' }, which)
    t.equal(restored.lastIndex, 3)
    t.strictSame(
      restored.damage.map(({ type }) => type),
      which === 'body' ? ['healed'] : []
    )
  }
})

t.test('amnesia is reported when both copies of term and vote are lost, and it is permanent', async t => {
  const { name, bytes, slot, body } = await threeEntries()
  const state = body(1)
  slot(1).fill(0)
  state.fill(0)
  const { texts, damage, disk } = await reopened(name, bytes)
  t.equal(texts.length, 3, 'the entries remain')
  t.match(
    damage.map(({ type }) => type),
    ['healed', 'amnesia']
  )
  const again = await openSmall(disk)
  t.match(again.restored.damage, [{ type: 'amnesia', reason: 'found at an earlier start' }])
  t.equal(again.restored.hard.term, 1, 'the term of the entries has passed')
  await again.append(batch([entry(4, 2)], { hard: [2, null] }))
  t.equal((await openSmall(disk)).restored.damage[0]?.type, 'amnesia', 'it is never cleared')
})

t.test('the repair mark remains until it is cleared', async t => {
  const { name, bytes, body } = await threeEntries()
  body(4).fill(0)
  const { disk } = await reopened(name, bytes)
  const wal = await openSmall(disk)
  await wal.append(batch([entry(3, 2), entry(4, 2)], { hard: [2, 'b'] }))
  const cut = await openSmall(disk.survivor('none'))
  t.match(cut.restored.repair, { index: 3, term: 1 }, 'appends do not clear it')
  await wal.setRepaired()
  const repaired = await openSmall(disk.survivor('none'))
  t.equal(repaired.restored.repair, null)
  t.match(repaired.restored.hard, { term: 2, votedFor: 'b' })
  t.equal(repaired.restored.lastIndex, 4)
})
