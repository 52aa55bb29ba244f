/**
 * Takes, sends and receives snapshots of protected volumes. Each snapshot exists for one backup, export, copy or move.
 *
 * A snapshot keeps every block that the service overwrites. So it is given up before the file is full, and never stays
 * without a process that watches it. A shell deletes it when this process ends; after a power cut, the next status
 * check of the mounted volume does.
 *
 * A volume is copied as a stream of `btrfs send`, into a file system that the receiver makes. A copy of its file would
 * have the same UUID, and Linux before 6.7 cannot mount both.
 */
import { randomUUID } from 'node:crypto'
import { readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Readable } from 'node:stream'
import { withFileLock } from '../../os/file-lock.ts'
import { type Holder, startHolder } from '../../os/holder.ts'
import { outputOf, pipeInto } from '../../os/tar.ts'
import { changedDisk, ownEntries } from '../../os/untrusted-paths.ts'
import { btrfs, expectNoNested, flush, mountTopLevel, SUBVOLUME, type VolumePlace } from '../btrfs.ts'
import { deviceOf, unmountAt } from '../mounts.ts'
import { Headroom, POLL_MS, SPACE_NEEDED } from './headroom.ts'
import { findParents, parentsOf } from './parents.ts'

/** Only the snapshot for a backup can be changed. */
type Purpose = 'backup' | 'export' | 'copy' | 'move'

/** The prefix of a snapshot's subvolume, and of the directory at which the top level is mounted for it. */
const PREFIX = 'snapshot-'

/**
 * The script takes a snapshot, and deletes it when its input ends. It retries, because a `btrfs send` that is about to
 * end blocks the deletion. The sync wakes the thread that frees the blocks.
 */
const KEEPER = `point=$1 snapshot=$1/$2 source=$1/$3; shift 3
btrfs subvolume snapshot "$@" "$source" "$snapshot" > /dev/null || exit
echo taken
cat
for pause in 0 1 5; do
  sleep $pause
  btrfs subvolume delete "$snapshot" > /dev/null 2>&1 && break
done
btrfs filesystem sync "$point" > /dev/null 2>&1
[ ! -e "$snapshot" ] && umount --lazy "$point"`

/**
 * The open snapshots. They are shared by the whole process, because the driver, moves, exports and backups use them.
 */
const opened = new Set<VolumeSnapshot>()
/** The files that have been cleared of leftover snapshots since they were mounted. */
const swept = new Set<string>()

const snapshotsOf = (file: string): readonly VolumeSnapshot[] => [...opened].filter(one => one.file === file)
export const hasSnapshots = (file: string): boolean => snapshotsOf(file).length > 0

export class VolumeSnapshot {
  readonly name = `${PREFIX}${randomUUID()}`
  readonly file: string
  readonly purpose: Purpose
  readonly #point: string
  readonly #givenUp = new AbortController()
  #keeper: Holder | undefined
  #watch: NodeJS.Timeout | undefined

  private constructor({ file, directory }: VolumePlace, purpose: Purpose) {
    this.file = file
    this.purpose = purpose
    this.#point = join(directory, this.name)
  }

  /**
   * Prepare a snapshot. It gets its own mount, because those of containers may end. Call this inside `withFileLock`,
   * and `release` the snapshot later.
   */
  static async open(volume: VolumePlace, purpose: Purpose): Promise<VolumeSnapshot> {
    const snapshot = new VolumeSnapshot(volume, purpose)
    opened.add(snapshot)
    try {
      await mountTopLevel(volume.file, snapshot.#point)
      await deleteLeftOver(volume.file, snapshot.#point)
      await expectNoNested(snapshot.#point)
      return snapshot
    } catch (error) {
      await snapshot.release()
      throw error
    }
  }

  /** The snapshot's files, once it is taken. */
  get path(): string {
    return join(this.#point, this.name)
  }
  /** Is aborted when the snapshot is given up. Its user must then stop reading, and release it at once. */
  get signal(): AbortSignal {
    return this.#givenUp.signal
  }

  async flush(): Promise<void> {
    await flush(this.#point)
  }

  /** @param source - the name of a kept snapshot to copy, instead of the volume as it is now */
  async take(source = SUBVOLUME): Promise<void> {
    this.signal.throwIfAborted()
    const options = this.purpose === 'backup' ? [] : ['-r']
    this.#keeper = startHolder(KEEPER, [this.#point, this.name, source, ...options], 'no snapshot can be taken')
    this.#watchHeadroom()
    await this.#keeper.ready
  }

  giveUp(why: string): void {
    this.#givenUp.abort(new Error(`its snapshot was dropped, because ${why}`))
  }

  /** Delete the snapshot. This can be repeated, and never fails: the next status check removes what is left. */
  async release(): Promise<void> {
    clearInterval(this.#watch)
    const isDeleted = (await this.#keeper?.release()) ?? true
    const isUnmounted = await unmountAt(this.#point).then(
      () => true,
      () => false
    )
    opened.delete(this)
    if (!isDeleted || !isUnmounted) swept.delete(this.file)
  }

  #watchHeadroom(): void {
    const headroom = new Headroom(this.file)
    const look = (): void => {
      try {
        if (headroom.isLow()) this.giveUp(SPACE_NEEDED)
      } catch (error) {
        this.giveUp(`the free space is unknown: ${(error as Error).message}`)
      }
    }
    this.#watch = setInterval(look, POLL_MS).unref()
    look()
  }
}

/** @param find - throws unless the volume is on this node, which may change while this waits for the lock */
export const openSnapshot = async (find: () => VolumePlace, purpose: Purpose): Promise<VolumeSnapshot> =>
  await withFileLock(find().file, async () => await VolumeSnapshot.open(find(), purpose))

/** Snapshots keep their volume mounted, and its containers must not wait for a backup to end. */
export function giveUpSnapshots(file: string, why: string): void {
  for (const snapshot of snapshotsOf(file)) if (snapshot.purpose !== 'move') snapshot.giveUp(why)
  parentsOf(file)?.endSends(why)
}

const leftOverIn = (directory: string, file: string): readonly string[] =>
  readdirSync(directory)
    .filter(name => name.startsWith(PREFIX) && !snapshotsOf(file).some(one => one.name === name))
    .map(name => join(directory, name))

async function deleteLeftOver(file: string, top: string): Promise<void> {
  const paths = leftOverIn(top, file)
  if (paths.length === 0) return
  await btrfs('subvolume', 'delete', ...paths)
  await btrfs('filesystem', 'sync', top)
}

/**
 * Remove the snapshots and mounts that a crash has left, and watch the parents of standbys. It is done once a mount.
 */
export async function sweepSnapshots(volume: VolumePlace): Promise<void> {
  const { file, directory } = volume
  // Sweep only a volume that is mounted here. On a shared storage, another node may use it, and leave new snapshots.
  if (deviceOf(file) === null) {
    parentsOf(file)?.close()
    return void swept.delete(file)
  }
  if (swept.has(file)) return
  await withFileLock(file, async () => {
    if (deviceOf(file) === null) return
    const top = join(directory, `${PREFIX}sweep`)
    try {
      await mountTopLevel(file, top)
      findParents(volume, top)
      await deleteLeftOver(file, top)
    } finally {
      for (const point of leftOverIn(directory, file)) await unmountAt(point)
    }
    swept.add(file)
  })
}

export const sendSnapshot = (snapshot: VolumeSnapshot, signal: AbortSignal): AsyncGenerator<Buffer, void, void> =>
  outputOf(['btrfs', 'send', '--quiet', snapshot.path], AbortSignal.any([signal, snapshot.signal]))

/**
 * The stream is untrusted. `--chroot` keeps its paths and links in one directory, and no device can be opened there.
 * The program ends with this process, so it changes nothing after the next one has checked the result.
 *
 * @param point - the root of a mount, because btrfs looks for parents and for the sources of clones in the whole mount,
 *   also outside of the chroot
 */
export async function receiveAt(stream: Readable, point: string, signal: AbortSignal): Promise<void> {
  await pipeInto(['btrfs', 'receive', '--quiet', '--chroot', point], stream, signal, ['setpriv', '--pdeathsig', 'KILL'])
}

/** @param root - the empty subvolume of a new file system, as `makeFileSystem` gives it; it is replaced */
export async function receiveSnapshot(stream: Readable, root: string, signal: AbortSignal): Promise<void> {
  const top = dirname(root)
  await btrfs('subvolume', 'delete', root)
  await receiveAt(stream, top, signal)
  const [first, ...others] = ownEntries(top)
  if (first === undefined || others.length > 0) throw changedDisk('the stream does not contain exactly one snapshot')
  const received = join(top, first.name)
  if (received === root) throw changedDisk('the snapshot has the same name as the volume')
  await btrfs('subvolume', 'snapshot', received, root)
  await btrfs('subvolume', 'delete', received)
}
