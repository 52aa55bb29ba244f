/** Files of a container on this node. */
import { readFileSync, realpathSync, statSync } from 'node:fs'
import { dirname, join, sep } from 'node:path'
import type { GuestPlace } from '../driver.ts'

const TEXT_MAX = 4_194_304

/** What belongs to its run: the bundle of runc, where conmon also puts its sockets. */
export const bundleOf = ({ directory }: Pick<GuestPlace, 'directory'>): string => join(directory, 'container')

/** What differs from the image. It moves with the guest. */
export const diskOf = ({ disks }: Pick<GuestPlace, 'disks'>): string => join(disks, 'root')

/** Where the files of images are, once for all guests of this node, whose directories are beside each other. */
export const unpackedOf = ({ directory }: Pick<GuestPlace, 'directory'>): string =>
  join(dirname(dirname(directory)), 'unpacked-images')

/** @returns the real path of a file in a directory that others have filled; null if there is none, or it is outside */
export function findInside (directory: string, name: string): string | null {
  try {
    const path = realpathSync(join(directory, name))
    return path.startsWith(realpathSync(directory) + sep) ? path : null
  } catch { return null }
}

/**
 * Read a text in such a directory. Others can also put a pipe there that nobody writes to, or a device without an end.
 *
 * @returns null if there is none, or it is too large
 */
export function readInside (directory: string, name: string): string | null {
  const path = findInside(directory, name)
  const found = path === null ? null : statSync(path)
  return path !== null && found?.isFile() === true && found.size <= TEXT_MAX ? readFileSync(path, 'utf8') : null
}
