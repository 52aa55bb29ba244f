/** Problems and metrics of routes with other clusters. Pure. */
import { counter, gauge, type Metric, type Problem } from '@hivemind/role'
import type { Statistics } from '../control/statistics.ts'
import type { Route } from '../routes/route.ts'
import { CLUSTERS_SECRET } from './marks.ts'
import type { Exchange } from './other-clusters.ts'
import { takesRequests } from './peers.ts'

interface Exchanging {
  readonly route: Pick<Route, 'name'>
  readonly instances: readonly unknown[]
  readonly exchange?: Exchange | undefined
}

/** The clusters that get the requests of a route without an instance, as text; empty for none. */
export const substitutesOf = ({ exchange }: Pick<Exchanging, 'exchange'>): string =>
  exchange?.clusters.filter(takesRequests).map(({ url }) => url).join(', ') ?? ''

/** @param secret - why the shared secret cannot be read; empty if it can */
export const clusterProblems = (routes: readonly Exchanging[], secret: string): readonly Problem[] => [
  ...secret === '' ? [] : [{
    type: 'clusters-secret', object: `secret/${CLUSTERS_SECRET}`, severity: 'warning', cause: secret,
    remedy: `Give it the same value in all clusters: hivemind secret set ${CLUSTERS_SECRET} --roles nginx`
  } as const],
  ...routes.flatMap(one => [...unusable(one), ...overloaded(one)])
]

function unusable ({ route: { name }, exchange }: Exchanging): readonly Problem[] {
  const causes = exchange?.clusters.filter(({ state }) => state === 'unusable' || state === 'no instance')
    .map(({ url, failure }) => `${url} cannot take its requests: ${failure || 'it has no instance'}`) ?? []
  return causes.length === 0 ? [] : [{
    type: 'cluster-unusable', object: `route/${name}`, severity: 'warning', cause: causes.join('; '),
    remedy: 'See the problems of that cluster: hivemind status --all-contexts. It needs the same route with ' +
      `--clusters, and the same secret ${CLUSTERS_SECRET}.`
  }]
}

const overloaded = ({ route: { name }, instances, exchange }: Exchanging): readonly Problem[] =>
  exchange?.isSending !== true || instances.length === 0 ? [] : [{
    type: 'requests-sent-away', object: `route/${name}`, severity: 'info',
    cause: 'its instances are overloaded or cannot be reached, so other clusters answer some of its requests',
    remedy: 'Add instances if that lasts. For the numbers: hivemind route stats --on all'
  }]

export function clusterMetrics (
  exchanges: ReadonlyMap<string, Exchange>,
  { routes: counts }: Statistics
): readonly Metric[] {
  const own = [...exchanges].map(([name, { clusters }]) => ({ name, clusters }))
  const each = (field: 'away' | 'received') =>
    own.map(({ name }) => [{ route: name }, counts[name]?.[field] ?? 0] as const)
  return own.length === 0
    ? []
    : [
        counter('sent_away', 'Requests of a route that another cluster has answered.', each('away')),
        counter('received', 'Requests of a route that another cluster has sent here.', each('received')),
        gauge(
          'cluster_usable',
          'Whether another cluster takes requests of a route.',
          own.flatMap(({ name, clusters }) =>
            clusters
              .filter(({ state }) => state !== 'this cluster')
              .map(one => [{ route: name, cluster: one.url }, Number(takesRequests(one))] as const)
          )
        )
      ]
}
