/** Sessions and traffic of this node as metrics, of all users together. Pure. */
import { counter, gauge, type Metric } from '@hivemind/role'
import type { Load } from './discovery/candidates.ts'

/** Null for what is not measured yet. */
export const proxyMetrics = (load: Load | null, bytes: number | null): readonly Metric[] => [
  ...(load === null
    ? []
    : [
        gauge('sessions', 'User sessions on this node.', load.used),
        gauge('sessions_capacity', 'Session capacity of this node.', load.capacity)
      ]),
  ...(bytes === null ? [] : [counter('bytes', 'Bytes of user traffic through this node, in both directions.', bytes)])
]
