/** Deletes the clones that no shadow needs, whatever has become of their release. Pure. */
import { GUEST_KINDS, stoppedReplica } from '@hivemind/contracts'
import { listOf, type Replica } from '../cluster.ts'
import { isDown, isSilent } from '../services/replicas.ts'
import type { Situation } from '../situation.ts'
import { copyIn } from './copies.ts'

const WHY = 'the shadow has ended'

/** @returns whether nothing is left of it but the output of a replica that has failed */
export function removeClone (clone: string, at: Situation): boolean {
  const { cluster } = at
  const left = cluster.replicasOf(clone).filter(replica => !endReplica(replica, at))
  if (left.length > 0) return false
  const rows = [
    ...cluster.ownedBy(clone, GUEST_KINDS.guest).filter(row => copyIn(row) !== undefined),
    ...cluster.ownedBy(clone, GUEST_KINDS.network).filter(({ name }) => !cluster.isNetworkUsed(name))
  ]
  for (const row of rows) at.write({ type: 'remove', row }, WHY)
  return rows.length === 0
}

/**
 * Nothing of it is worth a grace period. A node that is away deletes it when it returns. @returns whether that is done
 */
function endReplica (replica: Replica, at: Situation): boolean {
  const { row, isStarted, node } = replica
  const { definition } = row
  const isKept = !at.isRemoving && row.name === at.application?.app.rollout?.shadow?.replica &&
    node !== undefined && !at.cluster.isLeaving(node)
  if (isKept && !isStarted && listOf(definition['networks']).length + listOf(definition['volumes']).length === 0)
    return true
  if (isStarted)
    at.write({ type: 'change', row, fields: { definition: { ...stoppedReplica(definition), force: true } } }, WHY)
  else if (!isDown(replica) && !isSilent(replica, at)) return false
  else if (!isKept) at.write({ type: 'remove', row }, WHY)
  else {
    const fields = { definition: { ...definition, networks: [], volumes: [], services: [] }, keys: [] }
    at.write({ type: 'change', row, fields }, 'only its output stays')
  }
  return false
}
