/**
 * Which nodes' facts a role lacks. Missing facts do not mean zero load, so a role must not decide on the facts of half
 * of the nodes.
 */
import type { RoleState } from './state.ts'

/** A node whose facts on a topic are missing or old. */
export interface MissingFacts {
  readonly id: string
  readonly name: string
  /** When it published the facts that are known, in milliseconds by its clock; null when none are known. */
  readonly at: number | null
}

/**
 * The nodes that publish on a topic, and whose present facts are unknown: none have arrived, or the node is unreachable
 * and they may be out of date. The role must have `members: true` and the topic in `watches`.
 *
 * A node that published no facts at all counts as missing, so publish at least one, such as a count.
 *
 * @param since - facts that were published before that time also count as missing, in milliseconds since 1970. Facts
 *   that do not change are not published again, so this needs one that does, such as the time
 */
export function missing(
  { members, feeds }: Pick<RoleState, 'members' | 'feeds'>,
  topic: string,
  since = 0
): readonly MissingFacts[] {
  const known = new Map(feeds.filter(row => row.topic === topic).map(({ origin, at }) => [origin, at]))
  return members
    .filter(({ publishes }) => publishes?.includes(topic) ?? true)
    .flatMap(({ id, name, reachable }) => {
      const at = known.get(id) ?? null
      return at !== null && reachable && at >= since ? [] : [{ id, name, at }]
    })
}
