/** When a rollout empties the cache of a route. */
import t from 'tap'
import { withPurge } from '../../src/rollout/resources/routes.ts'

const purges = [{ path: '/img', number: 4 }]
const route = (old: number, next: number, cache = '1m') => ({
  cache,
  purges,
  groups: [
    { name: 'r1', weight: old },
    { name: 'r2', weight: next }
  ]
})

t.test('the cache is emptied when a revision loses its requests, and only then', async t => {
  const all = [{ path: '/', number: 5 }]
  const cases = [
    ['a switch', route(100, 0), route(0, 100), all],
    ['the end of a canary', route(90, 10), route(100, 0), all],
    ['a canary', route(100, 0), route(90, 10), purges],
    ['no change', route(0, 100), route(0, 100), purges],
    ['no cache', route(100, 0, ''), route(0, 100, ''), purges],
    ['a new route', undefined, route(0, 100), purges]
  ] as const
  for (const [name, present, next, expected] of cases) t.same(withPurge(next, present)['purges'], expected, name)
})
