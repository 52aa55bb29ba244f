/** Queries and responses of this node as metrics. Pure. */
import { counter, type Metric } from '@hivemind/role'
import type { Counters } from '../queries/counters.ts'

export const queryMetrics = ({ queries, rcodes }: Pick<Counters, 'queries' | 'rcodes'>): readonly Metric[] => [
  counter('queries', 'Queries received by this node.', queries),
  counter(
    'responses',
    'Responses by response code.',
    Object.entries({ NOERROR: 0, ...rcodes }).map(([rcode, count]) => [{ rcode }, count])
  )
]
