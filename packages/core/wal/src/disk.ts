/**
 * The file system operations that the log needs, and their implementation for the real disk.
 *
 * Tests inject a disk that loses writes, fails syncs, or is full.
 */
import { close, fdatasync, fsync, open, read, readSync, write } from 'node:fs'
import { mkdir, open as openDirectory, readdir, rename, rm, stat, statfs } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { commitThread } from './commit-thread.ts'
import type { Write } from './format/record-encoder.ts'

export interface DiskFile {
  /** Read until `target` is full or the file ends. Resolves to the number of bytes read. */
  read(target: Uint8Array, position: number): Promise<number>
  /** The same, but synchronous: for small pieces at startup, and for truncations. */
  readSync(target: Uint8Array, position: number): number
  /** Write all of `source`. It is durable only after `sync`. */
  write(source: Uint8Array, position: number): Promise<void>
  /** Make content and size durable (fdatasync). */
  sync(): Promise<void>
  /**
   * Write the first piece, sync, and write the others, all in one step. Returns null when that is not possible now.
   *
   * Rejects when the first piece may not be durable. Resolves to false when only the others were not written.
   */
  commit?(writes: readonly Write[]): Promise<boolean> | null
  close(): Promise<void>
}

export interface Disk {
  /** Names of the files. Creates the directory if it is missing. */
  list(): Promise<readonly string[]>
  size(name: string): Promise<number>
  /** Free space in bytes. */
  free(): Promise<number>
  open(name: string): Promise<DiskFile>
  /** Create an empty file, replacing one with this name. */
  create(name: string): Promise<DiskFile>
  rename(from: string, to: string): Promise<void>
  remove(name: string): Promise<void>
  /** Make created, renamed and removed names durable. */
  syncDirectory(): Promise<void>
}

/**
 * Write pieces and sync them.
 *
 * @param afterSync - what to write next, which some files do in the same step
 * @returns what is left of that
 */
export async function writeDurably(
  file: DiskFile,
  writes: readonly Write[],
  afterSync: readonly Write[]
): Promise<readonly Write[]> {
  const commit = writes.length === 1 ? (file.commit?.([...writes, ...afterSync]) ?? null) : null
  if (commit !== null) return (await commit) ? [] : afterSync
  for (const { bytes, at } of writes) await file.write(bytes, at)
  await file.sync()
  return afterSync
}

/** Whether an operation failed because the disk is full. */
export const isFull = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && (error.code === 'ENOSPC' || error.code === 'EDQUOT')

/** The error of a full disk, for a disk that is almost full. */
export const noSpaceError = (message: string): Error =>
  Object.assign(new Error(`ENOSPC: ${message}`), { code: 'ENOSPC' })

/** Files in a directory of the real disk, readable by the owner only. */
export function nodeDisk(directory: string): Disk {
  return {
    async list() {
      const created = await mkdir(directory, { recursive: true, mode: 0o700 })
      if (created !== undefined) await syncDirectory(dirname(created))
      return readdir(directory)
    },
    size: async name => (await stat(join(directory, name))).size,
    async free() {
      const { bavail, bsize } = await statfs(directory)
      return bavail * bsize
    },
    open: name => openFile(join(directory, name), 'r+'),
    create: name => openFile(join(directory, name), 'w+'),
    rename: (from, to) => rename(join(directory, from), join(directory, to)),
    remove: name => rm(join(directory, name)),
    syncDirectory: () => syncDirectory(directory)
  }
}

async function syncDirectory(path: string): Promise<void> {
  const directory = await openDirectory(path, 'r')
  try {
    await promisify(done => fsync(directory.fd, done))
  } finally {
    await directory.close()
  }
}

// Callbacks, because a FileHandle of node:fs/promises takes twice as long here.
function openFile(path: string, flags: string): Promise<DiskFile> {
  return new Promise((resolve, reject) => {
    open(path, flags, 0o600, (error, fd) => (error === null ? resolve(openedFile(fd)) : reject(error)))
  })
}

function openedFile(fd: number): DiskFile {
  return {
    async read(target, position) {
      let have = 0
      while (have < target.length) {
        const got = await readSome(fd, target, have, position + have)
        if (got === 0) break
        have += got
      }
      return have
    },
    readSync: (target, position) => readSync(fd, target, 0, target.length, position),
    async write(source, position) {
      // Not with writeSync, though it is faster: a frozen file system blocks it, and the event loop with it.
      for (let done = 0; done < source.length;) done += await writeSome(fd, source, done, position + done)
    },
    sync: () => promisify(done => fdatasync(fd, done)),
    commit: writes => commitThread.commit(fd, writes),
    close: () => promisify(done => close(fd, done))
  }
}

type Done = (error: NodeJS.ErrnoException | null | undefined) => void

function promisify(start: (done: Done) => void): Promise<void> {
  return new Promise((resolve, reject) => start(error => (error ? reject(error) : resolve())))
}

function readSome(fd: number, target: Uint8Array, from: number, position: number): Promise<number> {
  return new Promise((resolve, reject) => {
    read(fd, target, from, target.length - from, position, (error, got) =>
      error === null ? resolve(got) : reject(error)
    )
  })
}

function writeSome(fd: number, source: Uint8Array, from: number, position: number): Promise<number> {
  return new Promise((resolve, reject) => {
    write(fd, source, from, source.length - from, position, (error, put) =>
      error === null ? resolve(put) : reject(error)
    )
  })
}
