/** Carries out one backup job. It changes nothing of a guest, so it can be interrupted at any moment, and repeated. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import {
  type BackupJob,
  type BackupPart,
  expectNotKept,
  keepsDisks,
  matchesInstallation,
  permits,
  reasonsAgainst,
  refusalText
} from '@hivemind/contracts'
import { isQemuMachine, isVolume, needsProtection, type Vm, type Volume } from '../../../shared/vm.ts'
import { copyMachine } from '../../archives/machines.ts'
import { saveMachine } from '../../backups/machines.ts'
import { type Repository, restoreImage, saveImage } from '../../backups/repository.ts'
import { saveVolume } from '../../backups/volumes.ts'
import type { VolumeFile } from '../../driver.ts'
import { type PauseUsers, snapshotTogether } from '../../guests/volume-users.ts'
import { removeTree, usedBytes } from '../../os/files.ts'
import { isProtected } from '../../volumes/formats/recognize.ts'
import { releaseSnapshotName } from '../../volumes/protected/parents.ts'
import { openSnapshot, type VolumeSnapshot } from '../../volumes/protected/snapshots.ts'
import type { NodeAccess } from '../archives.ts'

const POLL_MS = 100
/** How long a job waits for complete disks. The role may just have started, or the volume may still be being made. */
const READY_MS = 30_000
const MEASURE_MS = 10_000

export interface BackupNode extends NodeAccess {
  readonly pauseUsers: PauseUsers
  /** Why a volume is not being converted; empty if it is. */
  readonly conversionFailure: (volume: Volume) => string
}

export interface Saved {
  readonly at: number
  readonly parts: BackupPart[]
}

/** Where jobs put together what restic reads. @param main - the directory of the role */
export const backupsIn = (main: string): string => join(main, 'backups')

export class Job {
  readonly #node: BackupNode
  readonly #repository: Repository

  constructor(node: BackupNode, repository: Repository) {
    this.#node = node
    this.#repository = repository
  }

  async run({ guests, from, images, restoreImages }: BackupJob): Promise<Saved> {
    const repository = this.#repository
    for (const image of restoreImages) await restoreImage(repository, image, this.#node.images)
    const vms: Vm[] = []
    for (const id of new Set(guests)) vms.push(await this.#awaitReady(id))
    const machine = vms.find(vm => !isVolume(vm))
    if (machine !== undefined && (!isQemuMachine(machine) || vms.length > 1))
      throw new Error(`${machine.name}: a backup has either volumes or one virtual machine`)
    const { at, parts } = await (machine === undefined
      ? this.#saveVolumes(vms.filter(isVolume), from)
      : this.#saveMachine(machine))
    for (const sha256 of images) parts.push(await saveImage(repository, sha256, this.#node.images))
    return { at, parts: await repository.confirm(parts) }
  }

  /** @throws unless the log has the guest on this node, and describes the disks that are here */
  #find(id: string): Vm {
    const vm = this.#node.lookup.find(id)
    const node = this.#node.services()
    if (vm?.parent !== node.self) throw new Error(`${vm?.name ?? id} is not on this node`)
    // `#awaitReady` gives the other reasons time to pass.
    if (reasonsAgainst(vm, 'backup').includes('moving')) throw new Error(refusalText(vm, 'moving'))
    expectNotKept(vm.name, this.#node.worker(id)?.fact, 'backup')
    return vm
  }

  #isComplete(vm: Vm): boolean {
    const fact = this.#node.worker(vm.id)?.fact
    const isIdle = isVolume(vm) ? fact?.state === 'stopped' : fact?.state !== 'unknown'
    return permits(vm, 'backup') && matchesInstallation(vm, fact) && isIdle && this.#node.services().isCurrent(vm)
  }

  #fileOf({ id, volumeName }: Volume): VolumeFile {
    this.#find(id) // A restore may have given the name to another volume.
    return this.#node.volume(volumeName)
  }

  /** The first backup of a volume waits for its conversion. */
  async #awaitReady(id: string): Promise<Vm> {
    const { signal, advance } = this.#repository.use
    for (const endMs = performance.now() + READY_MS; ; await delay(POLL_MS, undefined, { signal })) {
      const vm = this.#find(id)
      if (!this.#isComplete(vm)) {
        if (performance.now() < endMs) continue
        throw new Error(refusalText(vm, reasonsAgainst(vm, 'backup')[0] ?? 'no-disk'))
      }
      if (!isVolume(vm) || isProtected(this.#fileOf(vm).file)) return vm
      const failure = needsProtection(vm) ? this.#node.conversionFailure(vm) : 'it has no backup schedule'
      if (failure !== '') throw new Error(`the volume ${vm.volumeName} is not converted for backups: ${failure}`)
      advance(1)
    }
  }

  /** @returns the time as of which the snapshots have the data */
  async #take(snapshots: ReadonlyMap<Volume, VolumeSnapshot>, from: BackupJob['from']): Promise<number> {
    const all = [...snapshots.values()]
    if (from !== undefined) {
      // Saving changes a snapshot, and may have to be repeated, so it works on a copy.
      for (const one of all) await one.take(releaseSnapshotName(from.snapshot, from.takenAt))
      return from.takenAt
    }
    await Promise.all(all.map(one => one.flush()))
    let at = 0
    await snapshotTogether([...snapshots.keys()], this.#node.pauseUsers, async () => {
      at = Date.now()
      await Promise.all(all.map(one => one.take()))
    })
    return at
  }

  async #saveVolumes(volumes: readonly Volume[], from: BackupJob['from']): Promise<Saved> {
    const snapshots = new Map<Volume, VolumeSnapshot>()
    try {
      for (const volume of volumes) snapshots.set(volume, await openSnapshot(() => this.#fileOf(volume), 'backup'))
      const all = [...snapshots.values()]
      const signal = AbortSignal.any([this.#repository.use.signal, ...all.map(one => one.signal)])
      const at = await this.#take(snapshots, from)
      const parts: BackupPart[] = []
      for (const [{ id, volumeName: name }, snapshot] of snapshots) {
        parts.push(
          await this.#withWork(
            id,
            async work => await saveVolume(this.#repository, { name, snapshot, at, work }, signal)
          )
        )
        await snapshot.release()
      }
      return { at, parts }
    } catch (cause) {
      for (const [{ volumeName }, { signal }] of snapshots)
        if (signal.aborted) throw new Error(`${volumeName}: ${(signal.reason as Error).message}`, { cause })
      throw cause
    } finally {
      await Promise.all([...snapshots.values()].map(one => one.release()))
    }
  }

  async #saveMachine(machine: Vm): Promise<Saved> {
    const { signal } = this.#repository.use
    const { images, driver } = this.#node.services()
    return await this.#withWork(machine.id, async work => {
      let at = 0
      const { disks } = await this.#node.lookup.withSnapshots(machine.id, async guest => {
        const sha256 = driver(machine.driver).imageOf?.(guest.place) ?? null
        const image = sha256 === null ? null : await images.get(sha256, signal, () => {})
        at = Date.now()
        return await this.#whileFilling([guest.place.disks, work], copyMachine(guest, image, work, signal))
      })
      const now = this.#node.lookup.find(machine.id)
      if (!keepsDisks(machine, now)) throw new Error(`${machine.name} was wiped while it was being copied`)
      return { at, parts: [await saveMachine(this.#repository, machine, disks, work)] }
    })
  }

  /** Report the growth of these directories as the progress of a copy. */
  async #whileFilling<Result>(directories: readonly string[], copy: Promise<Result>): Promise<Result> {
    let last = Infinity
    const measure = async (): Promise<void> => {
      const bytes = (await Promise.all(directories.map(usedBytes))).reduce((sum, one) => sum + one)
      this.#repository.use.advance(Math.max(0, bytes - last))
      last = bytes
    }
    const watch = setInterval(() => void measure(), MEASURE_MS)
    try {
      return await copy
    } finally {
      clearInterval(watch)
    }
  }

  async #withWork<Result>(id: string, use: (directory: string) => Promise<Result>): Promise<Result> {
    const directory = join(backupsIn(this.#node.directory()), id)
    await removeTree(directory)
    mkdirSync(directory, { recursive: true, mode: 0o700 })
    try {
      return await use(directory)
    } finally {
      await removeTree(directory)
    }
  }
}
