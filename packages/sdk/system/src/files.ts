/**
 * Changes files so that a power cut cannot undo it (docs/internals/durability.md). Small files are replaced atomically:
 * a reader finds the old content or the new one, never a part.
 */
import {
  closeSync,
  existsSync,
  fchmodSync,
  fsyncSync,
  openSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  writeFileSync
} from 'node:fs'
import { access, constants, open, rename, rm } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { KeyedQueue } from './serial-queue.ts'

export interface ReplaceOptions {
  /** The umask does not apply. By default only its owner can read the file. */
  readonly mode?: number
  /**
   * By default the new content is on the disk when the call ends. With `false`, the file may be old or empty after a
   * power cut. Use that for files that are rebuilt then, or that mean nothing after a reboot.
   */
  readonly durable?: boolean
  /** Where the content is written first; by default `PATH.new`. Writers that do not take turns need one each. */
  readonly temporary?: string
}

type Content = string | Uint8Array

export function replaceFileSync(
  path: string,
  content: Content,
  { mode = 0o600, durable = true, temporary = `${path}.new` }: ReplaceOptions = {}
): void {
  rmSync(temporary, { force: true }) // A file that a crash has left would keep its old mode.
  try {
    const file = openSync(temporary, 'wx', mode)
    try {
      fchmodSync(file, mode)
      writeFileSync(file, content)
      if (durable) fsyncSync(file)
    } finally {
      closeSync(file)
    }
    renameSync(temporary, path)
  } catch (error) {
    rmSync(temporary, { force: true })
    throw error
  }
  if (durable) syncDirectory(dirname(path))
}

/** Whether a write has failed because the disk, or the quota of the account, is used up. */
export const isOutOfSpace = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && (error.code === 'ENOSPC' || error.code === 'EDQUOT')

/**
 * Replace a file that only helps the next start, so that a full disk must not stop its writer. It is not flushed.
 *
 * @returns false if there was no space; the old content then stays
 */
export function replaceIfSpace(path: string, content: Content, options: Pick<ReplaceOptions, 'mode'> = {}): boolean {
  try {
    replaceFileSync(path, content, { ...options, durable: false })
    return true
  } catch (error) {
    if (isOutOfSpace(error)) return false
    throw error
  }
}

const replacing = new KeyedQueue()

/** Like `replaceFileSync`, without blocking the event loop. Calls for one path take effect in their order. */
export async function replaceFile(path: string, content: Content, options: ReplaceOptions = {}): Promise<void> {
  const key = resolve(path)
  await replacing.run(key, async () => await replace(key, content, options))
}

/** Remove a file now, and again after the calls of `replaceFile` that would bring it back. It is not flushed. */
export function removeFile(path: string): void {
  const key = resolve(path)
  rmSync(key, { force: true })
  if (replacing.has(key)) void replacing.run(key, async () => await rm(key, { force: true }))
}

async function replace(
  path: string,
  content: Content,
  { mode = 0o600, durable = true, temporary = `${path}.new` }: ReplaceOptions
): Promise<void> {
  await rm(temporary, { force: true })
  try {
    const file = await open(temporary, 'wx', mode)
    try {
      await file.chmod(mode)
      await file.writeFile(content)
      if (durable) await file.sync()
    } finally {
      await file.close()
    }
    await rename(temporary, path)
  } catch (error) {
    await rm(temporary, { force: true })
    throw error
  }
  if (durable) await syncFile(dirname(path))
}

/** Put the content of a file, or the names in a directory, on the disk without blocking the event loop. */
export async function syncFile(path: string): Promise<void> {
  const file = await open(path, 'r')
  try {
    await file.sync()
  } finally {
    await file.close()
  }
}

/** Put the names in a directory on the disk: a file that was created or renamed is not there before (fsync(2)). */
export function syncDirectory(path: string): void {
  const directory = openSync(path, 'r')
  try {
    fsyncSync(directory)
  } finally {
    closeSync(directory)
  }
}

/** The new name is on the disk when this returns. The caller must have synced the content. */
export function renameDurably(from: string, to: string): void {
  renameSync(from, to)
  syncDirectory(dirname(to))
}

/** Remove a file, if it exists, so that a power cut does not bring it back. */
export function removeDurably(path: string): void {
  if (!existsSync(path)) return
  rmSync(path, { force: true })
  syncDirectory(dirname(path))
}

/** @returns null when the file does not exist. @throws when it cannot be read */
export function readIfAny(path: string): string | null {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw error
  }
}

/**
 * Check that a directory takes writes, and change nothing. An ext4 that has stopped writing after an error still counts
 * as mounted for writing, and only refuses to open a file for that.
 *
 * @param file - the name of one in the directory; it need not exist
 * @throws the system's error, such as EROFS
 */
export async function expectWritable(directory: string, file: string): Promise<void> {
  await access(directory, constants.R_OK | constants.W_OK | constants.X_OK)
  const opened = await open(join(directory, file), 'r+').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'EROFS' || error.code === 'EIO') throw error
  })
  await opened?.close()
}

/**
 * Read a file that a user has named. It may be a pipe or a device, whose size says nothing and which may never end.
 *
 * @param file - a path, or an open file such as 0 for stdin
 * @throws {RangeError} as soon as it has more than `bytesMax`
 */
export function readAtMost(file: string | number, bytesMax: number): Buffer {
  const descriptor = typeof file === 'number' ? file : openSync(file, 'r')
  try {
    let bytes = Buffer.alloc(65_536)
    for (let length = 0; length <= bytesMax;) {
      if (length === bytes.length) bytes = Buffer.concat([bytes], Math.min(4 * length, bytesMax + 1))
      const added = readSync(descriptor, bytes, { offset: length })
      if (added === 0) return bytes.subarray(0, length)
      length += added
    }
    throw new RangeError(`it is too large; expected at most ${bytesMax} bytes`)
  } finally {
    if (descriptor !== file) closeSync(descriptor)
  }
}
