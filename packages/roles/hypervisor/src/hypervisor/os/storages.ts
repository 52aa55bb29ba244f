/** Measures the free space of the storages of this node, which are the directories for disks. */
import { statfsSync } from 'node:fs'
import { FREE_STEP_MIB, gibToAdd } from '@hivemind/contracts'
import { formatSize } from '@hivemind/system'
import type { HypervisorFact } from '../../shared/facts.ts'
import { MIB } from './files.ts'

export interface Storage {
  readonly path: string
  readonly isShared: boolean
}

/** The disks of guests grow as they write, so a full storage stops all of them. */
export const NEARLY_FULL_PERCENT = 95
/** The space that a lasting copy of disks must leave for that growth. */
const SPARE_BYTES = 512 * MIB
/** The bounds of `floorMiB`. The lower one still lets a new replica get its disk, so that a fix can be deployed. */
const FLOOR_MIB = { least: 2_048, most: 10_240 } as const

/**
 * The *floor*: the space that growth and new applications leave free on the node's disk, for the log, for images, and
 * for guests whose space is not reserved.
 */
export const floorMiB = (diskMiB: number): number =>
  Math.min(FLOOR_MIB.most, Math.max(FLOOR_MIB.least, Math.floor(diskMiB / 10)))

export const spaceAdvice = (missingMiB: number): string => `free or add ${gibToAdd(missingMiB)} GiB on the node`

/** @throws when a copy does not fit into the storage that has this directory */
export function checkRoomForCopy(directory: string, storage: string, bytes: number, isKept: boolean): void {
  const { bavail, bsize } = statfsSync(directory)
  const free = bavail * bsize
  const spare = isKept ? SPARE_BYTES : 0
  if (bytes + spare <= free) return
  throw new Error(
    `the copy of its disks takes ${formatSize(bytes)}, but the storage ${storage} has ${formatSize(free)} ` +
      `free${isKept ? `, of which ${formatSize(spare)} are reserved for its guests` : ''}; remove snapshots, or ` +
      spaceAdvice((bytes + spare - free) / MIB)
  )
}

/** @returns the storages that can be used, why the others cannot, and which are nearly full */
export function measureStorages(
  names: readonly string[],
  open: (name: string) => Storage
): Pick<HypervisorFact, 'storages'> & { readonly failures: ReadonlyMap<string, string>; readonly full: string[] } {
  const storages: HypervisorFact['storages'] = {}
  const failures = new Map<string, string>()
  const full: string[] = []
  for (const name of names) {
    try {
      const { path, isShared } = open(name)
      const { bavail, bfree, blocks, bsize } = statfsSync(path)
      // As df(1) counts it.
      if ((100 * (blocks - bfree)) / (blocks - bfree + bavail) >= NEARLY_FULL_PERCENT) full.push(name)
      const freeMiB = Math.floor((bavail * bsize) / MIB / FREE_STEP_MIB) * FREE_STEP_MIB
      storages[name] = { freeMiB, floorMiB: floorMiB((blocks * bsize) / MIB), shared: isShared }
    } catch (error) {
      failures.set(name, (error as Error).message)
    }
  }
  return { storages, failures, full }
}
