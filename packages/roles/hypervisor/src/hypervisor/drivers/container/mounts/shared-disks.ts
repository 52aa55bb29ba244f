/**
 * Shared disks: reserved file systems in which the replicas of one `diskGroup` have a folder each for their changes.
 *
 * ext4 never shrinks, so a disk that has grown or is filling up takes no more replicas, and each disk is deleted with
 * its last replica. A fix therefore starts on another disk than the replica that has written without end.
 *
 * The only record is a link from each replica's directory to its disk. The link is made before the disk and the folder,
 * and removed after them, so a crash leaves nothing without an owner. Links are local to the node, so two nodes never
 * mount one disk, even in a shared storage. A storage may get another path, so a disk is known by its name, and each
 * start corrects the link.
 */
import { hash, randomUUID } from 'node:crypto'
import { chmodSync, existsSync, lstatSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { renameDurably, syncFile } from '@hivemind/system'
import { PARTIAL_SUFFIX } from '@hivemind/system/transfer'
import { SHARED_DISK_REPLICAS_MAX, sizeOf } from '../../../../shared/volume.ts'
import type { Process } from '../../../driver.ts'
import { withFileLock } from '../../../os/file-lock.ts'
import { MIB, removeTree } from '../../../os/files.ts'
import { exists, ownDirectory } from '../../../os/untrusted-paths.ts'
import type { GuestPlace } from '../../../own-driver.ts'
import { fillAt, makeFileSystem, mountAt } from '../../../volumes/file-system.ts'
import { EXT4 } from '../../../volumes/formats/ext4.ts'
import { deviceOf, mounts, unmountAt } from '../../../volumes/mounts.ts'
import { linkAt, rootOf } from '../paths.ts'

type Place = Pick<GuestPlace, 'directory'>

/** From this usage on, a disk takes no more replicas. */
const CLOSED_PERCENT = 25
/** How long a disk is reported as closed, so that facts do not change with each file that comes and goes. */
const CLOSED_MS = 30_000
/** The directory of these disks in a storage. */
const DIRECTORY = 'shared-disks'

const linkOf = ({ directory }: Place): string => join(directory, 'shared-disk')

/** The file of a replica's shared disk; null if it has none. */
export const sharedDiskOf = (place: Place): string | null => linkAt(linkOf(place))

/** The replica's folder, while its shared disk is mounted. */
export const folderOf = (place: Place): string => join(rootOf(place), basename(place.directory))

/** The files of a group differ only after this prefix. Its lock is held while a replica joins or leaves. */
const prefixOf = (file: string): string => file.slice(0, file.lastIndexOf('_'))

/** Like `sharedDiskOf`, but at the path that the storage has now. */
function locateDisk(place: Pick<GuestPlace, 'directory' | 'disks'>): string | null {
  const linked = sharedDiskOf(place)
  return linked === null ? null : join(dirname(place.disks), DIRECTORY, basename(linked))
}

/** The disk of each replica of this node that shares one. Those of other storages do not exist at these paths. */
const linkedDisks = ({ directory, disks }: GuestPlace): readonly string[] =>
  readdirSync(dirname(directory)).flatMap(id => locateDisk({ directory: join(dirname(directory), id), disks }) ?? [])

function linkDisk(place: Place, file: string): void {
  if (sharedDiskOf(place) === file) return
  const next = `${linkOf(place)}.new`
  rmSync(next, { force: true })
  symlinkSync(file, next)
  renameDurably(next, linkOf(place))
}

/** Give a replica a disk, unless it has one. It must have no mounts, and may have that disk mounted afterwards. */
export async function joinSharedDisk(place: GuestPlace, group: string): Promise<string> {
  const prefix = join(ownDirectory(dirname(place.disks), DIRECTORY), hash('sha256', group).slice(0, 32))
  const present = locateDisk(place)
  if (present !== null && exists('file', present)) {
    linkDisk(place, present)
    return present
  }
  await leaveSharedDisk(place)
  return await withFileLock(prefix, async () => {
    const open = await mountOpenDisk(place, prefix)
    const file = open ?? `${prefix}_${randomUUID()}.ext4`
    linkDisk(place, file)
    if (open === null) await makeFileSystem(file, { sizeMiB: sizeOf(place.vm), format: EXT4 }, rootOf(place))
    return file
  })
}

/** @returns a disk of the group that takes another replica; null if there is none */
async function mountOpenDisk(place: GuestPlace, prefix: string): Promise<string | null> {
  const disks = Map.groupBy(
    linkedDisks(place).filter(file => prefixOf(file) === prefix),
    file => file
  )
  for (const [file, { length: replicas }] of disks) {
    if (replicas >= SHARED_DISK_REPLICAS_MAX) continue
    if (await takesReplica(place, file).catch(() => false)) return file
    await unmountDisk(place, file)
  }
  return null
}

/** @throws for a damaged disk, which the replicas that try to run on it report */
async function takesReplica(place: GuestPlace, file: string): Promise<boolean> {
  if (!hasFirstSize(place, file)) return false
  // A replica that is installed afresh must not meet files that `removeFolder` has left.
  return (await mountWritable(place, file)) && !existsSync(folderOf(place)) && isMostlyEmpty(place)
}

const hasFirstSize = ({ vm }: GuestPlace, file: string): boolean =>
  lstatSync(file, { throwIfNoEntry: false })?.size === sizeOf(vm) * MIB

const isMostlyEmpty = (place: Place): boolean => fillAt(rootOf(place)).usedPercent < CLOSED_PERCENT

const recentlyClosed = new Set<string>()

/** What `placement` needs to count the free places on a replica's disk. Only a mounted disk can be measured. */
export function sharedDiskStatus(place: GuestPlace, isMounted: boolean): Pick<Process, 'sharedDisk'> {
  const file = place.vm.replica?.diskGroup === undefined ? null : locateDisk(place)
  if (file === null) return {}
  const id = basename(file.slice(prefixOf(file).length + 1), '.ext4')
  const mayBeOpen = isMounted && !recentlyClosed.has(id) && existsSync(rootOf(place))
  const isOpen = mayBeOpen && hasFirstSize(place, file) && isMostlyEmpty(place)
  if (mayBeOpen && !isOpen) {
    recentlyClosed.add(id)
    setTimeout(() => recentlyClosed.delete(id), CLOSED_MS).unref()
  }
  return { sharedDisk: { id, isOpen } }
}

/** @returns false if the disk is missing or has become read-only */
async function mountWritable(place: Place, file: string): Promise<boolean> {
  if (!exists('directory', dirname(file)) || !exists('file', file)) return false
  await withFileLock(file, async () => await mountAt(file, rootOf(place)))
  const device = deviceOf(file)
  return mounts().some(one => one.device === device && one.isWritable)
}

/** The last unmount releases the loop device, which a neighbour's `mount` must not be about to reuse. */
export const unmountDisk = async (place: Place, file: string): Promise<void> =>
  await withFileLock(file, async () => await unmountAt(rootOf(place)))

/** Make the replica's folder on its mounted disk, unless it exists. */
export function ensureFolder(place: Place): string {
  const upper = ownDirectory(rootOf(place), basename(place.directory), 'upper')
  // This is the mode of the container's root directory, which must not depend on the agent's umask. Once the
  // overlay has been mounted, the container may have chosen another mode.
  if (!existsSync(join(folderOf(place), 'work'))) chmodSync(upper, 0o755)
  return folderOf(place)
}

/** Delete a replica's folder, and the disk if no other replica has it. The replica must have no mounts. */
export async function leaveSharedDisk(place: GuestPlace): Promise<void> {
  const file = locateDisk(place)
  if (file === null) return
  await removeFolder(place, file)
  await withFileLock(prefixOf(file), async () => {
    const isLast = linkedDisks(place).filter(other => other === file).length === 1
    if (isLast && exists('directory', dirname(file))) await withFileLock(file, async () => await removeDisk(file))
    rmSync(linkOf(place))
  })
}

async function removeFolder(place: Place, file: string): Promise<void> {
  try {
    if (await mountWritable(place, file)) {
      await removeTree(folderOf(place))
      await syncFile(rootOf(place))
    }
  } catch {
    /* Damaged or immutable files must not keep a replica from being replaced. They go with the disk. */
  }
  await unmountDisk(place, file)
}

async function removeDisk(file: string): Promise<void> {
  for (const path of [file, `${file}${PARTIAL_SUFFIX}`]) await rm(path, { force: true })
  await syncFile(dirname(file))
}
