/**
 * Puts the layers of an image on top of each other in one directory, where no overlay does it.
 *
 * Each layer is unpacked into an empty directory of its own, so no link of an earlier one can lead its files elsewhere.
 * They are then moved by names that were read from the disk. Whiteouts, names that begin with `.wh.`, remove what
 * earlier layers have. See https://github.com/opencontainers/image-spec/blob/main/layer.md
 */
import { chmodSync, chownSync, lstatSync, renameSync, type Stats, utimesSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate as pause } from 'node:timers/promises'
import { namesIn, type Path, pathIn } from '../../../os/untrusted-paths.ts'
import type { Listed } from './extract.ts'

export const WHITEOUT = '.wh.'
export const OPAQUE = '.wh..wh..opq'

/** @param from - is empty, or gone, afterwards */
export async function addLayer(from: Path, to: Path, listed: Listed, path = '/'): Promise<void> {
  await pause() // A layer can have 100,000 files, and the agent ends a role that is silent for long.
  const attributes = lstatSync(from)
  const names = namesIn(from)
  if (names.includes(OPAQUE)) for (const name of namesIn(to)) await remove(pathIn(to, name))
  for (const name of names) {
    if (!name.startsWith(WHITEOUT)) continue
    const hidden = name.slice(WHITEOUT.length)
    if (hidden !== '' && hidden !== '.' && hidden !== '..' && name !== OPAQUE) await remove(pathIn(to, hidden))
  }
  for (const name of names)
    if (!name.startsWith(WHITEOUT)) await addFile(pathIn(from, name), pathIn(to, name), listed, join(path, name))
  if (listed.has(path)) copyAttributes(attributes, to)
}

/** A new directory is moved as a whole, so that it keeps its ACLs and extended attributes. */
async function addFile(from: Path, to: Path, listed: Listed, path: string): Promise<void> {
  const below = lstatSync(to, { throwIfNoEntry: false })
  const isDirectory = lstatSync(from).isDirectory()
  if (isDirectory && below?.isDirectory() === true) return await addLayer(from, to, listed, path)
  if (below !== undefined) await remove(to)
  renameSync(from, to)
  if (isDirectory) await tidyNewDirectory(to, listed, path)
}

/**
 * Remove whiteouts, which have nothing to hide in a new directory. Also correct the mode of directories without an
 * entry in the archive, which has come from the agent's umask.
 */
async function tidyNewDirectory(directory: Path, listed: Listed, path: string): Promise<void> {
  await pause()
  if (!listed.has(path)) chmodSync(directory, 0o755)
  for (const name of namesIn(directory)) {
    const file = pathIn(directory, name)
    if (name.startsWith(WHITEOUT)) await remove(file)
    else if (lstatSync(file).isDirectory()) await tidyNewDirectory(file, listed, join(path, name))
  }
}

export function copyAttributes({ uid, gid, mode, atime, mtime }: Stats, to: Path): void {
  chownSync(to, uid, gid)
  chmodSync(to, mode & 0o7777) // The mode comes second, because chown clears setuid bits.
  utimesSync(to, atime, mtime)
}

/** The path may be missing. */
export const remove = async (path: Path): Promise<void> => await rm(path, { recursive: true, force: true })
