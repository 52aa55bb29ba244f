/**
 * Runs the code that makes metrics on made-up data, with one of everything, so that each metric shows its labels.
 * The data has only the fields that this code reads.
 */
import type { Metric } from '@hivemind/role'
import { exposition } from '../../packages/node/agent/src/status/metrics.ts'
import { FlushTimes } from '../../packages/node/agent/src/storage/flush-times.ts'
import { backupMetrics } from '../../packages/roles/backup/src/monitoring/problems.ts'
import { certificateMetrics } from '../../packages/roles/certificates/src/monitoring/problems.ts'
import { queryMetrics } from '../../packages/roles/dns/src/monitoring/metrics.ts'
import { fleetMetrics } from '../../packages/roles/fleet/src/metrics.ts'
import { ledger } from '../../packages/roles/fleet/src/spending.ts'
import { addressMetrics } from '../../packages/roles/floating-ip/src/monitoring/metrics.ts'
import { serviceMetrics } from '../../packages/roles/host/src/problems.ts'
import { guestMetrics, replicaMetrics } from '../../packages/roles/hypervisor/src/hypervisor/metrics.ts'
import { placementMetrics } from '../../packages/roles/hypervisor/src/placement/metrics.ts'
import { clusterMetrics } from '../../packages/roles/nginx/src/clusters/monitoring.ts'
import { proxyMetrics as routeMetrics } from '../../packages/roles/nginx/src/metrics.ts'
import { packageMetrics } from '../../packages/roles/package-server/src/metrics.ts'
import { userMetrics } from '../../packages/roles/ssh-proxy/src/accounts/metrics.ts'
import { proxyMetrics } from '../../packages/roles/ssh-proxy/src/ssh-proxy/metrics.ts'

/** Stands for any name. */
export const ANY = 'x'

const partial = (value: object): never => value as never
const statistics = partial({ classes: [], routes: {} })

export const ROLE_METRICS: Readonly<Record<string, readonly Metric[]>> = {
  accounts: userMetrics([], 0),
  certificates: certificateMetrics([partial({ name: ANY, expiresAt: '2030-01-01', failures: 0 })]),
  dns: queryMetrics({ queries: 0, rcodes: {} }),
  fleet: fleetMetrics(
    partial({ pools: [{ name: ANY, machines: [], minimum: 0 }], budgets: [{ pool: ANY, budget: 0 }], now: 0 }),
    partial({ machines: [], ledger: ledger.parse({}) })
  ),
  'floating-ip': addressMetrics(partial({ addresses: [{ address: { name: ANY } }] }), () => true),
  'hivemind-backup': backupMetrics(
    partial({
      now: () => 0,
      workers: [[ANY, { subject: { name: 'cluster', backups: [{ at: 0, parts: [{ bytes: 0 }] }] } }]]
    })
  ),
  host: serviceMetrics([partial({ service: { name: ANY, id: ANY }, health: {} })]),
  hypervisor: [
    ...guestMetrics([[ANY, { cpuSeconds: 0, memoryBytes: 0 }]]),
    ...replicaMetrics([{ vm: { name: ANY, memoryMiB: 0 }, fact: null }])
  ],
  nginx: [
    ...routeMetrics(new Map([[ANY, 0]]), statistics),
    ...clusterMetrics(new Map([[ANY, partial({ clusters: [{ url: ANY }] })]]), statistics)
  ],
  'package-server': packageMetrics(''),
  placement: placementMetrics(partial({ vms: new Map() }), new Map([[ANY, 0]])),
  'ssh-proxy': proxyMetrics(partial({ used: 0, capacity: 0 }), 0)
}

/** What `/metrics` returns on a node with one role. */
export const expositionWith = async (role: string, metrics: readonly Metric[]): Promise<string> =>
  await exposition(
    partial({
      node: {
        view: () => ({ members: [], voters: [], requests: [], source: {}, refusedFrames: { [ANY]: 0 } }),
        clusterStatus: () => ({}),
        agentStatus: () => ({ flushes: new FlushTimes(ANY).histogram, version: ANY, nodeVersion: ANY }),
        roleStatus: () => ({ consumers: [{ name: ANY, index: 0, lag: 0 }] }),
        monitor: {
          knownProblems: () => [{ role: ANY, type: ANY, object: ANY, severity: ANY }],
          roleMetrics: () => new Map([[role, { metrics, dropped: 0 }]])
        }
      }
    })
  )
