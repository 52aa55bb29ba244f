/** The first segment of a log is small, because a joining node waits for it. Later ones have the full size. */
import t from 'tap'
import { openWal } from '../src/index.ts'
import { batch, contents, entry } from './fixtures/logs.ts'
import { MemoryDisk } from './fixtures/memory-disk.ts'

const MIB = 1024 * 1024

t.test('the first segment is small, and the next one has the full size', async t => {
  const disk = new MemoryDisk()
  const open = () => openWal({ directory: 'memory', identity: 'owner', fs: disk })
  const wal = await open()
  t.equal(wal.sizeBytes(), MIB)
  const large = (at: number) => ({ ...entry(at, 1), payload: new Uint8Array(300 * 1024) })
  for (let at = 1; at <= 5; at++) await wal.append(batch([large(at)]))
  t.ok(wal.sizeBytes() >= 17 * MIB, `${wal.sizeBytes()} bytes`)
  await wal.close()
  t.equal((await contents(await open())).length, 5)
})
