/**
 * A file system in a file: mounted through a loop device, cut off from its power, filled, mounted again.
 *
 * Mounts as root. The file is in memory if /dev/shm has room. That is no weaker: a power cut drops the cache of the
 * file system inside the image, and the memory below stands for the disk.
 */
import { spawnSync } from 'node:child_process'
import {
  appendFileSync,
  closeSync,
  existsSync,
  fsyncSync,
  ftruncateSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  statfsSync,
  writeFileSync,
  writeSync
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { isOutOfSpace } from '@hivemind/system'
import { type Cleanup, runSystem, unavailable } from '../cleanup.ts'

/** File systems that `cutPower` supports. */
export type FileSystem = 'ext4' | 'xfs'
export type ImageKind = FileSystem | 'btrfs'

const MEMORY = '/dev/shm'
/** Total size of all images of a test. Containers often have a smaller /dev/shm. */
const MEMORY_BYTES = 1024 * 1024 * 1024
/** Number and interval of attempts to release a busy image. */
const BUSY_TRIES = 300
const BUSY_MS = 100
const CHUNK = Buffer.alloc(64 * 1024, 'x')

/** Blocks the process, since exit handlers cannot wait otherwise. */
const sleep = (ms: number): void => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)

/** @returns whether it held within 30 s */
function soon(holds: () => boolean): boolean {
  for (let tries = 0; tries < BUSY_TRIES; tries++) {
    if (holds()) return true
    sleep(BUSY_MS)
  }
  return false
}

/** @returns why such images cannot be used here; false if they can */
export function imagesUnavailable(kind: ImageKind): string | false {
  const absent = unavailable('mount', 'umount', 'losetup', `mkfs.${kind}`, 'xfs_io')
  if (absent !== false) return absent
  if (!existsSync('/dev/loop-control')) return 'needs loop devices'
  return knows(kind) ? false : `needs a kernel with ${kind}`
}

/** Whether the kernel supports a file system, built in or as a module. */
function knows(kind: ImageKind): boolean {
  const has = (): boolean => readFileSync('/proc/filesystems', 'utf8').split(/\s/).includes(kind)
  if (!has()) spawnSync('modprobe', [kind])
  return has()
}

/** Free bytes for users other than root. */
function freeBytes(path: string): number {
  const { bavail, bsize } = statfsSync(path)
  return bavail * bsize
}

function writeUntilFull(file: number, piece: Uint8Array, times = Number.POSITIVE_INFINITY): void {
  try {
    for (let nth = 0; nth < times; nth++) writeSync(file, piece)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error
  }
}

const place = (): string => (existsSync(MEMORY) && freeBytes(MEMORY) >= MEMORY_BYTES ? MEMORY : tmpdir())

export class Image {
  readonly kind: ImageKind
  /** The mount point. */
  readonly path: string
  readonly #file: string
  #mounted = false
  #neighbours = 0

  /** Create and mount an image. XFS needs at least 300 MB, btrfs 110 MB. */
  constructor(cleanup: Cleanup, kind: ImageKind, megabytes: number) {
    const folder = mkdtempSync(join(place(), 'hm-image-'))
    cleanup.add(() => rmSync(folder, { recursive: true, force: true }))
    // Tests with network namespaces run at the same time, and each has a copy of all mounts. Only in a shared folder an
    // image is unmounted there too; otherwise the file system would live on, without power.
    runSystem('mount', '--bind', folder, folder)
    cleanup.add(() => void runSystem('umount', folder))
    runSystem('mount', '--make-shared', folder)
    this.kind = kind
    this.path = join(folder, 'mounted')
    this.#file = join(folder, 'image')
    mkdirSync(this.path)
    const file = openSync(this.#file, 'w')
    ftruncateSync(file, megabytes * 1024 * 1024)
    closeSync(file)
    runSystem(`mkfs.${kind}`, '-q', this.#file)
    cleanup.add(() => this.unmount())
    this.mount()
  }

  mount(): void {
    runSystem('mount', '-o', 'loop', this.#file, this.path)
    this.#mounted = true
  }

  /** Killed processes release the mount in a moment; others lose it. */
  unmount(): void {
    if (!this.#mounted) return
    this.#mounted = false
    if (!soon(() => this.#unmounts())) {
      runSystem('umount', '--lazy', this.path)
      throw new Error(`${this.path} is busy`)
    }
    // A process with private copies of all mounts keeps the file system alive, and a new mount would get the same one.
    if (!soon(() => runSystem('losetup', '--associated', this.#file) === ''))
      throw new Error(`${this.#file} is busy; does another test run unshare --mount without --propagation=slave?`)
  }

  #unmounts(): boolean {
    try {
      runSystem('umount', this.path)
      return true
    } catch {
      return false
    }
  }

  /** After a failed test the image may be gone, and a fault would then strike the file system below it. */
  #mountPoint(): string {
    if (!this.#mounted) throw new Error(`${this.path} is not mounted`)
    return this.path
  }

  /** Make all writes durable. */
  sync(): void {
    runSystem('sync', '-f', this.path)
  }

  /** From now on nothing reaches the disk, and unsynced writes are lost. */
  cutPower(): void {
    runSystem('xfs_io', '-x', '-c', 'shutdown', this.#mountPoint())
  }

  /** Let an ext4 meet an error, after which it refuses all writes until it is mounted again. */
  turnReadOnly(): void {
    runSystem('mount', '-o', 'remount,errors=remount-ro', this.#mountPoint())
    const device = basename(runSystem('findmnt', '--noheadings', '--output=SOURCE', this.path).trim())
    writeFileSync(`/sys/fs/ext4/${device}/trigger_fs_error`, 'test')
  }

  /** Restore the power. */
  restore(): void {
    this.unmount()
    this.mount()
  }

  /**
   * Fill the disk up to this many free bytes; 0 leaves none for root either. @returns a function that frees the space
   */
  fill(leaveBytes: number): () => void {
    const path = join(this.#mountPoint(), `neighbour-${++this.#neighbours}`)
    const file = openSync(path, 'w')
    try {
      for (;;) {
        const chunks = Math.floor((freeBytes(this.path) - leaveBytes) / CHUNK.length)
        if (chunks <= 0) break
        writeUntilFull(file, CHUNK, chunks)
        fsyncSync(file) // Before that, btrfs reports the space as free.
      }
      if (leaveBytes === 0) for (const bytes of [CHUNK.length, 4_096]) writeUntilFull(file, CHUNK.subarray(0, bytes))
    } finally {
      closeSync(file)
    }
    return () => rmSync(path, { force: true })
  }

  /** Fill the disk, and also take the blocks that deleted files give back. @returns a function that frees the space */
  keepFull(): () => void {
    const log = join(this.path, 'runaway.log')
    const free = this.fill(0)
    const timer = setInterval(() => {
      try {
        while (this.#mounted) appendFileSync(log, Buffer.alloc(1_024))
      } catch (error) {
        if (!isOutOfSpace(error)) throw error
      }
    }, 50).unref()
    return () => {
      clearInterval(timer)
      rmSync(log, { force: true })
      free()
    }
  }
}
