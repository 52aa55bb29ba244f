/** What is stored outside the log stops at half of the reserve at which events stop. */
import type { StatsFs } from 'node:fs'
import t from 'tap'
import { lacksLogSpace } from '../../src/os/log-space.ts'

const MIB = 1024 * 1024
const disk = (sizeMiB: number, freeMiB: number, ffree = 1_000) =>
  ({ bsize: MIB, blocks: sizeMiB, bavail: freeMiB, files: 1_000, ffree }) as StatsFs

t.test('what is about to be stored counts as used', async t => {
  t.strictSame(
    [36, 37].map(mib => lacksLogSpace(disk(10_000, 100), mib * MIB)),
    [false, true]
  )
})

t.test('a file system that reports no size has room', async t => {
  t.equal(lacksLogSpace({ ...disk(0, 0, 0), files: 0 }, MIB), false)
})
