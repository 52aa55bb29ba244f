/**
 * Watches the mounted volumes and disks that have `grows`, and enlarges them before they are full.
 *
 * Where the kernel does not let a mounted file system grow, the replicas that use it are restarted for that, but only
 * when it is urgent. Jobs and containers of `vm define` are never interrupted.
 */

import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { expectNotKept, permits } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import { isGuest, isServiceReplica, isVolume, type Vm } from '../../../shared/vm.ts'
import { resourceNameOf, sizeOf } from '../../../shared/volume.ts'
import { DisksBusyError } from '../../driver.ts'
import { sharedDiskOf } from '../../drivers/container/mounts/shared-disks.ts'
import { ROOT_FILE, volumePointOf } from '../../drivers/container/mounts/volumes.ts'
import { rootOf } from '../../drivers/container/paths.ts'
import type { Guests } from '../../guests/guests.ts'
import type { NodeServices, VolumeFinder } from '../../guests/services.ts'
import { withFileLock } from '../../os/file-lock.ts'
import { growthProblem, oversizedDiskProblem } from '../../problems.ts'
import { fillAt, growFileSystem, sizeMiBOf } from '../../volumes/file-system.ts'
import type { Fill } from '../../volumes/formats/format.ts'
import { formatOf } from '../../volumes/formats/recognize.ts'
import { isDue, marginMiB, planGrowth, reserveGrowth, URGENT_PERCENT, wastesSpace } from '../../volumes/growth.ts'
import { deviceOf } from '../../volumes/mounts.ts'
import { brakeDuring } from './growth-brake.ts'

/** The shortest time between two checks. File systems with much free space are checked less often. */
const POLL_MS = 100
/**
 * The most time that is added to it. This is short, because a check of a file system that is still being mounted
 * measures the node's disk instead.
 */
const SLACK_MS_MAX = 400
/** The fastest writer that the checks keep up with: 2 GiB a second. */
const MIB_A_MS = 2
/** The pause after an attempt that brought no growth. An attempt that has cost a restart is rarely repeated. */
export const RETRY_MS = { usual: 2_000, afterRestart: 3_600_000 } as const
/** The time for unmounting, in addition to the time that the replicas have to shut down. */
const UNMOUNT_MS = 30_000

/** A volume, or the disk of a replica. A shared disk occurs once for each of its replicas. */
interface Disk {
  readonly owner: Vm
  /** The containers that should run with the disk, and where they have it mounted. */
  readonly users: readonly Vm[]
  readonly points: readonly string[]
}

interface Attempt {
  readonly retryAtMs: number
  readonly failure: string
}

const NO_PAUSE: Attempt = { retryAtMs: 0, failure: '' }

type Node = VolumeFinder & Pick<NodeServices, 'self' | 'storage' | 'shutdownMs' | 'log'>

export const uses = (vm: Vm, owner: Vm): boolean =>
  isVolume(owner) ? vm.volumes?.some(({ name }) => resourceNameOf(name) === owner.name) === true : vm.id === owner.id

/** How long these containers may take to let go of a file system. */
export const unmountLimitMs = (users: readonly Vm[], shutdownMs: number): number =>
  Math.max(shutdownMs, ...users.filter(isGuest).map(({ stopSeconds = 0 }) => stopSeconds * 1_000)) + UNMOUNT_MS

/** How long even the fastest writer would take until the file system at a path needs to grow. */
function slackMsAt(point: string): number {
  try {
    return Math.max(0, Math.floor(marginMiB(fillAt(point)) / MIB_A_MS))
  } catch {
    return 0
  } // Its container may start at any moment.
}

/** @returns undefined unless the file system at a path should grow now */
function fillIfDue(point: string): Fill | undefined {
  try {
    const fill = fillAt(point)
    if (!isDue(fill)) return undefined
    return fill.usedPercent >= URGENT_PERCENT || fill.growsInUse ? fill : undefined
  } catch {
    return undefined
  } // Its container does not run.
}

const needsSpace = (point: string): boolean => fillIfDue(point) !== undefined

export class GrowthWatch {
  readonly #node: Node
  readonly #guests: Pick<Guests, 'get' | 'directoryOf'>
  readonly #signal: AbortSignal
  /** By the id of the owner. */
  #disks: ReadonlyMap<string, Disk> = new Map()
  /** By `#keyOf`. */
  readonly #attempts = new Map<string, Attempt>()
  /** Owners of the file systems that must be unmounted now. */
  readonly #offline = new Set<Vm>()
  #timer: NodeJS.Timeout | undefined
  /** When each disk must be checked again at the latest. */
  readonly #dueMs = new WeakMap<Disk, number>()

  constructor(node: Node, guests: Pick<Guests, 'get' | 'directoryOf'>, signal: AbortSignal) {
    this.#node = node
    this.#guests = guests
    this.#signal = signal
  }

  /** @param vms - the guests that the log puts on this node */
  update(vms: readonly Vm[]): void {
    const staying = vms.filter(vm => vm.parent === this.#node.self && permits(vm, 'grow'))
    this.#disks = new Map(
      staying
        .filter(({ grows }) => grows === true)
        .map(owner => {
          const users = staying.filter(vm => vm.wanted === 'running' && uses(vm, owner))
          const points = users
            .map(({ id }) => ({ directory: this.#guests.directoryOf(id) }))
            .map(place => (isVolume(owner) ? volumePointOf(place, owner.volumeName) : rootOf(place)))
          return [owner.id, { owner, users, points }]
        })
    )
    for (const key of this.#attempts.keys()) if (this.#disksWith(key).length === 0) this.#attempts.delete(key)
    this.#poll()
  }

  /** Whether the guest must be stopped, because one of its file systems can grow only while it is unmounted. */
  needsStopped(vm: Vm): boolean {
    return [...this.#offline].some(owner => uses(vm, owner) || this.#keyOf(vm) === this.#keyOf(owner))
  }

  /** A lack of space on the node is not among these. The driver reports it, even while nothing is mounted. */
  problems(node: string): readonly Problem[] {
    return [...this.#disks.values()].flatMap(({ owner, points }): Problem[] => {
      const { failure = '' } = this.#attempts.get(this.#keyOf(owner)) ?? {}
      const fill = failure === '' ? undefined : points.map(fillIfDue).find(one => one !== undefined)
      return fill === undefined ? this.#oversized(owner, node) : [growthProblem(owner, node, failure, fill.isByInodes)]
    })
  }

  /** The replica that has made a shared disk grow may be gone, while its neighbours keep that disk. */
  #oversized(owner: Vm, node: string): Problem[] {
    const file = this.#sharedDiskOf(owner)
    if (file === null) return []
    try {
      const fill = fillAt(rootOf({ directory: this.#guests.directoryOf(owner.id) }))
      if (fill.sizeMiB <= sizeOf(owner)) return []
      this.#node.storage(owner.storage) // This throws if the storage hangs.
      const sizeMiB = sizeMiBOf(file)
      const isOversized = sizeMiB > sizeOf(owner) && wastesSpace(file, { ...fill, sizeMiB })
      return isOversized ? [oversizedDiskProblem(owner, node, sizeMiB)] : []
    } catch {
      return []
    } // Its container does not run, or reports that failure itself.
  }

  #sharedDiskOf({ id, replica }: Vm): string | null {
    if (replica?.diskGroup === undefined) return null
    try {
      return sharedDiskOf({ directory: this.#guests.directoryOf(id) })
    } catch {
      return null
    } // The replica reports that itself. In a timer, the error would end the role.
  }

  /** The replicas of a shared disk have the same key, so that one attempt serves them all. */
  #keyOf(owner: Vm): string {
    return this.#sharedDiskOf(owner) ?? owner.id
  }

  #disksWith(key: string): readonly Disk[] {
    return [...this.#disks.values()].filter(({ owner }) => this.#keyOf(owner) === key)
  }

  /** A disk is left out only if it can wait for another pause like the last, so that all share their wake-ups. */
  #poll(lastPauseMs = 0): void {
    clearTimeout(this.#timer)
    if (this.#signal.aborted || this.#disks.size === 0) return
    const nowMs = Math.round(performance.now())
    let pauseMs = Infinity
    for (const disk of this.#disks.values()) {
      let leftMs = (this.#dueMs.get(disk) ?? 0) - nowMs
      if (leftMs < lastPauseMs) leftMs = Math.min(this.#check(disk), SLACK_MS_MAX) + POLL_MS
      this.#dueMs.set(disk, nowMs + leftMs)
      pauseMs = Math.min(pauseMs, leftMs)
    }
    this.#timer = setTimeout(() => this.#poll(pauseMs), pauseMs).unref()
  }

  /** Begin to enlarge a disk if that is due. @returns its slack */
  #check(disk: Disk): number {
    const slackMs = Math.min(...disk.points.map(slackMsAt))
    if (slackMs > 0) return slackMs
    const key = this.#keyOf(disk.owner)
    const { retryAtMs = 0, failure = '' } = this.#attempts.get(key) ?? {}
    if (performance.now() < retryAtMs || !disk.points.some(needsSpace)) return 0
    this.#attempts.set(key, { retryAtMs: Infinity, failure })
    const users = this.#disksWith(key).flatMap(one => one.users)
    void this.#attempt({ ...disk, users }).then(attempt => this.#attempts.set(key, attempt))
    return 0
  }

  async #attempt(disk: Disk): Promise<Attempt> {
    const { owner } = disk
    const retry = (failure: string): Attempt => {
      const pauseMs = failure !== '' && this.#offline.has(owner) ? RETRY_MS.afterRestart : RETRY_MS.usual
      return { failure, retryAtMs: performance.now() + pauseMs }
    }
    try {
      const file = this.#fileOf(owner)
      if (deviceOf(file) === null || (await planGrowth(file)) === 0)
        return disk.points.some(needsSpace) ? retry('') : NO_PAUSE
      if (!formatOf(file).growsInUse()) await this.#takeOffline(disk, file)
      const step = withFileLock(file, async () => await this.#grow(owner))
      await brakeDuring(
        step,
        disk.points,
        disk.users.flatMap(vm => {
          const worker = this.#guests.get(vm.id)
          return worker === undefined ? [] : { vm, worker }
        }),
        message => this.#node.log('warn', message)
      )
      return NO_PAUSE
    } catch (error) {
      return retry(error instanceof DisksBusyError ? '' : (error as Error).message)
    } finally {
      this.#offline.delete(owner)
      this.#wake(disk)
    }
  }

  /** @throws unless the disk still belongs to this node */
  #fileOf(owner: Vm): string {
    if (!this.#disks.has(owner.id)) throw new DisksBusyError('it moves')
    expectNotKept(owner.name, this.#guests.get(owner.id)?.fact, 'grow', DisksBusyError)
    if (isVolume(owner)) return this.#node.volume(owner.volumeName).file
    const { path } = this.#node.storage(owner.storage)
    return this.#sharedDiskOf(owner) ?? join(path, owner.id, ROOT_FILE)
  }

  async #grow(owner: Vm): Promise<void> {
    const file = this.#fileOf(owner)
    const sizeMiB = await reserveGrowth(file)
    const failure = await growFileSystem(file, sizeMiB)
    if (failure !== '') throw new Error(failure)
    if (sizeMiB > 0) this.#node.log('info', `${owner.name}: its disk has grown to ${sizeMiB} MiB`)
  }

  async #takeOffline(disk: Disk, file: string): Promise<void> {
    const { owner, users } = disk
    const other = users.find(vm => !isServiceReplica(vm))
    if (other !== undefined) throw new Error(`on this node it cannot grow while ${other.name} runs`)
    this.#node.log(
      'warn',
      `${owner.name}: on this node its disk cannot grow while it is in use, so these restart: ` +
        users.map(({ name }) => name).join(', ')
    )
    this.#offline.add(owner)
    this.#wake(disk)
    const endMs = performance.now() + unmountLimitMs(users, this.#node.shutdownMs())
    while (deviceOf(file) !== null && performance.now() < endMs)
      await delay(POLL_MS, undefined, { signal: this.#signal })
  }

  #wake({ owner, users }: Disk): void {
    for (const { id } of [owner, ...users]) this.#guests.get(id)?.wake()
  }
}
