/**
 * Finds the images that the files of guests need: disks are differences to an image, whose name they contain.
 *
 * The files themselves are asked, so that no mistake elsewhere deletes the image below a disk.
 */
import { closeSync, openSync, readdirSync, readSync } from 'node:fs'
import { join } from 'node:path'

/** A disk has the path of its image in its first cluster; what drivers note besides is shorter. */
const HEAD_BYTES = 65_536
/** Disks, notes and snapshots of a guest are so deep in its directory. Deeper are the own files of containers. */
const DEPTH = 3

/** @throws when something cannot be read: then it is unknown what is needed */
export function usedImages (directories: readonly string[], images: readonly string[]): ReadonlySet<string> {
  const found = new Set<string>()
  const buffer = Buffer.alloc(HEAD_BYTES)
  const look = (directory: string, depth: number): void => {
    for (const entry of readdirSync(directory, { withFileTypes: true })) {
      const path = join(directory, entry.name)
      if (entry.isDirectory() && depth < DEPTH) look(path, depth + 1)
      if (!entry.isFile()) continue
      const file = openSync(path, 'r')
      try {
        const head = buffer.subarray(0, readSync(file, buffer, 0, HEAD_BYTES, 0))
        for (const sha256 of images) if (head.includes(sha256)) found.add(sha256)
      } finally { closeSync(file) }
    }
  }
  for (const directory of directories) look(directory, 0)
  return found
}
