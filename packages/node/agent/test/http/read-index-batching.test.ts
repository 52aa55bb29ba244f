/**
 * Goal: reads that arrive together use one read index, and none gets an index from before it arrived.
 * Method: the batcher over requests that the test answers when it likes.
 */
import { HivemindError, type Index, index } from '@hivemind/base'
import t from 'tap'
import { errorOf } from '../../src/errors.ts'
import { ReadIndexBatcher } from '../../src/http/read-index-batching.ts'

const makeBatcher = (): { readonly requests: PromiseWithResolvers<Index>[]; readonly batcher: ReadIndexBatcher } => {
  const requests: PromiseWithResolvers<Index>[] = []
  const batcher = new ReadIndexBatcher(() => {
    const request = Promise.withResolvers<Index>()
    requests.push(request)
    return request.promise
  })
  return { requests, batcher }
}

t.test('reads that arrive together share a request, and a later one has its own', async t => {
  const { requests, batcher } = makeBatcher()
  const together = [batcher.read(100), batcher.read(100), batcher.read(100)]
  t.equal(requests.length, 0, 'the request waits until all of them have arrived')
  await new Promise(setImmediate)
  t.equal(requests.length, 1)
  const later = batcher.read(100)
  await new Promise(setImmediate)
  t.equal(requests.length, 2, 'the first answer may be older than the later read')
  requests[1]?.resolve(index(9))
  requests[0]?.resolve(index(7))
  t.same(await Promise.all([...together, later]), [7, 7, 7, 9])
})

t.test('reads with different deadlines use separate requests', async t => {
  const { requests, batcher } = makeBatcher()
  const both = [batcher.read(100), batcher.read(5_000)]
  await new Promise(setImmediate)
  t.equal(requests.length, 2)
  for (const request of requests) request.resolve(index(3))
  t.same(await Promise.all(both), [3, 3])
})

t.test('an error fails all reads of a batch, and the next read starts another request', async t => {
  const { requests, batcher } = makeBatcher()
  const both = [batcher.read(100), batcher.read(100)]
  await new Promise(setImmediate)
  requests[0]?.reject(new HivemindError(errorOf('HIVE_READ_TIMEOUT', 'no leader is known')))
  for (const { status } of await Promise.allSettled(both)) t.equal(status, 'rejected')
  const next = batcher.read(100)
  await new Promise(setImmediate)
  requests[1]?.resolve(index(4))
  t.equal(await next, 4)
})
