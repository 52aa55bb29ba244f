/**
 * What each balancer reports about routes with groups: the fact `route/ID` for each route, and `route/ID/INSTANCE` for
 * each instance of its service. From these facts the deployer learns when a change of the groups has taken effect, and
 * how well each group answers. Pure.
 */
import * as z from 'zod'
import { type TestResult, testResult } from '../retest.ts'
import { publishersOf } from '../topic.ts'

export const ROUTE_GROUPS = { name: 'hivemind-route-groups', kiB: 1_024 } as const

/**
 * From the worst to the best. `waiting`: it has not passed its check or the test. `failed`: it answers the test with a
 * wrong status. `draining`: its machine leaves, or is a spare. `ready`: only the groups keep requests from it.
 */
const STATES = ['failed', 'waiting', 'draining', 'ready', 'serving'] as const

const count = z.number().min(0)
/**
 * For an instance that has stopped serving, `open` counts the requests and TCP connections that it still has. For one
 * that serves, it counts the open requests while the route has several groups, and is otherwise 0. `lastTest` is
 * set if the latest test has failed, or belongs to a round.
 */
const instanceReport = z.object({
  state: z.enum(STATES),
  problem: z.string(),
  open: count,
  lastTest: testResult.optional()
})
/** Every attempt counts, so errors that a retry has hidden are included. The times are those of good answers. */
const groupFigures = z.object({ requests: count, errors: count, medianMs: count.nullable(), p90Ms: count.nullable() })
const routeFact = z.object({ version: z.int(), refusal: z.string(), groups: z.record(z.string(), groupFigures) })

export type InstanceReport = z.output<typeof instanceReport>
export type GroupFigures = z.output<typeof groupFigures>

/** What one balancer says about a route, at the `version` of its resource that nginx follows. */
export interface GroupsReport extends z.output<typeof routeFact> {
  readonly id: string
  readonly instances: Readonly<Record<string, InstanceReport>>
}

const factName = (id: string): string => `route/${id.toLowerCase()}`

export const groupsFacts = ({ id, instances, ...fact }: GroupsReport): ReadonlyArray<readonly [string, unknown]> => [
  [factName(id), fact],
  ...Object.entries(instances).map(([name, one]) => [`${factName(id)}/${name}`, one] as const)
]

/** The members, and the facts on the topics of balancers. */
export interface BalancerState {
  readonly members: ReadonlyArray<{
    readonly id: string
    readonly name: string
    readonly reachable: boolean
    readonly publishes?: readonly string[]
  }>
  readonly feeds: ReadonlyArray<{
    readonly topic: string
    readonly origin: string
    readonly facts: Readonly<Record<string, unknown>>
  }>
}

/** What all balancers that can be reached say about a route. */
export interface RouteStatus {
  /** The names of the balancers that have not loaded this version of the route yet. */
  readonly behind: readonly string[]
  /** Why a balancer refuses the route; empty if none does. */
  readonly refusal: string
  /** The worst state that any balancer reports for an instance, and the sum of its open requests. */
  readonly instance: (name: string) => InstanceReport
  /** The latest test of an instance on each balancer that reports one. */
  readonly lastTests: (name: string) => readonly TestResult[]
  /** The figures of the last 60 seconds in which the group had requests. */
  readonly group: (name: string) => GroupFigures
}

const NOT_OFFERED: InstanceReport = { state: 'waiting', problem: 'no node offers it', open: 0 }

export function routeStatusOf(
  { id, version }: { readonly id: string; readonly version: number },
  { members, feeds }: BalancerState
): RouteStatus {
  const rows = new Map(feeds.filter(({ topic }) => topic === ROUTE_GROUPS.name).map(row => [row.origin, row.facts]))
  const balancers = publishersOf(ROUTE_GROUPS, members)
    .filter(({ reachable }) => reachable)
    .map(member => {
      const facts = rows.get(member.id) ?? {}
      return { node: member.name, facts, route: routeFact.safeParse(facts[factName(id)]).data }
    })
  const serving = balancers.filter(({ route }) => route?.refusal === '')
  const refusing = balancers.find(({ route }) => route?.version === version && route.refusal !== '')
  return {
    behind: balancers.filter(({ route }) => route === undefined || route.version < version).map(({ node }) => node),
    refusal: refusing === undefined ? '' : `${refusing.node}: ${refusing.route?.refusal}`,
    instance: name =>
      worstOf(
        serving.map(({ node, facts }) => {
          const report = instanceReport.safeParse(facts[`${factName(id)}/${name}`]).data ?? NOT_OFFERED
          return { ...report, problem: report.problem === '' ? '' : `balancer ${node}: ${report.problem}` }
        })
      ),
    lastTests: name =>
      serving.flatMap(({ facts }) => instanceReport.safeParse(facts[`${factName(id)}/${name}`]).data?.lastTest ?? []),
    group: name =>
      combine(
        serving.flatMap(({ route }) =>
          route !== undefined && Object.hasOwn(route.groups, name) ? (route.groups[name] ?? []) : []
        )
      )
  }
}

const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0)

function worstOf(reports: readonly InstanceReport[]): InstanceReport {
  const [worst] = reports.toSorted((one, other) => STATES.indexOf(one.state) - STATES.indexOf(other.state))
  return worst === undefined
    ? { state: 'waiting', problem: 'no balancer reports on the route', open: 0 }
    : { ...worst, open: sum(reports.map(({ open }) => open)) }
}

/** Add up the figures of all balancers. Their times are weighted by their numbers of answers. */
function combine(all: readonly GroupFigures[]): GroupFigures {
  const mean = (field: 'medianMs' | 'p90Ms'): number | null => {
    const known = all
      .filter(one => one[field] !== null && one.requests > one.errors)
      .map(one => ({ ms: one[field] ?? 0, answers: one.requests - one.errors }))
    return known.length === 0
      ? null
      : sum(known.map(({ ms, answers }) => ms * answers)) / sum(known.map(({ answers }) => answers))
  }
  return {
    requests: sum(all.map(({ requests }) => requests)),
    errors: sum(all.map(({ errors }) => errors)),
    medianMs: mean('medianMs'),
    p90Ms: mean('p90Ms')
  }
}
