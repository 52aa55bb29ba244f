/**
 * Reads paths on disks that a guest or another node has written.
 *
 * The hypervisor opens or mounts some paths on a disk itself, such as `data` of a volume and `upper` of an overlay. The
 * disk may have come from another node, where root could have put a link or a device in their place, so these paths are
 * checked first. A guest sees only what is below them, and so cannot change them after the check.
 *
 * On Linux a file name is any bytes, and a name that is not UTF-8 would not survive as an ordinary string. So the names
 * of a guest's files are read as Latin-1, which has one character for each byte, and their paths are buffers.
 */
import { type Dirent, lstatSync, mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'

type Kind = 'directory' | 'file'

export class ChangedDiskError extends Error {}

export const changedDisk = (found: string): Error =>
  new ChangedDiskError(`${found}: somebody has changed this disk, perhaps on the node that it came from`)

/** Whether a plain file or a directory exists. @throws when something else is there, such as a link */
export function exists(kind: Kind, path: string): boolean {
  const found = lstatSync(path, { throwIfNoEntry: false })
  if (found === undefined) return false
  if (kind === 'directory' ? found.isDirectory() : found.isFile()) return true
  throw changedDisk(
    `${path} is ${found.isSymbolicLink() ? 'a link' : `not a ${kind}`}, but hivemind created a ${kind} there`
  )
}

/** What is in a directory that only the hypervisor writes to. @throws for anything but files and directories */
export function ownEntries(directory: string): readonly Dirent[] {
  const entries = readdirSync(directory, { withFileTypes: true })
  const other = entries.find(entry => !entry.isFile() && !entry.isDirectory())
  if (other === undefined) return entries
  const kind = other.isSymbolicLink() ? 'a link' : 'a special file'
  throw changedDisk(`${join(directory, other.name)} is ${kind}, but hivemind did not create one there`)
}

/** Make what is missing, and follow no link below `base`. @returns the path of the last directory */
export function ownDirectory(base: string, ...names: readonly string[]): string {
  let path = base
  for (const name of names) {
    path = join(path, name)
    if (!exists('directory', path)) mkdirSync(path)
  }
  return path
}

export const NAME_ENCODING = 'latin1'

export type Path = string | Buffer

export const namesIn = (directory: Path): string[] => readdirSync(directory, NAME_ENCODING)

/** @param name - from `namesIn`, or several such names with slashes between them */
export const pathIn = (directory: Path, name: string): Buffer =>
  Buffer.concat([Buffer.from(directory), Buffer.from(`/${name}`, NAME_ENCODING)])
