/** The entries of an archived log that the cluster's log lacks are written to a file. Uses real logs. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { epoch, index, nodeId, term, wallMs } from '@hivemind/base'
import { start } from '@hivemind/control'
import { NO_CHAIN, openWal, type Wal } from '@hivemind/wal'
import t from 'tap'
import { saveDroppedEntries } from '../../src/monitoring/dropped-entries.ts'
import { append, eventEntries, newDirectory, newWal, type Test } from '../fixtures/disk.ts'

/** Compare an archive of the entries 1 to 20 with a log that was recovered at an entry. @returns the dropped indexes */
async function dropped(t: Test, wal: Wal, recoveredAt: number): Promise<readonly number[] | null> {
  const archive = newDirectory(t)
  writeFileSync(join(archive, 'member.json'), '{}')
  const old = await openWal({ directory: join(archive, 'wal'), identity: 'test' })
  await append(old, eventEntries(1, 20))
  await old.close()
  const control = start()
  for (const [number, at] of [1, recoveredAt].entries())
    control.epochs.push({ epoch: epoch(number + 1), index: index(at), at: wallMs(1), reason: '', actor: '' })
  await saveDroppedEntries(archive, nodeId('test'), wal, control)
  const file = join(archive, 'dropped.ndjson')
  if (!existsSync(file)) return null
  return readFileSync(file, 'utf8')
    .trim()
    .split('\n')
    .map(line => (JSON.parse(line) as { index: number }).index)
}

t.test('the file begins with the first entry that differs', async t => {
  const wal = await newWal(t)
  await append(wal, [...eventEntries(1, 17), ...eventEntries(18, 19, 2)])
  t.same(await dropped(t, wal, 19), [18, 19, 20])
})

t.test('a log that is only behind gives no file', async t => {
  const wal = await newWal(t)
  await append(wal, eventEntries(1, 30))
  t.equal(await dropped(t, wal, 25), null)
})

t.test('the epoch shows the fork when the present log begins after it', async t => {
  const wal = await newWal(t)
  await wal.startAt({ index: index(100), term: term(2), chain: NO_CHAIN })
  await append(wal, eventEntries(101, 102, 2))
  t.same(await dropped(t, wal, 19), [18, 19, 20])
  t.equal(await dropped(t, wal, 25), null)
})
