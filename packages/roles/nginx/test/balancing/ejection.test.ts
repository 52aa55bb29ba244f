/** Which instances are ejected, and when they return: seeded requests in the Lua of nginx, without waiting. */
import t from 'tap'
import { runLua } from '../lua.ts'
import { skip } from '../nginx.ts'

interface Result {
  readonly requests: number
  readonly failed: number
  readonly most_ejected: number
  readonly last_second: readonly number[]
}

/** @param status - an expression of the number of an instance, `at`, and of the time, `s` */
const simulate = (instances: number, perSecond: number, seconds: number, status: string): Result =>
  runLua(`
  return require('ejections')(${instances}, ${perSecond}, ${seconds}, function(at, s) return ${status} end)`) as Result

for (const [status, perSecond, most] of [
  [500, 10, 7],
  [500, 1_000, 7],
  [404, 1_000, 12]
] as const) {
  t.test(`one of three that answers ${status} fails few of ${perSecond} requests a second`, { skip }, async t => {
    const { failed, most_ejected } = simulate(3, perSecond, 60, `at == 1 and ${status} or 200`)
    t.ok(failed <= most, `${failed} in a minute`)
    t.equal(most_ejected, 1)
  })
}

t.test('an instance that fails every second request is ejected too', { skip }, async t => {
  const { failed, requests, most_ejected } = simulate(3, 100, 60, 'at == 1 and math.random() < 0.5 and 500 or 200')
  t.equal(most_ejected, 1)
  t.ok(failed < requests / 100, `${failed}`)
})

t.test('two of three instances can be ejected, but never more than half of a larger pool', { skip }, async t => {
  t.equal(simulate(3, 100, 60, 'at < 3 and 500 or 200').most_ejected, 2)
  t.ok(simulate(10, 100, 60, 'at < 9 and 500 or 200').most_ejected <= 5)
  t.equal(simulate(1, 100, 10, '500').most_ejected, 0)
})

const EVERYWHERE = {
  'all requests fail': '500',
  'the database is away for five seconds': 's > 10 and s < 15 and 500 or 200',
  'one request of 100 fails': 'math.random() < 0.01 and 500 or 200',
  'one request of ten fails': 'math.random() < 0.1 and 500 or 200',
  'a crawler asks for what is not there': 'math.random() < 0.3 and 404 or 200'
}
for (const [what, status] of Object.entries(EVERYWHERE)) {
  t.test(`nobody is ejected when ${what}`, { skip }, async t => {
    for (const perSecond of [1, 500]) t.equal(simulate(3, perSecond, 300, status).most_ejected, 0, `${perSecond}/s`)
  })
}

t.test('an instance that answers again returns slowly', { skip }, async t => {
  const part = (seconds: number): number => {
    const [first = 0] = simulate(3, 1_000, seconds, 'at == 1 and s < 4 and 500 or 200').last_second
    return first / 1_000
  }
  const [ejected, returning, back] = [part(5), part(8), part(20)] as const
  t.equal(ejected, 0)
  t.ok(returning > 0 && returning < back / 2, `${returning}, then ${back}`)
  t.ok(back > 1 / 3)
})
