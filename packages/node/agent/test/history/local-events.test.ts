/** Goal: readers get only applied entries that took effect, and miss none. Method: a real log and its outcomes. */
import { errorOf } from '@hivemind/api/internal'
import { index } from '@hivemind/base'
import type { Outcome } from '@hivemind/control'
import t, { type Test } from 'tap'
import { LocalEvents } from '../../src/events/local-events.ts'
import { OutcomeRecord } from '../../src/history/outcome-record.ts'
import { append, entriesOf, eventEnvelope, newWal } from '../fixtures/disk.ts'

type Fate = 'applied' | 'refused' | 'repeated'

const QUERY = { after: index(0), types: ['sold'], limit: 100, bytesMax: 1e6 }

async function logWith(t: Test, fates: readonly Fate[], end = fates.length): Promise<LocalEvents> {
  const wal = await newWal(t)
  const record = new OutcomeRecord()
  await append(wal, entriesOf(fates.map(() => eventEnvelope('sold'))))
  for (const [at, fate] of fates.entries()) {
    const error = fate === 'refused' ? errorOf('HIVE_API_FORBIDDEN', 'fenced') : null
    const repeats = fate === 'repeated' ? ({ index: index(1) } as Outcome['repeats']) : null
    record.add({ index: index(at + 1), error, repeats })
  }
  return new LocalEvents(wal, record, () => index(end))
}

for (const isForRole of [false, true]) {
  const read = async (local: LocalEvents, through: number, query = {}) => {
    const { events, scanned } = await local.read({ ...QUERY, ...query }, index(through), { isForRole })
    return { events: events.map(event => event.index), scanned: scanned.index }
  }
  const reader = isForRole ? 'a role' : 'a stream'

  t.test(`${reader} gets neither repeated nor refused entries`, async t => {
    const local = await logWith(t, ['applied', 'repeated', 'refused', 'applied', 'repeated'])
    t.strictSame(await read(local, 5), { events: [1, 4], scanned: 5 })
  })

  t.test(`${reader} gets no entry that is only on the disk, or beyond the requested end`, async t => {
    const local = await logWith(t, ['applied', 'applied', 'applied'], 2)
    t.strictSame(await read(local, 3), { events: [1, 2], scanned: 2 })
    t.strictSame(await read(local, 1), { events: [1], scanned: 1 })
    t.throws(() => local.placeAt(index(3)), { code: 'HIVE_API_NOT_KNOWN' })
  })

  t.test(`${reader} continues with the event that did not fit into a batch`, async t => {
    const local = await logWith(t, ['applied', 'applied', 'applied'])
    t.strictSame(await read(local, 3, { bytesMax: 1 }), { events: [1], scanned: 1 })
    t.strictSame(await read(local, 3, { after: 1, limit: 1 }), { events: [2], scanned: 2 })
  })
}
