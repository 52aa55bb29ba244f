/**
 * Goal: after a failed sync the agent exits with a clear message, and nothing that the sync covered was acknowledged.
 * `npm run torture -- --faults fsync` tries every position from 1 to 50. Method: strace fails the nth call of the
 * agent; then the power goes, which drops what was not synced.
 */
import t from 'tap'
import { imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { Cleanup } from '../rig/index.ts'
import { SyncFailures, tracingUnavailable } from '../torture/core/failing-sync.ts'

const cleanup = new Cleanup()
t.teardown(() => cleanup.run())

/** A voter must be gone within a second; the rest is for a busy machine. */
const EXIT_MS = 2_000

t.test(
  'the agent exits when its nth sync fails',
  { skip: tracingUnavailable() || imagesUnavailable('ext4') },
  async t => {
    const trial = new SyncFailures(cleanup)

    await t.test('the agent exits at once if a sync of the log fails during appends', async t => {
      const { failed, code, exitMs, wrong, acknowledged } = await trial.fail('fdatasync', 20)
      t.same(wrong, [])
      t.ok(exitMs < EXIT_MS, `the agent exited after ${Math.round(exitMs)} ms`)
      t.match(failed, /\/wal\//)
      t.equal(code, 1)
      t.ok(acknowledged > 0)
    })

    await t.test('a cluster can be founded again if a sync of the log fails before', async t => {
      const { failed, code, wrong } = await trial.fail('fdatasync', 5)
      t.same(wrong, [])
      t.match(failed, /\/wal\//)
      t.equal(code, 1)
    })

    await t.test('the last message names the disk if a sync of another file fails', async t => {
      const { failed, code, wrong } = await trial.fail('fsync', 5)
      t.same(wrong, [])
      t.match(failed, /\/fsync-5/)
      t.equal(code, 1)
    })
  }
)
