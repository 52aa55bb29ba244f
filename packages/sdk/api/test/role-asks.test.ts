/** Goal: a client puts the input of a query into the URL only if the route accepts it there. */
import t from 'tap'
import { fitsInQuery } from '../src/client/role-asks.ts'
import { routes } from '../src/routes/workloads/role-asks.ts'

t.test('a long input that needs few escapes goes into the body', async t => {
  for (const length of [8_190, 8_191, 15_000]) {
    const input = 'x'.repeat(length)
    const isAccepted = routes['role-look'].query.safeParse({ input: JSON.stringify(input) }).success
    t.equal(fitsInQuery('unix:///agent.sock', { role: 'web', ask: 'look', input }), isAccepted, String(length))
  }
})
