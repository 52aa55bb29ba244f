/**
 * Goal: a new voter catches up through a snapshot after compaction. Method: a real voter with a short history writes
 * 30,000 entries, so that old segments are deleted; then a voter joins and must reach the same state and hash chain.
 * `npm run torture -- --entries 100000` does it at full size.
 */
import t from 'tap'
import { appendNumbers, newLedger } from '../rig/clients/writers.ts'
import { Site, until } from '../rig/index.ts'
import { setRetention } from '../rig/steps/retention.ts'

const site = new Site({ t })

t.test('a new voter installs a snapshot, fetches the remaining history, and votes', async t => {
  const a = await site.init('a')
  await setRetention(site, 'a', 5_000)
  const ledger = newLedger()
  await appendNumbers([a.client], ledger, {
    first: 0,
    count: 60_000,
    inFlight: 256,
    deadlineMs: 60_000,
    whileDegraded: 'wait',
    pad: 'x'.repeat(200)
  })
  t.equal(ledger.acknowledged.size, 60_000)
  const before = await until('old segments to be deleted', async () => {
    const status = await a.client.status()
    return status.snapshotIndex >= 50_000 && status.firstIndex > 1 && status
  })
  const b = await site.join('b', 'a', ['--voter'])
  await until('b to vote and agree', async () => {
    const left = await a.client.status()
    const right = await b.client.status()
    return right.appliedIndex === left.appliedIndex && right.stateHash === left.stateHash && left.quorum.voters === 2
  })
  const status = await b.client.status()
  t.ok(status.firstIndex >= before.firstIndex, `the history begins at ${status.firstIndex}, as on the other voter`)
  t.ok(status.snapshotIndex > 0, 'it installed a snapshot')
  const chains = await Promise.all([a, b].map(async agent => (await agent.client.call('debug-state')).item.chain))
  t.same(chains[1], chains[0], 'the hash chains are equal')
})
