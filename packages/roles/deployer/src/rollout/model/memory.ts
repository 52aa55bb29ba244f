/** What the measured memory of replicas means for new ones. The count is in `@hivemind/contracts`. Pure. */
import {
  expectedMiBOf,
  fitsMemory,
  fitsOnceSettled,
  MEMORY_ESTIMATE_MIB,
  memoryToEnter,
  type ReplicaFields
} from '@hivemind/contracts'
import { expectedUseMiB, freeMemoryOf, memoryOf } from '../../state/free-memory.ts'
import type { Replica, Snapshot } from '../../state/snapshot.ts'
import { supportsMeasuredMemory, supportsPresentMemory } from '../../stored.ts'
import { change, type Operation } from './operations.ts'
import type { RolloutState } from './rollout-state.ts'

export const STOP_FIRST_ADVICE = 'accept a pause: set deploy.update_config.order: stop-first in the Compose file'

/** `placement` gives its reasons only in words. */
export const lacksMemory = ({ phase, problem }: Replica): boolean =>
  phase === 'placing' && problem.includes('of memory are free')

/** Whether a node may have memory for a replica as soon as the replicas that start there have been measured. */
export function awaitsMeasurement({ row }: Replica, snapshot: Snapshot): boolean {
  const needed = memoryToEnter(memoryOf(snapshot, row), row.definition['replica'] as ReplicaFields)
  return (
    supportsMeasuredMemory(snapshot.view) &&
    snapshot.view.members.some(node => {
      const free = snapshot.takesGuests(node) ? freeMemoryOf(snapshot, node.id) : undefined
      return free !== undefined && !fitsMemory(needed, free) && fitsOnceSettled(needed, free)
    })
  )
}

/**
 * Keep replicas from waiting for memory that their service no longer uses. The figure only falls, so that a changing
 * load does not fill the log.
 *
 * @param own - all replicas of one revision
 */
export function lowerExpectations(own: readonly Replica[], { name: app, snapshot }: RolloutState): Operation[] {
  const waiting = own.filter(lacksMemory)
  const [first] = waiting
  if (first === undefined || !supportsPresentMemory(snapshot.view)) return []
  const mib = expectedUseMiB(snapshot, app, first.service, first.revision)
  // This holder may never have seen the last report of the silent node.
  if (mib === undefined && own.some(({ phase }) => phase === 'unknown')) return []
  return waiting.flatMap(({ row }) => {
    const fields = row.definition['replica'] as ReplicaFields
    if ((expectedMiBOf(fields) ?? 0) <= (mib ?? MEMORY_ESTIMATE_MIB)) return []
    const { expectedMiB: _expected, inheritedMiB: _inherited, ...others } = fields
    const replica = mib === undefined ? others : { ...others, expectedMiB: mib }
    return change(row, { definition: { ...row.definition, replica } }, 'it needs less memory than was expected', null)
  })
}
