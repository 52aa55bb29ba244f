/** The laws of the examples in the consumers' run accept a role that is behind, and no mistake. */
import t from 'tap'
import type { Entry } from '../../../test/torture/consumers/checker.ts'
import { type Books, ExampleLaws, PLANTED } from '../../../test/torture/consumers/examples/laws.ts'

const usage = (total: number) => ({ type: 'usage.recorded', payload: { node: 'a', connections: 1, total } })
const charge = (index: number) => ({ usage: index, node: 'a', cents: 2 })
const invoice = (index: number) => ({ type: 'invoice.created', payload: charge(index) })

/** The errors without the rows that they quote. */
function errorsOf(log: ReadonlyArray<Omit<Entry, 'index'>>, books: Partial<Books> = {}): string[] {
  const laws = new ExampleLaws()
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

t.test('an event of a type that the team has added is billed, unless the run has planted it', async t => {
  const extra = (node: string) => ({ type: 'extra.kind1', payload: { node, connections: 1 } })
  const log = [extra('a'), extra(PLANTED), usage(1), invoice(1), invoice(3)]
  t.strictSame(errorsOf(log, { charges: [charge(1), charge(3)] }), [])
  t.strictSame(errorsOf(log, { charges: [charge(3)] }), ['missing charge'])
  t.strictSame(errorsOf(log, { charges: [charge(1), { ...charge(2), node: PLANTED }] }), ['unexpected charge'])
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
