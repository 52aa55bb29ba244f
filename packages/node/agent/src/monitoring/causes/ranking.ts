/**
 * What is wrong now with an object and with all that it depends on, the most likely cause first. Pure.
 *
 * A fault explains those above it, so the deepest comes first. But a cluster always has some old warning at the bottom,
 * which must not pass for the cause of every outage: `explains` moves those to the end.
 */
import type { Dependency } from '@hivemind/catalogue/dependencies'
import { beganAfter, isOfUnusedTunnel } from './alibis.ts'
import { type DependencyGraph, endsOf, type Fault, isTunnel, wholeOf } from './graph.ts'

const OBJECTS_MAX = 5_000
const DEPTH_MAX = 32
/** A warning that began this long before an outage is not taken for its cause. */
export const PREEXISTING_MS = 600_000

/** The types of problems with which a node works, and its guests reach no outside service. */
const CUT_OFF: ReadonlySet<string> = new Set(['default-route-lost', 'name-servers-silent'])

/** The types of problems that a broken link explains. Both of its nodes work, so it explains no others. */
const OF_BROKEN_LINKS: ReadonlySet<string> = new Set(['no-holder', 'relayed'])

export type Suspect = Fault & {
  /** Leads from the object of the question to that of the fault. */
  readonly path: readonly string[]
  /** It explains a failure of the object, and is more than related to it. */
  readonly isLikely: boolean
}

export interface Diagnosis {
  readonly suspects: readonly Suspect[]
  /** The object and all that it depends on, the nearest first. */
  readonly objects: readonly string[]
}

/** An object that the search has reached; `below` are the visits of its dependencies. */
interface Visit {
  readonly object: string
  readonly type: Dependency['type']
  /** Whether only a dependency of the type `related` leads to it. */
  readonly isRelated: boolean
  readonly below: Visit[]
  /** The longest path from the object of the question to this one. */
  path: readonly string[]
}

export function diagnose(asked: string, graph: DependencyGraph): Diagnosis {
  const visits = walk(asked, graph)
  const objects = visits.toSorted((one, other) => one.path.length - other.path.length).map(({ object }) => object)
  const found = withoutUnusedTunnels(faultsOf(asked, visits, graph), visits, graph)
  return { suspects: ranked(asked, found, visits, graph), objects }
}

/** A role that fails on one node does not explain what the same role finds on another. */
export const isElsewhere = (cause: Fault, effect: Fault): boolean =>
  cause.object === `role/${effect.role}` &&
  cause.nodes?.some(node => effect.nodes?.includes(node)) === false &&
  [cause, effect].every(({ nodes = [], nodeCount = 0 }) => nodeCount > 0 && nodeCount === nodes.length)

/** Whether a problem itself says that a fault explains it. */
export function isStatedCause(cause: Fault, effect: Fault): boolean {
  const { role = '', object, severity, dependsOn = [], adminOnly } = effect
  // A role's problem about a node also depends on that node being up, unless the problem is about security.
  const named = role !== '' && object.startsWith('node/') && adminOnly !== true ? [object, ...dependsOn] : dependsOn
  // A warning about some part of an application, such as a job that has failed, is not why its route is down.
  const isNamed =
    named.includes(cause.object) ||
    (named.includes(wholeOf(cause.object)) && (cause.severity === 'critical' || severity !== 'critical'))
  if (!isNamed || isElsewhere(cause, effect)) return false
  if (cause.type === 'link-broken') return OF_BROKEN_LINKS.has(effect.type)
  return /^(node|role)\//.test(cause.object)
    ? cause.impact === 'outage'
    : cause.severity !== 'info' && cause.adminOnly !== true && cause.impact !== 'aside'
}

/** A depth-first search that leaves out the edges that close a cycle. @returns each visit before those below it */
function walk(asked: string, graph: DependencyGraph): readonly Visit[] {
  const finished = new Map<string, Visit>()
  const related: Array<readonly [string, readonly string[]]> = []
  function enter(object: string, type: Visit['type'], above: readonly string[], isRelated: boolean): Visit | undefined {
    if (finished.has(object) || above.includes(object) || above.length === DEPTH_MAX || finished.size >= OBJECTS_MAX)
      return finished.get(object)
    const visit: Visit = { object, type, isRelated, below: [], path: [...above, object] }
    for (const next of graph.dependencies(object, object === asked)) {
      if (next.type === 'related') {
        if (!isRelated) related.push([next.on, visit.path])
        continue
      }
      const below = enter(next.on, next.type, visit.path, isRelated)
      if (below?.isRelated === isRelated) visit.below.push(below)
    }
    finished.set(object, visit)
    return visit
  }
  enter(asked, 'part', [], false)
  for (const [object, above] of related) enter(object, 'part', above, true)
  const visits = [...finished.values()].reverse()
  for (const { path, below } of visits)
    for (const next of below) if (next.path.length <= path.length) next.path = [...path, next.object]
  return visits
}

interface Found {
  readonly visit: Visit
  readonly fault: Fault
  readonly isStated?: boolean
}

/** The nodes that have a fault; null if they are not all known. Often only one end of `tunnel/a/b` reports it. */
function nodesOf({ object, dependsOn = [], nodes = [], nodeCount = 0 }: Fault): readonly string[] | null {
  const ends = [object, ...dependsOn].filter(isTunnel).flatMap(endsOf)
  return nodeCount === 0 || nodeCount > nodes.length ? null : [...nodes, ...ends]
}

/**
 * The faults of all visits. A fault of a `local` dependency, or of one of its tunnels, matters as much as the nodes
 * that have it: a firewall on a node that runs only a related service is itself only related.
 */
function faultsOf(asked: string, visits: readonly Visit[], graph: DependencyGraph): readonly Found[] {
  const byObject = new Map(visits.map(visit => [visit.object, visit]))
  /** For each of them, the path from a guest. */
  const locals = new Map<string, readonly string[]>()
  for (const { object, below } of visits.filter(({ type }) => type === 'local')) {
    locals.set(object, [object])
    for (const next of below) if (isTunnel(next.object)) locals.set(next.object, [object, next.object])
  }
  const own = graph.faults(asked, true)
  // Balancers would see the failing requests of a route, whereas nothing sees those of a worker.
  const isWorkingRoute = asked.startsWith('route/') && own.length === 0
  return visits.flatMap(visit =>
    graph.faults(visit.object, visit.object === asked).flatMap((fault): Found[] => {
      if (own.some(effect => isStatedCause(fault, effect))) return [{ visit, fault, isStated: true }]
      const fromGuest = locals.get(visit.object)
      const nodes = nodesOf(fault)?.flatMap(node => byObject.get(`node/${node}`) ?? [])
      if (fromGuest === undefined || nodes === undefined || nodes.some(node => !node.isRelated))
        return [{ visit, fault }]
      if (nodes[0] === undefined || isWorkingRoute) return []
      const path = [...nodes[0].path.slice(0, -1), ...fromGuest]
      return [{ visit: visit.isRelated ? visit : { ...visit, isRelated: true, below: [], path }, fault }]
    })
  )
}

/** While nothing else fails, all tunnels stay, because any node may be a balancer whose visitors wait. */
function withoutUnusedTunnels(
  found: readonly Found[],
  visits: readonly Visit[],
  graph: DependencyGraph
): readonly Found[] {
  const networks = visits
    .filter(({ object, type }) => type === 'local' && object.startsWith('network/'))
    .map(({ object }) => object)
  const isOfNetwork = ({ object }: Fault): boolean => isTunnel(object) || networks.includes(object)
  const isOfRoute = ({ object }: Fault): boolean => object.startsWith('route/')
  const symptoms = found
    .map(({ fault }) => fault)
    .filter(fault => isOfRoute(fault) || (fault.severity === 'critical' && !isOfNetwork(fault)))
  if (networks.length === 0 || symptoms.length === 0) return found
  const routes = symptoms.filter(isOfRoute)
  return found.filter(
    ({ fault, isStated }) =>
      isStated === true || !isOfNetwork(fault) || !isOfUnusedTunnel(fault, networks, routes, graph)
  )
}

/** How many ends of a tunnel the faults point to, as the node whose report is shown, or as what they depend on. */
function namedEnds(object: string, faults: readonly Fault[]): number {
  const isNamed = (end: string): boolean =>
    faults.some(
      ({ nodes = [], dependsOn = [] }) =>
        nodes[0] === end || dependsOn.includes(`node/${end}`) || dependsOn.includes(object)
    )
  return isTunnel(object) ? endsOf(object).filter(isNamed).length : 0
}

/** A problem that depends on its own object follows from another problem of that object, if there is one. */
const isSymptom = ({ fault: { object, dependsOn = [] } }: Found): boolean => dependsOn.includes(object)

/** First the causes that nothing deeper explains, then their effects, then what is related, and then the rest. */
function ranked(
  asked: string,
  found: readonly Found[],
  visits: readonly Visit[],
  graph: DependencyGraph
): readonly Suspect[] {
  const own = graph.faults(asked, true)
  const outages = own.filter(({ severity }) => severity === 'critical')
  const reached = new Set(visits.map(({ object }) => object))
  /** What the ssh proxy finds on a node, for example, does not stop a replica there. */
  const isOfOtherRole = ({ visit: { object, path }, fault: { role = '' } }: Found): boolean =>
    role !== '' && path.length > 1 && object.startsWith('node/') && !reached.has(`role/${role}`)
  const isAside = ({ fault: { impact, severity, adminOnly } }: Found): boolean =>
    impact === 'aside' || (adminOnly === true && severity !== 'critical')
  const critical = found.filter(one => one.fault.severity === 'critical' && !isOfOtherRole(one))
  const outageSince = Math.max(...critical.flatMap(({ fault }) => fault.since ?? []))
  const belowOutage = new Set(critical.map(({ visit }) => visit))
  for (const visit of visits) if (belowOutage.has(visit)) for (const next of visit.below) belowOutage.add(next)
  /** A fault in `CUT_OFF` explains an application that runs and answers with errors, but no other outage. */
  const failsOnlyRequests = critical.every(({ visit, fault }) => visit.isRelated || fault.type === 'server-errors')

  function explains(one: Found): boolean {
    const {
      visit,
      fault: { type, severity, since = Infinity }
    } = one
    if (one.isStated === true) return true
    if (outages.length > 0 && outages.every(outage => beganAfter(one.fault, outage, graph))) return false
    if (isOfOtherRole(one) || (isAside(one) && (critical.length > 0 || visit.path.length > 1))) return false
    if (severity === 'critical') return true
    if (critical.length > 0 && !belowOutage.has(visit) && visit.path.length > 1) return false
    const isNeeded = visit.type === 'part' || (CUT_OFF.has(type) && failsOnlyRequests)
    return type === 'unreachable' || (isNeeded && since >= outageSince - PREEXISTING_MS)
  }

  const faulty = new Set(found.filter(explains).map(({ visit }) => visit))
  const explained = new Set<Visit>()
  for (const visit of visits.toReversed())
    if (visit.below.some(next => faulty.has(next) || explained.has(next))) explained.add(visit)
  const rankOf = (one: Found): number =>
    explains(one) ? 2 * Number(one.visit.isRelated) + Number(explained.has(one.visit)) : 4
  return found
    .toSorted(
      (one, other) =>
        rankOf(one) - rankOf(other) ||
        other.visit.path.length - one.visit.path.length ||
        namedEnds(other.visit.object, own) - namedEnds(one.visit.object, own) ||
        one.visit.object.localeCompare(other.visit.object) ||
        Number(isSymptom(one)) - Number(isSymptom(other))
    )
    .map(one => ({ ...one.fault, path: one.visit.path, isLikely: explains(one) && !one.visit.isRelated }))
}
