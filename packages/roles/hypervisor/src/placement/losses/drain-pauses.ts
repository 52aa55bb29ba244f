/**
 * Remembers which services a drain has stopped in order to move them, so that the voters can name the drain in the
 * errors that follow. Once a guest has arrived, the log no longer tells where it came from. Pure.
 */
import { isMoving } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import type { Vm } from '../../shared/vm.ts'
import { currentFact } from '../cluster/nodes.ts'
import { stopsToMove } from '../cluster/replicas.ts'
import { problem } from '../problem-types/index.ts'
import { setsOf } from '../standbys/groups.ts'
import type { PlacementView } from '../view.ts'
import { stillStarting } from './drain-forecast.ts'
import { serviceTitle } from './moves.ts'

/** Errors are listed some seconds after they began, by when a short pause is over. */
const AFTERMATH_MS = 30_000
/** A service that takes longer to start on its new node has a fault of its own. */
const START_MS = 300_000

interface Pause {
  readonly vm: Vm
  /** The name of the drained node. */
  readonly node: string
  /** How many guests the service had before. */
  readonly guests: number
  readonly since: number
  /** When a guest was last seen leaving, and when the service was last seen not to work. */
  readonly leavingAt: number
  readonly downAt: number
}

const isLeaving = (vm: Vm, view: PlacementView): boolean =>
  view.hosts.get(vm.parent)?.isDraining === true &&
  (isMoving(vm) || setsOf([vm], view).some(({ promotion }) => promotion === 'switchover'))

const objectOf = ({ name, replica }: Vm) =>
  replica === undefined ? (`vm/${name}` as const) : (`app/${replica.application}/${replica.service}` as const)

export class DrainPauses {
  /** By the title of the service. */
  readonly #pauses = new Map<string, Pause>()

  get isEmpty(): boolean {
    return this.#pauses.size === 0
  }

  /** Call this with each view, because a move may be over within seconds. */
  observe(view: PlacementView, now: number): void {
    if (this.isEmpty && ![...view.hosts.values()].some(({ isDraining }) => isDraining)) return
    const stopping = [...view.vms.values()].filter(stopsToMove)
    for (const vm of stopping.filter(one => isLeaving(one, view))) {
      const title = serviceTitle(vm)
      const node = view.hosts.get(vm.parent)?.name ?? ''
      const known = this.#pauses.get(title)
      const { since = now, guests = stopping.filter(one => serviceTitle(one) === title).length } = known ?? {}
      this.#pauses.set(title, { vm, node, guests, since, leavingAt: now, downAt: now })
    }
    const starting = [
      ...stillStarting(
        [...this.#pauses].map(([title, { guests }]) => ({ title, guests })),
        view
      ),
      ...stopping.filter(vm => currentFact(vm, view)?.health === 'starting').map(serviceTitle)
    ]
    for (const [title, pause] of this.#pauses) {
      if (now - pause.downAt >= AFTERMATH_MS || now - pause.leavingAt >= START_MS) this.#pauses.delete(title)
      else if (starting.includes(title)) this.#pauses.set(title, { ...pause, downAt: now })
    }
  }

  /** These problems depend on the drained node, so that they cause no notice. */
  problems(view: PlacementView, now: number): readonly Problem[] {
    this.observe(view, now)
    return [...this.#pauses].map(([title, { vm, node, since }]) =>
      problem('drain-pause', objectOf(vm), { vm, node, title }, { since, dependsOn: [`node/${node}`] })
    )
  }
}
