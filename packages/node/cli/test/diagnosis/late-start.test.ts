/**
 * The error for an agent that does not answer in time.
 *
 * Own process: it replaces a function of node:fs.
 */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import t from 'tap'
import { waitOverError } from '../../src/agent/start.ts'

const DISKS = [
  ['a full disk', 0, /^late: the disk of \S+ is full$/],
  ['a disk that may be too full for the log', 20, /^late: the disk of \S+ is nearly full \(20/],
  ['no disk that has room', 90_000, /^late$/]
] as const

for (const [what, freeMebibytes, expected] of DISKS) {
  t.test(`a late start names ${what}`, async t => {
    t.capture(fs, 'statfsSync', () => ({ bsize: 2 ** 20, blocks: 100_000, bavail: freeMebibytes, files: 0, ffree: 0 }))
    syncBuiltinESMExports()
    t.match((await waitOverError(t.testdir(), 'late', 'Look.')).details.message, expected)
  })
}
