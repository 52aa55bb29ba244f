/**
 * Under random faults nodes agree on committed entries, a term has one leader, and reads are not stale. Without faults
 * a leader then commits something new on all nodes.
 */
import * as fc from 'fast-check'
import t from 'tap'
import { newCluster, randomEvent } from './fixtures/cluster.ts'
import { recover } from './fixtures/recovery.ts'

const RUNS = Number(process.env['RUNS'] ?? 60)
const STEPS = 4_000
/** A sole voter crashes before its new term is on the disk, and a former voter wins that term. */
const SOLE_VOTER_CRASHES: [number, 3] = [1_480_795_695, 3]

t.test('random faults cause no disagreement, and the cluster recovers from them', async t => {
  const total: Record<string, number> = {}
  await fc.assert(
    fc.property(fc.noBias(fc.nat()), fc.constantFrom(1, 2, 3, 3, 4, 5), (seed, voters) => {
      const cluster = newCluster(seed, voters)
      for (let done = 0; done < STEPS; done++) randomEvent(cluster, true)
      recover(cluster, 400)
      for (const [what, times] of Object.entries(cluster.counts)) total[what] = (total[what] ?? 0) + times
      total['committed'] = (total['committed'] ?? 0) + cluster.committedLast
      total['terms'] = (total['terms'] ?? 0) + cluster.leaders.size
    }),
    { numRuns: RUNS + 1, examples: [SOLE_VOTER_CRASHES] }
  )
  for (const what of [
    'committed',
    'terms',
    'accepted',
    'read-ready',
    'fetch-snapshot',
    'install',
    'repaired',
    'truncation',
    'compaction',
    'crash',
    'rot',
    'timeout-now',
    'joint',
    'leave-joint'
  ]) {
    t.ok((total[what] ?? 0) > 0, `covered: ${what} ${total[what]} times`)
  }
})
