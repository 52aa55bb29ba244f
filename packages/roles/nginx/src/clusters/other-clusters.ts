/**
 * Probes the other clusters that routes name. It then sends nginx the shared keys, and the balancers of those clusters
 * that can take requests.
 */
import { askNginx } from '../control/client.ts'
import { type Cluster, clustersOf, takesClusterRequests } from '../routes/clusters.ts'
import { endpointOf, type Instance, type Pools } from '../routes/instance.ts'
import type { Route } from '../routes/route.ts'
import { poolNameOf } from '../routes/target.ts'
import type { ProxyContext } from '../view.ts'
import { readKeys } from './marks.ts'
import { type ClusterState, clusterState, PROBES_KEPT, peerOf, usablePeers } from './peers.ts'
import { type Probe, Prober } from './prober.ts'

/** Reading a secret needs a voter, so a failed read is repeated after this time. */
const RETRY_MS = 10_000
/** These errors mean that the secret was removed or denied on purpose, so nginx must forget the keys. */
const WITHDRAWN = ['HIVE_SECRET_UNKNOWN', 'HIVE_SECRET_DENIED']

/** The state of the other clusters of one route. */
export interface Exchange {
  readonly clusters: readonly ClusterState[]
  /** Whether the route has sent requests to another cluster in the last seconds. */
  readonly isSending: boolean
}

export class OtherClusters {
  readonly #prober: Prober
  /** Null until this process has read the secret. Meanwhile nginx keeps the keys that it has. */
  #keys: readonly string[] | null = null
  /** The latest probes, by route, cluster and address. */
  #probes: ReadonlyMap<string, readonly Probe[]> = new Map()
  #exchanges: ReadonlyMap<string, Exchange> = new Map()
  /** Whether nginx is known to have no keys. If no route needs any, `check` then has nothing to do. */
  #isClear = false
  /** Why the secret cannot be read; empty if it can. */
  problem = ''

  constructor(prober = new Prober()) {
    this.#prober = prober
  }

  /** By the names of routes. */
  get exchanges(): ReadonlyMap<string, Exchange> {
    return this.#exchanges
  }
  exchangeOf({ name }: Pick<Route, 'name'>): Exchange | undefined {
    return this.#exchanges.get(name)
  }

  /** Read the keys. After a temporary failure, the previous keys stay in use. */
  async readSecret(routes: readonly Route[], context: Pick<ProxyContext, 'secret' | 'again'>): Promise<void> {
    try {
      this.#keys = routes.some(takesClusterRequests) ? await readKeys(context) : []
      this.problem = ''
    } catch (error) {
      const { code = '', message } = error as Error & { readonly code?: string }
      if (WITHDRAWN.includes(code)) this.#keys = []
      this.problem = message
      context.again(Date.now() + RETRY_MS)
    }
  }

  /**
   * Probe all peers once.
   *
   * @param readPools - gives the addresses of the clusters
   * @param own - the id of this cluster
   */
  async check(all: readonly Route[], readPools: () => Pools, own: string): Promise<void> {
    const keys = this.#keys
    if (keys === null || (keys.length === 0 && this.#isClear)) return
    const [key] = keys
    const pools = readPools()
    const probes = new Map<string, readonly Probe[]>()
    const probe = async (route: Route, cluster: Cluster, instance: Instance) => {
      const name = `${route.id} ${route.host} ${route.path} ${cluster.id} ${instance.id}`
      const latest = await this.#prober.probe(route, cluster, endpointOf(instance), key ?? '')
      probes.set(name, [...(this.#probes.get(name) ?? []), latest].slice(-PROBES_KEPT))
      return peerOf(instance, probes.get(name) ?? [], own)
    }
    const routes = await Promise.all(
      (key === undefined ? [] : all.filter(takesClusterRequests)).map(async route => ({
        name: route.name,
        found: await Promise.all(
          clustersOf(route).map(async cluster => {
            const addresses = pools[poolNameOf([cluster])] ?? []
            return [cluster, await Promise.all(addresses.map(one => probe(route, cluster, one)))] as const
          })
        )
      }))
    )
    this.#probes = probes
    const peers = Object.fromEntries(routes.map(({ name, found }) => [name, found.flatMap(one => usablePeers(...one))]))
    const sending = await this.#send({ cluster: own, keys, peers })
    this.#isClear = sending !== null && keys.length === 0
    this.#exchanges = new Map(
      routes.map(({ name, found }) => [
        name,
        { clusters: found.map(one => clusterState(...one)), isSending: sending?.includes(name) === true }
      ])
    )
  }

  /** @returns the routes that have sent requests lately; null if nginx does not run, which the agent reports */
  async #send(update: object): Promise<readonly string[] | null> {
    const answer = await askNginx('PUT', '/clusters', JSON.stringify(update)).catch(() => null)
    return answer?.status === 200 ? Object.keys(JSON.parse(answer.text) as object) : null
  }
}
