/**
 * A file system in a file, which limits what a container can write: ext4 on a loop device, or btrfs for a protected
 * volume. All sizes here are those that users see, without the headroom that btrfs has for snapshots.
 *
 * Each user mounts the file itself. `mount` gives them all the same device, which the kernel releases with the last
 * mount, so the kernel knows whether a file is in use, also after this process has crashed.
 *
 * Where root lacks CAP_SYS_RESOURCE, ext4 grows only while its containers are stopped.
 */

import {
  closeSync, existsSync, mkdirSync, openSync, readdirSync, readFileSync, realpathSync, rmdirSync, statfsSync, statSync
} from 'node:fs'
import { open, rename, rm, stat, truncate } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { findProgram, formatSize, type ProgramError, run, syncDirectory } from '@hivemind/system'
import { PARTIAL_SUFFIX } from '@hivemind/system/transfer'
import { protectedFileMiB, protectedSizeMiB, SIZE_MIN_MIB } from '../../shared/volume.ts'
import { MIB } from '../os/files.ts'
import { exists } from '../os/untrusted-paths.ts'
import {
  BTRFS_MOUNT,
  btrfsFill,
  formatBtrfs,
  isProtected,
  readBtrfs,
  runMounted,
  SUBVOLUME
} from './btrfs.ts'

const BLOCK_BYTES = 4_096
/**
 * A file system may be this much smaller than its file, because ext4 leaves out a last block group that is too small.
 */
const UNUSED_MIB_MAX = 8
/** As statfs(2) names the type. */
const BTRFS_SUPER_MAGIC = 0x9123_683E
const CAP_SYS_RESOURCE = 1n << 24n
/** What stays free on the disk of the node, which may be that of the agent. */
const SPARE_BYTES = 512 * MIB
const PACKAGES = { 'mkfs.ext4': 'e2fsprogs', resize2fs: 'e2fsprogs', losetup: 'mount', fallocate: 'util-linux' }
/** Discarding or zeroing blocks would give the reserved space back to the node. */
const MKFS = [
  '-q', '-F', '-T', 'default', '-b', `${BLOCK_BYTES}`, '-m', '0',
  '-E', 'nodiscard,lazy_itable_init=1,lazy_journal_init=1'
]
const MOUNT = 'loop,nodev,noinit_itable'

/** @returns why this node cannot have such file systems; null if it can */
export function fileSystemProblem (): string | null {
  if (process.getuid?.() !== 0) return 'volumes need an agent that runs as root'
  const missing = Object.entries(PACKAGES).find(([program]) => findProgram(program) === undefined)
  if (missing !== undefined) return `this node lacks ${missing[0]}: apt-get install ${missing[1]}`
  return existsSync('/dev/loop-control') ? null : 'this node has no loop devices: modprobe loop'
}

export interface Format { readonly sizeMiB: number, readonly isProtected?: boolean | undefined }

/**
 * Make and fill a file system. It gets the name `file`, and replaces an older one, only when it is complete.
 *
 * @param point - where it is mounted meanwhile
 * @param fill - writes its first content into what will be its root; or a directory that `mkfs.ext4` copies
 */
export async function makeFileSystem (
  file: string, format: Format, point: string, fill: string | ((root: string) => Promise<void>)
): Promise<void> {
  const [partial, sizeMiB] = [`${file}${PARTIAL_SUFFIX}`, Math.max(format.sizeMiB, SIZE_MIN_MIB)]
  await unmountAt(point)
  try {
    await reserveFor(file, (format.isProtected === true ? protectedFileMiB(sizeMiB) : sizeMiB) * MIB)
    if (typeof fill === 'string') await run('mkfs.ext4', [...MKFS, '-d', fill, partial]) // mkfs syncs the file.
    else {
      try {
        await fill(await (format.isProtected === true ? makeBtrfs(partial, point) : makeExt4(partial, point)))
        await run('sync', ['--file-system', point])
      } finally { await unmountAt(point) }
    }
  } catch (error) {
    await rm(partial, { force: true })
    throw error
  }
  await rename(partial, file)
  syncDirectory(dirname(file))
}

async function makeExt4 (file: string, point: string): Promise<string> {
  await run('mkfs.ext4', [...MKFS, file])
  await mountAt(file, point)
  return point
}

async function makeBtrfs (file: string, point: string): Promise<string> {
  await formatBtrfs(file, SUBVOLUME)
  await mountTopLevel(file, point)
  return join(point, SUBVOLUME)
}

/** Take the space for a file that is about to be made, under the name that it has until it is complete. */
export async function reserveFor (file: string, bytes: number): Promise<void> {
  const partial = `${file}${PARTIAL_SUFFIX}`
  await rm(partial, { force: true }) // A program that has outlived a crash may still write to it.
  await (await open(partial, 'w', 0o600)).close()
  await reserve(partial, bytes)
}

/** Take the space now, so that filling the file system later cannot fill the disk of the node. */
export async function reserve (file: string, bytes: number): Promise<void> {
  const { size, blocks } = await stat(file)
  const lacking = bytes - blocks * 512
  if (lacking <= 0 && size >= bytes) return
  const { bavail, bsize } = statfsSync(file)
  const free = Math.max(0, bavail * bsize - SPARE_BYTES)
  if (lacking > free)
    throw new Error(`it needs ${formatSize(lacking)} more in ${dirname(file)}, which has ${formatSize(free)} to spare`)
  await run('fallocate', ['--length', String(bytes), file]).catch(async (error: Error) => {
    if (!/not supported/i.test(error.message)) throw error
    if (size < bytes) await truncate(file, bytes)
  })
}

/**
 * Mount a file system, unless it is mounted there, and grow it to a size. Call this inside `withFileLock`.
 *
 * @returns why it cannot grow; empty if it can. That is no error, because its data must stay reachable
 */
export async function mountFileSystem (file: string, point: string, sizeMiB: number): Promise<string> {
  if (!exists('file', file)) throw new Error(`${file} is missing`)
  await reserve(file, (await stat(file)).size).catch(() => {}) // A move from release 0.1.2 leaves holes.
  const problem = growsInUse(file) ? '' : await growFileSystem(file, sizeMiB)
  if (!isMounted(point)) await mountAt(file, point)
  return growsInUse(file) ? await growFileSystem(file, sizeMiB) : problem
}

async function mount (type: string, options: string, file: string, point: string): Promise<void> {
  mkdirSync(point, { recursive: true, mode: 0o700 })
  await run('mount', ['-t', type, '-o', options, file, point])
}

export async function mountAt (file: string, point: string): Promise<void> {
  if (isProtected(file)) await mount('btrfs', `${BTRFS_MOUNT},subvol=${SUBVOLUME}`, file, point)
  else await mount('ext4', MOUNT, file, point)
}

/** Mount all subvolumes of a protected volume. Without `noatime`, reading a snapshot would copy its metadata. */
export async function mountTopLevel (file: string, point: string): Promise<void> {
  await mount('btrfs', `${BTRFS_MOUNT},subvol=/,noatime`, file, point)
}

/**
 * The beginning of a command line whose program has an ext4 mounted at `point`. The mount is in a private namespace,
 * and ends with the program, also if this process has crashed. Use it inside `withFileLock`.
 */
export const withOwnMount = (file: string, point: string): readonly string[] => [
  'unshare', '--mount', 'sh', '-c', `mount -t ext4 -o ${MOUNT},noatime "$1" "$2" && shift 2 && exec "$@"`,
  'sh', file, point
]

/** Check an ext4, which must not be mounted. @throws when its damage needs the decision of a person */
export async function repairFileSystem (file: string, signal?: AbortSignal): Promise<void> {
  // Exit code 1 means that e2fsck has corrected something, such as replaying the journal.
  await run('e2fsck', ['-f', '-p', file], { signal, detached: true }).catch((error: ProgramError) => {
    if (error.exitCode !== 1) throw error
  })
}

/**
 * Whether ext4 can grow while it is mounted, which its journal makes the safer way. That needs CAP_SYS_RESOURCE, which
 * root lacks in some sandboxes.
 */
export function canGrowMounted (): boolean {
  const [, effective = '0'] = /^CapEff:\s*(\w+)/m.exec(readFileSync('/proc/self/status', 'utf8')) ?? []
  return (BigInt(`0x${effective}`) & CAP_SYS_RESOURCE) !== 0n
}

/** btrfs grows only while it is mounted, and needs no capability for that. */
export const growsInUse = (file: string): boolean => isProtected(file) || canGrowMounted()

/** Call it inside `withFileLock`. A file system never shrinks. @returns why it cannot grow; empty if it can */
export async function growFileSystem (file: string, sizeMiB: number): Promise<string> {
  const isBtrfs = isProtected(file)
  if (await fileSystemMiB(file) + (isBtrfs ? 0 : UNUSED_MIB_MAX) >= sizeMiB) return ''
  const device = deviceOf(file)
  let held: number | undefined
  try {
    // While the device is open, it is not given to another file, even if the last container stops.
    if (device !== null) held = openSync(device, 'r')
    await reserve(file, fileMiBFor(file, sizeMiB) * MIB)
    if (growsInUse(file)) {
      if (device === null) return '' // It grows when it is mounted.
      await run('losetup', ['--set-capacity', device])
    } else {
      if (device !== null) {
        return 'on this node it only grows while no container uses it, so restart its containers, ' +
          'as with: hivemind app restart APP SERVICE'
      }
      await repairFileSystem(file)
    }
    await (isBtrfs ? growBtrfs(file) : run('resize2fs', [device ?? file], { detached: true }))
    return ''
  } catch (error) {
    return `it cannot grow: ${(error as Error).message}`
  } finally { if (held !== undefined) closeSync(held) }
}

/** This uses a private mount. A container's mount point would lead to the node's disk if the container stopped. */
async function growBtrfs (file: string): Promise<void> {
  await runMounted(file, 'btrfs filesystem resize max "$1"')
}

/** Removing the directory also ends the copies of the mount in other mount namespaces. */
export async function unmountAt (point: string): Promise<void> {
  if (!existsSync(point)) return
  while (isMounted(point)) await run('umount', [point])
  rmdirSync(point)
}

/** It ends with a newline, and is empty for a device without a file. */
function backingFileOf (device: string): string {
  try { return readFileSync(join('/sys/block', basename(device), 'loop/backing_file'), 'utf8') } catch { return '' }
}

/** The former path of a loop device's file, if that was deleted. */
export const deletedFileOf = (device: string): string | undefined =>
  /^(.*) \(deleted\)\n$/.exec(backingFileOf(device))?.[1]

/** The loop device of a file; null if nobody uses it. */
export function deviceOf (file: string): string | null {
  if (!existsSync(file)) return null
  const real = `${realpathSync(file)}\n`
  const found = readdirSync('/sys/block').find(name => backingFileOf(name) === real)
  return found === undefined ? null : `/dev/${found}`
}

export interface Mount { readonly device: string, readonly point: string, readonly isWritable: boolean }

/** Devices, and where they are mounted. */
export function mounts (): readonly Mount[] {
  return readFileSync('/proc/self/mounts', 'utf8').split('\n').map(line => {
    const [device = '', point = '', , options = ''] = line.split(' ')
    return {
      // After an error, newer kernels keep `rw` for ext4, and add an option.
      device, isWritable: !/(^|,)(ro|emergency_ro|shutdown)(,|$)/.test(options),
      point: point.replace(/\\(\d{3})/g, (_, code) => String.fromCharCode(Number.parseInt(code, 8)))
    }
  })
}

/** One of the places where a file is mounted. */
export function mountPointOf (file: string): string | undefined {
  const device = deviceOf(file)
  return mounts().find(one => one.device === device)?.point
}

function deviceAt (point: string): string | undefined {
  if (!existsSync(point)) return undefined
  const real = realpathSync(point)
  return mounts().find(one => one.point === real)?.device
}

const isMounted = (point: string): boolean => deviceAt(point) !== undefined

/** 0 while nothing is mounted there. */
export function freeBytesAt (point: string): number {
  if (!isMounted(point)) return 0
  const { bfree, bsize } = statfsSync(point)
  return bfree * bsize
}

/** The bytes written to the device that is mounted there, including those of its earlier users; 0 without a device. */
export function writtenBytesAt (point: string): number {
  const device = deviceAt(point)
  if (device === undefined) return 0
  // See Documentation/block/stat.rst of Linux.
  return Number(readFileSync(join('/sys/block', basename(device), 'stat'), 'utf8').trim().split(/ +/)[6]) * 512
}

/** `usedPercent` is that of its blocks or of its inodes, whichever is higher. */
export interface Fill { readonly sizeMiB: number, readonly usedPercent: number }

export const isBtrfsAt = (point: string): boolean => statfsSync(point).type === BTRFS_SUPER_MAGIC

/** How full the file system at a path is. */
export function fillAt (point: string): Fill {
  const { type, bavail, bfree, blocks, bsize, ffree, files } = statfsSync(point)
  // When btrfs has no space for metadata, it has free blocks and no available ones.
  if (type === BTRFS_SUPER_MAGIC)
    return btrfsFill({ totalBytes: blocks * bsize, usedBytes: (bavail === 0 ? blocks : blocks - bfree) * bsize })
  const usedPercent = Math.round(100 * Math.max(1 - bavail / blocks, 1 - ffree / files))
  return { sizeMiB: blocks * bsize / MIB, usedPercent }
}

/** How full the file system in a file is. It need not be mounted. */
export async function percentUsed (file: string): Promise<number> {
  const point = mountPointOf(file)
  if (point !== undefined) return fillAt(point).usedPercent
  const usage = readBtrfs(file)
  if (usage !== null) return btrfsFill(usage).usedPercent
  const { blocks, free, inodes, freeInodes } = await readSuperblock(file)
  return Math.round(100 * (1 - Math.min(free / Math.max(1, blocks), freeInodes / Math.max(1, inodes))))
}

/** The length that this file needs for a size, and the size that it has with a length. */
export const fileMiBFor = (file: string, sizeMiB: number): number =>
  isProtected(file) ? protectedFileMiB(sizeMiB) : sizeMiB
export const sizeMiBFor = (file: string, fileMiB: number): number =>
  isProtected(file) ? protectedSizeMiB(fileMiB) : fileMiB

/** The real size, which exceeds that of the definition once it has grown. */
export const sizeMiBOf = (file: string): number => sizeMiBFor(file, Math.ceil(statSync(file).size / MIB))

/** The size of the file system itself, which is less than `sizeMiBOf` while it waits to grow. */
export async function fileSystemMiB (file: string): Promise<number> {
  const usage = readBtrfs(file)
  return usage === null ? Math.ceil((await readSuperblock(file)).blocks * BLOCK_BYTES / MIB) : btrfsFill(usage).sizeMiB
}

type Superblock = Readonly<Record<'blocks' | 'free' | 'inodes' | 'freeInodes', number>>

/** See Documentation/filesystems/ext4/super.rst of Linux. It lags behind while the file is mounted. */
async function readSuperblock (file: string): Promise<Superblock> {
  const opened = await open(file)
  const { buffer } = await opened.read(Buffer.alloc(1_024), 0, 1_024, 1_024).finally(async () => await opened.close())
  const read = (low: number, high: number): number => buffer.readUInt32LE(low) + 2 ** 32 * buffer.readUInt32LE(high)
  return {
    blocks: read(0x4, 0x150), free: read(0xC, 0x158),
    inodes: buffer.readUInt32LE(0x0), freeInodes: buffer.readUInt32LE(0x10)
  }
}
