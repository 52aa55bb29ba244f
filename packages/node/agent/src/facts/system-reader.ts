/**
 * Reads what facts are made from: small files of /proc, /sys and /etc, names of directories, and what Node reports.
 *
 * A missing file reads as null, a long one is truncated. Tests read another root.
 */
import { open, readdir, statfs } from 'node:fs/promises'
import os from 'node:os'
import { join } from 'node:path'

/** The files that are read here are far smaller. */
const FILE_BYTES_MAX = 64 * 1024
const NAMES_MAX = 1_024

/** What Node reports. */
export interface SystemInfo {
  readonly hostname: string
  readonly kernel: string
  readonly architecture: string
  readonly processors: readonly string[]
  readonly usable: number
  readonly memoryBytes: number
  /** Memory limit of the control group; 0, or more than the memory, when there is none. */
  readonly limitBytes: number
  readonly interfaces: NodeJS.Dict<os.NetworkInterfaceInfo[]>
}

export interface SystemReader {
  readonly readings: SystemInfo
  /** @returns the first part of a file, or null when it cannot be read */
  text(path: string): Promise<string | null>
  /** @returns the sorted entries of a directory; empty when it cannot be read */
  names(path: string): Promise<readonly string[]>
  /** @returns the size of the file system that contains a path, or null when it is unknown */
  bytes(path: string): Promise<number | null>
}

export const systemAt = (root = '/', readings = readSystemInfo()): SystemReader => ({
  readings,
  async text(path) {
    const bytes = Buffer.allocUnsafe(FILE_BYTES_MAX)
    try {
      const file = await open(join(root, path))
      try {
        const { bytesRead } = await file.read(bytes, 0, FILE_BYTES_MAX, 0)
        return bytes.toString('utf8', 0, bytesRead)
      } finally {
        await file.close()
      }
    } catch {
      return null // It does not exist, or may not be read.
    }
  },
  async names(path) {
    try {
      return (await readdir(join(root, path))).sort().slice(0, NAMES_MAX)
    } catch {
      return []
    }
  },
  async bytes(path) {
    try {
      const { bsize, blocks } = await statfs(join(root, path))
      return bsize * blocks
    } catch {
      return null
    }
  }
})

function readSystemInfo(): SystemInfo {
  return {
    hostname: os.hostname(),
    kernel: os.release(),
    architecture: os.machine(),
    processors: os.cpus().map(({ model }) => model),
    usable: os.availableParallelism(),
    memoryBytes: os.totalmem(),
    limitBytes: process.constrainedMemory(),
    interfaces: os.networkInterfaces()
  }
}
