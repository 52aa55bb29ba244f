/**
 * Goal: the commit index of an append that truncates the log never covers the truncated entries. They came from another
 * leader, and applying them would make this node diverge.
 * Method: cut the power at each operation of such an append, alone and behind others.
 */
import { prng } from '@hivemind/base'
import t from 'tap'
import { batch, contents, entry, openSmall } from '../fixtures/logs.ts'
import { MemoryDisk, PowerCut } from '../fixtures/memory-disk.ts'

type Scenario = (disk: MemoryDisk) => Promise<void>

const replacements = [entry(2, 3), entry(3, 3)]

const scenarios: ReadonlyArray<readonly [what: string, run: Scenario]> = [
  [
    'one append with a new term, a truncation and a commit index',
    async disk => {
      const wal = await openSmall(disk)
      await wal.append(batch([entry(1, 1), entry(2, 2), entry(3, 2)], { hard: [2, 'a'], commit: 1 }))
      await wal.append(batch(replacements, { hard: [3, null], from: 2, commit: 3 }))
    }
  ],
  [
    'the same behind other appends',
    async disk => {
      const wal = await openSmall(disk)
      await Promise.all([
        wal.append(batch([entry(1, 1)], { hard: [2, 'a'], commit: 1 })),
        wal.append(batch([entry(2, 2), entry(3, 2)])),
        wal.append(batch([], { hard: [3, null] })),
        wal.append(batch(replacements, { from: 2, commit: 3 }))
      ])
    }
  ],
  // Different sizes, so that a sector ends between the copy and the truncation.
  ...[0, 90, 180, 270, 360, 450].map(
    bytes => [`a copy of the state before the truncation, at offset ${bytes}`, withStateCopy(bytes)] as const
  )
]

/** Enough records since the last state that the write of the truncation begins with a copy of it. */
function withStateCopy(bytes: number): Scenario {
  return async disk => {
    const wal = await openSmall(disk)
    await wal.append(batch([], { hard: [3, null] }))
    await wal.append(batch([entry(1, 1, 'x'.repeat(bytes)), entry(2, 2), entry(3, 2)], { commit: 1 }))
    await wal.append(batch(replacements, { from: 2, commit: 3 }))
  }
}

/** Run until the power cut. */
async function untilPowerCut(run: Scenario, disk: MemoryDisk): Promise<void> {
  try {
    await run(disk)
  } catch (error) {
    if (!(error instanceof PowerCut || (error as Error).cause instanceof PowerCut)) throw error
  }
}

for (const [what, run] of scenarios) {
  t.test(`truncated entries are never committed: ${what}`, async t => {
    const completed = new MemoryDisk()
    await run(completed)
    t.match((await openSmall(completed.survivor('none'))).restored, { lastIndex: 3, lastTerm: 3, commit: 3 })
    const wrong: string[] = []
    for (let cutAt = 1; cutAt <= completed.operations; cutAt++) {
      for (let seed = 0; seed <= 20; seed++) {
        const disk = new MemoryDisk()
        disk.cutAt = cutAt
        await untilPowerCut(run, disk)
        const wal = await openSmall(disk.survivor(seed === 0 ? 'all' : { prng: prng(seed) }))
        const applied = (await contents(wal)).slice(0, wal.restored.commit)
        if (applied.some(text => text.includes('term 2')))
          wrong.push(`cut at ${cutAt}, seed ${seed}: ${applied.join()}`)
      }
    }
    t.same(wrong, [])
  })
}
