/**
 * Time until a cluster acknowledges writes again after all three voters were killed, with 100,000 entries in its log.
 * Limit: 3 s.
 *
 * Starts three voters and, with `--peer etcd`, three etcd servers (Debian package `etcd-server`). The time starts with
 * the new processes. `--runs 5`, `--entries 100000`, `--json`.
 */
import { type Cluster, startHivemind } from '../measure/clusters.ts'
import { startEtcd } from '../measure/etcd.ts'
import { writeMany } from '../measure/operations.ts'
import { restartAll } from './runs/restart.ts'
import { compareTimes, parseOptions } from './runs/time-comparison.ts'

const LIMIT_MS = 3_000

const options = parseOptions()
const clusters: Cluster[] = []
try {
  clusters.push(await startHivemind())
  if (options.withEtcd) clusters.push(await startEtcd('etcd', []))
  for (const cluster of clusters) await writeMany(cluster.addressOf(await cluster.waitForLeader()), options.entries)
  await compareTimes(clusters, options, LIMIT_MS, restartAll)
} finally {
  for (const cluster of clusters) await cluster.stop()
}
