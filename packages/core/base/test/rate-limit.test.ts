/** Rate limits: how much passes in which time. */
import { RateLimit } from '@hivemind/base'
import t from 'tap'

const passed = (limit: RateLimit<string>, key: string, nowMs: number, tries = 100): number =>
  Array.from({ length: tries }, () => limit.take(key, nowMs)).filter(Boolean).length

t.test('a burst passes at once, then so many a second', async t => {
  const limit = new RateLimit<string>({ perSecond: 10, burst: 20 })
  t.equal(passed(limit, 'a', 0), 20)
  t.equal(passed(limit, 'a', 1_000), 10)
  t.equal(passed(limit, 'a', 1_050), 0)
  t.equal(passed(limit, 'a', 1_100), 1)
  t.equal(passed(limit, 'a', 60_000), 20, 'a pause earns no more than a burst')
})

t.test('each key has its own limit', async t => {
  const limit = new RateLimit<string>({ perSecond: 1, burst: 2 })
  t.same([passed(limit, 'a', 0), passed(limit, 'b', 0), passed(limit, 'a', 0)], [2, 2, 0])
})

t.test('a clock that goes back earns nothing', async t => {
  const limit = new RateLimit<string>({ perSecond: 1, burst: 1 })
  t.same([passed(limit, 'a', 5_000), passed(limit, 'a', 0), passed(limit, 'a', 999)], [1, 0, 0])
})
