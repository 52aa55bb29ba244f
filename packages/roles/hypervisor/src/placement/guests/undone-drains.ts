/** Calls off the moves of a drain that was undone, so that their containers do not stay down until a copy ends. */
import { dropMove, isPlaced, moveOf } from '@hivemind/contracts'
import type { Vm } from '../../shared/vm.ts'
import { groupOf } from '../cluster/groups.ts'
import { stopsToMove } from '../cluster/replicas.ts'
import type { PlacementView } from '../view.ts'
import type { Revision } from './revisions.ts'

type View = Pick<PlacementView, 'vms' | 'hosts'>

export class UndoneDrains {
  /**
   * The log does not say who ordered a move, so a move belongs to a drain if its node was drained when it was first
   * seen. A holder that begins after the end of the drain lets the move finish or fail.
   */
  readonly #moves = new Map<string, { readonly number: number; readonly isOfDrain: boolean }>()

  /** @returns the revision that cancels the move of a guest, if one is due */
  revise(vm: Vm, view: View): Revision | null {
    const move = moveOf(vm)
    if (move === undefined || move.isFollower) {
      this.#moves.delete(vm.id)
      return null
    }
    const isDraining = view.hosts.get(vm.parent)?.isDraining === true
    const known = this.#moves.get(vm.id)
    const isOfDrain = known?.number === move.number ? known.isOfDrain : isDraining
    this.#moves.set(vm.id, { number: move.number, isOfDrain })
    if (!isOfDrain || isDraining) return null
    const group = [vm, ...groupOf(vm, view)].filter(isPlaced)
    const canStay = group.some(stopsToMove) && group.every(({ parent }) => parent === vm.parent)
    return canStay ? { type: 'drop-move', change: dropMove(), reason: 'the drain of its node was undone' } : null
  }
}
