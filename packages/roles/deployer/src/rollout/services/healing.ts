/**
 * The upkeep of a revision that serves: restart replicas that have become unhealthy, and move replicas away from a node
 * on which they have piled up. Both handle one replica at a time. Pure.
 *
 * Both keep their state in tags of the replica, which are written together with the decision. So a new holder repeats
 * neither a restart nor a move.
 */
import { memoryOfSpec, restartedReplica } from '@hivemind/contracts'
import type { MemberRow } from '@hivemind/role'
import { backoffMs } from '@hivemind/system'
import type { ServiceVersion } from '../../state/applications.ts'
import { expectedUseMiB, nodesFor } from '../../state/free-memory.ts'
import { TAGS } from '../../state/names.ts'
import type { Replica } from '../../state/snapshot.ts'
import { isLegacySpec } from '../../stored.ts'
import { LIMITS_MS } from '../model/clock.ts'
import { change, type Operation } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'

/** A replica that hangs again after so many restarts in a row is replaced. */
const RESTARTS_MAX = 3

export const healingRestartsOf = ({ row }: Replica): number => Number(row.tags[TAGS.healed]) || 0

/** Whether a revision is healed and spread at all. A revision on trial is rolled back instead. */
const isSelfHealing = (version: ServiceVersion, rollout: RolloutState): boolean =>
  !isLegacySpec(version.spec) &&
  version.spec.container.restartPolicy !== 'no' &&
  !rollout.isClone &&
  !rollout.isChanged(version)

/** Whether a successor on another node would be as good, because the replica uses no data or device of its node. */
const isMovable = ({ isPinned }: Replica, { spec: { rights = {}, runtime } }: ServiceVersion): boolean =>
  !isPinned &&
  runtime?.hostNetwork !== true &&
  runtime?.global !== true &&
  (rights.devices ?? []).length === 0 &&
  (rights.hostPaths ?? []).every(({ readOnly }) => readOnly)

const isUnhealthy = ({ phase, health, isLive }: Replica): boolean =>
  isLive && phase === 'running' && health === 'unhealthy'

const isHealthy = ({ phase, health }: Replica): boolean => phase === 'running' && health === 'healthy'

export const isUnhealthyAfterRestart = (replica: Replica): boolean =>
  isUnhealthy(replica) && healingRestartsOf(replica) > 0

/** Whether restarts have not helped. The replica runs until its successor serves, and stays if it recovers first. */
export function isIncurable(replica: Replica, version: ServiceVersion, rollout: RolloutState): boolean {
  const restarts = healingRestartsOf(replica)
  return (
    isSelfHealing(version, rollout) &&
    isMovable(replica, version) &&
    isUnhealthy(replica) &&
    restarts >= (replica.wasHealthy ? RESTARTS_MAX : 1)
  )
}

/**
 * Restart at most one unhealthy replica, and forget the restarts of those that have stayed healthy.
 *
 * @param own - all replicas of the revision, also those that are being replaced
 * @param members - the replicas that stay
 */
export function heal(
  version: ServiceVersion,
  own: readonly Replica[],
  members: readonly Replica[],
  rollout: RolloutState
): readonly Operation[] {
  if (!isSelfHealing(version, rollout)) return []
  const { clock } = rollout
  const restarted = own.filter(replica => healingRestartsOf(replica) > 0)
  const cured = restarted.filter(one => isHealthy(one) && clock.hasLasted(`cured ${one.row.id}`, LIMITS_MS.cured))
  // A replica that has not been healthy since its start is left alone: it may be a database in a long recovery.
  const [due] = members
    .filter(replica => isUnhealthy(replica) && replica.wasHealthy)
    .filter(replica =>
      clock.hasLasted(`unhealthy ${replica.row.id}`, pauseAfter(healingRestartsOf(replica), LIMITS_MS.relapse))
    )
  // Replicas that fail together usually share the cause, so each restart that has not helped delays the next one.
  const unhelped = restarted.filter(({ isLive, phase, wasHealthy }) => isLive && !(phase === 'running' && wasHealthy))
  const pauseMs = pauseAfter(unhelped.length, LIMITS_MS.nextRestart)
  const mayRestart = clock.hasLasted(`unhelped ${version.revision} ${unhelped.length}`, pauseMs)
  return [...cured.map(forgetRestarts), ...(due !== undefined && mayRestart ? [restart(due)] : [])]
}

const pauseAfter = (restarts: number, { first, most }: { readonly first: number; readonly most: number }): number =>
  restarts === 0 ? 0 : backoffMs(restarts, first, most)

function restart(replica: Replica): Operation {
  const { row } = replica
  const tags = { ...row.tags, [TAGS.healed]: String(healingRestartsOf(replica) + 1) }
  const definition = restartedReplica(row.definition)
  return change(row, { definition, tags }, 'it is restarted, since it fails its health check', null)
}

function forgetRestarts({ row }: Replica): Operation {
  const { [TAGS.healed]: _restarts, ...tags } = row.tags
  return change(row, { tags }, 'it has stayed healthy since its restart', null)
}

/**
 * Tag one replica of the most crowded node with the node for its successor. `replica-set.ts` then replaces it like a
 * replica of a drained node.
 *
 * @param own - all replicas of the revision; nothing moves unless they are as many as wanted, and all work
 */
export function spread(version: ServiceVersion, own: readonly Replica[], rollout: RolloutState): readonly Operation[] {
  const { clock } = rollout
  const isSettled =
    rollout.phase === 'done' &&
    own.length === version.replicas &&
    own.every(({ isLive, phase, health = 'healthy' }) => isLive && phase === 'running' && health === 'healthy')
  if (!isSettled || !isSelfHealing(version, rollout) || version.spec.pool !== undefined) return []
  const [crowd = []] = [...Map.groupBy(own, ({ row }) => row.parent).values()].sort(
    (one, other) => other.length - one.length
  )
  const replica = crowd.at(-1)
  if (replica === undefined || crowd.length < 2 || !isMovable(replica, version)) return []
  // `placement` knows more reasons against a node. If it has ignored a hint, that node is avoided for a while.
  const avoided = own.flatMap(
    ({
      row: {
        id,
        parent,
        definition: { hint }
      }
    }) => (hint === undefined || hint === parent || clock.hasLasted(`refused ${id}`, LIMITS_MS.refused) ? [] : [hint])
  )
  const node = candidateNodes(version, own, rollout).find(({ id }) => !avoided.includes(id))
  if (node === undefined || countOn(node, own) + 1 >= crowd.length) return []
  if (!clock.hasLasted(`piled ${version.revision} ${node.id}`, LIMITS_MS.piled)) return []
  const reason = `its node has ${crowd.length} replicas of its service, so it makes way for one on ${node.name}`
  return [change(replica.row, { tags: { ...replica.row.tags, [TAGS.movesTo]: node.id } }, reason, null)]
}

/**
 * The nodes with room for another replica, those with the fewest replicas first. The machines of pools are left out,
 * because a guest would keep its pool from deleting them.
 */
export function candidateNodes(
  { name, spec }: ServiceVersion,
  replicas: readonly Replica[],
  { name: app, snapshot }: RolloutState
): readonly MemberRow[] {
  const needed = memoryOfSpec(spec, expectedUseMiB(snapshot, app, name))
  return nodesFor(snapshot, [spec], needed)
    .filter(node => !snapshot.isOfPool(node))
    .sort((one, other) => countOn(one, replicas) - countOn(other, replicas) || (one.name < other.name ? -1 : 1))
}

const countOn = ({ id }: MemberRow, replicas: readonly Replica[]): number =>
  replicas.filter(({ row }) => row.parent === id).length
