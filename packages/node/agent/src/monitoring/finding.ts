/**
 * Findings, and how they become problems. A finding is something that is wrong at the time of a check. It becomes a
 * problem when it has lasted for some time, and the problem ends when the finding has been gone for some time. So a
 * finding that flaps is one problem. Pure.
 */
import { problemKey as keyOf } from '@hivemind/api/health'
import type { ClusterProblem } from '@hivemind/role/protocol'

export interface Finding extends Omit<NodeProblem, 'since'> {
  readonly since?: number | undefined
  /** How long the finding must last to become a problem; by default `BEGIN_MS`. */
  readonly afterMs?: number | undefined
  /** Whether it is certain by now that this is over. It then ends without a delay, and a later one is a new problem. */
  readonly isOver?: () => boolean
}

/** A problem as one node reports it. */
export type NodeProblem = Omit<ClusterProblem, 'nodes' | 'nodeCount' | 'causedBy' | 'isCauseInferred' | 'muted'>

export { keyOf }

export const RANKS = { critical: 0, warning: 1, info: 2 } as const

/** Almost anything can fail because of these, and may be noticed sooner than they are. */
const FUNDAMENTAL_TYPES = ['no-quorum', 'disk-full', 'log-stalled', 'disk-slow']

function precedenceOf({ role, type }: NodeProblem): number {
  const place = role === '' ? FUNDAMENTAL_TYPES.indexOf(type) : -1
  return place === -1 ? FUNDAMENTAL_TYPES.length : place
}

/** Worst first. Among equally severe problems, a lost quorum and faulty disks come first, and then the oldest. */
export const byUrgency = (one: NodeProblem, other: NodeProblem): number =>
  RANKS[one.severity] - RANKS[other.severity] ||
  precedenceOf(one) - precedenceOf(other) ||
  one.since - other.since ||
  (keyOf(one) < keyOf(other) ? -1 : 1)

/**
 * How long a finding must last to begin a problem, and be absent to end it. Both times are a little below a multiple of
 * the check interval, because timers are not exact.
 */
const BEGIN_MS = 9_500
const END_MS = 14_500

interface Tracked {
  readonly finding: Finding
  /** By the wall clock. */
  readonly since: number
  /** By the steady clock. */
  readonly firstMs: number
  readonly lastMs: number
}

const hasEnded = ({ isOver }: Finding): boolean => isOver?.() === true

/** Tracks findings from one check to the next, and lists those that have lasted as problems. */
export class Debounce {
  readonly #endMs: number
  readonly #tracked = new Map<string, Tracked>()

  /** @param endMs - 0 for findings that are certain, such as those from the log */
  constructor(endMs = END_MS) {
    this.#endMs = endMs
  }

  /**
   * Take over problems that were listed before. They stay until `untilMs`, and then end unless they are found again.
   */
  restore(problems: readonly NodeProblem[], untilMs: number): void {
    for (const finding of problems)
      this.#tracked.set(keyOf(finding), {
        finding,
        since: finding.since,
        firstMs: -Infinity,
        lastMs: untilMs - this.#endMs
      })
  }

  /** End problems that are certain to be over, by default those that say so. @returns whether there were any */
  end(isOver: (finding: Finding) => boolean = hasEnded): boolean {
    const before = this.#tracked.size
    for (const [key, { finding }] of this.#tracked) if (isOver(finding)) this.#tracked.delete(key)
    return this.#tracked.size < before
  }

  /** @param findings - all that there are now. @returns the problems */
  update(findings: readonly Finding[], steadyMs: number, wallMs: number): readonly NodeProblem[] {
    this.end()
    const present = new Map(
      findings
        .filter(one => !hasEnded(one))
        .reverse()
        .map(one => [keyOf(one), one])
    )
    for (const [key, finding] of present) {
      const { since = wallMs, firstMs = steadyMs, lastMs = steadyMs } = this.#tracked.get(key) ?? {}
      this.#tracked.set(key, {
        finding,
        since: Math.min(finding.since ?? since, since),
        firstMs,
        lastMs: Math.max(lastMs, steadyMs)
      })
    }
    for (const [key, { lastMs }] of this.#tracked)
      if (!present.has(key) && steadyMs - lastMs >= this.#endMs) this.#tracked.delete(key)
    return this.problems()
  }

  problems(): readonly NodeProblem[] {
    return [...this.#tracked.values()].flatMap(({ finding, since, firstMs, lastMs }) => {
      const { afterMs = BEGIN_MS, isOver, ...rest } = finding
      return lastMs - firstMs >= afterMs ? [{ ...rest, since }] : []
    })
  }
}
