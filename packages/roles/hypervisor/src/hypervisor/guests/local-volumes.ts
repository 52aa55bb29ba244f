/**
 * Connects the volumes of this node with its containers: finds the volume that a container may mount, and finds and
 * pauses the containers that use a volume.
 */
import type { ResourceRow } from '@hivemind/role'
import { restoreAdvice } from '../../shared/advice.ts'
import {
  hasNode, isContainer, isMoving, isVolume, readVm, type Vm, type Volume, withDefinition
} from '../../shared/vm.ts'
import { resourceNameOf, sizeOf } from '../../shared/volume.ts'
import { DisksBusyError, type VolumeFile } from '../driver.ts'
import { filterRunning } from '../drivers/container/driver.ts'
import { type PausedWork, whilePaused } from '../drivers/container/pause.ts'
import type { View } from '../view.ts'
import { volumeFile } from '../volumes/driver.ts'
import type { GuestWorker } from './guest-worker.ts'
import type { Guests } from './guests.ts'
import type { NodeServices } from './services.ts'

/**
 * @param rows - all guests in the log
 * @throws unless the volume is complete on this node, and stays there
 */
export function expectLocalVolume (
  name: string, rows: Iterable<ResourceRow>, guests: Pick<Guests, 'get'> | null,
  node: Pick<NodeServices, 'self' | 'isCurrent'>
): VolumeFile {
  const row = [...rows].find(one => one.name === resourceNameOf(name))
  const vm = row === undefined ? 'missing' : readVm(row)
  if (typeof vm === 'string' || !isVolume(vm))
    throw new Error(`there is no volume "${name}"; hivemind volume list shows all`)
  const worker = guests?.get(vm.id)
  const { state, install, origin, received } = worker?.fact ?? {}
  const isOrdered = vm.parent === node.self && !isMoving(vm) && vm.installed && node.isCurrent(vm)
  // A standby reports `received` until it has become a volume.
  const isComplete = state === 'stopped' && install === vm.install && origin === vm.moved && received === undefined
  if (worker !== undefined && isOrdered && isComplete) {
    const place = worker.placeOf(vm)
    return {
      file: volumeFile(place), directory: place.directory, sizeMiB: sizeOf(vm), grows: vm.grows,
      ...vm.copy === undefined && { advice: restoreAdvice(vm) }
    }
  }
  const failure = worker?.report.failure ?? ''
  throw new DisksBusyError(`it waits for the volume ${name}${failure && `: ${failure}`}`)
}

/** Whether this node has a guest's volumes, or has found space for them. A volume without a disk needs none. */
export function areVolumesPrepared (
  { volumes = [] }: Vm, rows: Iterable<ResourceRow>, guests: Pick<Guests, 'get'> | null, self: string
): boolean {
  if (volumes.length === 0) return true
  const names = new Set(volumes.map(({ name }) => resourceNameOf(name)))
  return [...rows].filter(({ name }) => names.has(name)).map(readVm).every(vm => {
    if (typeof vm === 'string' || !vm.installed || !hasNode(vm) || vm.parent === self) return true
    const { move, fact } = guests?.get(vm.id) ?? {}
    // A volume that was copied before this role began is not prepared again.
    return vm.moveTo === self && move?.move === vm.move && (move.prepared === true || Boolean(fact?.exchanged))
  })
}

/** The longest pause. Snapshots take a fraction of a second, and if the disk hangs, the service matters more. */
const PAUSE_SECONDS = 10

export interface VolumeUser { readonly vm: Vm, readonly worker: GuestWorker }

/** Pauses the containers that use the volumes of these names, for at most that time. */
export type PauseUsers = (names: readonly string[], seconds: number, work: PausedWork) => Promise<void>

/** The containers that are defined with one of these volumes, or still run with it. */
export function usersOf (
  names: readonly string[], { here }: Pick<View, 'here'>, workerOf: (id: string) => GuestWorker | undefined
): readonly VolumeUser[] {
  return [...here.values()].flatMap(row => {
    const [vm, worker] = [readVm(row), workerOf(row.id)]
    if (typeof vm === 'string' || worker === undefined || !isContainer(vm)) return []
    // A replica keeps its volumes for life, so its record, which may be unreadable, is not needed.
    const started = vm.replica !== undefined && !worker.isRecordReadable ? vm : withDefinition(vm, worker.startedWith)
    const mounts = [vm, started].flatMap(({ volumes = [] }) => volumes)
    return mounts.some(({ name }) => names.includes(name)) ? [{ vm, worker }] : []
  })
}

/**
 * Run the work while none of these guests performs a step. The workers are taken in the order of their ids, so that two
 * callers cannot deadlock. Never call this inside `withFileLock`, because a step may be waiting for that lock.
 */
export async function withWorkersIdle<Result> (
  users: readonly VolumeUser[], work: () => Promise<Result>
): Promise<Result> {
  const [first, ...rest] = users.toSorted((one, other) => one.vm.id < other.vm.id ? -1 : 1)
  if (first === undefined) return await work()
  return await first.worker.exclusively(async () => await withWorkersIdle(rest, work))
}

/** Pausing the containers makes several snapshots consistent. Freezing cannot: btrfs takes no snapshot while frozen. */
export async function pauseUsers (users: readonly VolumeUser[], seconds: number, work: PausedWork): Promise<void> {
  await withWorkersIdle(users, async () => {
    // `placeOf` would recreate the directories of a guest that has been removed meanwhile.
    const places = users.filter(({ worker }) => worker.fact !== null).map(({ vm, worker }) => worker.placeOf(vm))
    await whilePaused(await filterRunning(places), work, seconds)
  })
}

/** Take consistent snapshots of these volumes with `take`. A single snapshot is atomic, and needs no pause. */
export async function snapshotTogether (
  volumes: ReadonlyArray<Pick<Volume, 'volumeName'>>, pause: PauseUsers, take: PausedWork
): Promise<void> {
  await pause(volumes.length > 1 ? volumes.map(({ volumeName }) => volumeName) : [], PAUSE_SECONDS, take)
}
