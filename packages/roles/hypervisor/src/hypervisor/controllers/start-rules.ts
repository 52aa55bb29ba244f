/**
 * The rules that keep a guest from starting, or from using its disks. Most prevent two writers of the same data: a node
 * that was off returns with its old copy of the log, and a replica may still be shutting down.
 */

import { availableParallelism } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import type { Context } from '@hivemind/role'
import type { Vm } from '../../shared/vm.ts'
import type { Guests } from '../guests/guests.ts'
import type { Volumes } from '../guests/services.ts'
import type { SharedMemory } from '../memory/shared-memory.ts'
import type { Storage } from '../os/storages.ts'
import type { View } from '../view.ts'
import type { GuestNetworks } from './guest-networks.ts'
import { areDependenciesUp, runningGuests, StartPace } from './start-order.ts'
import type { VolumeConfirmations } from './volumes/confirmations.ts'

const RETRY_MS = 1_000
/** After this time without a quorum, guests whose data has no standby start by the log that this node has. */
const CATCH_UP_MS = 30_000

/** What the node knows when a guest is about to start. */
export interface StartConditions {
  /** A replica that is shutting down still has one of the guest's volumes. */
  readonly isVolumeHeld: boolean
  /** The guest has a limit of its own, or the memory that it shares has a cap. */
  readonly isMemoryLimited: boolean
  /** One of the guest's disks waits to grow or to be converted. */
  readonly mustUnmount: boolean
  /** The standby of one of the guest's volumes may have taken its place. */
  readonly mayBePromoted: boolean
  readonly log: Pick<CatchUp, 'isDone' | 'elapsedMs'>
}

export type StartObstacle = 'volume-held' | 'memory-unlimited' | 'must-unmount' | 'may-be-promoted' | 'may-be-restored'

/** Pure. @returns the first reason why the guest must wait; null if it needs only its turn */
export function startObstacle(
  { volumes = [], backup }: Pick<Vm, 'volumes' | 'backup'>,
  { isVolumeHeld, isMemoryLimited, mustUnmount, mayBePromoted, log }: StartConditions
): StartObstacle | null {
  if (mayBePromoted) return 'may-be-promoted'
  if (isVolumeHeld) return 'volume-held'
  if (!isMemoryLimited) return 'memory-unlimited'
  if (mustUnmount) return 'must-unmount'
  // While this node was away, the guest's data may have been restored elsewhere.
  const hasData = volumes.length > 0 || backup !== undefined
  if (hasData && !log.isDone && log.elapsedMs < CATCH_UP_MS) return 'may-be-restored'
  return null
}

/**
 * Whether this node can be sure that no other node has been given its disks in a storage. With an old log, any guest on
 * a shared storage may have another node by now, even with `whenLost: wait`. Pure.
 */
export const isCurrent = (
  { isShared }: Pick<Storage, 'isShared'>,
  log: Pick<CatchUp, 'isDone'>,
  { isFenced }: Pick<View, 'isFenced'>
): boolean => !isShared || (log.isDone && !isFenced)

/** Brings this node's copy of the log up to date, once in the life of the process. */
export class CatchUp {
  readonly #beganMs = performance.now()
  #isDone = false

  get isDone(): boolean {
    return this.#isDone
  }
  get elapsedMs(): number {
    return performance.now() - this.#beganMs
  }

  /** Retry until a quorum answers, or the role ends. */
  async run({ refresh, signal }: Pick<Context<unknown, View>, 'refresh' | 'signal'>): Promise<void> {
    while (!this.#isDone && !signal.aborted) {
      try {
        await refresh()
        this.#isDone = true
      } catch {
        await delay(RETRY_MS, undefined, { signal }).catch(() => {})
      }
    }
  }
}

export interface StartSources {
  readonly context: () => Context<unknown, View>
  readonly catchUp: CatchUp
  readonly confirmations: Pick<VolumeConfirmations, 'holdsBack'>
  readonly guests: Pick<Guests, 'isVolumeHeld'>
  readonly volumes: Pick<Volumes, 'mustUnmount'>
  readonly memory: Pick<SharedMemory, 'mayStart'>
  readonly networks: Pick<GuestNetworks, 'present'>
}

/** Applies the rules during one run of the role. */
export class StartGate {
  readonly #node: StartSources
  readonly #pace: StartPace
  readonly #guestsAtBegin: ReadonlySet<string>

  /** @param view - with which the run has begun */
  constructor(node: StartSources, view: View) {
    this.#node = node
    this.#pace = new StartPace(node.context().view.here.values(), availableParallelism(), performance.now())
    this.#guestsAtBegin = new Set(view.vms.keys())
  }

  mayStart(vm: Vm): boolean {
    const { guests, memory, volumes, catchUp, confirmations } = this.#node
    const obstacle = startObstacle(vm, {
      isVolumeHeld: guests.isVolumeHeld(vm),
      isMemoryLimited: memory.mayStart(vm),
      mustUnmount: volumes.mustUnmount(vm),
      mayBePromoted: confirmations.holdsBack(vm),
      log: catchUp
    })
    if (obstacle === 'may-be-promoted') this.#pace.noteHeldBack(vm, performance.now())
    // The pace comes last, because it counts a guest that it lets pass as booting.
    return obstacle === null && this.#pace.mayStart(vm, performance.now(), () => this.#areDependenciesUp(vm))
  }

  #areDependenciesUp(vm: Vm): boolean {
    const { view, self } = this.#node.context()
    return areDependenciesUp(vm, view.vms.values(), this.#guestsAtBegin, () =>
      runningGuests(view, self.id, this.#node.networks.present)
    )
  }
}
