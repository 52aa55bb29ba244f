/** Goal: a consumer stays in the list when nothing is known about it, and never shows a lag of 0 then. */
import t from 'tap'
import { consumerRows } from '../src/health/consumer-rows.ts'

t.test('a consumer whose holder is missing or silent is listed as unknown', async t => {
  const role = { name: 'ledger', consumes: [{ name: 'orders', events: ['a'], from: 'now' as const, resumes: true }] }
  const unknown = {
    role: 'ledger',
    name: 'orders',
    state: 'unknown',
    position: null,
    index: null,
    lag: null,
    entry: null
  }
  t.strictSame(consumerRows(role, []), [{ ...unknown, node: null, error: 'no holder answers' }])
  t.strictSame(consumerRows(role, [{ node: 'b', here: null, problem: 'it is unreachable' }]), [
    { ...unknown, node: 'b', error: 'it is unreachable' }
  ])
  t.strictSame(consumerRows({ name: 'pages' }, []), [])
})
