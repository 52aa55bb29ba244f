/** What the measured memory of replicas means for new ones. The count is in `@hivemind/contracts`. Pure. */
import { fitsMemory, fitsOnceSettled, GUEST_KINDS, type ReplicaFields } from '@hivemind/contracts'
import { supportsMeasuredMemory } from '../../compat.ts'
import { TAGS } from '../../state/names.ts'
import type { Replica, Snapshot } from '../../state/snapshot.ts'

/**
 * The largest peak among the replicas of a service that should run and have no limit; undefined if none is known. The
 * last report of a lost node still counts.
 */
export function servicePeakMiB (app: string, service: string, snapshot: Snapshot): number | undefined {
  const peaks = snapshot.ownedBy(app, GUEST_KINDS.guest)
    .filter(({ tags }) => tags[TAGS.service] === service && tags[TAGS.run] === undefined)
    .filter(({ definition: { wanted, replica } }) => wanted === 'running' && (replica as ReplicaFields)?.sharesMemory)
    .map(row => snapshot.memoryOf(row).peakMiB)
  return Math.max(0, ...peaks) || undefined
}

/** Whether a node may have room for a replica as soon as the replicas that start there have been measured. */
export function awaitsMeasurement ({ row }: Replica, snapshot: Snapshot): boolean {
  const needed = snapshot.memoryOf(row)
  return supportsMeasuredMemory(snapshot.view) && snapshot.view.members.some(node => {
    const free = snapshot.takesGuests(node) ? snapshot.freeMemoryOf(node.id) : undefined
    return free !== undefined && !fitsMemory(needed, free) && fitsOnceSettled(needed, free)
  })
}
