/**
 * Committed entries are written with a commit index that covers all of them. If a power cut keeps only the first ones,
 * the restored commit index must end with the log.
 */
import { prng } from '@hivemind/base'
import t from 'tap'
import { batch, entry, openSmall } from '../fixtures/logs.ts'
import { MemoryDisk } from '../fixtures/memory-disk.ts'

/** Almost the size of a sector, so that a power cut keeps some of the entries. */
const large = (index: number): ReturnType<typeof entry> => entry(index, 1, 'x'.repeat(300))

async function appendCommitted(disk: MemoryDisk): Promise<void> {
  const wal = await openSmall(disk)
  await wal.append(batch([entry(1, 1)], { commit: 1 }))
  await wal.append(batch([large(2), large(3), large(4)], { commit: 4 }))
}

t.test('the commit index never exceeds the log', async t => {
  const completed = new MemoryDisk()
  await appendCommitted(completed)
  const ends = new Set<number>()
  const wrong = new Set<string>()
  for (let cutAt = 1; cutAt <= completed.operations; cutAt++) {
    for (let seed = 1; seed <= 20; seed++) {
      const disk = new MemoryDisk()
      disk.cutAt = cutAt
      await t.rejects(appendCommitted(disk))
      const { lastIndex, commit } = (await openSmall(disk.survivor({ prng: prng(seed) }))).restored
      if (commit > lastIndex) wrong.add(`cut at ${cutAt}, seed ${seed}: committed through ${commit} of ${lastIndex}`)
      ends.add(lastIndex)
    }
  }
  t.strictSame([...wrong], [])
  t.ok(ends.has(2) || ends.has(3), 'some writes were torn in the middle')
})
