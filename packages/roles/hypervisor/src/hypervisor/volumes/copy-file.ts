/** Copies the file of a volume as a whole, so that no link in it is followed, and nothing of its files is lost. */

import { constants, copyFile, type FileHandle, open, rename, rm, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { syncDirectory, syncFile } from '@hivemind/system'
import { dataRanges } from '../transfer/data-ranges.ts'
import { reserveFor } from './file-system.ts'
import { isProtected } from './protected/btrfs.ts'
import { PARTIAL_SUFFIX } from '@hivemind/system/transfer'

const CHUNK_BYTES = 4 * 1_048_576
const ZEROS = Buffer.alloc(CHUNK_BYTES)

async function withFile (path: string, flags: string, work: (file: FileHandle) => Promise<void>): Promise<void> {
  const file = await open(path, flags)
  try { await work(file) } finally { await file.close() }
}

/** Only `fill` needs the original to be frozen. The copy appears when it is complete. */
export class FileCopy {
  readonly original: string
  readonly #target: string
  readonly #begun: string

  constructor (original: string, target: string) {
    this.original = original
    this.#target = target
    this.#begun = `${target}${PARTIAL_SUFFIX}`
  }

  /** @throws when it does not fit the disk */
  async reserve (): Promise<void> {
    await reserveFor(this.#target, (await stat(this.original)).size)
  }

  /** @param expectWanted - is called again and again, and throws to end it */
  async fill (expectWanted: () => void): Promise<void> {
    expectWanted()
    if (isProtected(this.original)) throw new Error('its original has just been converted; try again')
    // XFS and Btrfs share the blocks, in no time. A failure removes the file, so it is another one.
    const shared = `${this.#begun}.shared`
    const isShared = await copyFile(this.original, shared, constants.COPYFILE_FICLONE_FORCE).then(
      () => true,
      () => false
    )
    await (isShared ? rename(shared, this.#begun) : this.#copyData(expectWanted))
  }

  async #copyData (expectWanted: () => void): Promise<void> {
    const buffer = Buffer.allocUnsafe(CHUNK_BYTES)
    const ranges = await dataRanges(this.original)
    await withFile(this.original, 'r', async from => await withFile(this.#begun, 'r+', async to => {
      for (const [start, end] of ranges) {
        for (let at = start; at < end;) {
          expectWanted()
          const { bytesRead } = await from.read(buffer, 0, Math.min(CHUNK_BYTES, end - at), at)
          if (bytesRead === 0) throw new Error(`${this.original} has become shorter`)
          const isEmpty = ZEROS.compare(buffer, 0, bytesRead, 0, bytesRead) === 0
          at += isEmpty ? bytesRead : (await to.write(buffer, 0, bytesRead, at)).bytesWritten
        }
      }
      await to.truncate((await from.stat()).size)
    }))
  }

  async complete (): Promise<void> {
    await syncFile(this.#begun)
    await rename(this.#begun, this.#target)
    syncDirectory(dirname(this.#target))
  }

  async discard (): Promise<void> { await rm(this.#begun, { force: true }) }
}
