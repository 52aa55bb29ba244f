/** The driver of volumes: guests that never run, and whose disk is a file system that containers mount. */

import { chmodSync, existsSync, mkdirSync, readdirSync, statSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { moveOf } from '@hivemind/contracts'
import { needsProtection, type Vm } from '../../shared/vm.ts'
import { sizeOf, volumeNameOf } from '../../shared/volume.ts'
import type { Process } from '../driver.ts'
import { withFileLock } from '../os/file-lock.ts'
import { watchPath } from '../os/polled-files.ts'
import type { DiskPlace, Driver, Guest } from '../own-driver.ts'
import type { VolumePlace } from './btrfs.ts'
import { unmountConversion } from './conversion.ts'
import { fileSystemProblem, growFileSystem, makeFileSystem, measureFill, sizeMiBOf } from './file-system.ts'
import { BTRFS } from './formats/btrfs.ts'
import { EXT4, sizeForMoreInodesMiB } from './formats/ext4.ts'
import type { Fill } from './formats/format.ts'
import { formatOf } from './formats/recognize.ts'
import { thawLeftOver } from './freeze.ts'
import { floorProblem } from './growth.ts'
import { deviceOf, unmountAt } from './mounts.ts'
import { unmountAbandoned } from './protected/held-mounts.ts'
import { parentsOf } from './protected/parents.ts'
import { giveUpSnapshots, hasSnapshots } from './protected/snapshots.ts'
import { readStandby } from './standby-record.ts'

const NONE: Process = { process: 'none', run: 0, ended: 0, move: 0 }
export const FULL_PERCENT = 95
const MEASURE_MS = 15_000
/** A protected volume has this name too, so that one rename completes its conversion. */
const FILE = 'volume.ext4'

export const volumeFile = ({ disks }: Pick<DiskPlace, 'disks'>): string => join(disks, FILE)
/** The directory that containers see. It is not the root of the file system, which has `lost+found`. */
export const contentOf = (point: string): string => join(point, 'data')
export const volumePlaceOf = (place: DiskPlace): VolumePlace => ({
  file: volumeFile(place),
  directory: place.directory
})
export const pointOf = ({ directory }: DiskPlace): string => join(directory, 'mount')

/** @param fill - writes its first content into a directory */
export async function makeVolume(
  place: DiskPlace,
  fill: (content: string) => Promise<void>,
  sizeMiB = sizeOf(place.vm)
): Promise<void> {
  const format = needsProtection(place.vm) ? BTRFS : EXT4
  await makeFileSystem(volumeFile(place), { sizeMiB, format }, pointOf(place), async root => {
    mkdirSync(contentOf(root))
    chmodSync(contentOf(root), 0o755) // The mode must not depend on the agent's umask.
    await fill(contentOf(root))
  })
}

function expectUnmounted(file: string): void {
  if (deviceOf(file) !== null) throw new Error('a container still uses it')
}

/** End the mounts that no container has made. A snapshot that is being read takes a moment longer. */
async function releaseOwnMounts(place: DiskPlace): Promise<void> {
  const file = volumeFile(place)
  giveUpSnapshots(file, 'the volume is removed')
  await unmountAt(pointOf(place))
  await unmountConversion(volumePlaceOf(place))
  await unmountAbandoned(volumePlaceOf(place))
  if (existsSync(file)) await formatOf(file).snapshots?.sweep(volumePlaceOf(place))
}

/** Empty if the volume has enough space, or will get more. */
function spaceProblem(vm: Vm, file: string, fill: Fill): string {
  if (vm.grows === true) return floorProblem('it', file, fill)
  if (fill.usedPercent < FULL_PERCENT) return ''
  const command = `hivemind volume define ${volumeNameOf(vm)} --size`
  if (fill.isByInodes !== true) return `it is full; enlarge it: ${command} SIZE`
  return (
    'it is running out of inodes, because it has too many files; delete some, or enlarge it enough to add ' +
    `inodes: ${command} ${sizeForMoreInodesMiB(fill.sizeMiB)}m`
  )
}

interface Measured {
  readonly found: Pick<Process, 'problem' | 'problemCode' | 'usedPercent' | 'sizeMiB'>
  readonly atMs: number
  /** The size that was wanted then. */
  readonly wantedMiB: number
}

class VolumeDriver implements Driver {
  readonly device = 'veth'
  readonly fileSystem = { name: FILE, pointOf }
  /** The last measurement of each file. */
  readonly #measured = new Map<string, Measured>()

  async problem(): Promise<string | null> {
    return fileSystemProblem()
  }

  isInUse(place: DiskPlace): boolean {
    return deviceOf(volumeFile(place)) !== null
  }

  async provision(guest: Guest): Promise<void> {
    await makeVolume(guest, async () => {})
  }

  async deprovision(place: DiskPlace): Promise<void> {
    const file = volumeFile(place)
    await releaseOwnMounts(place)
    await withFileLock(file, async () => {
      expectUnmounted(file)
      for (const name of readdirSync(place.disks)) await rm(join(place.disks, name), { recursive: true })
    })
    this.#measured.delete(file)
  }

  /**
   * Every deletion begins with this, so a volume in use is refused here. Later, it would already be marked as
   * incomplete, and would be deleted as soon as its container stops.
   */
  async stop(place: DiskPlace): Promise<void> {
    await thawLeftOver(volumeFile(place), pointOf(place))
    await releaseOwnMounts(place)
    expectUnmounted(volumeFile(place))
  }

  async undefine(place: DiskPlace): Promise<void> {
    await releaseOwnMounts(place)
  }

  async status(place: DiskPlace): Promise<Process> {
    const move = moveOf(place.vm)?.number
    const file = volumeFile(place)
    await unmountAbandoned(volumePlaceOf(place)).catch(() => {}) // The next status check tries again.
    if (!existsSync(file)) return NONE
    // A standby returns early: the rest needs the file's lock, which a transfer can hold for hours.
    const { received } = readStandby(place) ?? {}
    if (received !== undefined) return { ...NONE, isProtected: true, sizeMiB: sizeMiBOf(file), received }
    await thawLeftOver(file, pointOf(place))
    const { snapshots } = formatOf(file)
    const idle = { ...NONE, ...(snapshots !== null && { isProtected: true }) }
    // A failure must not keep containers from their data. It is tried again, and the next snapshot reports it.
    await snapshots?.sweep(volumePlaceOf(place)).catch(() => {})
    if (move === undefined) return { ...idle, ...(await this.#measure(place)).found }
    giveUpSnapshots(file, 'the volume moves')
    // `sending` holds the move up until all containers have unmounted the volume. No other one mounts it from now on.
    return await withFileLock(file, async () =>
      deviceOf(file) === null ? idle : { ...idle, process: 'sending', move }
    )
  }

  /** Whatever `status` reads needs a test here, except for the names of the files beside the volume. */
  watchStatus(place: DiskPlace, { isProtected }: Process): (() => boolean) | null {
    const file = volumeFile(place)
    const measured = this.#measured.get(file)
    // The snapshots of a protected volume are swept whenever it was mounted anew. To find the device of one that had
    // none, all devices must be read, so that waits for the next measurement.
    const device = isProtected === true ? deviceOf(file) : null
    if (measured === undefined || !existsSync(file)) return null
    const { size } = statSync(file)
    const hasOtherMounts = watchPath(place.directory)
    return () =>
      performance.now() - measured.atMs >= MEASURE_MS ||
      statSync(file).size !== size ||
      hasOtherMounts() ||
      parentsOf(file) !== undefined ||
      (device !== null && deviceOf(file) !== device)
  }

  /** Measure how full the volume is. A volume is never started, so this is also where a mounted one is enlarged. */
  async #measure({ vm, disks }: DiskPlace): Promise<Measured> {
    const file = volumeFile({ disks })
    const wantedMiB = sizeOf(vm)
    const last = this.#measured.get(file)
    const isSameSize = last?.wantedMiB === wantedMiB && last.found.sizeMiB === sizeMiBOf(file)
    // Do not measure while there is a snapshot, whose blocks would count as used.
    if (isSameSize && (performance.now() - last.atMs < MEASURE_MS || hasSnapshots(file))) return last
    const next = await withFileLock(file, async () => {
      // Grow it only if it is mounted here. Otherwise another node may have mounted it, on a shared storage.
      const failure = deviceOf(file) === null ? '' : await growFileSystem(file, wantedMiB)
      const fill = { ...(await measureFill(file)), sizeMiB: sizeMiBOf(file) }
      const { sizeMiB, usedPercent } = fill
      const problem = failure || spaceProblem(vm, file, fill)
      const problemCode = failure === '' ? 'full-disk' : 'other'
      const found: Measured['found'] = { sizeMiB, usedPercent, ...(problem && { problem, problemCode }) }
      return { atMs: performance.now(), wantedMiB, found }
    })
    this.#measured.set(file, next)
    return next
  }

  async define(): Promise<void> {}
  async shutdown(): Promise<void> {}
  async resume(): Promise<void> {}
  async start(): Promise<never> {
    throw new Error('a volume cannot be run, only mounted by a container')
  }
  async console(): Promise<never> {
    throw new Error('a volume has no console')
  }
}

export const volume: Driver = new VolumeDriver()
