/** The size with which a volume is restored, as a table. */
import t from 'tap'
import { type BackupPart, volumeToRestore } from '../src/index.ts'

const PART: BackupPart = {
  type: 'volume',
  name: 'data',
  snapshot: '',
  files: 1,
  bytes: 2 ** 31,
  addedBytes: 0,
  sizeMiB: 12_288
}

const SIZES: ReadonlyArray<readonly [string, Partial<BackupPart>, statedMiB: number, grows: boolean, number]> = [
  ['a growing volume gets the recorded need with the margin', { neededMiB: 3_277 }, 0, true, 4_480],
  ['also beyond its former size', { neededMiB: 3_277, sizeMiB: 3_000 }, 0, true, 4_480],
  ['an empty one gets the first size', { neededMiB: 1 }, 0, true, 384],
  ['an older backup needs its bytes', {}, 0, true, 3_200],
  ['and 5 KiB for each file', { files: 1_000_000 }, 0, true, 9_472],
  ['but at most its size, however sparse its files are', { bytes: 2 ** 50 }, 0, true, 12_288],
  ['a volume that cannot grow keeps its size', { neededMiB: 1 }, 0, false, 12_288],
  ['a stated size holds', { neededMiB: 1 }, 20_000, true, 20_000]
]
for (const [title, part, statedMiB, grows, sizeMiB] of SIZES) {
  t.test(title, async t =>
    t.strictSame(volumeToRestore(undefined, { ...PART, ...part }, statedMiB, grows)['disks'], [
      { name: 'data', sizeMiB }
    ])
  )
}
