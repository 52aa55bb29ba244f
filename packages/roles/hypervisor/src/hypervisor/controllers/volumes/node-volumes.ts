/**
 * All that a node does with its volumes during one run of the role. It finds them for mounts, copies them, backs them
 * up, sends and receives their standbys, enlarges them, and converts them.
 */

import {
  type BackupJobFact,
  isPlaced,
  isStrictlyMarked,
  isValidDisk,
  moveLabelOf,
  movesTo,
  permits
} from '@hivemind/contracts'
import type { Problem, ResourceRow } from '@hivemind/role'
import { restoreAdvice } from '../../../shared/advice.ts'
import { isVolume, readVm, type Vm } from '../../../shared/vm.ts'
import { resourceNameOf, sizeOf } from '../../../shared/volume.ts'
import { DisksBusyError, type VolumeFile } from '../../driver.ts'
import type { Guests } from '../../guests/guests.ts'
import type { BaseServices, Volumes } from '../../guests/services.ts'
import { type PauseUsers, pauseUsers, usersOf } from '../../guests/volume-users.ts'
import type { DiskPlace } from '../../own-driver.ts'
import { Receiver } from '../../standbys/receiver.ts'
import { Sender } from '../../standbys/sender.ts'
import type { SendStream } from '../../transfer/file-server.ts'
import type { PeerTransfer } from '../../transfer/peer-transfer.ts'
import type { StandbyRequest } from '../../transfer/standby-protocol.ts'
import { hashFacts, type View } from '../../view.ts'
import { volumeFile } from '../../volumes/driver.ts'
import type { Journal } from '../../volumes/standby-record.ts'
import type { NodeAccess } from '../archives.ts'
import { BackupJobs } from './backup-queue.ts'
import { Conversions } from './conversions.ts'
import { VolumeCopies } from './copies.ts'
import { GrowthWatch } from './growth.ts'
import { type PublishSnapshots, ReleaseSnapshots } from './release-snapshots.ts'

export interface VolumeSources {
  readonly access: NodeAccess
  readonly guests: Guests
  /** It must have been replayed. */
  readonly journal: Journal
  readonly transfer: Pick<PeerTransfer, 'connectStandby'>
  readonly publishBackups: (facts: Readonly<Record<string, BackupJobFact>>) => void
  readonly publishSnapshots: PublishSnapshots
}

export class NodeVolumes implements Volumes {
  readonly #node: BaseServices
  readonly #view: () => View
  readonly #guests: Guests
  readonly #copies: VolumeCopies
  readonly #sender: Sender
  readonly #receiver: Receiver
  readonly #growth: GrowthWatch
  readonly #conversions: Conversions
  readonly #backups: BackupJobs
  readonly #releaseSnapshots: ReleaseSnapshots

  /** @param before - that of the previous run, which must have ended */
  constructor(sources: VolumeSources, signal: AbortSignal, before?: NodeVolumes) {
    const { access, guests, journal, transfer, publishBackups } = sources
    const { view } = access
    this.#node = access.services()
    this.#view = view
    this.#guests = guests
    const node = {
      ...this.#node,
      guests,
      view,
      others: () => view().others,
      volume: this.find,
      pauseUsers: this.#pauseUsers
    }
    this.#copies = new VolumeCopies(node, before === undefined ? undefined : before.#copies)
    this.#sender = new Sender(node)
    this.#receiver = new Receiver({ ...node, journal, transfer }, signal)
    this.#growth = new GrowthWatch(node, guests, signal)
    this.#conversions = new Conversions(node, guests, signal)
    this.#releaseSnapshots = new ReleaseSnapshots(node, sources.publishSnapshots, signal)
    this.#backups = new BackupJobs(
      { ...access, pauseUsers: this.#pauseUsers, conversionFailure: volume => this.#conversions.failureOf(volume) },
      publishBackups,
      signal
    )
  }

  /** @param vms - the guests that the log puts on this node */
  update(vms: readonly Vm[]): void {
    this.#growth.update(vms)
    this.#conversions.update(vms)
    this.#receiver.update(vms)
  }

  /** Begin the new backup jobs and snapshots, and cancel those that are gone. */
  updateBackups(jobs: readonly ResourceRow[]): void {
    this.#releaseSnapshots.update()
    this.#backups.update(jobs)
  }

  /** Resolves when conversions, backups and standbys write no more, after the signal was aborted. */
  async ended(): Promise<void> {
    const parts = [this.#conversions, this.#backups, this.#releaseSnapshots, this.#receiver]
    await Promise.all(parts.map(one => one.ended()))
  }

  readonly find = (name: string): VolumeFile => {
    const row = [...this.#view().vms.values()].find(one => one.name === resourceNameOf(name))
    const vm = row === undefined ? 'missing' : readVm(row)
    if (typeof vm === 'string' || !isVolume(vm))
      throw new Error(`there is no volume "${name}"; hivemind volume list shows all`)
    const worker = this.#guests.get(vm.id)
    const { state, received } = worker?.fact ?? {}
    const isOrdered = vm.parent === this.#node.self && permits(vm, 'mount') && this.#node.isCurrent(vm)
    // A standby reports `received` until it has become a volume.
    const isComplete = state === 'stopped' && isValidDisk(vm, worker?.fact) && received === undefined
    if (worker !== undefined && isOrdered && isComplete) {
      const place = worker.placeOf(vm)
      return {
        file: volumeFile(place),
        directory: place.directory,
        sizeMiB: sizeOf(vm),
        grows: vm.grows,
        ...(vm.copy === undefined && { advice: restoreAdvice(vm).text }),
        ...(isStrictlyMarked(vm) && { isAdminOnly: true })
      }
    }
    const failure = worker?.report.failure ?? ''
    throw new DisksBusyError(`it is waiting for the volume ${name}${failure && `: ${failure}`}`)
  }

  /** Whether this node has a guest's volumes, or has found space for them. A volume without a disk needs none. */
  arePrepared({ volumes = [] }: Vm): boolean {
    const { self } = this.#node
    if (volumes.length === 0) return true
    const names = new Set(volumes.map(({ name }) => resourceNameOf(name)))
    return [...this.#view().vms.values()]
      .filter(({ name }) => names.has(name))
      .map(readVm)
      .every(vm => {
        if (typeof vm === 'string' || !isPlaced(vm) || vm.parent === self) return true
        const { move, fact } = this.#guests.get(vm.id) ?? {}
        // A volume that was copied before this role began is not prepared again.
        return (
          movesTo(vm, self) && move?.move === moveLabelOf(vm) && (move.prepared === true || Boolean(fact?.exchanged))
        )
      })
  }

  mustUnmount(vm: Vm): boolean {
    return this.#growth.needsStopped(vm) || this.#conversions.needsStopped(vm)
  }

  async copy(place: DiskPlace, signal: AbortSignal): Promise<number> {
    return await this.#copies.take(place, signal)
  }

  /** Serve the node that has standbys of these volumes. */
  async answerStandby(request: StandbyRequest, send: SendStream, signal: AbortSignal): Promise<void> {
    await this.#sender.answer(request, send, signal)
  }

  async tend(place: DiskPlace): Promise<void> {
    await this.#receiver.promoteIfOrdered(place)
    await this.#sender.dropParents(place)
    await this.#releaseSnapshots.tend(place)
  }

  needsTending(id: string): boolean {
    return this.#view().releaseSnapshots.some(({ volumes }) => volumes.some(volume => volume.id === id))
  }

  standbyFailure(id: string): string {
    return this.#receiver.failureOf(id)
  }

  problems(node: string): readonly Problem[] {
    return [...this.#growth.problems(node), ...this.#conversions.problems(node)]
  }

  /** What other hypervisors read in the topic of moves: the tickets of standbys, and the stages of copies. */
  facts(): Readonly<Record<string, unknown>> {
    return { ...hashFacts('tickets', this.#receiver.ticketHashes), ...this.#copies.facts() }
  }

  readonly #pauseUsers: PauseUsers = async (names, seconds, work) =>
    await pauseUsers(
      usersOf(names, this.#view(), id => this.#guests.get(id)),
      seconds,
      work
    )
}
