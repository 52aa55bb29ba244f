/**
 * Tells the checkers which members are removed when a node takes over a state or reads one from its disk.
 *
 * Pure.
 */
import type { Tombstone } from '@hivemind/control'
import type { Kernel } from '@hivemind/kernel'
import type { RemovedMember } from '../history.ts'
import { observe } from '../simulation.ts'
import type { KernelNode } from './node.ts'
import type { KernelSimulation } from './simulation.ts'
import { afterWrites } from './storage.ts'

/** Reported after pending writes, and before anything that follows from the state. */
export function observeRemovedMembers(sim: KernelSimulation, { id, disk }: KernelNode, { control }: Kernel): void {
  const { tombstones, epoch } = control
  const members = [...tombstones.values()].map(removedMemberIn(epoch))
  afterWrites(disk, () => {
    observe(sim, { type: 'removed-members', node: id, members })
  })
}

/** A tombstone of a state with the epoch `now`, for the checkers. */
export const removedMemberIn =
  (now: number) =>
  ({ id, epoch }: Pick<Tombstone, 'id' | 'epoch'>): RemovedMember => ({ member: id, epochsAgo: now - epoch })
