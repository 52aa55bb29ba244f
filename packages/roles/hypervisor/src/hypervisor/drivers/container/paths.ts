/** Where the files of a container are on this node, and how to read among them without following a link outside. */
import { hash } from 'node:crypto'
import { existsSync, lstatSync, readFileSync, readlinkSync, realpathSync, statSync } from 'node:fs'
import { basename, dirname, join, sep } from 'node:path'
import type { GuestPlace } from '../../own-driver.ts'

const TEXT_MAX = 4_194_304
const LINKS_MAX = 40

/** The bundle of runc, with all files of the current run. conmon also puts its sockets there. */
export const bundleOf = ({ directory }: Pick<GuestPlace, 'directory'>): string => join(directory, 'container')

/** This file exists if its output also goes to the journal. */
export const journalMarkOf = (place: Pick<GuestPlace, 'directory'>): string => join(bundleOf(place), 'journald')

/**
 * Its ID for runc and conmon. runc has a directory for each guest, so all could have the same. But conmon also gives
 * the ID to the journal, and refuses a short one then.
 */
export const containerIdOf = (place: Pick<GuestPlace, 'directory'>): string =>
  existsSync(journalMarkOf(place)) ? hash('sha256', basename(place.directory)) : 'guest'

/** The directory with the container's changes to its image. It moves with the guest. */
export const diskOf = ({ disks }: Pick<GuestPlace, 'disks'>): string => join(disks, 'root')

/** The directory of unpacked images, which all guests of this node share. */
export const unpackedOf = ({ directory }: Pick<GuestPlace, 'directory'>): string =>
  join(dirname(dirname(directory)), 'unpacked-images')

/** @returns the real path of a file in an untrusted directory; null if there is none, or it is outside */
export function findInside(directory: string, name: string): string | null {
  try {
    const path = realpathSync(join(directory, name))
    return path.startsWith(realpathSync(directory) + sep) ? path : null
  } catch {
    return null
  }
}

/**
 * Read a text file in an untrusted directory, which could also have a pipe that blocks or an endless device there.
 *
 * @returns null if there is no such plain file, or it is too large
 */
export function readInside(directory: string, name: string): string | null {
  const path = findInside(directory, name)
  const found = path === null ? null : statSync(path)
  return path !== null && found?.isFile() === true && found.size <= TEXT_MAX ? readFileSync(path, 'utf8') : null
}

/** @returns the target of a link; null if something else is there, or nothing */
export function linkAt(path: string): string | null {
  try {
    return readlinkSync(path)
  } catch (error) {
    if (['EINVAL', 'ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')) return null
    throw error
  }
}

/**
 * Follows the links in a path of a container, never above its root. Parts that do not exist stay as they are.
 *
 * @param targetAt - reads the link at a path of the container whose directories are no links
 * @returns an absolute path without links; null if there are too many
 */
export function resolveLinks(path: string, targetAt: (path: string) => string | null): string | null {
  const ahead = path.split('/')
  let passed = '/'
  let links = 0
  for (let name = ahead.shift(); name !== undefined; name = ahead.shift()) {
    const next = join(passed, name)
    const target = ['', '.', '..'].includes(name) ? null : targetAt(next)
    if (target === null) passed = next
    else if (++links > LINKS_MAX) return null
    else {
      if (target.startsWith('/')) passed = '/'
      ahead.unshift(...target.split('/'))
    }
  }
  return passed
}

/** Follows links as the container would, for which `root` is `/`. @returns the path on the node, if it exists */
export function pathInside(root: string, path: string): string | null {
  const found = resolveLinks(path, inner => linkAt(join(root, inner)))
  if (found === '/') return root
  return found !== null && existsSync(join(root, found)) ? join(root, found) : null
}

/** @returns null if the container has no directory at that path */
export function directoryInside(root: string, path: string): string | null {
  const found = pathInside(root, path)
  return found !== null && lstatSync(found).isDirectory() ? found : null
}

/** Whether a container has an entry at a path. A link there counts, since its target may be in a volume. */
export function existsInside(root: string, path: string): boolean {
  const directory = directoryInside(root, dirname(path))
  return directory !== null && lstatSync(join(directory, basename(path)), { throwIfNoEntry: false }) !== undefined
}

/** A directory of the node at a path of the container. */
export interface BindMount {
  readonly source: string
  readonly path: string
  readonly readOnly: boolean
}

/** A mount in the format of runc's configuration. */
export interface Mount {
  readonly destination: string
  readonly type: string
  readonly source: string
  readonly options: readonly string[]
}

export const mountsOf = (place: Pick<GuestPlace, 'directory'>): string => join(bundleOf(place), 'mounts')

/** Where the file system with the container's changes is mounted, if it has one. */
export const rootOf = (place: Pick<GuestPlace, 'directory'>): string => join(mountsOf(place), 'root')
