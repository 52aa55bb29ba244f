/**
 * Request numbers differ between starts, so that a late answer to an earlier process is ignored. The connection alone
 * does not distinguish them, because it may have been opened again.
 */
import { nodeId } from '@hivemind/base'
import t from 'tap'
import { boot, foundingDisk } from './fixtures/disk.ts'

/** Numbers that each start has for itself. */
const REQUESTS = 2 ** 20

t.test('two starts of a node use different request numbers', async t => {
  const self = nodeId('a')
  const firstOf = (seed: number): number => boot(self, foundingDisk(self, 0), null, seed, 0, false).kernel.nextRequestId
  const firsts = Array.from({ length: 100 }, (_, start) => firstOf(start + 1)).toSorted((one, other) => one - other)
  t.same(
    firsts.filter((first, at) => at > 0 && first - (firsts[at - 1] ?? 0) < REQUESTS),
    []
  )
  t.ok(firsts.every(first => first > 0 && Number.isSafeInteger(first + REQUESTS)))
})
