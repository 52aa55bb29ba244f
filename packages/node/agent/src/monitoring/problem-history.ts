/**
 * The history of problems, as one voter has seen them begin and end. Problems are observations, and the worst of them
 * happen without a quorum, so this is no part of the log. Pure.
 */
import type { ClusterProblem } from '@hivemind/role/protocol'
import { keyOf } from './finding.ts'

/**
 * `repeats` limits the episodes of a single problem, so that a problem that flaps all night does not push out the
 * others.
 */
export const HISTORY_LIMITS = { problems: 1_000, repeats: 20, ageMs: 30 * 86_400_000 } as const

/** A period in which a problem was listed. It keeps the first cause that was reported at its highest severity. */
export interface Episode extends Pick<ClusterProblem, 'role' | 'type' | 'object' | 'cause' | 'since' | 'nodes'> {
  readonly severity: 'critical' | 'warning'
  readonly endedAt?: number
  /** This voter has not seen it since its own restart, so it may have ended earlier than `endedAt` says. */
  readonly isUnseen?: boolean
}
export type EndedEpisode = Episode & { readonly endedAt: number }

export const hasEnded = (episode: Episode): episode is EndedEpisode => episode.endedAt !== undefined

/**
 * Update the history with the problems that are listed now.
 *
 * @param mayEnd - false while the list may lack problems, as it does just after a start
 */
export function recorded(
  history: readonly Episode[],
  listed: readonly ClusterProblem[],
  now: number,
  mayEnd: boolean
): readonly Episode[] {
  const open = new Map(history.filter(one => !hasEnded(one)).map(one => [keyOf(one), one]))
  const present = new Map(
    listed.flatMap(problem => {
      const severity = problem.muted?.severity ?? problem.severity
      if (severity === 'info') return []
      const before = open.get(keyOf(problem))
      const { role, type, object, cause, nodes, ...worst } = worse(before, { ...problem, severity })
      const since = before?.since ?? problem.since
      return [[keyOf(problem), { role, type, object, severity: worst.severity, cause, since, nodes }] as const]
    })
  )
  const gone = [...open.values()].filter(one => !present.has(keyOf(one)))
  const ended = mayEnd ? gone.map(one => ({ ...one, endedAt: Math.max(now, one.since) })) : []
  return [...present.values(), ...(mayEnd ? [] : gone), ...bounded([...ended, ...history.filter(hasEnded)], now)]
}

const worse = (one: Episode | undefined, other: Episode): Episode =>
  one === undefined || (one.severity === 'warning' && other.severity === 'critical') ? other : one

function bounded(ended: readonly EndedEpisode[], now: number): readonly EndedEpisode[] {
  const latestFirst = ended
    .filter(({ endedAt }) => endedAt > now - HISTORY_LIMITS.ageMs)
    .sort((one, other) => other.endedAt - one.endedAt)
  const kept = new Set(
    [...Map.groupBy(latestFirst, keyOf).values()].flatMap(all => all.slice(0, HISTORY_LIMITS.repeats))
  )
  return latestFirst.filter(one => kept.has(one)).slice(0, HISTORY_LIMITS.problems)
}

/**
 * Joins the histories of several voters, each of which lacks the time in which it was down. Episodes of one problem
 * that overlap are one, and it has not ended while a voter still sees it.
 *
 * @returns those that have ended, the latest first
 */
export function mergeHistories(episodes: readonly Episode[], now: number): readonly EndedEpisode[] {
  return bounded(
    [...Map.groupBy(episodes, keyOf).values()].flatMap(ofProblem => {
      const merged: Episode[] = []
      const witnessesFirst = ofProblem.toSorted((one, other) => Number(one.isUnseen ?? 0) - Number(other.isUnseen ?? 0))
      for (const next of witnessesFirst) {
        const known = merged.find(one => one.since <= endOf(next) && next.since <= endOf(one))
        if (known === undefined) merged.push(next)
        else if (next.isUnseen !== true) merged[merged.indexOf(known)] = joined(known, next)
      }
      return merged.filter(hasEnded)
    }),
    now
  )
}

const endOf = ({ endedAt = Infinity }: Episode): number => endedAt

function joined(one: Episode, other: Episode): Episode {
  const { severity, cause, nodes } = worse(one, other)
  return {
    ...(endOf(one) > endOf(other) ? one : other),
    severity,
    cause,
    nodes,
    since: Math.min(one.since, other.since)
  }
}

/** Keep the valid episodes among values from a file or from another node. */
export const episodesIn = (values: readonly unknown[]): readonly Episode[] => values.filter(isEpisode)

function isEpisode(value: unknown): value is Episode {
  const { role, type, object, severity, cause, since, nodes, endedAt = 0 } = Object(value) as Record<string, unknown>
  return (
    (severity === 'critical' || severity === 'warning') &&
    Array.isArray(nodes) &&
    [role, type, object, cause, ...nodes].every(text => typeof text === 'string') &&
    [since, endedAt].every(time => typeof time === 'number' && !Number.isNaN(new Date(time).getTime()))
  )
}
