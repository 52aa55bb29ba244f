/**
 * The contents of a report on a route with groups: the state of each instance on this balancer, and the recent requests
 * of each group. A group that gets no more requests keeps its figures, so that its successor can be compared with them.
 * Pure.
 */
import type { GroupFigures, InstanceReport } from '@hivemind/contracts'
import type { InstanceTests } from '../instances/instance-tests.ts'
import { targetPool } from '../routes/groups.ts'
import type { Instance, Pools } from '../routes/instance.ts'
import type { Route } from '../routes/route.ts'
import type { View } from '../view.ts'
import { quantileOfCounts } from './wait-reports.ts'

export interface InstanceState extends Omit<InstanceReport, 'open'> {
  readonly instance: Instance
}

export interface Balancing {
  /** The instances of services that have passed their checks and tests. */
  readonly passed: Pools
  /** The instances that get the requests of a route. */
  readonly serving: (route: Route) => readonly Instance[]
  /** Whether a route may use an instance at all. */
  readonly isUsable: (route: Route, instance: Instance) => boolean
  readonly tests: Pick<InstanceTests, 'verdictOf' | 'lastTestOf'>
}

export function instanceStates(
  route: Route,
  view: Pick<View, 'offered' | 'services' | 'draining'>,
  balancing: Balancing
): readonly InstanceState[] {
  const pool = targetPool(route)
  const keysOf = (instances: readonly Instance[] = []): ReadonlySet<string> => new Set(instances.map(instanceKey))
  const serving = keysOf(balancing.serving(route))
  const passed = keysOf(balancing.passed[pool])
  const healthy = keysOf(view.services[pool])
  const draining = keysOf(view.draining[pool])
  const stateOf = (instance: Instance): Omit<InstanceState, 'instance'> => {
    const key = instanceKey(instance)
    if (serving.has(key)) return { state: 'serving', problem: '' }
    if (draining.has(key)) return { state: 'draining', problem: '' }
    if (!healthy.has(key) && !passed.has(key)) return waiting('it has not passed its check, or its node is unreachable')
    if (!balancing.isUsable(route, instance)) return waiting(`the route may not use the address ${instance.id}`)
    return (
      balancing.tests.verdictOf(route, instance) ??
      (passed.has(key) ? { state: 'ready', problem: '' } : waiting('it has not passed the test of another route'))
    )
  }
  const all = [...(balancing.passed[pool] ?? []), ...(view.offered[pool] ?? [])]
  return [...new Map(all.map(one => [instanceKey(one), one])).values()].map(instance => {
    const lastTest = balancing.tests.lastTestOf(route, instance)
    return { instance, ...stateOf(instance), ...(lastTest && { lastTest }) }
  })
}

/** A lost node still lists its guests after other guests have got their addresses, so the key also has the name. */
const instanceKey = ({ id, name }: Instance): string => `${id} ${name}`

const waiting = (problem: string): Omit<InstanceState, 'instance'> => ({ state: 'waiting', problem })

/** The length of a group's window. Only seconds with requests count. */
const SECONDS_MAX = 60
const ERRORS = 'errors'

/** The number of attempts in each class of response times, and of failed attempts under the key `errors`. */
type Counts = Map<string, number>
interface Window {
  readonly seconds: Array<{ readonly at: number; readonly counts: Counts }>
  readonly total: Counts
}

function addTo(counts: Counts, what: string, count: number): void {
  const sum = (counts.get(what) ?? 0) + count
  if (sum === 0) counts.delete(what)
  else counts.set(what, sum)
}

export class GroupWindows {
  /** By `ROUTE|GROUP`. */
  #windows: ReadonlyMap<string, Window> = new Map()

  /**
   * @param groups - those that exist, as `ROUTE|GROUP`; all others are forgotten
   * @param counts - since the last call, by `ROUTE|GROUP|CLASS`
   */
  add(groups: readonly string[], counts: Readonly<Record<string, number>>, nowMs: number): void {
    this.#windows = new Map(groups.map(key => [key, this.#windows.get(key) ?? { seconds: [], total: new Map() }]))
    const at = Math.floor(nowMs / 1_000)
    for (const [key, count] of Object.entries(counts)) {
      const end = key.lastIndexOf('|')
      const window = this.#windows.get(key.slice(0, end))
      if (window === undefined) continue
      for (const to of [secondOf(window, at), window.total]) addTo(to, key.slice(end + 1), count)
    }
  }

  figuresOf(route: string, group: string): GroupFigures {
    const total = [...(this.#windows.get(`${route}|${group}`)?.total ?? [])]
    const times = new Map(total.filter(([what]) => what !== ERRORS).map(([what, count]) => [Number(what), count]))
    return {
      requests: total.reduce((sum, [, count]) => sum + count, 0),
      errors: total.find(([what]) => what === ERRORS)?.[1] ?? 0,
      medianMs: quantileOfCounts(times, 0.5),
      p90Ms: quantileOfCounts(times, 0.9)
    }
  }
}

/** The counts of the present second. A new one takes the place of the oldest. */
function secondOf({ seconds, total }: Window, at: number): Counts {
  const last = seconds.at(-1)
  if (last?.at === at) return last.counts
  const counts: Counts = new Map()
  seconds.push({ at, counts })
  if (seconds.length > SECONDS_MAX)
    for (const [what, count] of seconds.shift()?.counts ?? []) addTo(total, what, -count)
  return counts
}
