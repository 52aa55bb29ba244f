/**
 * What mutes and drains do to problems, and when a mute is over. Pure.
 *
 * A muted problem is listed as `info`, so that clients and alert rules of every release let it pass. A mute covers what
 * its author saw: no worse severity, no more nodes, and no later problem of the same name.
 */
import {
  type Control,
  isDraining,
  isUnreachable,
  type JournalPosition,
  MUTE_KIND,
  type Resource,
  resourcesSince
} from '@hivemind/control'
import type { ClusterProblem } from '@hivemind/role/protocol'
import { type Candidates, withBestLinks, withStatedLinks } from './causes/links.ts'
import { byUrgency, keyOf, RANKS } from './finding.ts'

/** The definition of a mute resource: the problem as it was when somebody muted it. */
export interface Mute
  extends Pick<ClusterProblem, 'role' | 'type' | 'object' | 'severity' | 'nodes' | 'nodeCount' | 'adminOnly'> {
  /** How long it lasts at most, from the last change of the resource. */
  readonly forMs: number
  readonly reason: string
}

type Row = Pick<Resource, 'id' | 'kind' | 'version' | 'definition'> & { readonly changedAt: number }

export interface StoredMute extends Mute {
  readonly resource: Row
}

/** The drained nodes as `node/NAME`, each with the time since when it is away; null if it is there. */
export type Drains = ReadonlyMap<string, number | null>

/** A drained node that stays away for longer has probably not come through its maintenance. */
const DRAIN_MS = 3_600_000
/**
 * A new mute is kept at least this long, because its author may have seen the problem on another voter two checks
 * before the leader sees it.
 */
const SPREAD_MS = 10_000
/** The last time that RFC 3339 can write. */
const TIME_MS_MAX = Date.UTC(9999, 11, 31)

export const mutesIn = (resources: Iterable<Row>): readonly StoredMute[] =>
  [...resources]
    .filter(({ kind, definition }) => kind === MUTE_KIND && isMute(definition))
    .map(resource => ({ ...(resource.definition as unknown as Mute), resource }))

/** Finds the mutes among the resources that have changed. A scan of 100,000 would block every check for 20 ms. */
export class MuteIndex {
  #ids: readonly string[] = []
  #position: JournalPosition | null = null

  mutes(control: Pick<Control, 'changedResources' | 'resources'>): readonly StoredMute[] {
    const { changedResources: journal, resources } = control
    const ids = new Set(this.#ids)
    for (const id of resourcesSince(control, this.#position)) if (resources.get(id)?.kind === MUTE_KIND) ids.add(id)
    const rows = [...ids].flatMap(id => resources.get(id) ?? [])
    this.#ids = rows.map(({ id }) => id)
    this.#position = { journal, count: journal.count }
    // Of two mutes of one problem, the later one counts on every node.
    return mutesIn(rows.sort((one, other) => one.changedIndex - other.changedIndex))
  }
}

/** An admin may have written the resource by hand. */
const isMute = ({ role, type, object, severity, nodes, nodeCount, forMs, reason }: Row['definition']): boolean =>
  Array.isArray(nodes) &&
  [role, type, object, severity, reason, ...nodes].every(one => typeof one === 'string') &&
  Object.hasOwn(RANKS, String(severity)) &&
  [nodeCount, forMs].every(Number.isSafeInteger)

/** Only the API drains a node. A role that removes nodes does so in another way, which mutes nothing. */
export const drainsIn = (control: Control): Drains =>
  new Map(
    [...control.members.values()]
      .filter(({ id }) => isDraining(control, id))
      .map(({ id, name }) => [
        `node/${name}`,
        isUnreachable(control, id) ? (control.failures.get(id)?.at ?? null) : null
      ])
  )

const untilOf = ({ resource, forMs }: StoredMute): number => Math.min(resource.changedAt + forMs, TIME_MS_MAX)

/** @returns the same problems with `causedBy` and `muted`, worst first */
export function withCausesAndMutes(
  problems: readonly ClusterProblem[],
  candidates: Candidates,
  mutes: readonly StoredMute[],
  drains: Drains,
  now: number
): readonly ClusterProblem[] {
  const ordered = new Map(mutes.filter(one => now < untilOf(one)).map(one => [keyOf(one), one]))
  const linked = withStatedLinks(
    problems.map(
      problem => mutedByUser(problem, ordered.get(keyOf(problem))) ?? mutedByDrain(problem, drains, now) ?? problem
    ),
    candidates
  )
  const effects = Map.groupBy(linked, ({ causedBy }) => causedBy && keyOf(causedBy))
  const withEffects = (cause: ClusterProblem): readonly ClusterProblem[] => [
    cause,
    ...(effects.get(keyOf(cause)) ?? []).flatMap(effect => withEffects(mutedByCause(effect, cause) ?? effect))
  ]
  return withBestLinks((effects.get(undefined) ?? []).flatMap(withEffects).sort(byUrgency), candidates)
}

function mutedByUser(problem: ClusterProblem, seen: StoredMute | undefined): ClusterProblem | null {
  if (seen === undefined || (problem.adminOnly === true && seen.adminOnly !== true)) return null
  if (problem.nodeCount > seen.nodeCount || RANKS[problem.severity] < RANKS[seen.severity]) return null
  return muted(problem, { by: 'order', until: new Date(untilOf(seen)).toISOString(), reason: seen.reason })
}

const isNode = (object: string): boolean => object.startsWith('node/')

const isAbsence = ({ role, type }: ClusterProblem): boolean => role === '' && type === 'unreachable'

/**
 * Mute a problem that depends only on drained nodes. This uses `dependsOn` and not `causedBy`, because the problem may
 * be listed before the node counts as unreachable, and after it is back.
 */
function mutedByDrain(problem: ClusterProblem, drains: Drains, now: number): ClusterProblem | null {
  const missed = isAbsence(problem) ? [problem.object] : (problem.dependsOn ?? []).filter(isNode)
  if (problem.adminOnly === true || missed.length === 0 || !missed.every(node => drains.has(node))) return null
  const until = Math.min(...missed.map(node => drains.get(node) ?? problem.since)) + DRAIN_MS
  const reason = `${missed[0]} is drained`
  return now < until ? muted(problem, { by: 'drain', until: new Date(until).toISOString(), reason }) : null
}

/**
 * Mute a problem whose cause is muted. A manual mute may last for weeks, so it does not extend to critical problems
 * that its author has not named.
 */
function mutedByCause(effect: ClusterProblem, { muted: ofCause }: ClusterProblem): ClusterProblem | null {
  if (ofCause === undefined || effect.muted !== undefined || effect.adminOnly === true) return null
  if (ofCause.by === 'drain') return muted(effect, ofCause)
  return effect.severity === 'critical' ? null : muted(effect, { ...ofCause, by: 'cause' })
}

/** A drain stops notices, but the cluster is not healthy while its users get no service. */
function muted(problem: ClusterProblem, how: Omit<NonNullable<ClusterProblem['muted']>, 'severity'>): ClusterProblem {
  const { severity } = problem
  const staysCritical = how.by === 'drain' && severity === 'critical' && !isAbsence(problem)
  return { ...problem, severity: staysCritical ? severity : 'info', muted: { ...how, severity } }
}

/**
 * The mutes whose time is up, or whose problem is known to have ended.
 *
 * @param problems - all that the cluster has
 * @param down - names of the unreachable nodes, whose problems are not listed
 */
export function endedMutes(
  mutes: readonly StoredMute[],
  problems: readonly ClusterProblem[],
  down: readonly string[],
  now: number
): ReadonlyArray<{ readonly resource: Row; readonly reason: string }> {
  const listed = new Set(problems.map(keyOf))
  const silent = new Set([
    ...problems.filter(({ hidesOthers }) => hidesOthers === true).map(({ object }) => object),
    ...down.map(name => `node/${name}`)
  ])
  const mayLast = ({ role, nodes }: Mute): boolean =>
    ['cluster', `role/${role}`, ...nodes.map(name => `node/${name}`)].some(object => silent.has(object))
  return mutes.flatMap(one => {
    const { resource, type, object } = one
    if (now >= untilOf(one)) return [{ resource, reason: `the time for ${type} of ${object} is up` }]
    const hasEnded = now - resource.changedAt >= SPREAD_MS && !listed.has(keyOf(one)) && !mayLast(one)
    return hasEnded ? [{ resource, reason: `the problem ${type} of ${object} has ended` }] : []
  })
}
