/** The laws of the examples in the consumers' run accept a role that is behind, and no mistake. */
import t from 'tap'
import type { Entry } from '../../../test/torture/consumers/checker.ts'
import type { NamedEntries } from '../../../test/torture/consumers/examples/excuses.ts'
import { type Books, ExampleLaws } from '../../../test/torture/consumers/examples/laws.ts'

const usage = (total: number) => ({ type: 'usage.recorded', payload: { node: 'a', connections: 1, total } })
const charge = (index: number) => ({ usage: index, node: 'a', cents: 2 })
const invoice = (index: number) => ({ type: 'invoice.created', payload: charge(index) })

/** The errors without the rows that they quote. */
function errorsOf(
  log: ReadonlyArray<Omit<Entry, 'index'>>,
  books: Partial<Books> = {},
  laws = new ExampleLaws()
): string[] {
  for (const [at, entry] of log.entries()) laws.add({ index: at + 1, ...entry })
  return laws.errors({ charges: [], history: [], ...books }).map(error => error.replace(/ \{.*/, ''))
}

t.test('each report has one charge and one invoice', async t => {
  const log = [usage(1), usage(2), invoice(1), invoice(2)]
  t.strictSame(errorsOf([...log, { ...invoice(2), outcome: 'repeated' }], { charges: [charge(1)] }), [])
  t.strictSame(errorsOf(log, { charges: [charge(2)] }), ['missing charge'])
  t.strictSame(errorsOf(log, { charges: [charge(1), charge(1)] }), ['repeated charge'])
  t.strictSame(errorsOf(log, { charges: [{ ...charge(1), cents: 3 }] }), ['unexpected charge'])
  t.strictSame(errorsOf([...log, invoice(2)]), ['repeated invoice'])
  t.strictSame(errorsOf(log.slice(0, 2), { charges: [charge(1), charge(2)] }), ['2 charges have 0 invoices'])
})

const REPORTS = [usage(1), usage(2), usage(3)]

/** The errors after entry 2 was named, for the reports that have these charges and invoices. */
function errorsAfter(as: NamedEntries['as'], charges: number[], invoices: number[], replayFrom = Infinity): string[] {
  const laws = new ExampleLaws()
  laws.excuse({ as, first: 2, last: 2 })
  laws.noteReplay(replayFrom)
  return errorsOf([...REPORTS, ...invoices.map(invoice)], { charges: charges.map(charge) }, laws)
}

t.test('only an entry that was named as skipped may lack its charge or its invoice', async t => {
  t.strictSame(errorsAfter('skipped', [1, 3], [1, 3]), [])
  t.strictSame(errorsAfter('skipped', [1, 3], [1, 2, 3]), [])
  t.strictSame(errorsAfter('skipped', [3], [1, 3]), ['missing charge'])
  t.strictSame(errorsAfter('skipped', [1, 2, 2], [1, 2]), ['repeated charge'])
  t.strictSame(errorsAfter('skipped', [1, 3], [1, 2]), ['2 charges have 1 invoices'])
})

t.test('only an entry that was named as repeated may be billed again, and only once', async t => {
  t.strictSame(errorsAfter('repeated', [1, 2, 2, 3], [1, 2, 2, 3]), [])
  t.strictSame(errorsAfter('repeated', [1, 2, 2, 2], [1, 2]), ['repeated charge'])
  t.strictSame(errorsAfter('repeated', [1, 2], [1, 2, 1]), ['repeated invoice'])
  t.strictSame(errorsAfter('repeated', [1, 3], [1, 2, 3]), ['missing charge'])
})

t.test('a replay ends the excuses for its charges, but not those for invoices', async t => {
  t.strictSame(errorsAfter('skipped', [1, 2, 3], [1, 3], 2), [])
  t.strictSame(errorsAfter('skipped', [1, 3], [1, 3], 2), ['missing charge'])
  t.strictSame(errorsAfter('skipped', [1, 3], [1, 3], 3), [])
  t.strictSame(errorsAfter('repeated', [1, 2, 2], [1, 2, 2], 2), ['repeated charge'])
})

t.test('a meter neither repeats nor loses a report', async t => {
  t.strictSame(errorsOf([usage(5), usage(5)]), ['report 2 of a counts from 4, expected 5'])
  t.strictSame(errorsOf([usage(5), usage(7)]), ['report 2 of a counts from 6, expected 5'])
})

t.test('the inventory has what has happened to nodes since it was enabled, in order', async t => {
  const log = [
    { type: 'member-failed', payload: { member: 'A' } },
    { type: 'role-enabled', payload: { role: 'inventory' } },
    { type: 'join-requested', payload: { request: 'R', claim: { id: 'D' } } },
    { type: 'join-approved', payload: { request: 'R' } },
    { type: 'member-removed', payload: { member: 'D' } }
  ]
  const history = [
    { node: 'D', event: 'node:joined' },
    { node: 'D', event: 'node:left' }
  ]
  t.strictSame(errorsOf(log, { history }), [])
  t.strictSame(errorsOf(log, { history: history.toReversed() }), ['missing inventory row'])
})
