/** Finds and pauses the containers that use a volume. */
import { isContainer, readVm, type Vm, type Volume, withDefinition } from '../../shared/vm.ts'
import { filterRunning } from '../drivers/container/driver.ts'
import { type PausedWork, whilePaused } from '../drivers/container/pause.ts'
import type { View } from '../view.ts'
import type { GuestWorker } from './guest-worker.ts'

/** The longest pause. Snapshots take a fraction of a second, and if the disk hangs, the service matters more. */
export const PAUSE_SECONDS = 10

export interface VolumeUser {
  readonly vm: Vm
  readonly worker: GuestWorker
}

/** Pauses the containers that use the volumes of these names, for at most that time. */
export type PauseUsers = (names: readonly string[], seconds: number, work: PausedWork) => Promise<void>

/** The containers that are defined with one of these volumes, or still run with it. */
export function usersOf(
  names: readonly string[],
  { here }: Pick<View, 'here'>,
  workerOf: (id: string) => GuestWorker | undefined
): readonly VolumeUser[] {
  return [...here.values()].flatMap(row => {
    const vm = readVm(row)
    const worker = workerOf(row.id)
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
export async function withWorkersIdle<Result>(
  users: readonly VolumeUser[],
  work: () => Promise<Result>
): Promise<Result> {
  const [first, ...rest] = users.toSorted((one, other) => (one.vm.id < other.vm.id ? -1 : 1))
  if (first === undefined) return await work()
  return await first.worker.exclusively(async () => await withWorkersIdle(rest, work))
}

/** Pausing the containers makes several snapshots consistent. Freezing cannot: btrfs takes no snapshot while frozen. */
export async function pauseUsers(users: readonly VolumeUser[], seconds: number, work: PausedWork): Promise<void> {
  await withWorkersIdle(users, async () => {
    // `placeOf` would recreate the directories of a guest that has been removed meanwhile.
    const places = users.filter(({ worker }) => worker.fact !== null).map(({ vm, worker }) => worker.placeOf(vm))
    await whilePaused(await filterRunning(places), work, seconds)
  })
}

/** Take consistent snapshots of these volumes with `take`. A single snapshot is atomic, and needs no pause. */
export async function snapshotTogether(
  volumes: ReadonlyArray<Pick<Volume, 'volumeName'>>,
  pause: PauseUsers,
  take: PausedWork
): Promise<void> {
  await pause(volumes.length > 1 ? volumes.map(({ volumeName }) => volumeName) : [], PAUSE_SECONDS, take)
}
