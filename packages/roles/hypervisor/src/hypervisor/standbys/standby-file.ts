/**
 * The file of a standby: a btrfs that this node has made, with these subvolumes.
 *
 * - `incoming` is all that a stream can reach. It holds the snapshot that came last, as the parent of the next one.
 * - `copy.TRANSFER` is a writable snapshot of that, which is made once the stream is complete and checked.
 *
 * The record names the valid copy, and a promotion renames it to `volume`. Until then, no container can mount the file.
 * Call everything here inside `withFileLock`.
 */
import { existsSync, lstatSync, readdirSync, renameSync, statSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import type { Received } from '@hivemind/contracts'
import { replaceFile, run, syncDirectory } from '@hivemind/system'
import { limitBytes, PARTIAL_SUFFIX } from '@hivemind/system/transfer'
import { protectedFileMiB, SIZE_MIN_MIB, sizeOf } from '../../shared/volume.ts'
import { MIB } from '../os/files.ts'
import { UnpackError } from '../os/tar.ts'
import { changedDisk, exists, ownEntries } from '../os/untrusted-paths.ts'
import type { DiskPlace } from '../own-driver.ts'
import { STALL_MS } from '../transfer/standby-protocol.ts'
import { btrfs, formatBtrfs, SUBVOLUME } from '../volumes/btrfs.ts'
import { contentOf, volumeFile, volumePlaceOf } from '../volumes/driver.ts'
import { growFileSystem, reserve } from '../volumes/file-system.ts'
import { type HeldMount, holdMount } from '../volumes/protected/held-mounts.ts'
import { parentName } from '../volumes/protected/parents.ts'
import { receiveAt } from '../volumes/protected/snapshots.ts'
import { type Renames, readStandby, recordFile } from '../volumes/standby-record.ts'

const INCOMING = 'incoming'
const SUBVOLUME_INODE = 256
/**
 * The longest stream, as a multiple of the file's length. A stream repeats a path in each command, so it can be much
 * longer than its data.
 */
const STREAM_FILES_MAX = 4

const copyName = (transfer: string): string => `copy.${transfer}`
const stagedName = (path: string, transfer: string): string => `${path}.${transfer}${PARTIAL_SUFFIX}`

/** A standby that is mounted for one transfer. */
export class StandbyFile implements AsyncDisposable {
  readonly #place: DiskPlace
  readonly #transfer: string
  readonly #file: string
  readonly #top: HeldMount

  private constructor(place: DiskPlace, transfer: string, file: string, top: HeldMount) {
    this.#place = place
    this.#transfer = transfer
    this.#file = file
    this.#top = top
  }

  /** @param isNew - the transfer fills a new file, which replaces the present one when it is committed */
  static async open(place: DiskPlace, transfer: string, isNew: boolean): Promise<StandbyFile> {
    const file = isNew ? stagedName(volumeFile(place), transfer) : volumeFile(place)
    if (isNew) {
      await writeFile(file, '', { mode: 0o600 })
      await reserve(file, protectedFileMiB(Math.max(SIZE_MIN_MIB, sizeOf(place.vm))) * MIB)
      await formatBtrfs(file, INCOMING)
    }
    return new StandbyFile(place, transfer, file, await holdMount({ file, directory: place.directory }))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#top[Symbol.asyncDispose]()
  }

  /** The log gives the size, and never the sender. @returns why it cannot grow; empty if it can */
  async grow(): Promise<string> {
    return await growFileSystem(this.#file, sizeOf(this.#place.vm))
  }

  /** Make a new copy beside the valid one. @returns the renames that make it the valid one */
  async receive(open: () => Promise<Readable>, received: Received, signal: AbortSignal): Promise<Renames> {
    const place = this.#place
    const transfer = this.#transfer
    await using incoming = await holdMount({ file: this.#file, directory: place.directory }, INCOMING)
    await receiveWithinLimits(await open(), incoming.path, STREAM_FILES_MAX * statSync(this.#file).size, signal)
    const snapshot = join(this.#top.path, INCOMING, parentName(place.vm.id, transfer))
    if (ownEntries(incoming.path).length > 2 || !isSubvolume(snapshot))
      throw changedDisk('the stream does not contain exactly the requested snapshot')
    const copy = join(this.#top.path, copyName(transfer))
    await btrfs('subvolume', 'snapshot', snapshot, copy) // This also puts its data on the disk.
    ownEntries(copy)
    if (!exists('directory', contentOf(copy))) throw changedDisk('the snapshot has no data directory')
    await replaceFile(stagedName(recordFile(place), transfer), JSON.stringify({ transfer, received }))
    return [volumeFile(place), recordFile(place)]
      .map(to => ({ from: stagedName(to, transfer), to }))
      .filter(({ from }) => existsSync(from))
  }

  /** Delete all but the valid copy and its snapshot. @returns whether there was anything else */
  async prune(): Promise<boolean> {
    const { transfer = '' } = readStandby(this.#place) ?? {}
    return await deleteSubvolumes(
      this.#top.path,
      [INCOMING, copyName(transfer)],
      parentName(this.#place.vm.id, transfer)
    )
  }

  /**
   * btrfs frees the blocks of deleted subvolumes only while it is mounted. The first sync wakes the thread for that.
   */
  async awaitFreeBlocks(signal: AbortSignal): Promise<void> {
    await btrfs('filesystem', 'sync', this.#top.path)
    await run('btrfs', ['subvolume', 'sync', this.#top.path], { signal })
  }
}

/** A sender can make a stream endless, or make `btrfs receive` wait for ever by naming a pipe. */
async function receiveWithinLimits(
  stream: Readable,
  point: string,
  bytesMax: number,
  signal: AbortSignal
): Promise<void> {
  const stalled = new AbortController()
  const timer = setTimeout(() => stalled.abort(new Error('the transfer is making no progress')), STALL_MS)
  const tooLong = (): Error => new UnpackError('the stream is much longer than the volume')
  async function* watched(): AsyncGenerator<Buffer, void, void> {
    for await (const chunk of limitBytes<Buffer>(stream, bytesMax, tooLong)) {
      timer.refresh()
      yield chunk
    }
  }
  try {
    await receiveAt(Readable.from(watched()), point, AbortSignal.any([signal, stalled.signal]))
  } finally {
    clearTimeout(timer)
  }
}

/** This follows no link, which could lead to another volume of this node. */
function isSubvolume(path: string): boolean {
  const found = lstatSync(path, { throwIfNoEntry: false })
  return found?.isDirectory() === true && found.ino === SUBVOLUME_INODE
}

const subvolumesIn = (directory: string, except: readonly string[]): readonly string[] =>
  (existsSync(directory) ? readdirSync(directory) : [])
    .filter(name => !except.includes(name))
    .map(name => join(directory, name))
    .filter(isSubvolume)

/** @returns whether it has deleted any */
async function deleteSubvolumes(top: string, kept: readonly string[], keptParent = ''): Promise<boolean> {
  const paths = [...subvolumesIn(join(top, INCOMING), [keptParent]), ...subvolumesIn(top, kept)]
  if (paths.length > 0) await btrfs('subvolume', 'delete', ...paths)
  return paths.length > 0
}

/** Remove the files of transfers that were not committed. Replay the journal first. */
export async function removeStaged({ disks }: DiskPlace): Promise<void> {
  for (const name of readdirSync(disks)) if (name.includes(PARTIAL_SUFFIX)) await rm(join(disks, name))
}

/**
 * Make a volume of the valid copy. The record is deleted last, so an interrupted promotion is repeated.
 *
 * @param warn - gets failures that only waste space. A forged stream can leave subvolumes that cannot be deleted
 */
export async function promote(place: DiskPlace, warn: (error: Error) => void): Promise<void> {
  const record = readStandby(place)
  if (record === undefined) return
  await removeStaged(place)
  await using top = await holdMount(volumePlaceOf(place))
  const copy = copyName(record.transfer)
  const root = join(top.path, SUBVOLUME)
  await deleteSubvolumes(top.path, [copy, SUBVOLUME]).catch(warn)
  if (!existsSync(root)) renameSync(join(top.path, copy), root)
  await btrfs('filesystem', 'sync', top.path)
  await rm(recordFile(place))
  syncDirectory(place.disks)
}
