/** The containers of this node that use some volumes, and how to keep them from changing these for a moment. */
import { isContainer, readVm, type Vm, type Volume, withDefinition } from '../../shared/vm.ts'
import { type PausedWork, whilePaused } from '../archives/pause.ts'
import { container } from '../drivers/container/driver.ts'
import type { GuestPlace } from '../drivers/driver.ts'
import type { GuestWorker } from '../guests/guest-worker.ts'
import type { View } from '../view.ts'

/** Snapshots take a fraction of a second. On a disk that hangs, the service matters more than they do. */
const PAUSE_SECONDS = 10

export interface VolumeUser { readonly vm: Vm, readonly worker: GuestWorker }

/** Pauses the containers that use the volumes of these names, for at most that time. */
export type PauseUsers = (names: readonly string[], seconds: number, work: PausedWork) => Promise<void>

/** Those that have one of these volumes, or still run with it. */
export function usersOf (
  names: readonly string[], { here }: Pick<View, 'here'>, workerOf: (id: string) => GuestWorker | undefined
): readonly VolumeUser[] {
  return [...here.values()].flatMap(row => {
    const [vm, worker] = [readVm(row), workerOf(row.id)]
    if (typeof vm === 'string' || worker === undefined || !isContainer(vm)) return []
    const mounts = [vm, withDefinition(vm, worker.startedWith)].flatMap(({ volumes = [] }) => volumes)
    return mounts.some(({ name }) => names.includes(name)) ? [{ vm, worker }] : []
  })
}

/**
 * No step of these guests runs at the same time as the work. They are always taken in the same order, so that two
 * callers get on. Never call it `inTurn`, for which such a step may wait.
 */
export async function holding<Result> (users: readonly VolumeUser[], work: () => Promise<Result>): Promise<Result> {
  const [first, ...rest] = users.toSorted((one, other) => one.vm.id < other.vm.id ? -1 : 1)
  return first === undefined ? await work() : await first.worker.exclusively(async () => await holding(rest, work))
}

export async function runningOf (places: readonly GuestPlace[]): Promise<readonly GuestPlace[]> {
  const running: GuestPlace[] = []
  for (const place of places) if ((await container.status(place)).process === 'running') running.push(place)
  return running
}

/** btrfs takes no snapshot of a frozen file system, so this is what gives several snapshots the same moment. */
export async function pauseUsers (users: readonly VolumeUser[], seconds: number, work: PausedWork): Promise<void> {
  await holding(users, async () => {
    // One that has gone meanwhile must not get its directories again.
    const places = users.filter(({ worker }) => worker.fact !== null).map(({ vm, worker }) => worker.placeOf(vm))
    await whilePaused(await runningOf(places), work, seconds)
  })
}

/** @param take - takes the snapshots of these volumes. A single snapshot is one moment by itself, and needs no pause */
export async function atOneMoment (
  volumes: ReadonlyArray<Pick<Volume, 'volumeName'>>, pause: PauseUsers, take: PausedWork
): Promise<void> {
  await pause(volumes.length > 1 ? volumes.map(({ volumeName }) => volumeName) : [], PAUSE_SECONDS, take)
}
