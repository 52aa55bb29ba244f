/** Goal: answers stay current with few requests. Method: a clock and reads that the test controls. */
import { setImmediate } from 'node:timers/promises'
import t from 'tap'
import { type Answer, type Failure, type Query, QueryCache } from '../src/agent/query-cache.ts'

function setUp() {
  let now = 0
  const cache = new QueryCache(() => now)
  const reads: Array<PromiseWithResolvers<Answer<string>>> = []
  const read = (): Promise<Answer<string>> => {
    reads.push(Promise.withResolvers())
    return reads.at(-1)!.promise
  }
  const query: Query<string> = { key: 'nodes', topics: ['members'], everyMs: 5_000, read }
  const pass = (ms: number): void => {
    now += ms
    cache.refresh()
  }
  const answer = async (outcome: string | Failure): Promise<void> => {
    if (typeof outcome === 'string') reads.at(-1)!.resolve({ value: outcome })
    else reads.at(-1)!.reject(outcome)
    await setImmediate()
  }
  return { cache, query, reads, pass, answer, stop: cache.watch(query, () => {}) }
}

t.test('components that show the same share one request, and hear of its answer', async t => {
  const { cache, query, reads, answer } = setUp()
  let heard = 0
  cache.watch({ ...query }, () => {
    heard++
  })
  await answer('a')
  t.same([reads.length, heard, cache.resultOf(query).value], [1, 1, 'a'])
})

t.test('an answer is read again after a change of its topic, and after its time', async t => {
  const { cache, reads, pass, answer } = setUp()
  await answer('a')
  cache.outdate(['problems'])
  pass(4_999)
  t.equal(reads.length, 1)
  pass(1)
  await answer('b')
  cache.outdate(['members'])
  pass(0)
  t.equal(reads.length, 3)
})

t.test('changes during a request lead to one more, after a rest', async t => {
  const { cache, reads, pass, answer } = setUp()
  for (const ms of [100, 100]) {
    cache.outdate('all')
    pass(ms)
  }
  await answer('a')
  pass(599)
  t.equal(reads.length, 1)
  pass(1)
  t.equal(reads.length, 2)
})

t.test('a failure keeps the last answer and its time, unless the object is gone', async t => {
  const { cache, query, pass, answer } = setUp()
  await answer('a')
  pass(5_000)
  await answer({ status: 0, message: 'no agent' })
  t.strictSame(cache.resultOf(query), { value: 'a', at: 0, failure: { status: 0, message: 'no agent' } })
  pass(2_000)
  await answer({ status: 404, message: 'gone' })
  t.strictSame(cache.resultOf(query), { failure: { status: 404, message: 'gone' } })
})

t.test('what nothing shows is not read, and is forgotten after many other pages', async t => {
  const { cache, query, reads, pass, answer, stop } = setUp()
  await answer('a')
  stop()
  pass(60_000)
  t.same([reads.length, cache.resultOf(query).value], [1, 'a'])
  for (let page = 0; page < 100; page++) cache.watch({ ...query, key: String(page) }, () => {})()
  t.strictSame(cache.resultOf(query), {})
})

t.test('an answer for the last person does not reach the next one', async t => {
  const { cache, query, answer } = setUp()
  cache.clear()
  await answer('a')
  t.strictSame(cache.resultOf(query), {})
})
