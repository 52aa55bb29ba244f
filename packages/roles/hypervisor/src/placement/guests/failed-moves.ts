/** The timers after a failed move: a backoff before the next attempt, and the expiry of the recorded problem. */

import { isMoving, moveLabelOf } from '@hivemind/contracts'
import type { Vm } from '../../shared/vm.ts'
import { storedReason } from './reasons.ts'
import type { Revision } from './revisions.ts'

const RETRY_MS = 60_000
/** A failed move leaves the guest unharmed, so the problem is shown only long enough for a user to notice it. */
const FORGET_MS = 600_000

export class FailedMoves {
  /** When a guest was last told to move, by its id. */
  readonly #triedMs = new Map<string, number>()
  /** When a failure was first seen, by the id of the guest. */
  readonly #failed = new Map<string, { readonly move: number; readonly atMs: number }>()

  /**
   * Apply the timers to the revision that is due for a guest.
   *
   * @returns that revision, null while a move is backing off, or a revision that clears an expired problem
   */
  allow(vm: Vm, revision: Revision | null, again: (atMs: number) => void): Revision | null {
    if (revision === null) return this.#forget(vm, again)
    if (revision.type !== 'begin-move') return revision
    const nowMs = performance.now()
    const nextMs = vm.problem === '' ? 0 : (this.#triedMs.get(vm.id) ?? -Infinity) + RETRY_MS
    if (nowMs < nextMs) {
      again(Date.now() + nextMs - nowMs)
      return null
    }
    this.#triedMs.set(vm.id, nowMs)
    return revision
  }

  #forget(vm: Vm, again: (atMs: number) => void): Revision | null {
    const { id } = vm
    const move = moveLabelOf(vm)
    if (isMoving(vm) || storedReason(vm).code !== 'move-failed') {
      this.#failed.delete(id)
      return null
    }
    const known = this.#failed.get(id)
    const { atMs } = known?.move === move ? known : { atMs: performance.now() }
    this.#failed.set(id, { move, atMs })
    const leftMs = atMs + FORGET_MS - performance.now()
    if (leftMs <= 0) return { type: 'note', change: { problem: '' }, reason: 'its failed move is forgotten' }
    again(Date.now() + leftMs)
    return null
  }
}
