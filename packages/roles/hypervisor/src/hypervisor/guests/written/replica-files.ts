/**
 * Looks after the data that one replica has written outside its volumes. It reports that data, so that orders which
 * would delete it are refused. It fills a successor's new volume with it, or else saves it when the replica is removed.
 */
import {
  isMoving,
  isReplicaData,
  replicaMounts,
  reportWrites,
  type ServiceMount,
  type WriteReport
} from '@hivemind/contracts'
import { IMAGE_KIND } from '../../../shared/image.ts'
import type { SavedGuest, SavedRow } from '../../../shared/kept.ts'
import { isReplica, isServiceReplica, type Replica, restoreVm, type Vm } from '../../../shared/vm.ts'
import { earliestNow, latestNow } from '../../clock.ts'
import { WaitingError } from '../../driver.ts'
import {
  changesTo,
  fillVolumes,
  findWritten,
  isSingleFile,
  withChanges
} from '../../drivers/container/mounts/written-files.ts'
import { unlessFull } from '../../os/files.ts'
import type { Guest, GuestPlace } from '../../own-driver.ts'
import type { GuestFile } from '../record.ts'
import type { NodeServices } from '../services.ts'

/** How long to wait before a disk that could not be mounted is examined again. */
const RETRY_MS = 30_000

/** @param needs - the resources of its image and networks */
function mountsOf(vm: Vm, needs: readonly SavedRow[]): ServiceMount[] {
  const { volumes } = needs.find(({ kind }) => kind === IMAGE_KIND)?.definition ?? {}
  return isReplica(vm) ? replicaMounts(vm, Array.isArray(volumes) ? volumes.map(String) : []) : []
}

export class ReplicaFiles {
  readonly #node: NodeServices
  readonly #file: GuestFile
  readonly #signal: AbortSignal
  #mounts: readonly ServiceMount[] = []
  /** The paths with data; null until the disk was examined. */
  #written: readonly string[] | null = null
  /** Those of them that are no folder. */
  #singleFiles: readonly string[] = []
  /** Whether the program has run since its stopped disk was last examined. */
  #hasRun = true
  #retryAtMs = 0
  /** Whether the replica has stopped for good, and only its files are still being saved. */
  isSaving = false

  constructor(node: NodeServices, file: GuestFile, signal: AbortSignal) {
    this.#node = node
    this.#file = file
    this.#signal = signal
  }

  #guestOf(place: GuestPlace): Guest {
    return { ...place, image: null, links: [], signal: this.#signal, log: this.#node.log }
  }

  get #isInstalled(): boolean {
    return (this.#file.present?.install ?? 0) > 0
  }

  /** Call this after the driver's `status`, which unmounts the disk of a replica that has ended. */
  async report(place: GuestPlace, isRunning: boolean): Promise<WriteReport> {
    const { vm } = place
    if (!isServiceReplica(vm)) return {}
    const all = mountsOf(vm, this.#node.clusterLog.rowsOf(vm))
    this.#mounts = all.filter(isReplicaData)
    if (this.#mounts.length === 0) return {}
    const examine = (): void => {
      const written = findWritten(place, this.#mounts)
      this.#written = written
      this.#singleFiles = this.#mounts.flatMap(one =>
        written.includes(one.path) && isSingleFile(place, one) ? one.path : []
      )
    }
    // An ordered shutdown was watched until its end, and an update must not wait for another mount.
    const isKnown = !this.#hasRun || (vm.wanted === 'stopped' && this.#written !== null)
    const mayMount = this.#isInstalled && vm.run > 0 && vm.parent === this.#node.self && !isMoving(vm)
    if (isRunning) {
      examine()
      this.#hasRun = true
    } else if (!isKnown && mayMount && performance.now() >= this.#retryAtMs) {
      try {
        await withChanges(this.#guestOf(place), examine)
        this.#hasRun = false
      } catch {
        this.#retryAtMs = performance.now() + RETRY_MS // The next start reports the cause.
      }
    }
    // A disk that could never be examined may have data anywhere.
    return reportWrites(all, this.#written ?? (mayMount ? this.#mounts.map(({ path }) => path) : []), this.#singleFiles)
  }

  /** Whether `report` would now say something else about a running replica. */
  hasChanged(place: GuestPlace): boolean {
    return this.#mounts.length > 0 && String(findWritten(place, this.#mounts)) !== String(this.#written)
  }

  /** Call this before each start. The first one fills the new volumes of a replica that has `fillsFrom`. */
  async prepareStart(guest: Guest): Promise<void> {
    const { vm } = guest
    const { isFilled, handedOver } = this.#file.present ?? {}
    this.#hasRun = true
    // What the replica writes from now on is not in its successor's volume.
    if (handedOver !== undefined) this.#file.write(vm, { handedOver: undefined })
    const order = vm.replica?.fillsFrom
    if (order === undefined || isFilled === true || vm.run !== 1 || vm.ready === true) return
    await this.#node.fillFrom(order.id, guest)
    this.#file.write(vm, { isFilled: true })
  }

  /** Fill a successor's volumes. Call this between two steps of this replica's loop. */
  async handOver(place: GuestPlace, successor: Guest): Promise<void> {
    const { vm } = place
    const { images, clusterLog, driver } = this.#node
    if (!isReplica(vm) || !this.#isInstalled) throw new Error(`${vm.name} has no files to fill its new volume with`)
    if (vm.wanted !== 'stopped' || (await driver(vm.driver).status(place)).process !== 'none')
      throw new WaitingError(`its new volume is filled when ${vm.name} has stopped`)
    const get = async (sha256: string) => await images.get(sha256, this.#signal, () => {})
    const { image, filesImage } = vm.replica
    const old = {
      ...this.#guestOf(place),
      image: await get(image),
      ...(filesImage !== undefined && { filesImage: await get(filesImage) })
    }
    const filled = await fillVolumes(successor, old, mountsOf(vm, clusterLog.rowsOf(vm)))
    this.#file.write(vm, { handedOver: [...(this.#file.present?.handedOver ?? []), ...filled] })
  }

  /**
   * Save the data of a stopped replica whose disk is about to be deleted.
   *
   * @param saved - its resources, as this node has seen them last
   * @throws while the files cannot be saved, but for at most `keepRemovedDays`
   */
  async save(given: GuestPlace, saved: SavedGuest | undefined): Promise<void> {
    if (saved === undefined || !this.#isInstalled) return
    const vm = restoreVm(given.vm.id, saved.row.name, saved.row.definition)
    if (!isReplica(vm) || vm.run === 0) return
    const mounts = this.#mountsToSave(vm, mountsOf(vm, saved.needs))
    const { unsavedSince } = this.#file.present ?? {}
    const { keepMs, keptFiles } = this.#node
    if (mounts.length === 0 || earliestNow() >= (unsavedSince ?? earliestNow()) + keepMs()) return
    const place = { ...given, vm }
    this.isSaving = true
    try {
      await withChanges(this.#guestOf(place), async () => {
        if (findWritten(place, mounts).length === 0) return
        const written = mounts.flatMap(mount => {
          const source = changesTo(place, mount)
          return source === null ? [] : { path: mount.path, source }
        })
        await keptFiles.add({ ...vm.replica, id: vm.id, name: vm.name }, written, this.#signal)
      })
    } catch (cause) {
      this.#signal.throwIfAborted()
      const { message } = cause as Error
      // Even a replica that had no data at the last look may have written some while it shut down.
      if (unsavedSince === undefined) unlessFull(() => this.#file.write(vm, { unsavedSince: latestNow() }))
      throw new Error(`its disk stays, because what it has written outside volumes cannot be saved: ${message}`, {
        cause
      })
    }
  }

  /** Files are not saved if their loss was accepted, or if a successor serves them from its volume. */
  #mountsToSave({ id, replica }: Replica, mounts: readonly ServiceMount[]): ServiceMount[] {
    const own = mounts.filter(isReplicaData)
    if (own.length === 0 || replica.keepsNothing) return []
    const successors = this.#node.clusterLog.liveReplicasOf(replica)
    const discarded = successors.flatMap(({ discards }) => (discards?.replicas.includes(id) ? discards.paths : []))
    const moved = successors.some(({ fillsFrom }) => fillsFrom?.id === id) ? this.#file.present?.handedOver : undefined
    return own.filter(({ path }) => !moved?.includes(path) && !discarded.includes(path))
  }
}
