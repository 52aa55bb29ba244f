/**
 * When a file system with `grows` gets more space, and how much. Each step is reserved on the node's disk first, so a
 * write never fails below the file system, where it would damage data.
 */

import { statfsSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { GROWTH_MARGINS } from '@hivemind/contracts'
import { formatSize } from '@hivemind/system'
import type { VolumeFile } from '../driver.ts'
import { withFileLock } from '../os/file-lock.ts'
import { MIB } from '../os/files.ts'
import { floorMiB, spaceAdvice } from '../os/storages.ts'
import { exists } from '../os/untrusted-paths.ts'
import { fileSystemMiB, fillAt, measureFill, reserve } from './file-system.ts'
import { BLOCK_GROUP_MIB } from './formats/ext4.ts'
import type { Fill } from './formats/format.ts'
import { formatOf } from './formats/recognize.ts'
import { deviceOf } from './mounts.ts'

/**
 * From this usage on, a file system that cannot grow is a problem, and one that cannot grow in use is worth a restart.
 */
export const URGENT_PERCENT = 80

/** The smallest step is one block group, with which ext4 also gets more inodes. */
const STEP_MIN_MIB = BLOCK_GROUP_MIB
/** A step may take all remaining room up to this size, instead of half of it. */
const LAST_STEP_MIB = 1_024
const FIRST_DISK_MIB = 256

/**
 * Half of a replica's first disk is written between two checks, so it grows when a quarter is used. That does not suit
 * much smaller file systems, where the journal alone can take a quarter.
 */
const growsEarly = (sizeMiB: number): boolean => sizeMiB > STEP_MIN_MIB && sizeMiB <= FIRST_DISK_MIB

const takesSmallSteps = ({ sizeMiB, growsInUse = false }: Fill): boolean =>
  growsInUse && sizeMiB >= GROWTH_MARGINS.small.fromMiB

/** What stays free in a file system, so that a fast writer does not reach the end before the next step. */
function headroomMiB(fill: Fill): number {
  const { sizeMiB } = fill
  const { small, large } = GROWTH_MARGINS
  if (growsEarly(sizeMiB)) return (sizeMiB * 3) / 4
  const margins = takesSmallSteps(fill) ? [small, large] : [large]
  return Math.min(sizeMiB / 2, ...margins.map(({ mib, share }) => Math.max(mib, sizeMiB * share)))
}

const freeMiB = ({ sizeMiB, usedPercent }: Fill): number => sizeMiB * (1 - usedPercent / 100)

/** How much can be written before the file system needs to grow. */
export const marginMiB = (fill: Fill): number => freeMiB(fill) - headroomMiB(fill)

/**
 * A mounted ext4 shows less than its whole size, so its percentage overstates what is free in the whole. With a margin
 * of only 1 GiB, a fast writer would reach the end while the step is put off for that difference.
 */
export function withWholeSize(measured: Fill, sizeMiB: number): Fill {
  const whole = { ...measured, sizeMiB }
  const isTight = takesSmallSteps(measured) && freeMiB(measured) < GROWTH_MARGINS.small.mib
  return isTight ? { ...whole, usedPercent: 100 * (1 - freeMiB(measured) / sizeMiB) } : whole
}

export const isDue = (fill: Fill): boolean => marginMiB(fill) < 0

/** A step takes only half of the room above the floor, which leaves some for the others that grow. */
export function nextSizeMiB(fill: Fill, roomMiB: number): number {
  const { sizeMiB } = fill
  if (!isDue(fill) || roomMiB < STEP_MIN_MIB) return sizeMiB
  const wantedMiB = (takesSmallSteps(fill) ? 1 : 2) * headroomMiB(fill)
  const stepMiB = Math.min(wantedMiB, Math.max(roomMiB / 2, LAST_STEP_MIB), roomMiB)
  return sizeMiB + Math.max(1, Math.floor(stepMiB / STEP_MIN_MIB)) * STEP_MIN_MIB
}

/** Holes in the file count as taken, and what an interrupted step has reserved beyond `sizeMiB` as free. */
function measureRoom(file: string, sizeMiB: number): Readonly<Record<'roomMiB' | 'keptMiB' | 'fileMiBMax', number>> {
  const { bavail, blocks, bsize } = statfsSync(file)
  const keptMiB = floorMiB((blocks * bsize) / MIB)
  const fileMiBMax = (bavail * bsize + statSync(file).blocks * 512) / MIB - keptMiB
  return { keptMiB, fileMiBMax, roomMiB: formatOf(file).sizeMiBFor(fileMiBMax) - sizeMiB }
}

/** @returns the size to which the file system should grow now; 0 if it need not, or cannot */
export async function planGrowth(file: string): Promise<number> {
  const measured = { ...(await measureFill(file, fillAt)), growsInUse: formatOf(file).growsInUse() }
  const fill = withWholeSize(measured, await fileSystemMiB(file))
  const nextMiB = nextSizeMiB(fill, measureRoom(file, fill.sizeMiB).roomMiB)
  return nextMiB > fill.sizeMiB ? nextMiB : 0
}

/**
 * The size with which to begin again after the first content of a file system has not fitted into it. It doubles,
 * because each attempt repeats all the work.
 *
 * @throws if the floor leaves no room
 */
export function sizeAfterOverflow(file: string, sizeMiB: number): number {
  const { roomMiB, keptMiB, fileMiBMax } = measureRoom(file, sizeMiB)
  const stepMiB = Math.max(sizeMiB, STEP_MIN_MIB)
  if (roomMiB >= STEP_MIN_MIB) return sizeMiB + Math.min(stepMiB, roomMiB)
  throw new Error(
    `its files need more than ${formatSize(sizeMiB * MIB)}, and it cannot grow, because its node keeps ` +
      `${formatSize(keptMiB * MIB)} free; ${spaceAdvice(formatOf(file).fileMiBFor(sizeMiB + stepMiB) - fileMiBMax)}`
  )
}

/**
 * Plan the growth, and reserve its space. Call this inside `withFileLock`. It also locks the storage, so that several
 * files do not count on the same free space.
 */
export async function reserveGrowth(file: string): Promise<number> {
  return await withFileLock(dirname(dirname(file)), async () => {
    const sizeMiB = await planGrowth(file)
    await reserve(file, formatOf(file).fileMiBFor(sizeMiB) * MIB)
    return sizeMiB
  })
}

/**
 * The size with which to mount a file system. It grows first, so that a program that has died of a full disk finds
 * space when it restarts. Call this inside `withFileLock`.
 */
export async function sizeToMount({ file, sizeMiB, grows }: Omit<VolumeFile, 'directory'>): Promise<number> {
  const canGrow = grows === true && exists('file', file) && (formatOf(file).growsInUse() || deviceOf(file) === null)
  // Its data must be reachable also if it cannot grow.
  return canGrow ? Math.max(sizeMiB, await reserveGrowth(file).catch(() => 0)) : sizeMiB
}

/** @param subject - of the sentence. @returns empty unless the floor keeps it from growing */
export function floorProblem(subject: string, file: string, fill: Fill): string {
  if (fill.usedPercent < URGENT_PERCENT || !isDue(fill)) return ''
  const { roomMiB, keptMiB, fileMiBMax } = measureRoom(file, fill.sizeMiB)
  if (roomMiB >= STEP_MIN_MIB) return ''
  // After a smaller step it would be as urgent as before. One percent and one step make up for rounding.
  const enoughMiB = Math.ceil((fill.sizeMiB * (fill.usedPercent + 1)) / (URGENT_PERCENT - 1)) + STEP_MIN_MIB
  const advice = spaceAdvice(formatOf(file).fileMiBFor(enoughMiB) - fileMiBMax)
  const lack = fill.isByInodes === true ? 'inodes, which limit the number of its files' : 'space'
  return (
    `${subject} is running out of ${lack}, and cannot grow beyond ${formatSize(fill.sizeMiB * MIB)}, because ` +
    `its node keeps ${formatSize(keptMiB * MIB)} free; delete files in it, or ${advice}`
  )
}

/** Whether a file system is mostly empty, while its node has no space left for others to grow. */
export const wastesSpace = (file: string, { sizeMiB, usedPercent }: Fill): boolean =>
  usedPercent < 100 - URGENT_PERCENT && measureRoom(file, sizeMiB).roomMiB < STEP_MIN_MIB
