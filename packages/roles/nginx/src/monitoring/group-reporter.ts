/**
 * Publishes what nginx does with the routes that have groups: the state of each instance, and each group's requests,
 * errors and times in its last 60 busy seconds. The deployer reads these reports to decide the next step of a rollout.
 */

import { setTimeout as delay } from 'node:timers/promises'
import { type GroupsReport, groupsFacts, isStream, isUdp, ROUTE_GROUPS } from '@hivemind/contracts'
import { countConnections } from '@hivemind/system/sockets'
import { askNginx } from '../control/client.ts'
import { endpointOf, type Instance } from '../routes/instance.ts'
import type { Route } from '../routes/route.ts'
import type { ProxyContext, View } from '../view.ts'
import { GroupWindows, type InstanceState } from './group-reports.ts'

/** After a reload, the earlier workers take connections for another 100 ms. */
const SETTLE_MS = 200
/** How often the figures of a route with a single group are renewed. No rollout is comparing them. */
const STEADY_REPORT_MS = 10_000
/** How often nginx is asked while it has no requests, and nothing happens at its routes. */
const IDLE_MS = 3_000
/** Each KiB of a topic allows 1,024 bytes and 8 facts. Using only 800 and 7 leaves room for what the agent adds. */
const BYTES_MAX = ROUTE_GROUPS.kiB * 800
const FACTS_MAX = ROUTE_GROUPS.kiB * 7
const TEXT_MAX = 300

interface GroupCounts {
  readonly counts: Readonly<Record<string, number>>
  readonly open: Readonly<Record<string, number>>
}

/** A route that has groups of its own. `route` is null if its definition is invalid. */
export interface GroupedRoute {
  readonly id: string
  readonly version: number
  readonly route: Route | null
  readonly refusal: string
  readonly instances: readonly InstanceState[]
}

export class GroupReporter {
  readonly #windows = new GroupWindows()
  #settled: View['grouped'] = []
  /** The figures that were published, by the id of their route. */
  #figures: ReadonlyMap<string, GroupsReport['groups']> = new Map()
  /** Ids of instances that get no TCP connections, and have none left. */
  #unconnected: ReadonlySet<string> = new Set()
  #nextFiguresMs = 0
  #published = '{}'
  /** The routes of the last report, if nothing happened at them. */
  #idle: { readonly text: string; readonly untilMs: number } | null = null
  #inputs: readonly unknown[] = []

  /**
   * Whether a report can be left out, because nothing happens at the routes.
   *
   * @param inputs - what the report is made from. They are compared with those of the last call, by `===`
   */
  maySkip(inputs: readonly unknown[]): boolean {
    const before = this.#inputs
    this.#inputs = inputs
    return performance.now() < (this.#idle?.untilMs ?? 0) && inputs.every((input, index) => input === before[index])
  }

  /** Withdraw all reports, so that no rollout relies on old ones while nginx does not answer. */
  withdraw(context: Pick<ProxyContext, 'publish'>): void {
    this.#idle = null
    this.#publish(context, {})
  }

  /** @param routes - nginx must have them already, so that a withdrawn instance gets no new request after the count */
  async report(context: Pick<ProxyContext, 'publish'>, routes: readonly GroupedRoute[]): Promise<void> {
    const text = JSON.stringify(routes.map(({ route, ...rest }) => [route?.groups, rest]))
    if (text === this.#idle?.text && performance.now() < this.#idle.untilMs) return
    const settled = new Map(this.#settled.map(({ id, version }) => [id, version]))
    if (routes.some(({ id, version }) => settled.get(id) !== version)) {
      this.#unconnected = new Set()
      await delay(SETTLE_MS)
    }
    this.#settled = routes
    const idle = (some: readonly GroupedRoute[]): readonly Instance[] =>
      some.flatMap(({ instances }) => instances.filter(({ state }) => state !== 'serving').map(one => one.instance))
    const asked = routes.flatMap(one => one.instances.filter(state => isCounted(one, state)))
    const answer = await askNginx('PUT', '/groups', JSON.stringify(asked.map(one => one.instance.id))).catch(() => null)
    if (answer?.status !== 200) return this.withdraw(context)
    const { counts, open } = JSON.parse(answer.text) as GroupCounts
    const isIdle = asked.length === 0 && Object.keys(counts).length === 0
    this.#idle = isIdle ? { text, untilMs: performance.now() + IDLE_MS } : null
    const keys = routes.flatMap(({ route }) => route?.groups?.map(({ name }) => `${route.name}|${name}`) ?? [])
    this.#windows.add(keys, counts, performance.now())
    const overTcp = idle(routes.filter(({ route }) => route !== null && isStream(route) && !isUdp(route)))
    const all = new Map([...Object.entries(open), ...(await this.#connectionsOf(overTcp))])
    this.#renewFigures(routes)
    this.#publish(context, limitedFacts(routes.map(one => reportOf(one, this.#figures.get(one.id) ?? {}, all))))
  }

  /**
   * Count the TCP connections to instances that get no new ones, which nginx tells only for HTTP. That reads all
   * sockets of the node, so an instance is not counted again once it has none.
   */
  async #connectionsOf(idle: readonly Instance[]): Promise<ReadonlyMap<string, number>> {
    const doubtful = idle.filter(({ id }) => !this.#unconnected.has(id))
    const counts = await countConnections(doubtful.map(endpointOf))
    const open = new Map(
      doubtful.map(({ id }, index) => [id, counts[index] ?? 0] as const).filter(([, count]) => count > 0)
    )
    this.#unconnected = new Set(idle.map(({ id }) => id).filter(id => !open.has(id)))
    return open
  }

  #renewFigures(routes: readonly GroupedRoute[]): void {
    const isDue = performance.now() >= this.#nextFiguresMs
    if (isDue) {
      this.#nextFiguresMs = performance.now() + STEADY_REPORT_MS
      this.#published = '' // The agent forgets the facts of a role that it has paused.
    }
    this.#figures = new Map(
      routes.map(({ id, route }) => {
        const names = route?.groups?.map(({ name }) => name) ?? []
        const known = this.#figures.get(id)
        const isReusable = known !== undefined && !isDue && names.length === 1 && Object.keys(known).join() === names[0]
        return [
          id,
          isReusable
            ? known
            : Object.fromEntries(names.map(name => [name, this.#windows.figuresOf(route?.name ?? '', name)]))
        ]
      })
    )
  }

  /** Publish only changes. A cluster with the manifest of 0.1.1 lacks the topic, but it has no groups either. */
  #publish({ publish }: Pick<ProxyContext, 'publish'>, facts: Readonly<Record<string, unknown>>): void {
    const text = JSON.stringify(facts)
    if (text !== this.#published) publish(ROUTE_GROUPS.name, facts)
    this.#published = text
  }
}

/**
 * Whether the open requests of an instance are reported: while it drains, and while groups are compared, when a hanging
 * group must not look like an idle one.
 */
const isCounted = ({ route }: GroupedRoute, { state }: InstanceState): boolean =>
  state !== 'serving' || (route?.groups?.length ?? 0) > 1

function reportOf(
  route: GroupedRoute,
  groups: GroupsReport['groups'],
  open: ReadonlyMap<string, number>
): GroupsReport {
  const instances = route.instances.map(one => {
    const {
      instance: { id, node, name = node },
      state,
      problem,
      lastTest
    } = one
    const count = isCounted(route, one) ? (open.get(id) ?? 0) : 0
    return [name, { state, problem: problem.slice(0, TEXT_MAX), open: count, ...(lastTest && { lastTest }) }]
  })
  const { id, version, refusal } = route
  return { id, version, refusal: refusal.slice(0, TEXT_MAX), groups, instances: Object.fromEntries(instances) }
}

/** The reports as facts of the feed. If not all fit, routes in the middle of a rollout come first. */
export function limitedFacts(reports: readonly GroupsReport[]): Readonly<Record<string, unknown>> {
  const isSteady = ({ groups, instances }: GroupsReport): number =>
    Number(Object.keys(groups).length < 2 && Object.values(instances).every(({ state }) => state === 'serving'))
  const facts: Array<readonly [string, unknown]> = []
  let bytes = 0
  for (const report of reports.toSorted((one, other) => isSteady(one) - isSteady(other))) {
    const own = groupsFacts(report)
    const size = Buffer.byteLength(JSON.stringify(own))
    if (bytes + size > BYTES_MAX || facts.length + own.length > FACTS_MAX) continue
    bytes += size
    facts.push(...own)
  }
  return Object.fromEntries(facts)
}
