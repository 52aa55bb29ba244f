/** What counts as the time of a flush, and when an idle node measures it again. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { openWal } from '@hivemind/wal'
import t from 'tap'
import { FlushTimes } from '../../src/storage/flush-times.ts'
import { append, eventEntries } from '../fixtures/disk.ts'

t.test('the typical time is unknown at first, and a single slow flush does not change it', async t => {
  const flushes = new FlushTimes(t.testdir())
  const typical = [flushes.typicalMs]
  for (const ms of [2, 9_000, 2, 600, 600]) {
    flushes.record(ms)
    typical.push(flushes.typicalMs)
  }
  t.strictSame(typical, [null, 2, 2, 2, 2, 600])
  const { buckets, sumMs } = flushes.histogram
  const countAt = (ms: number) => buckets.find(({ boundMs }) => boundMs === ms)?.count
  t.strictSame([[1, 2.5, 500, 1_000, Infinity].map(countAt), sumMs], [[0, 2, 2, 4, 5], 10_204])
})

t.test('an idle node learns that its disk has recovered', async t => {
  const directory = t.testdir()
  const flushes = new FlushTimes(directory)
  const hourMs = 3_600_000
  for (let count = 0; count < 5; count++) flushes.record(hourMs)
  const isSlow = []
  for (let check = 0; check < 4; check++) {
    await flushes.probeIfIdle()
    isSlow.push(flushes.typicalMs === hourMs)
  }
  t.strictSame(isSlow, [true, true, true, false])
  t.strictSame(readdirSync(directory), [])
})

t.test('the log reports the flush of an append', async t => {
  let count = 0
  const wal = await openWal({ directory: join(t.testdir(), 'wal'), identity: 'test', onFlush: () => count++ })
  const before = count
  await append(wal, eventEntries(1, 1))
  t.equal(count, before + 1)
  await wal.close()
})
