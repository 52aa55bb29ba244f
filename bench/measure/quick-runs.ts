/** What `npm run bench -- --quick` runs: the headline benches beside their peers, shortened to ten minutes in all. */
import { parsePeer, requireProgram } from './processes.ts'

/** The first release. No later one may write more slowly. */
const BASELINE = '7b01a1e'

/** A bench and its flags. */
export const QUICK_RUNS: readonly string[] = [
  `raft-write --peer etcd --before ${BASELINE} --loads 1,64,256,clients --runs 5 --seconds 1`,
  'raft-write --peer etcd --roles --loads 1,64,256 --runs 3 --seconds 1',
  'raft-read --peer etcd --runs 1 --seconds 2',
  'failover --peer etcd',
  'membership --peer serf --members 10 --runs 2 --settle 5 --pause 1000',
  'dns --peer knot --only load --rounds 3',
  'startup --peer serf'
]

/** @throws {Error} when a program is missing, before minutes are spent */
export function checkQuickRuns(): void {
  for (const peer of ['etcd', 'serf', 'knot'] as const) parsePeer(peer, [peer])
  requireProgram('dnsperf', 'dnsperf')
}
