/**
 * Prepares a move before the guest is touched. The source node says what the guest needs. The target proves that it
 * reaches the source, fetches the image, checks its space and tries the networks. A guest that cannot move while it
 * runs is shut down only after that.
 */
import { statfs } from 'node:fs/promises'
import { moveOf } from '@hivemind/contracts'
import { formatSize } from '@hivemind/system'
import type { MoveFact } from '../../../shared/facts.ts'
import { isReplica, type Vm } from '../../../shared/vm.ts'
import { MoveRefusedError } from '../../driver.ts'
import { usedBytes } from '../../os/files.ts'
import type { GuestPlace } from '../../own-driver.ts'
import { completedTransfer, type LocalGuest, type Step, type StepContext } from '../step.ts'

/**
 * A replica with routes serves on until the balancers have had time to learn that they must hold its requests. Then it
 * is withdrawn, and finishes those that it has.
 */
const HANDOVER_MS = { serving: 3_000, finishing: 3_000 } as const

/** @throws when the disks do not fit. Their files that are already here count as free: they are replaced or resumed */
export async function expectRoomForDisks({ vm, disks }: GuestPlace, bytes: number): Promise<void> {
  const { bavail, bsize } = await statfs(disks)
  const free = bavail * bsize
  if (bytes > free && bytes > free + (await usedBytes(disks)))
    throw new MoveRefusedError(
      `its disks take ${formatSize(bytes)}, but the target node has ${formatSize(free)} free ` +
        `in the storage ${vm.storage}`
    )
}

export interface PreparedStep extends Pick<Step, 'state'> {
  readonly action: Step['action'] | 'prepare'
}

export class Preparation {
  /** Number of the move for which this node is ready to take the guest. */
  ready = 0
  #measured: { readonly move: number; bytes: number | null } = { move: 0, bytes: null }
  #handover = { move: 0, sinceMs: 0 }

  /** Replace the chosen step while the move is not prepared. Otherwise return it as it is. */
  before(step: Step, vm: Vm, local: LocalGuest, context: StepContext, nowMs = performance.now()): PreparedStep {
    const { self, peer, refused } = context
    const move = moveOf(vm)
    if (move === undefined || move.to === vm.parent) return step
    if (move.to === self) {
      const isDue =
        peer?.needs !== undefined && this.ready !== move.number && completedTransfer(vm, local, context) === ''
      return isDue ? { ...step, action: refused === move.number ? 'rest' : 'prepare' } : step
    }
    const isWaiting = peer === null || peer.prepared === false || refused === move.number
    if (step.action !== 'shutdown' || step.state !== 'migrating') return step
    const hasRoutes = isReplica(vm) && vm.replica.runtime !== undefined && (vm.services ?? []).length > 0
    const state = hasRoutes && refused !== move.number ? this.#handOver(move.number, isWaiting, nowMs) : step.state
    return isWaiting || state !== step.state ? { action: 'rest', state } : step
  }

  /** @returns the state that the replica shows; `migrating` once it may be shut down */
  #handOver(move: number, isWaiting: boolean, nowMs: number): Step['state'] {
    if (this.#handover.move !== move) {
      if (isWaiting) return 'running'
      this.#handover = { move, sinceMs: nowMs }
    }
    const withdrawnMs = nowMs - this.#handover.sinceMs - HANDOVER_MS.serving
    return withdrawnMs < 0 ? 'running' : withdrawnMs < HANDOVER_MS.finishing ? 'stopping' : 'migrating'
  }

  /** On the source node, add the space and image that the guest needs. @returns null while its disks are measured */
  withNeeds(fact: MoveFact, { disks }: GuestPlace, image: string | null, isShared: boolean): MoveFact | null {
    if (this.#measured.move !== fact.move) {
      const measured = { move: fact.move, bytes: isShared ? 0 : (null as number | null) }
      this.#measured = measured
      if (!isShared)
        void usedBytes(disks).then(bytes => {
          measured.bytes = bytes
        })
    }
    const { bytes } = this.#measured
    return bytes === null ? null : { ...fact, needs: { bytes, ...(image === null ? {} : { image }) } }
  }
}
