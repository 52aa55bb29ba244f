/** Whether this node serves a package, as a metric. Pure. */
import { gauge, type Metric } from '@hivemind/role'

/** @param served - SHA-256 of the package; empty for none */
export const packageMetrics = (served: string): readonly Metric[] => [
  gauge('serving', '1 if this node serves a package, otherwise 0.', Number(served !== ''))
]
