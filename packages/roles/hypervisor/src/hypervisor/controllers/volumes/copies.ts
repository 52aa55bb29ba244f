/**
 * Takes the copies of a set of volumes at one instant.
 *
 * Each node reserves the space, and waits until the others have. Then it freezes its originals, copies them, and thaws
 * them once it knows that the others have frozen theirs. So there is an instant at which all were frozen. That holds
 * only if no node does it twice: a copy that was begun and has failed is never tried again.
 *
 * A protected original is not frozen. Its containers pause for that instant, and it is copied from a snapshot later.
 */

import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { factName, type MoveFact } from '../../../shared/facts.ts'
import { readVm, type Vm } from '../../../shared/vm.ts'
import { DisksBusyError } from '../../driver.ts'
import type { NodeServices, VolumeFinder } from '../../guests/services.ts'
import type { PauseUsers } from '../../guests/volume-users.ts'
import { unlessFull } from '../../os/files.ts'
import type { DiskPlace } from '../../own-driver.ts'
import type { View } from '../../view.ts'
import { FileCopy, SnapshotCopy } from '../../volumes/copy.ts'
import { volumeFile } from '../../volumes/driver.ts'
import { formatOf } from '../../volumes/formats/recognize.ts'
import { whileFrozen } from '../../volumes/freeze.ts'

const POLL_MS = 20
/** How long to wait for an original volume, which a role that has just started has not checked yet. */
const ORIGINAL_MS = 10_000

type Stage = NonNullable<MoveFact['copying']>
type Copy = FileCopy | SnapshotCopy

export interface VolumeCopiesOptions extends VolumeFinder, Pick<NodeServices, 'changed'> {
  readonly view: () => Pick<View, 'vms' | 'others'>
  readonly pauseUsers: PauseUsers
}

/** The copies of a set that this node makes. */
interface Attempt {
  readonly places: Map<string, DiskPlace>
  readonly done: Promise<number>
}

/** The file that marks a failed copy, and contains the reason. */
const markOf = ({ directory }: DiskPlace): string => join(directory, 'not-copied')
/** The name of a copy's fact. It differs from the volume's own, which a later move would need. */
const nameOf = (id: string): string => `copy-${factName(id)}`

export class VolumeCopies {
  readonly #node: VolumeCopiesOptions
  /** The running attempts, by the id of their set. */
  readonly #attempts = new Map<string, Attempt>()
  /** How far each copy is, by its id. */
  readonly #stages: Map<string, Stage>

  /** @param before - that of the role's previous run, whose stages other nodes may not have read yet */
  constructor(node: VolumeCopiesOptions, before?: VolumeCopies) {
    this.#node = node
    this.#stages = new Map(before === undefined ? [] : before.#stages)
  }

  /** The stages for the other nodes, which read them in the topic of moves. */
  facts(): Readonly<Record<string, MoveFact>> {
    for (const id of this.#stages.keys()) if (!this.#node.view().vms.has(id)) this.#stages.delete(id)
    return Object.fromEntries([...this.#stages].map(([id, copying]) => [nameOf(id), { move: 0, copying }]))
  }

  /**
   * It is called for each copy of a set that is on this node, and resolves when all are complete.
   *
   * @returns when the originals were frozen, in milliseconds since 1970
   */
  async take(place: DiskPlace, signal: AbortSignal): Promise<number> {
    const { id, copy: { set = '' } = {} } = place.vm
    if (existsSync(markOf(place))) {
      this.#publishStage([id], 'failed')
      throw new Error(readFileSync(markOf(place), 'utf8') || 'it was not copied')
    }
    const places = this.#attempts.get(set)?.places ?? new Map<string, DiskPlace>()
    places.set(id, place)
    const done =
      this.#attempts.get(set)?.done ?? this.#attempt(place.vm, places, signal).finally(() => this.#attempts.delete(set))
    this.#attempts.set(set, { places, done })
    return await done
  }

  async #attempt(first: Vm, places: ReadonlyMap<string, DiskPlace>, signal: AbortSignal): Promise<number> {
    const { count = 0 } = first.copy ?? {}
    await this.#until(first, signal, () => this.#setOf(first).length >= count)
    const members = this.#setOf(first).filter(({ copy }) => copy?.of !== undefined)
    const elsewhere = members.filter(({ parent }) => parent !== first.parent)
    await this.#until(first, signal, () => places.size + elsewhere.length >= members.length)
    const copies: Copy[] = []
    try {
      for (const place of places.values()) copies.push(await this.#begin(place, signal))
      for (const copy of copies) await copy.reserve()
      this.#publishStage(places.keys(), 'ready')
      await this.#until(first, signal, () => this.#haveReached(elsewhere, ['ready', 'frozen']))
      for (const place of places.values()) writeFileSync(markOf(place), 'its copy was interrupted', { flush: true })
      const snapshots = copies.filter(copy => copy instanceof SnapshotCopy).map(({ snapshot }) => snapshot.signal)
      const wanted = AbortSignal.any([signal, ...snapshots])
      const publishFrozen = (): void => this.#publishStage(places.keys(), 'frozen')
      const frozenAt = await this.#capture(first, copies, elsewhere, wanted, publishFrozen)
      for (const copy of copies) await copy.complete(wanted)
      return frozenAt
    } catch (error) {
      for (const copy of copies) await copy.discard()
      if (signal.aborted) throw error
      for (const place of places.values()) unlessFull(() => writeFileSync(markOf(place), (error as Error).message))
      this.#publishStage(places.keys(), 'failed')
      throw error
    }
  }

  async #begin(place: DiskPlace, signal: AbortSignal): Promise<Copy> {
    const original = await this.#find(place.vm, signal)
    const { snapshots } = formatOf(original)
    if (snapshots === null) return new FileCopy(original, volumeFile(place))
    return new SnapshotCopy(await snapshots.open(() => this.#node.volume(place.vm.copy?.of ?? ''), 'copy'), place)
  }

  /** Pause, freeze and copy. Writes wait only during this part. @returns when the originals were frozen */
  async #capture(
    first: Vm,
    copies: readonly Copy[],
    elsewhere: readonly Vm[],
    signal: AbortSignal,
    publishFrozen: () => void
  ): Promise<number> {
    const { freezeSeconds = 0 } = first.copy ?? {}
    const files = copies.filter(copy => copy instanceof FileCopy)
    const snapshots = copies.filter(copy => copy instanceof SnapshotCopy)
    // A single snapshot is an instant by itself.
    const paused = snapshots.length + elsewhere.length > 1 ? snapshots.map(({ place }) => place.vm.copy?.of ?? '') : []
    let frozenAt = 0
    // Pause before freezing, because a process that waits for a frozen file system cannot be paused.
    await this.#node.pauseUsers(paused, freezeSeconds, async resume => {
      await whileFrozen(
        files.map(({ original }) => original),
        freezeSeconds,
        async thawed => {
          frozenAt = Date.now()
          const either = AbortSignal.any([signal, thawed])
          const allFrozen = async (): Promise<void> =>
            await this.#until(first, either, () => this.#haveReached(elsewhere, ['frozen']))
          publishFrozen()
          await Promise.all(snapshots.map(({ snapshot }) => snapshot.take()))
          if (paused.length > 0) await allFrozen().then(resume)
          for (const copy of files) await copy.fill(() => this.#expectUseful(first, elsewhere, either))
          await allFrozen()
        }
      )
    })
    return frozenAt
  }

  #setOf({ copy }: Vm): readonly Vm[] {
    return [...this.#node.view().vms.values()]
      .filter(({ definition }) => 'copy' in definition)
      .map(readVm)
      .filter(vm => typeof vm !== 'string')
      .filter(vm => vm.copy?.set === copy?.set)
  }

  /** @throws when one of their nodes has given up */
  #stagesOf(copies: readonly Vm[]): ReadonlyArray<Stage | undefined> {
    const { others } = this.#node.view()
    const stages = copies.map(({ id, parent }) => others.find(one => one.id === parent)?.moves[nameOf(id)]?.copying)
    if (stages.includes('failed')) throw new Error('another node cannot copy its volumes')
    return stages
  }

  #haveReached(copies: readonly Vm[], wanted: readonly Stage[]): boolean {
    return this.#stagesOf(copies).every(stage => stage !== undefined && wanted.includes(stage))
  }

  #expectWanted({ id }: Vm): void {
    if (!this.#node.view().vms.has(id)) throw new DisksBusyError('it is no longer wanted')
  }

  /** Writes must not wait for a copy that nobody will use. */
  #expectUseful(first: Vm, elsewhere: readonly Vm[], signal: AbortSignal): void {
    signal.throwIfAborted()
    this.#expectWanted(first)
    this.#stagesOf(elsewhere)
  }

  /** @throws when the copy is no longer wanted */
  async #until(copy: Vm, signal: AbortSignal, condition: () => boolean): Promise<void> {
    while (!condition()) {
      this.#expectWanted(copy)
      await delay(POLL_MS, undefined, { signal })
    }
  }

  /** @returns the file of the original */
  async #find({ copy }: Vm, signal: AbortSignal): Promise<string> {
    for (const endMs = performance.now() + ORIGINAL_MS; ; await delay(POLL_MS, undefined, { signal })) {
      try {
        return this.#node.volume(copy?.of ?? '').file
      } catch (error) {
        if (!(error instanceof DisksBusyError) || performance.now() > endMs) throw error
      }
    }
  }

  #publishStage(ids: Iterable<string>, stage: Stage): void {
    for (const id of ids) this.#stages.set(id, stage)
    this.#node.changed()
  }
}
