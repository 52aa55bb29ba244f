/** Problems and metrics of routes with other clusters. Pure. */
import { counter, gauge, type Metric, type Problem } from '@hivemind/role'
import type { Statistics } from '../control/statistics.ts'
import { problem } from '../problem-types/index.ts'
import { CLUSTERS_SECRET } from '../routes/clusters.ts'
import type { Route } from '../routes/route.ts'
import type { Exchange } from './other-clusters.ts'
import { takesRequests } from './peers.ts'

interface Exchanging {
  readonly route: Pick<Route, 'name'>
  readonly instances: readonly unknown[]
  readonly exchange?: Exchange | undefined
}

/** The clusters that get the requests of a route without an instance, as text; empty for none. */
export const substitutesOf = ({ exchange }: Pick<Exchanging, 'exchange'>): string =>
  exchange?.clusters
    .filter(takesRequests)
    .map(({ url }) => url)
    .join(', ') ?? ''

/** @param secret - why the shared secret cannot be read; empty if it can */
export const clusterProblems = (routes: readonly Exchanging[], secret: string): readonly Problem[] => [
  ...(secret === '' ? [] : [problem('clusters-secret', `secret/${CLUSTERS_SECRET}`, secret)]),
  ...routes.flatMap(one => [...unusable(one), ...overloaded(one)])
]

function unusable({ route: { name }, exchange }: Exchanging): readonly Problem[] {
  const clusters = exchange?.clusters.filter(({ state }) => state === 'unusable' || state === 'no instance') ?? []
  return clusters.length === 0 ? [] : [problem('cluster-unusable', `route/${name}`, clusters)]
}

const overloaded = ({ route: { name }, instances, exchange }: Exchanging): readonly Problem[] =>
  exchange?.isSending !== true || instances.length === 0 ? [] : [problem('requests-sent-away', `route/${name}`, {})]

export function clusterMetrics(
  exchanges: ReadonlyMap<string, Exchange>,
  { routes: counts }: Statistics
): readonly Metric[] {
  const own = [...exchanges].map(([name, { clusters }]) => ({ name, clusters }))
  const each = (field: 'away' | 'received') =>
    own.map(({ name }) => [{ route: name }, counts[name]?.[field] ?? 0] as const)
  return own.length === 0
    ? []
    : [
        counter('sent_away', 'Requests answered by another cluster, per route.', each('away')),
        counter('received', 'Requests forwarded here by another cluster, per route.', each('received')),
        gauge(
          'cluster_usable',
          'Whether another cluster accepts requests for a route.',
          own.flatMap(({ name, clusters }) =>
            clusters
              .filter(({ state }) => state !== 'this cluster')
              .map(one => [{ route: name, cluster: one.url }, Number(takesRequests(one))] as const)
          )
        )
      ]
}
