/**
 * What the acknowledgements of admins do to problems, and when they are over. Pure.
 *
 * An acknowledged problem is listed as `info`, so that clients and alert rules of every release let it pass. An
 * acknowledgement covers what the admin saw: no worse severity, no more nodes, and no later problem of the same name.
 */
import { ACKNOWLEDGEMENT_KIND, type Acknowledgement, readAcknowledgement } from '@hivemind/base'
import type { Resource } from '@hivemind/control'
import type { ClusterProblem } from '@hivemind/role/protocol'
import { byUrgency, keyOf } from './finding.ts'

type Row = Pick<Resource, 'id' | 'kind' | 'version' | 'definition'> & { readonly changedAt: number }

export interface StoredAcknowledgement extends Acknowledgement { readonly resource: Row }

/** The voter that listed a problem to the admin may have seen it two checks before the leader does. */
const SPREAD_MS = 10_000
/** The last time that RFC 3339 can write. */
const TIME_MS_MAX = Date.UTC(9999, 11, 31)
/** While a role, a node or the cluster has one of these, its other problems may last without being listed. */
const SILENCING: ReadonlySet<string> =
  new Set(['no-holder', 'role-failing', 'role-not-ready', 'problems-unknown', 'more-problems'])

export function acknowledgementsIn (resources: Iterable<Row>): readonly StoredAcknowledgement[] {
  const found: StoredAcknowledgement[] = []
  for (const resource of resources) {
    const read = resource.kind === ACKNOWLEDGEMENT_KIND ? readAcknowledgement(resource.definition) : null
    if (read !== null) found.push({ ...read, resource })
  }
  return found
}

const untilOf = ({ resource, forMs }: StoredAcknowledgement): number =>
  Math.min(resource.changedAt + forMs, TIME_MS_MAX)

/** @returns the same problems, worst first */
export function withAcknowledgements (
  problems: readonly ClusterProblem[], acknowledgements: readonly StoredAcknowledgement[], now: number
): readonly ClusterProblem[] {
  const byKey = new Map(acknowledgements.filter(one => now < untilOf(one)).map(one => [keyOf(one), one]))
  return problems.map((problem): ClusterProblem => {
    const { severity, nodeCount } = problem
    const seen = byKey.get(keyOf(problem))
    if (seen === undefined || severity === 'info') return problem
    if (nodeCount > seen.nodeCount || (severity === 'critical' && seen.severity !== 'critical')) return problem
    const until = new Date(untilOf(seen)).toISOString()
    return { ...problem, severity: 'info', acknowledged: { severity, until, reason: seen.reason } }
  }).sort(byUrgency)
}

/**
 * Those whose time is up, or whose problem is known to have ended.
 *
 * @param problems - all that the cluster has
 * @param down - names of the unreachable nodes, whose problems are not listed
 */
export function endedAcknowledgements (
  acknowledgements: readonly StoredAcknowledgement[], problems: readonly ClusterProblem[], down: readonly string[],
  now: number
): ReadonlyArray<{ readonly resource: Row, readonly reason: string }> {
  const listed = new Set(problems.map(keyOf))
  const silent = new Set([
    ...problems.filter(({ type }) => SILENCING.has(type)).map(({ object }) => object),
    ...down.map(name => `node/${name}`)
  ])
  const mayLast = ({ role, nodes }: Acknowledgement): boolean =>
    ['cluster', `role/${role}`, ...nodes.map(name => `node/${name}`)].some(object => silent.has(object))
  return acknowledgements.flatMap(one => {
    const { resource, type, object } = one
    if (now >= untilOf(one)) return [{ resource, reason: `the time for ${type} of ${object} is up` }]
    const hasEnded = now - resource.changedAt >= SPREAD_MS && !listed.has(keyOf(one)) && !mayLast(one)
    return hasEnded ? [{ resource, reason: `the problem ${type} of ${object} has ended` }] : []
  })
}
