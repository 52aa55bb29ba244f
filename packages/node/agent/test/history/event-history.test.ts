/** `context.history` returns the role's own events that took effect. Uses a real log and database. */
import { index } from '@hivemind/base'
import { type Envelope, eventIn } from '@hivemind/control'
import t from 'tap'
import type { EntryOutcome } from '../../src/history/outcome-record.ts'
import { eventHistory } from '../../src/roles/requests/event-history.ts'
import { append, entriesOf, eventEnvelope, newDb, newWal, roleEvent, type Test } from '../fixtures/disk.ts'

const FLEET = { role: { id: 'fleet', proposes: { events: ['scaled'] } } }

/** The index has the events of all writers, as release 0.1.6 has left it. */
async function historyOf(t: Test, envelopes: readonly Envelope[], outcomes: Record<number, EntryOutcome> = {}) {
  const wal = await newWal(t)
  const db = await newDb(t)
  await append(wal, entriesOf(envelopes))
  const rows = envelopes.map((envelope, at) => ({ type: eventIn(envelope)!.event, index: index(at + 1) }))
  await db.indexEvents(rows, index(rows.length))
  const node = { storage: { wal, db }, events: { outcomeOf: (at: number) => outcomes[at] ?? null } }
  return async (limit: number) => (await eventHistory(node, FLEET, { event: 'scaled', limit })).map(one => one.index)
}

t.test('events of clients and of other roles are left out before the limit applies', async t => {
  const forged = Array.from({ length: 1_200 }, () => eventEnvelope('scaled'))
  const own = roleEvent('fleet', 'scaled')
  const history = await historyOf(t, [
    own,
    own,
    roleEvent('other', 'scaled'),
    roleEvent('fleet', 'else'),
    own,
    ...forged
  ])
  t.strictSame(await history(2), [2, 5])
  t.strictSame(await history(1_000), [1, 2, 5])
})

t.test('refused and repeated entries are left out, and those of unknown outcome are kept', async t => {
  const outcomes = { 1: 'unknown', 3: 'refused', 4: 'repeated' } as const
  const history = await historyOf(t, Array(5).fill(roleEvent('fleet', 'scaled')), outcomes)
  t.strictSame(await history(3), [1, 2, 5])
})

t.test('only the newest 8 MiB are returned', async t => {
  const history = await historyOf(t, Array(17).fill(roleEvent('fleet', 'scaled', 'x'.repeat(1_000_000))))
  t.strictSame(await history(1_000), [10, 11, 12, 13, 14, 15, 16, 17])
})
