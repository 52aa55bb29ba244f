/**
 * Restarts replicas that were healthy and have become unhealthy. Pure.
 *
 * The restarts in a row are a tag of the replica, written together with the order, so a new holder repeats none.
 */
import { restartedReplica } from '@hivemind/contracts'
import { backoffMs } from '@hivemind/system'
import type { Replica } from '../cluster.ts'
import { TAGS } from '../names.ts'
import type { Situation, Version } from '../situation.ts'
import { LIMITS_MS } from '../timers.ts'

/** A replica that hangs again after so many restarts in a row is replaced. */
const RESTARTS_MAX = 3

export const healingRestartsOf = ({ row }: Replica): number => Number(row.tags[TAGS.healed]) || 0

/** A revision of release 0.1.2 is left as it is. One on trial is rolled back instead. */
export const isLookedAfter = (version: Version, at: Situation): boolean =>
  version.spec.runtime !== undefined && version.spec.container.restartPolicy !== 'no' &&
  !at.isClone && !at.isChanged(version)

/** Whether a successor on another node would be as good: it has nothing of its node that it may have written to. */
export const isMovable = ({ isPinned }: Replica, { spec: { rights = {}, runtime } }: Version): boolean =>
  !isPinned && runtime?.hostNetwork !== true && runtime?.global !== true && (rights.devices ?? []).length === 0 &&
  (rights.hostPaths ?? []).every(({ readOnly }) => readOnly)

const isUnhealthy = ({ phase, health, isLive }: Replica): boolean =>
  isLive && phase === 'running' && health === 'unhealthy'
const isHealthy = ({ phase, health }: Replica): boolean => phase === 'running' && health === 'healthy'

export const isUnhealthyAfterRestart = (replica: Replica): boolean =>
  isUnhealthy(replica) && healingRestartsOf(replica) > 0

/** Whether restarts have not helped it. It goes on until its successor serves, and stays if it recovers first. */
export function isIncurable (replica: Replica, version: Version, at: Situation): boolean {
  const restarts = healingRestartsOf(replica)
  return isLookedAfter(version, at) && isMovable(replica, version) && isUnhealthy(replica) &&
    restarts >= (replica.wasHealthy ? RESTARTS_MAX : 1)
}

/**
 * Restart at most one replica of a revision.
 *
 * @param own - all of the revision, also those that are being replaced
 * @param members - those that stay
 */
export function heal (version: Version, own: readonly Replica[], members: readonly Replica[], at: Situation): void {
  if (!isLookedAfter(version, at)) return
  const { timers } = at
  const restarted = own.filter(replica => healingRestartsOf(replica) > 0)
  for (const { row } of restarted.filter(isHealthy)) {
    const { [TAGS.healed]: _restarts, ...tags } = row.tags
    if (timers.hasLasted(`cured ${row.id}`, LIMITS_MS.cured))
      at.write({ type: 'change', row, fields: { tags } }, 'it has stayed healthy since its restart', null)
  }
  // One that has not been healthy since its start may be a database in a long recovery.
  const [due] = members.filter(replica => isUnhealthy(replica) && replica.wasHealthy).filter(replica =>
    timers.hasLasted(`unhealthy ${replica.row.id}`, pauseAfter(healingRestartsOf(replica), LIMITS_MS.relapse)))
  // When many fail together the cause is usually shared, so each restart that has not helped delays the next one.
  const unhelped = restarted.filter(
    ({ isLive, phase, wasHealthy }) => isLive && !(phase === 'running' && wasHealthy)
  ).length
  const isTurn = timers.hasLasted(
    `unhelped ${version.revision} ${unhelped}`,
    pauseAfter(unhelped, LIMITS_MS.nextRestart)
  )
  if (due === undefined || !isTurn) return
  const { row } = due
  const tags = { ...row.tags, [TAGS.healed]: String(healingRestartsOf(due) + 1) }
  at.write({ type: 'change', row, fields: { definition: restartedReplica(row.definition), tags } },
    'it is restarted, since it fails its health check', null)
}

const pauseAfter = (restarts: number, { first, most }: { readonly first: number, readonly most: number }): number =>
  restarts === 0 ? 0 : backoffMs(restarts, first, most)
