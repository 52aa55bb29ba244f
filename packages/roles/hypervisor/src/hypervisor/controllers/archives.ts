/** Exports the guests of this node, and unpacks the archives of those that are imported. */

import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, statSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import {
  expectNotKept,
  hasDisks,
  hasMemoryLimit,
  keepsDisks,
  matchesInstallation,
  REPLICA_DEFAULTS,
  refusalText,
  whyRefused
} from '@hivemind/contracts'
import { syncFile } from '@hivemind/system'
import PQueue from 'p-queue'
import {
  ARCHIVE_FILES,
  type ArchivedContent,
  type ArchivedGuest,
  type Description,
  volumeEntry
} from '../../shared/archive.ts'
import {
  definedFields,
  isContainer,
  isGuest,
  isQemuMachine,
  isReplica,
  isVolume,
  readVm,
  restoreVm,
  type Vm
} from '../../shared/vm.ts'
import { resourceNameOf, sizeOf } from '../../shared/volume.ts'
import { notArchive, packArchive, unpackArchive } from '../archives/archive-file.ts'
import { copyContainer, makeImage } from '../archives/containers.ts'
import { checkDisks, copyMachine } from '../archives/machines.ts'
import { archivesIn, importOf } from '../archives/restore.ts'
import { earliestNow } from '../clock.ts'
import { instanceOf } from '../drivers/qemu/cloud-init.ts'
import type { GuestWorker } from '../guests/guest-worker.ts'
import type { GuestLookup } from '../guests/lookup.ts'
import type { BaseServices, VolumeFinder } from '../guests/services.ts'
import { usersOf, withWorkersIdle } from '../guests/volume-users.ts'
import type { ImageStore } from '../images/image-store.ts'
import type { ImageFacts } from '../images/sources/import.ts'
import { MIB } from '../os/files.ts'
import type { View } from '../view.ts'
import { sizeMiBOf } from '../volumes/file-system.ts'
import { isProtected } from '../volumes/formats/recognize.ts'

/** Time for `placement` to define the guest of an archive that was unpacked. */
const UNCLAIMED_MS = 600_000
const STARTUP_POLLS = 100

/** The parts of the node that exports and backups use. They are functions, because the state changes during a copy. */
export interface NodeAccess extends VolumeFinder {
  readonly directory: () => string
  readonly view: () => View
  readonly worker: (id: string) => GuestWorker | undefined
  readonly services: () => BaseServices
  readonly lookup: GuestLookup
  readonly images: ImageStore
}

/** The name that an imported guest will have, and whether it takes the place of one that has it. */
interface ImportTarget {
  readonly name?: string | undefined
  readonly replace?: boolean | undefined
}

/** What `placement` defines a guest from. */
export interface Unpacked {
  readonly id: string
  readonly guest: ArchivedGuest
  readonly image?: ImageFacts
}

/** An imported container always has a memory limit, for which the estimate of a replica would be far too low. */
const definitionOf = (vm: Vm): Description['definition'] =>
  definedFields(isReplica(vm) && !hasMemoryLimit(vm.replica) ? { ...vm, memoryMiB: REPLICA_DEFAULTS.memoryMiB } : vm)

/** A protected volume can hold more than its size, in the room for its snapshots. */
const neededMiB = (file: string, archive: string): number =>
  Math.max(sizeMiBOf(file), isProtected(file) ? Math.ceil(statSync(archive).size / MIB) : 0)

export class Archives {
  readonly #node: NodeAccess
  /** Only one copy runs at a time, because each blocks the workers of several guests, and may pause the guests. */
  readonly #copies = new PQueue({ concurrency: 1 })
  /** Names of the directories that are being written or read. */
  readonly #busy = new Set<string>()

  constructor(node: NodeAccess) {
    this.#node = node
  }

  /** The bytes of the archive of a guest. */
  async *export(id: string, signal: AbortSignal): AsyncGenerator<Buffer, void, void> {
    // A task can begin right after the role has started, before the worker has checked the guest.
    for (let look = 0; look < STARTUP_POLLS && this.#node.worker(id)?.fact == null; look++)
      await delay(100, undefined, { signal })
    const name = randomUUID()
    const directory = this.#begin(name)
    try {
      const about = await this.#copies.add(async () => await this.#copy(id, directory, signal))
      yield* packArchive(about, directory, signal)
    } finally {
      await rm(directory, { recursive: true, force: true })
      this.#busy.delete(name)
    }
  }

  /** @throws unless the guest's disks are complete on this node, and are not about to move */
  #find(id: string): { readonly vm: Vm; readonly worker: GuestWorker } {
    const vm = this.#node.lookup.find(id)
    const worker = this.#node.worker(id)
    const node = this.#node.services()
    if (vm === null || worker === undefined || vm.parent !== node.self || !node.isCurrent(vm))
      throw new Error(`${vm?.name ?? id} is not on this node; hivemind vm list shows where it is`)
    const refusal = whyRefused(vm, 'snapshot')
    if (refusal !== null) throw new Error(refusal)
    if (!hasDisks(vm) || !matchesInstallation(vm, worker.fact) || worker.fact?.state === 'unknown')
      throw new Error(refusalText(vm, 'no-disk'))
    expectNotKept(vm.name, worker.fact, 'export')
    if (isContainer(vm) || isQemuMachine(vm)) return { vm, worker }
    throw new Error(
      isVolume(vm) ? 'a volume is exported with its container' : `the ${vm.driver} driver does not support export`
    )
  }

  async #copy(id: string, directory: string, signal: AbortSignal): Promise<Description> {
    const { vm, worker } = this.#find(id)
    const { images, driver, log } = this.#node.services()
    const { volume } = this.#node
    const place = worker.placeOf(vm)
    const wanted = driver(vm.driver).imageOf?.(place) ?? place.vm.image
    const image = wanted === '' ? null : await images.get(wanted, signal, () => {})
    let volumes = this.#volumesOf(vm)
    const createdAt = new Date().toISOString()
    let content: ArchivedContent
    if (isQemuMachine(vm)) {
      content = await this.#node.lookup.withSnapshots(
        id,
        async guest => await copyMachine(guest, image, directory, signal)
      )
    } else {
      const names = volumes.map(({ name }) => name)
      const others = usersOf(names, this.#node.view(), this.#node.worker).filter(one => one.vm.id !== id)
      content = await withWorkersIdle([{ vm, worker }, ...others], async () => {
        this.#find(id) // The guest may have begun to move.
        const guest = { ...place, image, links: [], signal, log, volume }
        const copied = await copyContainer(
          guest,
          names,
          others.map(one => one.worker.placeOf(one.vm)),
          directory
        )
        // The sizes are read after the copy, because a volume may grow until its containers pause.
        volumes = volumes.map(one => {
          const leastMiB = neededMiB(volume(one.name).file, join(directory, volumeEntry(one.name)))
          return { ...one, sizeMiB: Math.max(one.sizeMiB, leastMiB) }
        })
        return copied
      })
    }
    const now = this.#node.lookup.find(id)
    if (!keepsDisks(vm, now)) throw new Error(`${vm.name} was wiped while it was being copied`)
    const about = { name: vm.name, tags: vm.tags, definition: definitionOf(vm), volumes, instance: instanceOf(vm) }
    return { format: 1, createdAt, ...about, ...content }
  }

  /** The volumes of a container, without those that no container has used yet. */
  #volumesOf({ volumes = [] }: Vm): ArchivedGuest['volumes'] {
    const rows = [...this.#node.view().vms.values()]
    return [...new Set(volumes.map(({ name }) => name))].flatMap(name => {
      const row = rows.find(one => one.name === resourceNameOf(name))
      const volume = row === undefined ? 'missing' : readVm(row)
      if (typeof volume === 'string') throw new Error(`there is no volume "${name}"`)
      const { hostNames } = volume
      return hasDisks(volume) ? [{ name, sizeMiB: sizeOf(volume), ...(hostNames && { hostNames }) }] : []
    })
  }

  /** Read and check an archive. Its files stay until the guest is installed. */
  async unpack(
    archive: AsyncIterable<Buffer>,
    target: ImportTarget,
    signal: AbortSignal,
    say: (text: string) => void
  ): Promise<Unpacked> {
    const id = randomUUID()
    const directory = this.#begin(id)
    try {
      const about = await unpackArchive(archive, directory, found => this.#check(found, target))
      const { config, parameters, tags, volumes, instance } = about
      const vm = restoreVm('', about.name, about.definition)
      say('checking it')
      const disks = config === undefined ? await checkDisks(vm, about, directory, signal) : vm.disks
      const definition = definedFields({ ...vm, disks: [...disks] })
      const guest = { name: about.name, tags, volumes, instance, definition }
      if (config === undefined && parameters === undefined) return { id, guest }
      const kernel = join(directory, ARCHIVE_FILES.kernel)
      const initrd = join(directory, ARCHIVE_FILES.initrd)
      const files =
        config === undefined
          ? { source: kernel, initrd }
          : { source: await makeImage(config, directory, signal), initrd: '' }
      const image = await this.#node.images.import({ ...files, parameters: parameters ?? '', sha256: '' }, signal, say)
      await rm(files.source)
      return { id, guest, image }
    } catch (error) {
      await rm(directory, { recursive: true, force: true })
      throw error
    } finally {
      if (existsSync(directory)) for (const path of [directory, this.#directory]) await syncFile(path)
      this.#busy.delete(id)
    }
  }

  /** Check the description alone, so that a wrong archive is refused before gigabytes are sent. */
  #check(about: Description, { name = about.name, replace = false }: ImportTarget): void {
    const { definition, config, parameters, disks, volumes } = about
    const vm = readVm({ id: '', kind: '', name, definition, tags: {}, parent: '', keys: [], version: 1 })
    if (typeof vm === 'string') throw notArchive(vm)
    const fitsContainer = isContainer(vm) && config !== undefined && parameters === undefined && disks.length === 0
    const fitsMachine = isQemuMachine(vm) && config === undefined && volumes.length === 0
    if (!fitsContainer && !fitsMachine) throw notArchive(`its files are not compatible with the ${vm.driver} driver`)
    if (!replace && [...this.#node.view().vms.values()].some(row => row.name === name))
      throw new Error(
        `there is a guest ${name} already; give the new one another name, or add --replace. Nothing was imported`
      )
  }

  /** Delete the unpacked archives that no installation needs any more, including those that a crash has left. */
  async tend(): Promise<void> {
    if (!existsSync(this.#directory)) return
    const imports = [...this.#node.view().here.values()].map(readVm).filter(vm => typeof vm !== 'string')
    for (const name of readdirSync(this.#directory)) {
      const path = join(this.#directory, name)
      if (this.#busy.has(name) || !existsSync(path)) continue
      const users = imports.filter(vm => importOf(vm)?.id === name)
      if (users.some(vm => hasDisks(vm) && this.#node.worker(vm.id)?.fact?.install !== 1)) continue
      // Volumes are defined before their container.
      const isDone = users.some(vm => isGuest(vm))
      if (isDone || earliestNow() - statSync(path).mtimeMs > UNCLAIMED_MS) await rm(path, { recursive: true })
    }
  }

  get #directory(): string {
    return archivesIn(this.#node.directory())
  }

  #begin(name: string): string {
    const path = join(this.#directory, name)
    mkdirSync(path, { recursive: true, mode: 0o700 })
    this.#busy.add(name)
    return path
  }
}
