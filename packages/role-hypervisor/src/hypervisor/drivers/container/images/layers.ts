/**
 * Puts the layers of an image on top of each other in one directory, where no overlay does it.
 *
 * Each layer is unpacked into an empty directory of its own, so no link of an earlier one can lead its files elsewhere.
 * They are then moved by names that were read from the disk. Whiteouts, names that begin with `.wh.`, remove what
 * earlier layers have. See https://github.com/opencontainers/image-spec/blob/main/layer.md
 */
import {
  chmodSync, chownSync, lstatSync, mkdirSync, readdirSync, renameSync, type Stats, utimesSync
} from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate as pause } from 'node:timers/promises'
import type { Listed } from './extract.ts'

export const WHITEOUT = '.wh.'
export const OPAQUE = '.wh..wh..opq'

/** @param from - is empty, or gone, afterwards */
export async function addLayer (from: string, to: string, listed: Listed, path = '/'): Promise<void> {
  await pause() // A layer can have 100,000 files, and the agent ends a role that is silent for long.
  const names = readdirSync(from)
  if (names.includes(OPAQUE)) for (const name of readdirSync(to)) await remove(join(to, name))
  for (const name of names) {
    if (!name.startsWith(WHITEOUT)) continue
    const hidden = name.slice(WHITEOUT.length)
    if (hidden !== '' && hidden !== '.' && hidden !== '..' && name !== OPAQUE) await remove(join(to, hidden))
  }
  for (const name of names)
    if (!name.startsWith(WHITEOUT)) await addFile(join(from, name), join(to, name), listed, join(path, name))
  if (listed.has(path)) copyAttributes(lstatSync(from), to)
}

async function addFile (from: string, to: string, listed: Listed, path: string): Promise<void> {
  const below = lstatSync(to, { throwIfNoEntry: false })
  if (lstatSync(from).isDirectory()) {
    if (below?.isDirectory() !== true) {
      if (below !== undefined) await remove(to)
      mkdirSync(to)
      chmodSync(to, 0o755)
    }
    // Also a new directory may contain whiteouts.
    return await addLayer(from, to, listed, path)
  }
  if (below?.isDirectory() === true) await remove(to)
  renameSync(from, to)
}

export function copyAttributes ({ uid, gid, mode, atime, mtime }: Stats, to: string): void {
  chownSync(to, uid, gid)
  chmodSync(to, mode & 0o7777) // After the owner, which clears some bits.
  utimesSync(to, atime, mtime)
}

/** There may be none. */
export const remove = async (path: string): Promise<void> => await rm(path, { recursive: true, force: true })
