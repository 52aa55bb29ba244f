/**
 * The paths on a disk that the hypervisor opens or mounts itself, such as `data` of a volume and `upper` of an overlay.
 * The disk may have come from another node, where root could have put a link or a device in their place.
 *
 * A guest sees only what is below these paths, so it cannot change them after the check.
 */
import { lstatSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'

type Kind = 'directory' | 'file'

/** @throws when something of another kind is there */
export function exists (kind: Kind, path: string): boolean {
  const found = lstatSync(path, { throwIfNoEntry: false })
  if (found === undefined) return false
  if (kind === 'directory' ? found.isDirectory() : found.isFile()) return true
  throw new Error(`${path} is ${found.isSymbolicLink() ? 'a link' : `no ${kind}`}, and hivemind has made a ${kind} ` +
    'there: somebody has changed this disk, perhaps on the node that it came from')
}

/** Make what is missing, and follow no link below `base`. @returns the path of the last directory */
export function ownDirectory (base: string, ...names: readonly string[]): string {
  let path = base
  for (const name of names) {
    path = join(path, name)
    if (!exists('directory', path)) mkdirSync(path)
  }
  return path
}
