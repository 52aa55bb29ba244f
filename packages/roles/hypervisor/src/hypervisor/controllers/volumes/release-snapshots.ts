/**
 * Takes this node's part of the snapshots before releases, and keeps it until the log no longer needs it.
 * `release-snapshot.ts` in `@hivemind/contracts` has the protocol.
 *
 * They are kept like the parents of standbys. So they outlast this process and a reboot, and still give way when the
 * service needs their space. Nothing about them is stored beside their names.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { type ReleaseSnapshot, type ReleaseSnapshotFact, SNAPSHOT_REASON_MAX } from '@hivemind/contracts'
import { factName } from '../../../shared/facts.ts'
import { isVolume } from '../../../shared/vm.ts'
import { DisksBusyError } from '../../driver.ts'
import type { BaseServices, VolumeFinder } from '../../guests/services.ts'
import { type PauseUsers, snapshotTogether } from '../../guests/volume-users.ts'
import { withFileLock } from '../../os/file-lock.ts'
import type { DiskPlace } from '../../own-driver.ts'
import type { OrderedSnapshot, View } from '../../view.ts'
import { btrfs, expectNoNested, flush, SUBVOLUME, type VolumePlace } from '../../volumes/btrfs.ts'
import { volumeFile } from '../../volumes/driver.ts'
import { isProtected } from '../../volumes/formats/recognize.ts'
import { type HeldMount, holdMount } from '../../volumes/protected/held-mounts.ts'
import {
  isReleaseOwner,
  parentsOf,
  releaseOwner,
  releaseSnapshotName,
  watchParents
} from '../../volumes/protected/parents.ts'

const RETRY_MS = 100
/** How often the node looks whether it still has the snapshots of a volume. */
const CHECK_MS = 5_000

type Part = ReleaseSnapshot['volumes'][number]
export type PublishSnapshots = (facts: Readonly<Record<string, ReleaseSnapshotFact>>) => void

interface Node extends VolumeFinder, Pick<BaseServices, 'find' | 'clusterLog' | 'log'> {
  readonly view: () => Pick<View, 'releaseSnapshots'>
  readonly pauseUsers: PauseUsers
}

export class ReleaseSnapshots {
  readonly #node: Node
  readonly #publish: PublishSnapshots
  readonly #signal: AbortSignal
  /** Both by the id of the snapshot. */
  readonly #attempts = new Map<string, Promise<void>>()
  readonly #facts = new Map<string, ReleaseSnapshotFact>()
  /** By the id of the volume. */
  readonly #checkedAtMs = new Map<string, number>()

  constructor(node: Node, publish: PublishSnapshots, signal: AbortSignal) {
    this.#node = node
    this.#publish = publish
    this.#signal = signal
  }

  get #ordered(): readonly OrderedSnapshot[] {
    return this.#node.view().releaseSnapshots
  }

  /** Take the snapshots that are wanted, and stop reporting on those that have ended. */
  update(): void {
    for (const snapshot of this.#ordered) {
      const { id, state } = snapshot
      if (state === 'wanted' && !this.#facts.has(id) && !this.#attempts.has(id))
        this.#attempts.set(
          id,
          this.#attempt(snapshot).finally(() => this.#attempts.delete(id))
        )
    }
    for (const id of this.#facts.keys()) if (!this.#ordered.some(one => one.id === id)) this.#report(id, undefined)
  }

  async ended(): Promise<void> {
    await Promise.all(this.#attempts.values())
  }

  /** Delete the snapshots of a volume that nobody needs any more, and report those that are needed but gone. */
  async tend(place: DiskPlace): Promise<void> {
    const parents = parentsOf(volumeFile(place))
    for (const owner of [...(parents?.owners.keys() ?? [])].filter(isReleaseOwner)) {
      // After a restart, this node's copy of the log may end before the order.
      const { hasCaughtUp } = this.#node.clusterLog.now()
      if (hasCaughtUp && !this.#ordered.some(({ id }) => releaseOwner(id) === owner)) await parents?.drop(owner)
    }
    // A volume that cannot be mounted at the moment may still have its snapshots.
    await this.#check(place.vm.id).catch(() => {})
  }

  async #check(volume: string): Promise<void> {
    const needed = this.#ordered
      .filter(({ state }) => state === 'taken')
      .flatMap(snapshot => snapshot.volumes.filter(({ id }) => id === volume).map(part => ({ snapshot, part })))
    const [first] = needed
    if (first === undefined) return void this.#checkedAtMs.delete(volume)
    if (performance.now() - (this.#checkedAtMs.get(volume) ?? -Infinity) < CHECK_MS) return
    this.#checkedAtMs.set(volume, performance.now())
    await using top = await this.#mount(first.part)
    for (const {
      snapshot: { id },
      part: { name, takenAt }
    } of needed) {
      if (!existsSync(join(top.path, releaseSnapshotName(id, takenAt))))
        this.#report(id, { state: 'dropped', reason: `the volume ${name} needed the space` })
    }
  }

  /** It waits for busy volumes, since the role may just have started. The deployer limits that time. */
  async #attempt(snapshot: OrderedSnapshot): Promise<void> {
    const { id } = snapshot
    while (!this.#signal.aborted && this.#ordered.some(one => one.id === id && one.state === 'wanted')) {
      try {
        return this.#report(id, { state: 'taken', takenAt: await this.#take(snapshot) })
      } catch (error) {
        const reason = (error as Error).message.slice(0, SNAPSHOT_REASON_MAX)
        if (!(error instanceof DisksBusyError)) return this.#report(id, { state: 'failed', reason })
        await delay(RETRY_MS)
      }
    }
  }

  /** An earlier attempt stays, because the deployer may have recorded it. @returns the time in its name */
  async #take({ id, volumes }: OrderedSnapshot): Promise<number> {
    await using mounts = new AsyncDisposableStack()
    const tops = new Map<VolumePlace, string>()
    for (const [part, place] of volumes.map(part => [part, this.#placeOf(part)] as const)) {
      const { path } = mounts.use(await this.#mount(part))
      await expectNoNested(path)
      await watchParents(place, releaseOwner(id)).expectGuard()
      tops.set(place, path)
    }
    // Flushing only shortens the pause, and a single volume needs none.
    if (tops.size > 1) await Promise.all([...tops.values()].map(flush))
    const takenAt = Date.now()
    await snapshotTogether(
      volumes.map(({ name }) => ({ volumeName: name })),
      this.#node.pauseUsers,
      async () => {
        await Promise.all(
          [...tops].map(async ([place, top]) => {
            await btrfs(
              'subvolume',
              'snapshot',
              '-r',
              join(top, SUBVOLUME),
              join(top, releaseSnapshotName(id, takenAt))
            )
            watchParents(place, releaseOwner(id)) // The watch has ended if the deployer has given up meanwhile.
          })
        )
      }
    )
    return takenAt
  }

  /** @throws unless that very volume is ready on this node */
  #placeOf({ id, name }: Part): VolumePlace {
    const vm = this.#node.find(id)
    if (vm === null || !isVolume(vm) || vm.volumeName !== name) throw new Error(`the volume ${name} was replaced`)
    const place = this.#node.volume(name)
    if (!isProtected(place.file)) throw new Error(`the volume ${name} is not converted for backups yet`)
    return place
  }

  async #mount(part: Part): Promise<HeldMount> {
    return await withFileLock(this.#placeOf(part).file, async () => await holdMount(this.#placeOf(part)))
  }

  #report(id: string, fact: ReleaseSnapshotFact | undefined): void {
    if (this.#signal.aborted) return
    if (fact === undefined) this.#facts.delete(id)
    else this.#facts.set(id, fact)
    try {
      this.#publish(Object.fromEntries([...this.#facts].map(([id, one]) => [factName(id), one])))
    } catch (error) {
      this.#node.log('error', `cannot publish the state of snapshots: ${(error as Error).message}`)
    }
  }
}
