/**
 * Acknowledged writes of an object of 256 bytes, under seven shapes of load. Limits, as ratios to etcd's rate: 1.3 and
 * 1.5 for one client with 64 and 256 in flight, and 0.8 for 64 independent clients.
 *
 * Our client packs its concurrent calls into one request. So the load `clients` has 64 clients with a connection and
 * one write in flight each, which is how a fleet writes. `http` is the same with JSON over HTTP/1.1, for etcd through
 * its gateway. `batch` compares a request of 100 events with a transaction of 100 puts. `follower` writes through a
 * voter that does not lead.
 *
 * Starts three voters with default settings and, with `--peer etcd`, three etcd servers with default durability (Debian
 * package `etcd-server`) on the same file system. `--before COMMIT` builds and measures an earlier release too; limit:
 * at least its rate under each load, and at most 1.1 times its time and CPU time for a lone write. `--roles` enables
 * all shipped roles on all voters, as root.
 * `--loads 1,64,clients`, `--runs 5`, `--seconds 3`, `--voters 3`, `--profile DIRECTORY`, `--json`.
 *
 * Each cluster has a client process. Both products acknowledge a write when it is on the disks of a quorum. The median
 * of the runs counts; noise can make it miss the earlier release by a few per cent. The CPU time that all voters take
 * for a write depends less on other programs than the rate does.
 */
import { runComparison } from './runs/comparison-bench.ts'

await runComparison({
  types: ['write'],
  loads: '1,64,256,clients,http,batch,follower',
  minRatios: { 64: 1.3, 256: 1.5, clients: 0.8, http: 0.8 }
})
