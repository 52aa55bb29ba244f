/**
 * Keeps sending traffic to instances whose agent is restarting or unreachable. Applications outlive their agent, so an
 * upgrade of hivemind must not take them out of service. Such a kept instance stays only while it accepts connections,
 * and for a limited time.
 */
import { runProbe } from '@hivemind/system'
import { instancesOf } from '../routes/groups.ts'
import { endpointOf, type Instance, type Pools } from '../routes/instance.ts'
import type { Route } from '../routes/route.ts'
import type { Agent, ServiceReport, View } from '../view.ts'

/** How long an instance is kept. An upgrade of an agent fits in, but nobody runs the health check meanwhile. */
const AWAY_MS = 900_000
/** A restarted agent publishes its services one by one, so it gets this much time to publish the instance again. */
const STARTING_MS = 30_000
const PROBE_MS = 2_000

type Reports = Pick<View, 'services' | 'reports' | 'agents' | 'unknownNodes'>

/** An instance of a pool, as it was when its agent last confirmed it. */
interface KnownInstance {
  readonly instance: Instance
  readonly boot: number | undefined
  readonly isStandby: boolean
  /** Since when the agent has not confirmed the instance, and since when the agent is back without it. */
  keptSinceMs?: number
  startingSinceMs?: number
  isSilent?: boolean
}

const takesConnections = async (instance: Instance): Promise<boolean> =>
  instance.udp ?? (await runProbe({ type: 'tcp', ...endpointOf(instance) }, { timeoutMs: PROBE_MS })).ok

export class KeptInstances {
  /** By pool and id. */
  #known: ReadonlyMap<string, ReadonlyMap<string, KnownInstance>> = new Map()

  /**
   * The instances of services, with those that are kept. Those of unknown nodes are left to `keepUnknown`.
   *
   * @param present - those that get traffic
   */
  pools(view: Reports, present: Pools, nowMs = performance.now()): Pools {
    const before = this.#known
    const known = new Map<string, ReadonlyMap<string, KnownInstance>>()
    const pools = Object.entries(view.reports).map(([pool, report]) => {
      const { isStandby } = report
      const listed = view.services[pool] ?? []
      const all = new Map(
        listed.map((instance): [string, KnownInstance] => [
          instance.id,
          { instance, boot: view.agents[instance.node]?.boot, isStandby }
        ])
      )
      const absent = (present[pool] ?? [])
        .filter(({ id, node }) => !all.has(id) && !view.unknownNodes.includes(node))
        .map(instance => before.get(pool)?.get(instance.id) ?? { instance, boot: undefined, isStandby: false })
      for (const one of absent) all.set(one.instance.id, one)
      known.set(pool, all)
      const kept = absent.filter(one => shouldKeep(one, report, view.agents[one.instance.node], nowMs))
      const replacesStandbys = isStandby && kept.some(one => !one.isStandby)
      return [pool, inOrder([...(replacesStandbys ? [] : listed), ...kept.map(({ instance }) => instance)])]
    })
    this.#known = known
    return { ...view.services, ...Object.fromEntries(pools) }
  }

  /** Connect to each kept instance. One that takes no connection is not kept any more. */
  async probe(answers = takesConnections): Promise<void> {
    await Promise.all(
      this.#kept.map(async kept => {
        kept.isSilent ||= !(await answers(kept.instance))
      })
    )
  }

  get isEmpty(): boolean {
    return this.#kept.length === 0
  }

  get #kept(): readonly KnownInstance[] {
    return [...this.#known.values()].flatMap(all => [...all.values()]).filter(one => one.keptSinceMs !== undefined)
  }
}

/** Sort as the view does, so that nginx sees no change when an instance becomes a kept one. */
const inOrder = (instances: readonly Instance[]): readonly Instance[] =>
  instances.toSorted((one, other) => (one.node < other.node ? -1 : 1))

/** Whether to keep an instance that the view no longer lists. This also starts the timers in `known`. */
function shouldKeep(known: KnownInstance, report: ServiceReport, agent: Agent | undefined, nowMs: number): boolean {
  known.keptSinceMs ??= nowMs
  const isReplaced = known.isStandby && !report.isStandby
  if (agent === undefined || isReplaced || known.isSilent || nowMs - known.keptSinceMs >= AWAY_MS) return false
  if (report.unconfirmed.includes(known.instance.id)) return true
  // The instance fails its check or has moved, or the same process of the agent has withdrawn it.
  if (report.nodes.includes(known.instance.node) || agent.boot === known.boot) return false
  if (!agent.isReachable) return true
  known.startingSinceMs ??= nowMs
  return nowMs - known.startingSinceMs < STARTING_MS
}

/**
 * The instances of a TCP route. A kept one counts only while there is no other: it may be the former primary of a
 * database, which no agent can withdraw.
 */
export function preferListed(route: Route, pools: Pools, { services }: Pick<View, 'services'>): readonly Instance[] {
  const listed = instancesOf(route, services)
  return listed.length > 0 ? listed : instancesOf(route, pools)
}
