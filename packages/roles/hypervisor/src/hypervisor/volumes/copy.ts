/**
 * The two ways to copy a volume on its node, for the clone of an application.
 *
 * `FileCopy` copies the file of a frozen ext4 as a whole, so that no link in it is followed and no attribute is lost.
 * `SnapshotCopy` copies a protected volume, whose writes wait only for the snapshot and not for the copy.
 */

import { statSync } from 'node:fs'
import { constants, copyFile, type FileHandle, open, rename, rm, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { Readable } from 'node:stream'
import { syncDirectory, syncFile } from '@hivemind/system'
import { PARTIAL_SUFFIX } from '@hivemind/system/transfer'
import { dataRanges } from '../os/data-ranges.ts'
import type { DiskPlace } from '../own-driver.ts'
import { pointOf, volumeFile } from './driver.ts'
import { makeFileSystem, reserveFor, sizeMiBOf } from './file-system.ts'
import { BTRFS } from './formats/btrfs.ts'
import { EXT4 } from './formats/ext4.ts'
import { formatOf } from './formats/recognize.ts'
import { receiveSnapshot, sendSnapshot, type VolumeSnapshot } from './protected/snapshots.ts'

const CHUNK_BYTES = 4 * 1_048_576
const ZEROS = Buffer.alloc(CHUNK_BYTES)

async function withFile(path: string, flags: string, work: (file: FileHandle) => Promise<void>): Promise<void> {
  const file = await open(path, flags)
  try {
    await work(file)
  } finally {
    await file.close()
  }
}

/** Only `fill` needs the original to be frozen. The copy appears when it is complete. */
export class FileCopy {
  readonly original: string
  readonly #target: string
  readonly #partial: string

  constructor(original: string, target: string) {
    this.original = original
    this.#target = target
    this.#partial = `${target}${PARTIAL_SUFFIX}`
  }

  /** @throws when the copy does not fit the disk */
  async reserve(): Promise<void> {
    await reserveFor(this.#target, (await stat(this.original)).size)
  }

  /** @param expectWanted - is called for each chunk, and throws to cancel the copy */
  async fill(expectWanted: () => void): Promise<void> {
    expectWanted()
    if (formatOf(this.original) !== EXT4) throw new Error('its original has just been converted; try again')
    // XFS and btrfs can clone the file instantly. A failed clone removes its target, so that is not the reserved file.
    const shared = `${this.#partial}.shared`
    const isShared = await copyFile(this.original, shared, constants.COPYFILE_FICLONE_FORCE).then(
      () => true,
      () => false
    )
    await (isShared ? rename(shared, this.#partial) : this.#copyData(expectWanted))
  }

  async #copyData(expectWanted: () => void): Promise<void> {
    const buffer = Buffer.allocUnsafe(CHUNK_BYTES)
    const ranges = await dataRanges(this.original)
    await withFile(
      this.original,
      'r',
      async from =>
        await withFile(this.#partial, 'r+', async to => {
          for (const [start, end] of ranges) {
            for (let offset = start; offset < end;) {
              expectWanted()
              const { bytesRead } = await from.read(buffer, 0, Math.min(CHUNK_BYTES, end - offset), offset)
              if (bytesRead === 0) throw new Error(`${this.original} has become shorter`)
              const isEmpty = ZEROS.compare(buffer, 0, bytesRead, 0, bytesRead) === 0
              offset += isEmpty ? bytesRead : (await to.write(buffer, 0, bytesRead, offset)).bytesWritten
            }
          }
          await to.truncate((await from.stat()).size)
        })
    )
  }

  async complete(): Promise<void> {
    await syncFile(this.#partial)
    await rename(this.#partial, this.#target)
    syncDirectory(dirname(this.#target))
  }

  async discard(): Promise<void> {
    await rm(this.#partial, { force: true })
  }
}

/** The copy appears when it is complete. */
export class SnapshotCopy {
  readonly snapshot: VolumeSnapshot
  readonly place: DiskPlace

  /** @param snapshot - of the original. @param place - of the copy */
  constructor(snapshot: VolumeSnapshot, place: DiskPlace) {
    this.snapshot = snapshot
    this.place = place
  }

  /** @throws when the copy does not fit the disk */
  async reserve(): Promise<void> {
    await reserveFor(volumeFile(this.place), statSync(this.snapshot.file).size)
    await this.snapshot.flush()
  }

  /** Call this after the snapshot was taken. */
  async complete(signal: AbortSignal): Promise<void> {
    const { snapshot, place } = this
    const fileSystem = { sizeMiB: sizeMiBOf(snapshot.file), format: BTRFS }
    await makeFileSystem(
      volumeFile(place),
      fileSystem,
      pointOf(place),
      async root => await receiveSnapshot(Readable.from(sendSnapshot(snapshot, signal)), root, signal)
    )
    await snapshot.release()
  }

  async discard(): Promise<void> {
    await this.snapshot.release()
    await rm(`${volumeFile(this.place)}${PARTIAL_SUFFIX}`, { force: true })
  }
}
