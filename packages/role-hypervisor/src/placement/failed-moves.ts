/** Lets a guest that could not leave its drained node try again later, instead of at once. */
import type { Vm } from '../shared/vm.ts'
import type { Revision } from './revise.ts'

const RETRY_MS = 60_000

export class FailedMoves {
  /** When a guest was last told to move, by its id. */
  readonly #triedMs = new Map<string, number>()

  /** @returns null for a move that has to wait */
  allow (vm: Vm, revision: Revision | null, again: (at: number) => void): Revision | null {
    if (revision?.change.moveTo === undefined || revision.change.moveTo === '') return revision
    const nowMs = Date.now()
    const nextMs = vm.problem === '' ? 0 : (this.#triedMs.get(vm.id) ?? 0) + RETRY_MS
    if (nowMs < nextMs) {
      again(nextMs)
      return null
    }
    this.#triedMs.set(vm.id, nowMs)
    return revision
  }
}
