/**
 * Goal: a power cut during the write of a vote is never taken for amnesia, which would cost the node its identity.
 * Method: pending appends with votes between large entries; cut the power at each operation.
 */
import { prng } from '@hivemind/base'
import t from 'tap'
import { openWal, type Wal } from '../../src/index.ts'
import { batch, entry, SMALL } from '../fixtures/logs.ts'
import { MemoryDisk, PowerCut } from '../fixtures/memory-disk.ts'

const open = (fs: MemoryDisk): Promise<Wal> => openWal({ ...SMALL, segmentBytes: 64 * 1024, ringSlots: 64, fs })
const large = 'x'.repeat(600)

async function run(disk: MemoryDisk): Promise<void> {
  try {
    const wal = await open(disk)
    await Promise.all([
      wal.append(batch([entry(1, 1, large)])),
      wal.append(batch([], { hard: [1, 'a'] })),
      wal.append(batch([entry(2, 2, large), entry(3, 2, large)], { hard: [2, 'b'] })),
      wal.append(batch([entry(2, 3, large), entry(3, 3, large)], { hard: [3, 'c'], from: 2 }))
    ])
  } catch (error) {
    if (!(error instanceof PowerCut || (error as Error).cause instanceof PowerCut)) throw error
  }
}

t.test('a torn vote is not reported as amnesia', async t => {
  const completed = new MemoryDisk()
  await run(completed)
  const hard = (await open(completed.survivor('none'))).restored.hard
  t.equal(`${hard.term} ${hard.votedFor}`, '3 c', 'all appends are written')
  const outcomes = new Map<string, number>()
  for (let seed = 1; seed <= 40; seed++) {
    for (let cutAt = 1; cutAt <= completed.operations; cutAt++) {
      const disk = new MemoryDisk()
      disk.cutAt = cutAt
      await run(disk)
      const { damage } = (await open(disk.survivor({ prng: prng(seed) }))).restored
      for (const { type } of damage) outcomes.set(type, (outcomes.get(type) ?? 0) + 1)
    }
  }
  t.comment(outcomes)
  t.equal(outcomes.get('amnesia'), undefined)
  t.equal(outcomes.get('damaged'), undefined, 'a power cut damages nothing that was acknowledged')
  t.ok((outcomes.get('torn-tail') ?? 0) > 0, 'some writes are torn')
})
