/** Decides which nodes a command waits for, and from a node's progress whether it still lags. Pure. */
import type { LaggingNode } from '@hivemind/api'
import type { NodeId } from '@hivemind/base'
import { type Control, fenceOf, isShutOut, isUnreachable } from '@hivemind/control'
import type { ClusterProblem, FeedVersion, HeldRoleProgress, NodeProgress } from '@hivemind/role/protocol'

/** Each costs a call, and on a node that does not vote also a connection. */
const NODES_MAX = 64

export type Lag = Omit<LaggingNode, 'node'>

/** What every node must have. */
export interface Goal {
  readonly index: number
  /** By the node that has published them. */
  readonly services: ReadonlyMap<NodeId, FeedVersion>
}

export const isAwaited = (control: Readonly<Control>, node: NodeId): boolean =>
  control.members.has(node) && !isUnreachable(control, node) && !isShutOut(control, node)

/** In a large cluster, these are this node, the voters, and the nodes with the most roles. */
export function awaitedNodes(control: Readonly<Control>, self: NodeId): readonly NodeId[] {
  const roles = [...control.roles.keys()]
  const rankOf = (node: NodeId): number =>
    node === self || control.voters.includes(node)
      ? roles.length + 1
      : roles.filter(role => fenceOf(control, role, node) !== null).length
  return [...control.members.keys()]
    .filter(node => isAwaited(control, node))
    .map(node => ({ node, rank: rankOf(node) }))
    .sort((one, other) => other.rank - one.rank)
    .slice(0, NODES_MAX)
    .map(({ node }) => node)
}

/** What the agent of a node lacks; null if it has given its roles all of the goal. */
export function agentLag(node: NodeId, { appliedIndex, received }: NodeProgress, goal: Goal): Lag | null {
  if (appliedIndex < goal.index) return { cause: 'log' }
  const lacksServices =
    received !== null &&
    [...goal.services].some(([origin, [boot, seq]]) => {
      const [hasBoot, hasSeq] = received[origin] ?? [0, 0]
      return origin !== node && (hasBoot < boot || (hasBoot === boot && hasSeq < seq))
    })
  return lacksServices ? { cause: 'services' } : null
}

/**
 * The view of a busy role changes all the time, so it need only reconcile the one that first contained the goal.
 *
 * @param first - its progress when its agent first had all of the goal
 * @param sinceMs - time since the command's first change. A role that has got nothing since is none of its business
 */
export function roleLag(first: HeldRoleProgress, { role, views }: HeldRoleProgress, sinceMs: number): Lag | null {
  if (first.changedAgoMs > sinceMs || views === 'asleep') return null
  if (typeof views === 'string') return { role, cause: views }
  // A new process counts from the start.
  const wanted = Math.min(views.newest, typeof first.views === 'string' ? Infinity : first.views.newest)
  if (views.reconciled >= wanted) return views.isPending ? { role, cause: 'working' } : null
  return { role, cause: views.keepsFailing ? 'failing' : 'working' }
}

/** Whether a role starts, ends, or is in its first `reconcile`, so that its node cannot tell whether it works. */
export const isUnproven = ({ views }: HeldRoleProgress): boolean =>
  typeof views === 'string' ? views === 'starting' || views === 'working' : views.reconciled === 0

/**
 * The roles that move because they fail. Each new holder needs the role's `stallMs` to find a hang again, and commands
 * should not wait for that.
 */
export const movingFailures = ({ roles }: Pick<Control, 'roles'>, problems: readonly ClusterProblem[]): string[] =>
  [...roles.values()]
    .filter(({ holders }) => holders > 0)
    .map(({ id }) => id)
    .filter(id =>
      problems.some(({ role, type, object }) => role === '' && type === 'role-failing' && object === `role/${id}`)
    )
