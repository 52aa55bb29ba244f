/**
 * Goal: a power cut during log compaction never leaves a gap.
 * Method: a log of several segments; cut the power at each operation of the compaction, with random surviving sectors.
 */
import { index, prng } from '@hivemind/base'
import t from 'tap'
import { batch, contents, entry, openSmall } from './fixtures/logs.ts'
import { MemoryDisk, PowerCut } from './fixtures/memory-disk.ts'

const LAST = 60
const KEEP_FROM = 45

/** Append and compact until the power cut. @returns the number of operations before the compaction */
async function run(disk: MemoryDisk): Promise<number> {
  let before = 0
  try {
    const wal = await openSmall(disk)
    for (let at = 1; at <= LAST; at++) await wal.append(batch([entry(at, 1)]))
    before = disk.operations
    await wal.dropBefore(index(KEEP_FROM))
  } catch (error) {
    if (!(error instanceof PowerCut || (error as Error).cause instanceof PowerCut)) throw error
  }
  return before
}

t.test('a power cut during log compaction leaves no gap', async t => {
  const completed = new MemoryDisk()
  const before = await run(completed)
  t.ok(completed.operations - before >= 6, 'several segments are deleted')
  t.ok((await openSmall(completed.survivor('none'))).first() > 20)
  for (let cutAt = before + 1; cutAt <= completed.operations; cutAt++) {
    const disk = new MemoryDisk()
    disk.cutAt = cutAt
    await run(disk)
    for (const survivor of [disk.survivor('none'), disk.survivor({ prng: prng(cutAt) })]) {
      const wal = await openSmall(survivor)
      t.same(wal.restored.damage, [], `cut at ${cutAt}`)
      t.ok(wal.first() <= KEEP_FROM)
      t.equal((await contents(wal)).length, LAST - wal.first() + 1)
    }
  }
})

t.test('compaction keeps the given entry', async t => {
  const disk = new MemoryDisk()
  const wal = await openSmall(disk)
  for (let at = 1; at <= LAST; at++) await wal.append(batch([entry(at, 1)]))
  let firsts = 0
  for (let at = 1, before = wal.first(); at <= LAST; at++) {
    const first = await wal.dropBefore(index(at))
    t.ok(first <= at, `entry ${at} is kept: the first one is ${first}`)
    if (first > before) firsts++
    before = first
  }
  t.ok(firsts > 3, 'some segments were deleted')
})
