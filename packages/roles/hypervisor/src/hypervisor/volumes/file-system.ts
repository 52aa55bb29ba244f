/**
 * A file system in a file, which limits what a container can write: ext4 on a loop device, or btrfs for a protected
 * volume. All sizes here are those that users see, without the headroom that btrfs has for snapshots.
 *
 * Each user mounts the file itself. `mount` gives them all the same device, which the kernel releases with the last
 * mount, so the kernel knows whether a file is in use, also after this process has crashed.
 */

import { closeSync, existsSync, openSync, realpathSync, statfsSync, statSync } from 'node:fs'
import { open, rename, rm, stat, truncate } from 'node:fs/promises'
import { dirname } from 'node:path'
import { NODE_SPARE_MIB } from '@hivemind/contracts'
import { findProgram, formatSize, run, syncDirectory } from '@hivemind/system'
import { PARTIAL_SUFFIX } from '@hivemind/system/transfer'
import { SIZE_MIN_MIB } from '../../shared/volume.ts'
import { withFileLock } from '../os/file-lock.ts'
import { MIB } from '../os/files.ts'
import { spaceAdvice } from '../os/storages.ts'
import { exists } from '../os/untrusted-paths.ts'
import { makeExt4 } from './formats/ext4.ts'
import type { Fill, Format } from './formats/format.ts'
import { formatOf, formatOfMount } from './formats/recognize.ts'
import { backingFileOf, configureDevice, deviceOf, isMounted, mountPointOf, mounts, unmountAt } from './mounts.ts'

const PACKAGES = { 'mkfs.ext4': 'e2fsprogs', resize2fs: 'e2fsprogs', losetup: 'mount', fallocate: 'util-linux' }

/** @returns why this node cannot have such file systems; null if it can */
export function fileSystemProblem(): string | null {
  if (process.getuid?.() !== 0) return 'volumes need an agent that runs as root'
  const missing = Object.entries(PACKAGES).find(([program]) => findProgram(program) === undefined)
  if (missing !== undefined) return `this node lacks ${missing[0]}: apt-get install ${missing[1]}`
  return existsSync('/dev/loop-control') ? null : 'this node has no loop devices: modprobe loop'
}

export interface NewFileSystem {
  readonly sizeMiB: number
  readonly format: Format
}

/**
 * Make and fill a file system. It gets the name `file`, and replaces an older one, only when it is complete.
 *
 * @param point - where it is mounted meanwhile
 * @param fill - writes its first content into what will be its root; or, only for ext4, a directory to copy, or
 * nothing
 */
export async function makeFileSystem(
  file: string,
  { sizeMiB, format }: NewFileSystem,
  point: string,
  fill?: string | ((root: string) => Promise<void>)
): Promise<void> {
  const partial = `${file}${PARTIAL_SUFFIX}`
  await unmountAt(point)
  try {
    await reserveFor(file, format.fileMiBFor(Math.max(sizeMiB, SIZE_MIN_MIB)) * MIB)
    if (typeof fill !== 'function') await makeExt4(partial, fill)
    else {
      try {
        await fill(await format.make(partial, point))
        await run('sync', ['--file-system', point])
      } finally {
        await unmountAt(point)
      }
    }
  } catch (error) {
    await rm(partial, { force: true })
    throw error
  }
  await rename(partial, file)
  syncDirectory(dirname(file))
}

/** Take the space for a file that is about to be made, under the name that it has until it is complete. */
export async function reserveFor(file: string, bytes: number): Promise<void> {
  const partial = `${file}${PARTIAL_SUFFIX}`
  await rm(partial, { force: true }) // A program that has outlived a crash may still write to it.
  await (await open(partial, 'w', 0o600)).close()
  await reserve(partial, bytes)
}

/** Take the space now, so that filling the file system later cannot fill the disk of the node. */
export async function reserve(file: string, bytes: number): Promise<void> {
  const { size, blocks } = await stat(file)
  const lacking = bytes - blocks * 512
  if (lacking <= 0 && size >= bytes) return
  const { bavail, bsize } = statfsSync(file)
  const spare = bavail * bsize - NODE_SPARE_MIB * MIB
  if (lacking > Math.max(0, spare)) {
    throw new Error(
      `it needs ${formatSize(lacking)} more in ${dirname(file)}, which has ${formatSize(Math.max(0, spare))} to ` +
        `spare; ${spaceAdvice((lacking - spare) / MIB)}`
    )
  }
  await run('fallocate', ['--length', String(bytes), file]).catch(async (error: Error) => {
    if (!/not supported/i.test(error.message)) throw error
    if (size < bytes) await truncate(file, bytes)
  })
}

/**
 * Configure the devices of the file systems below a directory, and take back the space that they have lost to `fstrim`.
 * They may have been mounted by release 0.1.3, or just before a crash.
 */
export async function keepReservations(directory: string): Promise<void> {
  if (!existsSync(directory)) return
  const below = `${realpathSync(directory)}/`
  const own = mounts().filter(({ device, point }) => device.startsWith('/dev/loop') && point.startsWith(below))
  await Promise.all(
    [...new Set(own.map(({ device }) => device))].map(async device => {
      const file = backingFileOf(device).trimEnd()
      await configureDevice(device)
      await withFileLock(file, async () => await reserve(file, (await stat(file)).size))
    })
  )
}

/**
 * Mount a file system, unless it is mounted there, and grow it to a size. Call this inside `withFileLock`.
 *
 * @returns why it cannot grow; empty if it can. That is no error, because its data must stay reachable
 */
export async function mountFileSystem(file: string, point: string, sizeMiB: number): Promise<string> {
  if (!exists('file', file)) throw new Error(`${file} is missing`)
  await reserve(file, (await stat(file)).size).catch(() => {}) // A move from release 0.1.2 leaves holes.
  const format = formatOf(file)
  const problem = format.growsInUse() ? '' : await growFileSystem(file, sizeMiB)
  if (!isMounted(point)) await mountAt(file, point)
  return format.growsInUse() ? await growFileSystem(file, sizeMiB) : problem
}

export async function mountAt(file: string, point: string): Promise<void> {
  await formatOf(file).mount(file, point)
}

/** Call it inside `withFileLock`. A file system never shrinks. @returns why it cannot grow; empty if it can */
export async function growFileSystem(file: string, sizeMiB: number): Promise<string> {
  const format = formatOf(file)
  if ((await fileSystemMiB(file)) + format.unusedMiBMax >= sizeMiB) return ''
  const device = deviceOf(file)
  let held: number | undefined
  try {
    // While the device is open, it is not given to another file, even if the last container stops.
    if (device !== null) held = openSync(device, 'r')
    await reserve(file, format.fileMiBFor(sizeMiB) * MIB)
    if (format.growsInUse()) {
      if (device === null) return '' // It grows when it is mounted.
      await run('losetup', ['--set-capacity', device])
    } else if (device !== null) {
      return (
        'on this node it can grow only while unused, so restart its containers, for ' +
        'example: hivemind app restart APP SERVICE'
      )
    }
    await format.grow(file, device)
    // ext4 zeroes its new inode tables, which makes holes unless the device refuses discards. Each mount tries again.
    await reserve(file, (await stat(file)).size).catch(() => {})
    return ''
  } catch (error) {
    return `it cannot grow: ${(error as Error).message}`
  } finally {
    if (held !== undefined) closeSync(held)
  }
}

/** How full the file system at a path is, with the writes that still wait in memory. */
export function fillAt(point: string): Fill {
  const stats = statfsSync(point)
  const format = formatOfMount(stats)
  return { ...format.measureMount(stats, format.unwrittenBytes?.(point)), growsInUse: format.growsInUse() }
}

/** Most writes of a database replace its blocks, so a report that counted them would call its volume full too early. */
function storedFillAt(point: string): Fill {
  const stats = statfsSync(point)
  return formatOfMount(stats).measureMount(stats)
}

/** How full the file system in a file is. It need not be mounted. */
export async function measureFill(file: string, measure = storedFillAt): Promise<Fill> {
  const point = mountPointOf(file)
  return point === undefined ? await formatOf(file).measureFile(file) : measure(point)
}

/** The real size, which exceeds that of the definition once it has grown. */
export function sizeMiBOf(file: string): number {
  const fileMiB = Math.ceil(statSync(file).size / MIB)
  return formatOf(file).sizeMiBFor(fileMiB)
}

/** The size of the file system itself, which is less than `sizeMiBOf` while it waits to grow. */
export const fileSystemMiB = async (file: string): Promise<number> => (await formatOf(file).measureFile(file)).sizeMiB
