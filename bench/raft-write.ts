/**
 * Acknowledged writes of 256 bytes, with 1, 64 and 256 in flight. Limit: with 64 in flight, at least 1.3 times etcd's
 * rate.
 *
 * Starts three voters with default settings and, with `--peer etcd`, three etcd servers with default durability (Debian
 * package `etcd-server`) on the same file system. `--before COMMIT` builds and measures an earlier release too; limit:
 * at least its rate under each load. `--roles` enables all shipped roles on all voters, as root, and has no limit.
 * `--loads 1,64`, `--runs 5`, `--seconds 3`, `--voters 3`, `--profile DIRECTORY`, `--json`.
 *
 * Each cluster has a client process that talks to the leader. Both products acknowledge a write when it is on the disks
 * of a quorum. The median of the runs counts; noise can make it miss the earlier release by a few per cent. The CPU
 * time that all voters take for a write depends less on other programs than the rate does.
 */
import { runComparison } from './measure/comparison-bench.ts'

await runComparison({ types: ['write'], loads: '1,64,256', minRatio: 1.3 })
