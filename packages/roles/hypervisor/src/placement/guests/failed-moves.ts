/** What follows a move that failed: a guest on a drained node tries again later, and the failure is forgotten. */
import type { Vm } from '../../shared/vm.ts'
import { NOT_MOVED, type Revision } from './revisions.ts'

const RETRY_MS = 60_000
/** The guest is as it was before, so that is only a problem for as long as somebody may wonder. */
const FORGET_MS = 600_000

export class FailedMoves {
  /** When a guest was last told to move, by its id. */
  readonly #triedMs = new Map<string, number>()
  /** When a failure was first seen, by the id of the guest. */
  readonly #failed = new Map<string, { readonly move: number, readonly atMs: number }>()

  /** @returns null for a move that has to wait */
  allow (vm: Vm, revision: Revision | null, again: (atMs: number) => void): Revision | null {
    if (revision === null) return this.#forget(vm, again)
    if (revision.change.moveTo === undefined || revision.change.moveTo === '') return revision
    const nowMs = Date.now()
    const nextMs = vm.problem === '' ? 0 : (this.#triedMs.get(vm.id) ?? 0) + RETRY_MS
    if (nowMs < nextMs) {
      again(nextMs)
      return null
    }
    this.#triedMs.set(vm.id, nowMs)
    return revision
  }

  #forget ({ id, move, moveTo, problem }: Vm, again: (atMs: number) => void): Revision | null {
    if (moveTo !== '' || !problem.startsWith(NOT_MOVED)) {
      this.#failed.delete(id)
      return null
    }
    const known = this.#failed.get(id)
    const { atMs } = known?.move === move ? known : { atMs: Date.now() }
    this.#failed.set(id, { move, atMs })
    if (Date.now() >= atMs + FORGET_MS) return { change: { problem: '' }, reason: 'its failed move is forgotten' }
    again(atMs + FORGET_MS)
    return null
  }
}
