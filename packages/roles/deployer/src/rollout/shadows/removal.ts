/**
 * Deletes a clone whose shadow has ended: first its replicas, and then its volumes and networks. Pure.
 *
 * If a replica has made the clone fail, its stopped guest is kept so that people can read its output. That guest is
 * detached from the volumes and networks, which can then be deleted.
 */
import { GUEST_KINDS, stoppedReplica } from '@hivemind/contracts'
import { listOf, type Replica } from '../../state/snapshot.ts'
import { change, type Operation, type Planned, remove } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import { isDown, isSilent } from '../services/lifecycle.ts'
import { copyIn } from './copies.ts'

const REASON = 'the shadow has ended'

export interface RemovalPlan extends Planned {
  /** Whether nothing is left of the clone, except for a guest that is kept for its output. */
  readonly isDone: boolean
}

export function planCloneRemoval (clone: string, rollout: RolloutState): RemovalPlan {
  const { snapshot } = rollout
  const replicas = snapshot.replicasOf(clone).filter(one => !(isKeptForOutput(one, rollout) && isDetached(one)))
  if (replicas.length > 0) return { isDone: false, operations: replicas.flatMap(one => tearDown(one, rollout)) }
  const rows = [
    ...snapshot.ownedBy(clone, GUEST_KINDS.guest).filter(row => copyIn(row) !== undefined),
    ...snapshot.ownedBy(clone, GUEST_KINDS.network).filter(({ name }) => !snapshot.isNetworkUsed(name))
  ]
  return { isDone: rows.length === 0, operations: rows.map(row => remove(row, REASON)) }
}

/** The next step for one replica: kill it, wait until it is down, and then remove or detach it. */
function tearDown (replica: Replica, rollout: RolloutState): readonly Operation[] {
  const { row, isStarted } = replica
  // A clone answers no real client and its data is thrown away, so it is killed without a grace period.
  if (isStarted) return [change(row, { definition: { ...stoppedReplica(row.definition), force: true } }, REASON)]
  // There is no need to wait for a silent node, which deletes the guest when it returns.
  if (!isDown(replica) && !isSilent(replica, rollout)) return []
  return [isKeptForOutput(replica, rollout) ? detach(replica) : remove(row, REASON)]
}

/** The output is given up if the guest would hold up the removal of the application, or the drain of its node. */
const isKeptForOutput = ({ row, node }: Replica, { record, isRemoving, snapshot }: RolloutState): boolean =>
  row.name === record?.shadow?.replica && !isRemoving && node !== undefined && !snapshot.isLeaving(node)

const isDetached = ({ isStarted, row: { definition } }: Replica): boolean =>
  !isStarted && listOf(definition['networks']).length === 0 && listOf(definition['volumes']).length === 0

function detach ({ row }: Replica): Operation {
  const definition = { ...row.definition, networks: [], volumes: [], services: [] }
  return change(row, { definition, keys: [] }, 'only its output stays')
}
