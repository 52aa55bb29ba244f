/**
 * Linearizable and stale reads of single entries, with 64 in flight. Limit: at least etcd's rate.
 *
 * It has the clusters, clients and options of `raft-write`, and reads a thousand values in turn.
 */
import { runComparison } from './runs/comparison-bench.ts'

await runComparison({ types: ['read', 'stale-read'], loads: '64', minRatios: { 64: 1 } })
