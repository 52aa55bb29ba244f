/**
 * Mounts the volumes of a container, and the file system that limits the size of its own changes. As under Docker, an
 * empty volume first gets the files that the image has at its path, with their owner and mode.
 */
import { chmodSync, chownSync, existsSync, readdirSync, renameSync, statSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { isMarked, REPLICA_DEFAULTS } from '@hivemind/contracts'
import { run } from '@hivemind/system'
import { sizeOf } from '../../../../shared/volume.ts'
import { DisksBusyError, type VolumeFile } from '../../../driver.ts'
import { withFileLock } from '../../../os/file-lock.ts'
import { exists, namesIn, ownDirectory, pathIn } from '../../../os/untrusted-paths.ts'
import type { Guest, GuestPlace } from '../../../own-driver.ts'
import { contentOf } from '../../../volumes/driver.ts'
import { growFileSystem, makeFileSystem, mountFileSystem, sizeMiBOf } from '../../../volumes/file-system.ts'
import { EXT4 } from '../../../volumes/formats/ext4.ts'
import { sizeToMount } from '../../../volumes/growth.ts'
import { forgetLastWrite } from '../../../volumes/last-write.ts'
import { unmountAt } from '../../../volumes/mounts.ts'
import { type BindMount, directoryInside, diskOf, mountsOf, rootOf } from '../paths.ts'
import { ensureFolder, folderOf, joinSharedDisk, sharedDiskOf, unmountDisk } from './shared-disks.ts'

type Place = Pick<GuestPlace, 'directory'>

/** How long a container waits for a volume, which may be made or arrive a moment later. */
const WAIT = { limitMs: 3_000, pollMs: 25 } as const

/** The file system with the changes of a container whose disk has a size. */
export const ROOT_FILE = 'root.ext4'

export const volumePointOf = (place: Place, name: string): string => join(mountsOf(place), `volume-${name}`)

/**
 * @param files - the root of the container, from which empty volumes are filled
 * @returns outer paths before inner ones
 */
export async function mountVolumes(guest: Guest, files: string): Promise<readonly BindMount[]> {
  const binds: BindMount[] = []
  for (const { name, path, readOnly } of guest.vm.volumes ?? []) {
    const point = await mountVolume(guest, name, async point => await seedVolume(point, files, path, guest.signal))
    binds.push({ source: contentOf(point), path, readOnly })
  }
  return binds.sort((one, other) => one.path.length - other.path.length)
}

/**
 * @param prepare - runs while no other container mounts the volume
 * @param neededMiB - a volume that may grow first gets this size
 * @returns where it is mounted
 */
export async function mountVolume(
  guest: Guest,
  name: string,
  prepare = async (_point: string): Promise<void> => {},
  neededMiB = 0
): Promise<string> {
  const point = volumePointOf(guest, name)
  const volume = await awaitVolume(guest, name)
  const { file, advice } = volume
  await withFileLock(file, async () => {
    // The volume may have begun to move while we waited for the lock.
    if (findVolume(guest, name).file !== file) throw new DisksBusyError(`it is waiting for the volume ${name}`)
    // A failure to grow is ignored here, because the volume's own status reports it.
    await mountFileSystem(file, point, Math.max(await sizeToMount(volume), volume.grows ? neededMiB : 0))
    forgetLastWrite(volume)
    if (!exists('directory', contentOf(point)))
      throw new Error(`the volume ${name} has lost its data directory${advice ? `; ${advice}` : ''}`)
    await prepare(point).catch(async (error: Error) => {
      if (!/no space left/i.test(error.message) || !(await enlargeSmall(volume))) throw error
      await prepare(point)
    })
  })
  return point
}

/** The files of an image are copied under the volume's lock, so it cannot grow meanwhile. @returns whether it grew */
const enlargeSmall = async ({ file, grows }: VolumeFile): Promise<boolean> =>
  grows === true &&
  sizeMiBOf(file) < REPLICA_DEFAULTS.volumeMiB &&
  (await growFileSystem(file, REPLICA_DEFAULTS.volumeMiB)) === ''

/** A guest may have named a volume before that existed, so its right to it is checked at each use. */
export function findVolume({ vm, volume }: Guest, name: string): VolumeFile {
  if (volume === undefined) throw new Error('this node has no volumes')
  const found = volume(name)
  if (found.isAdminOnly === true && vm.replica === undefined && !isMarked(vm))
    throw new Error(`the volume ${name} is admin-only, and no admin has given it to ${vm.name}`)
  return found
}

async function awaitVolume(guest: Guest, name: string): Promise<VolumeFile> {
  const endMs = performance.now() + WAIT.limitMs
  for (;;) {
    try {
      return findVolume(guest, name)
    } catch (error) {
      if (!(error instanceof DisksBusyError) || performance.now() > endMs) throw error
    }
    await delay(WAIT.pollMs, undefined, { signal: guest.signal })
  }
}

/**
 * The directory with what a container has changed. If its disk has a size, that is a folder on a shared disk, or a file
 * system of its own, into which earlier changes are moved.
 */
export async function mountChanges(guest: Guest): Promise<string> {
  const disk = diskOf(guest)
  const own = join(guest.disks, ROOT_FILE)
  const point = rootOf(guest)
  ownDirectory(guest.disks, basename(disk))
  const sizeMiB = sizeOf(guest.vm)
  if (sizeMiB === 0 && !existsSync(own)) return disk
  const unlimited = readdirSync(disk, { withFileTypes: true })
    .filter(entry => entry.isDirectory())
    .map(({ name }) => join(disk, name))
  const file = existsSync(own)
    ? own
    : await provideDisk(guest, own, unlimited).catch((cause: Error) => {
        throw new Error(`cannot limit its disk to ${sizeMiB} MiB: ${cause.message}`, { cause })
      })
  for (const path of unlimited) await rm(path, { recursive: true })
  const problem = await withFileLock(
    file,
    async () => await mountFileSystem(file, point, await sizeToMount({ file, sizeMiB, grows: guest.vm.grows }))
  )
  if (problem !== '') guest.log('warn', `the disk of ${guest.vm.name}: ${problem}`)
  return file === own ? point : ensureFolder(guest)
}

/**
 * @param unlimited - the directories that the container has so far. With a full copy of its image, it shares no disk
 * @returns the file of its disk
 */
async function provideDisk(guest: Guest, own: string, unlimited: readonly string[]): Promise<string> {
  const point = rootOf(guest)
  const group = guest.vm.replica?.diskGroup
  const isNew = unlimited.every(path => basename(path) === 'work' || readdirSync(path).length === 0)
  if (isNew && group !== undefined) return await joinSharedDisk(guest, group)
  const copy = async (): Promise<void> => {
    await run('cp', ['--archive', '--', ...unlimited, point], { signal: guest.signal })
  }
  // A disk cannot grow while it is made, and a small one would not hold the copy of an image.
  const sizeMiB = Math.max(sizeOf(guest.vm), !isNew && guest.vm.grows === true ? REPLICA_DEFAULTS.diskMiB : 0)
  // mkfs can copy the empty directories of a new container without a mount. Files need cp, to keep all attributes.
  await makeFileSystem(own, { sizeMiB, format: EXT4 }, point, isNew ? diskOf(guest) : copy)
  return own
}

/** What `mountChanges` has returned for a container that runs. */
export function changesOf(place: GuestPlace): string {
  if (sharedDiskOf(place) !== null) return folderOf(place)
  return existsSync(rootOf(place)) ? rootOf(place) : diskOf(place)
}

export const hasMounts = (place: Place): boolean =>
  existsSync(mountsOf(place)) && readdirSync(mountsOf(place)).length > 0

/** Call this after the container's overlay was unmounted. */
export async function releaseMounts(place: Place): Promise<void> {
  if (!hasMounts(place)) return
  const shared = sharedDiskOf(place)
  for (const point of readdirSync(mountsOf(place)).map(name => join(mountsOf(place), name)))
    await (shared !== null && point === rootOf(place) ? unmountDisk(place, shared) : unmountAt(point))
}

/**
 * Fill an empty volume from the image. Another container may use the volume, and could redirect a copy out of it with
 * links. So the files are copied to a directory that no container sees, and then renamed.
 *
 * @param point - where the volume is mounted
 * @param root - the root directory of a stopped container
 */
export async function seedVolume(point: string, root: string, path: string, signal: AbortSignal): Promise<void> {
  const content = contentOf(point)
  const seed = join(point, 'seed')
  const partial = join(point, 'seed.new')
  if (!exists('directory', seed)) {
    const source = directoryInside(root, path)
    // A mount at the root will be refused, and must leave the volume empty.
    if (source === null || source === root || readdirSync(content).length > 0) return
    try {
      await rm(partial, { recursive: true, force: true })
      await run('cp', ['--archive', '--', source, partial], { signal })
      await run('sync', ['--file-system', point])
      renameSync(partial, seed)
    } finally {
      await rm(partial, { recursive: true, force: true })
    }
  }
  const present = new Set(namesIn(content))
  for (const name of namesIn(seed)) if (!present.has(name)) renameSync(pathIn(seed, name), pathIn(content, name))
  const { uid, gid, mode } = statSync(seed)
  chownSync(content, uid, gid)
  chmodSync(content, mode)
  await rm(seed, { recursive: true })
}
